using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Runtime;

public sealed class QuotaMonitorTests : IDisposable
{
    private readonly RecordingLogger _log = new();
    private readonly QuotaMonitor _monitor;

    public QuotaMonitorTests() => _monitor = new QuotaMonitor(new FeatureMetrics(), _log);

    private IReadOnlyList<string> Warnings => _log.GetMessages(LogLevel.Warning);

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Warns_once_per_hour_even_if_the_usage_fluctuates()
    {
        foreach (var percent in new[] { 72, 70, 78 })
        {
            _monitor.LogWarnings([CreateQuota("shop", percent), new QuotaStatus("disk", "shop", 10)], default);
        }

        Assert.Equal(["shop is at 72%. See 'ordo cluster quotas'."], Warnings);

        _monitor.LogWarnings([CreateQuota("shop", 72)], default(Instant) + QuotaMonitor.WarningInterval);
        Assert.Equal(2, Warnings.Count);
    }

    [Fact]
    public void Many_full_users_neither_flood_the_log_nor_hide_a_warning_about_the_cluster()
    {
        _monitor.LogWarnings(Enumerable.Range(0, 500).Select(user => CreateQuota($"user-{user}", 90)), default);
        _monitor.LogWarnings([CreateQuota(user: null, 90)], default);

        Assert.Equal(QuotaMonitor.MaxWarningsPerInterval + 1, Warnings.Count);
        Assert.StartsWith("The cluster", Warnings[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Warns_again_when_the_usage_stops_just_below_a_limit_even_after_many_other_warnings()
    {
        foreach (var percent in new[] { 71, 79.9, 75, 79.9 })
        {
            _monitor.LogWarnings(Enumerable.Range(0, 500).Select(user => CreateQuota($"{user}", percent)), default);
        }

        Assert.Equal(2 * QuotaMonitor.MaxWarningsPerInterval, Warnings.Count);
    }

    [Theory]
    [InlineData(QuotaResource.Registers, QuotaScope.Cluster, "^The cluster's disk budget .*seq trim.*raise the budget")]
    [InlineData(QuotaResource.Messages, QuotaScope.User, "^This user's disk quota .* stop at 80%.*--quota-percent")]
    [InlineData(QuotaResource.Audit, QuotaScope.Cluster, "audit record of this change. Only a cluster admin")]
    public void A_rejection_names_its_limit_and_the_remedies(QuotaResource kind, QuotaScope scope, string pattern) =>
        Assert.Matches(
            pattern,
            QuotaAdvice.FormatRejection(new(kind, scope, QuotaResource.Registers, BudgetKind.Disk))
        );

    [Fact]
    public void Advice_mentions_deleted_names_for_a_budget_but_not_for_the_count_of_sequences()
    {
        var count = new ExceededQuota(QuotaResource.Sequences, QuotaScope.Cluster);
        var budget = count with { LargestResource = QuotaResource.Sequences };

        Assert.Matches("--unused-for.*--deleted.*--purge.*can repeat", QuotaAdvice.FormatRejection(budget));
        Assert.DoesNotContain("--purge", QuotaAdvice.FormatRejection(count), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_rejection_has_a_short_message()
    {
        var kinds = Enum.GetValues<QuotaResource>();
        var rejections =
            from kind in kinds
            from scope in Enum.GetValues<QuotaScope>()
            from largest in Enum.GetValues<QuotaResource>().Cast<QuotaResource?>().Append(null)
            select new ExceededQuota(kind, scope, largest);

        Assert.All(rejections, rejection =>
            Assert.InRange(QuotaAdvice.FormatRejection(rejection).Split(". ").Length, 2, 6)
        );
    }

    private static QuotaStatus CreateQuota(string? user, double percent) =>
        new("memory", user, percent) { Warning = $"{user ?? "The cluster"} is at {percent}%." };
}
