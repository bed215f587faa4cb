using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Publishes the quotas once per second, and logs a warning about each one that is almost used up.</summary>
/// <remarks>Only the event loop may call this class.</remarks>
internal sealed partial class QuotaMonitor(FeatureMetrics metrics, ILogger log)
{
    /// <summary>When the cluster is almost full, all its users reach their limits at about the same time.</summary>
    internal const int MaxWarningsPerInterval = 20;

    internal static readonly TimeSpan WarningInterval = TimeSpan.FromHours(1);

    private static readonly TimeSpan UpdateInterval = TimeSpan.FromSeconds(1);

    private readonly List<(string? User, string Name, bool IsFull, Instant LoggedAt)> _recentWarnings = [];
    private Instant? _updatedAt;

    public void UpdateIfDue(Member member, Instant now)
    {
        if (now - _updatedAt < UpdateInterval)
        {
            return;
        }

        _updatedAt = now;
        var quotas = member.State.Quotas;
        metrics.Budgets = new BudgetLimits(GetLimit(member, quotas.Memory), GetLimit(member, quotas.Disk));
        var statuses = ListQuotas(member.State);

        // The usage is outdated while the member is replaying its log.
        if (member.IsCaughtUp)
        {
            LogWarnings(statuses, now);
        }

        // Publish last, so that a client does not see a warning before it is logged.
        metrics.Quotas = statuses;
    }

    internal void LogWarnings(IEnumerable<QuotaStatus> quotas, Instant now)
    {
        _recentWarnings.RemoveAll(warning => now - warning.LoggedAt >= WarningInterval);
        foreach (var quota in quotas.Where(quota => quota.NeedsWarning))
        {
            // Earlier warnings about quotas that were only almost full must not hide that a quota has become full.
            var recent = _recentWarnings.FindAll(warning => warning.IsFull || !quota.IsFull);
            var isRepeated = recent.Exists(warning => warning.User == quota.User && warning.Name == quota.Name);
            var isOverLimit = quota.User is not null && recent.Count >= MaxWarningsPerInterval;
            if (!isRepeated && !isOverLimit)
            {
                _recentWarnings.Add((quota.User, quota.Name, quota.IsFull, now));
                LogQuotaAlmostUsed(QuotaAdvice.FormatWarning(quota, metrics.Budgets));
            }
        }
    }

    private static IReadOnlyList<QuotaStatus> ListQuotas(OrdoState state)
    {
        var quotas = QuotaList.Create(state);
        if (!quotas.Any(IsDiskWarning))
        {
            return quotas;
        }

        var mostKeys = state.FindScopeWithMostExpiringKeys();
        return [.. quotas.Select(quota => IsDiskWarning(quota) ? quota with { MostKeys = mostKeys } : quota)];

        static bool IsDiskWarning(QuotaStatus quota) => quota is { Budget: BudgetKind.Disk, NeedsWarning: true };
    }

    private static BudgetLimit GetLimit(Member member, IBudgetView budget) =>
        new(budget.Bytes, [.. member.GetMembersThatLimitBudget(budget.Kind)]);

    [LoggerMessage(EventId = 16, Level = LogLevel.Warning, Message = "{Warning} See 'ordo cluster quotas'.")]
    private partial void LogQuotaAlmostUsed(string warning);
}
