using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Runtime;

public sealed class QuotaMonitorTests : IDisposable
{
    private static readonly BudgetLimits Budgets = new(new(24 << 20, [new(3)]), new(500 << 20, [new(2)]));

    private readonly RecordingLogger _log = new();
    private readonly QuotaMonitor _monitor;

    public QuotaMonitorTests() => _monitor = new QuotaMonitor(new FeatureMetrics(), _log);

    private IReadOnlyList<string> Warnings => _log.GetMessages(LogLevel.Warning);

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Warns_at_80_percent_and_then_once_per_hour_even_if_the_usage_fluctuates()
    {
        _monitor.LogWarnings([CreateQuota("shop", 79)], default);
        Assert.Empty(Warnings);

        foreach (var percent in new[] { 80, 10, 99 })
        {
            _monitor.LogWarnings([CreateQuota("shop", percent)], default);
        }

        Assert.StartsWith(
            "The quota 'memory' of user 'shop' is 80% used",
            Assert.Single(Warnings),
            StringComparison.Ordinal
        );

        _monitor.LogWarnings([CreateQuota("shop", 90)], default(Instant) + QuotaMonitor.WarningInterval);
        Assert.Equal(2, Warnings.Count);
    }

    [Fact]
    public void Many_full_users_neither_flood_the_log_nor_hide_a_warning_about_the_cluster()
    {
        _monitor.LogWarnings(Enumerable.Range(0, 500).Select(user => CreateQuota($"user-{user}", 90)), default);
        _monitor.LogWarnings([CreateQuota(user: null, 90)], default);

        Assert.Equal(QuotaMonitor.MaxWarningsPerInterval + 1, Warnings.Count);
        Assert.Contains("of the cluster", Warnings[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Logs_once_that_a_quota_has_become_full_even_after_many_other_warnings()
    {
        foreach (var percent in new[] { 81, 100, 90, 100 })
        {
            _monitor.LogWarnings(Enumerable.Range(0, 500).Select(user => CreateQuota($"{user}", percent)), default);
        }

        Assert.Equal(2 * QuotaMonitor.MaxWarningsPerInterval, Warnings.Count);
        Assert.Matches("is full .* are being rejected", Warnings[^1]);
    }

    [Theory]
    [InlineData(99_900_000, 100_000_000, true)]
    [InlineData(99_800_000, 100_000_000, false)]
    [InlineData(79_000, 80_000, true)]
    [InlineData(100, 2000, false)]
    public void A_quota_is_full_if_almost_nothing_is_left(long bytes, long maxBytes, bool isFull) =>
        Assert.Equal(isFull, new QuotaStatus("shop", Protocol.V1.QuotaKind.Memory, 0, 0, bytes, maxBytes).IsFull);

    [Theory]
    [InlineData(QuotaResource.Registers, "share of the cluster's quota 'memory'")]
    [InlineData(QuotaResource.Topics, "quota 'low-priority-memory'")]
    public void A_rejection_names_its_quota(QuotaResource kind, string expected)
    {
        var message = QuotaAdvice.FormatRejection(new ExceededQuota(kind, QuotaScope.Cluster, QuotaResource.Tree));

        Assert.Contains(expected, message, StringComparison.Ordinal);
    }

    [Fact]
    public void Messages_about_memory_name_the_member_that_limits_the_budget()
    {
        const string Ending = ". Member 3 limits the memory budget to 24 MiB.";
        var exceeded = new ExceededQuota(QuotaResource.Keys, QuotaScope.Cluster, QuotaResource.Tree);

        Assert.EndsWith(Ending, QuotaAdvice.FormatRejection(exceeded, Budgets), StringComparison.Ordinal);
        Assert.EndsWith(Ending, QuotaAdvice.FormatWarning(CreateQuota(null, 90), Budgets), StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_disk_names_the_quick_remedy_even_if_registers_are_larger()
    {
        var exceeded = new ExceededQuota(
            QuotaResource.Keys,
            QuotaScope.Cluster,
            QuotaResource.Registers,
            BudgetKind.Disk
        );
        var quota = CreateQuota(null, 90) with { Kind = Protocol.V1.QuotaKind.LowPriorityDisk };

        const string Pattern = "'low-priority-disk'.*ordo seq expire-keys.*Member 2 limits the disk budget to 500 MiB";
        Assert.Matches(Pattern, QuotaAdvice.FormatRejection(exceeded, Budgets));
        Assert.Matches(Pattern, QuotaAdvice.FormatWarning(quota, Budgets));
    }

    [Fact]
    public void Every_rejection_has_two_or_three_sentences()
    {
        var kinds = Enum.GetValues<QuotaResource>();
        var rejections =
            from kind in kinds
            from scope in Enum.GetValues<QuotaScope>()
            from largest in Enum.GetValues<QuotaResource>().Cast<QuotaResource?>().Append(null)
            select new ExceededQuota(kind, scope, largest);

        Assert.All(rejections, rejection =>
            Assert.InRange(QuotaAdvice.FormatRejection(rejection).Split(". ").Length, 2, 3)
        );
    }

    private static QuotaStatus CreateQuota(string? user, int percent) =>
        new(user, Protocol.V1.QuotaKind.Memory, Count: 0, MaxCount: 0, Bytes: percent * 10_000, MaxBytes: 1_000_000)
        {
            LargestResource = QuotaResource.Registers,
        };
}
