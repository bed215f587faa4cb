using System.Text.Json;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Lists the limits that the metrics and the warnings report.</summary>
/// <param name="getLimitingMembers">Returns the members that keep a budget from rising.</param>
internal sealed class QuotaList(OrdoState state, Func<BudgetKind, IEnumerable<MemberId>> getLimitingMembers)
{
    private const double MiB = 1024 * 1024;

    private static readonly QuotaResource[] Resources = Enum.GetValues<QuotaResource>();

    private IQuotasView Quotas => state.Quotas;

    /// <summary>Returns the name of a kind of data or of a budget in the API and the metrics.</summary>
    public static string GetName<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>
    /// Returns both budgets of the cluster and of each limited user, and the counts that are near their maximum.
    /// </summary>
    public IEnumerable<QuotaStatus> Create()
    {
        var users = state.AccessControl.Users;
        List<QuotaStatus?> quotas = [];
        foreach (var user in users.Where(user => user.HasQuota).Prepend(null))
        {
            quotas.Add(DescribeBudget(Quotas.Memory, user));
            quotas.Add(DescribeBudget(Quotas.Disk, user));
            quotas.AddRange(Resources.Select(resource => DescribeCount(resource, user)));
        }

        const string usersRemedy = "Delete unused users with 'ordo user delete NAME'.";
        quotas.Add(DescribeCount("users", user: null, users.Count, AccessUser.MaxUsers, usersRemedy));
        quotas.Add(DescribeSeries());
        return quotas.OfType<QuotaStatus>();
    }

    private QuotaStatus DescribeBudget(Budget budget, AccessUser? user)
    {
        var kind = budget.Kind;
        var usedBytes = user is null ? budget.UsedBytes : Quotas.GetTotalUsage(user).GetBytes(kind);
        var maxBytes = user?.GetLimit(budget.Bytes) ?? budget.Bytes;
        var quota = new QuotaStatus(GetName(kind), user?.Name, GetPercent(usedBytes, maxBytes));
        if (quota.UsedPercent < Budget.WarningPercent)
        {
            return quota;
        }

        var largest = Resources.MaxBy(resource => GetUsage(resource, user).GetBytes(kind));
        var subject = user is null ? $"The cluster's {quota.Name} budget" : $"The {quota.Name} quota of '{user.Name}'";
        var (early, late) =
            kind == BudgetKind.Disk
                ? ("Messages and the keys of plain IDs", "document numbers")
                : ("Messages, nodes and the keys of plain IDs", "document numbers and locks");
        return quota with
        {
            Warning =
                $"{subject} is {quota.UsedPercent:F0}% used ({usedBytes / MiB:N1} of {maxBytes / MiB:N1} MiB). "
                + $"{early} stop at {Budget.EarlyLimitPercent}%, and {late} at {Budget.LimitPercent}%. "
                + QuotaAdvice.GetAdvice(largest, GetScope(user), kind),
            Details = user is null ? [.. DescribeCauses(budget, largest)] : [],
        };
    }

    private IEnumerable<string> DescribeCauses(Budget budget, QuotaResource largest)
    {
        var kind = budget.Kind;
        var mainUser = state.AccessControl.Users.FirstOrDefault(user =>
            Quotas.GetTotalUsage(user).GetBytes(kind) > budget.UsedBytes / 2
        );
        if (mainUser is not null)
        {
            yield return $"Most of the data belongs to the user '{mainUser.Name}'.";
        }

        if (largest == QuotaResource.Keys && state.FindScopeWithMostExpiringKeys() is { } scope)
        {
            var resource = scope.StartsWith('/') ? $"topic '{scope[1..]}'" : $"sequence '{scope}'";
            yield return $"The {resource} has the most expiring keys.";
        }

        if (getLimitingMembers(kind).ToList() is [_, ..] members)
        {
            var subject = members is [var only]
                ? $"Member {only} limits"
                : $"Members {string.Join(", ", members)} limit";
            yield return $"{subject} this budget.";
        }
    }

    private QuotaStatus? DescribeCount(QuotaResource resource, AccessUser? user)
    {
        if (Quotas.GetMaxCount(resource) is not { } clusterMax)
        {
            return null;
        }

        var (count, maxCount) = (GetUsage(resource, user).RecordCount, user?.GetLimit(clusterMax) ?? clusterMax);
        return DescribeCount(GetName(resource), user, count, maxCount, QuotaAdvice.GetRemedy(resource, GetScope(user)));
    }

    private QuotaStatus? DescribeSeries()
    {
        var maxCount = SeriesRules.GetMaxSeries(state.ClusterFeatureLevel);
        var (name, count) = state.Registers.FindRegisterWithMostSeries() ?? ("", 0);
        var percent = GetPercent(count, maxCount);
        if (percent < Budget.WarningPercent)
        {
            return null;
        }

        return new QuotaStatus("series", User: null, percent)
        {
            Warning = $"A sequence has {count:N0} of at most {maxCount:N0} series. Use another one for further series.",
            Details = [$"The sequence is '{name}'."],
        };
    }

    /// <summary>Returns null unless the count is near its maximum.</summary>
    private static QuotaStatus? DescribeCount(string name, AccessUser? user, long count, long maxCount, string remedy)
    {
        var percent = GetPercent(count, maxCount);
        if (percent < Budget.WarningPercent)
        {
            return null;
        }

        var subject = user is null ? "The cluster" : $"The user '{user.Name}'";
        return new QuotaStatus(name, user?.Name, percent)
        {
            Warning = $"{subject} has {count:N0} of at most {maxCount:N0} {name}. {remedy}",
        };
    }

    private QuotaUsage GetUsage(QuotaResource resource, AccessUser? user) =>
        user is null ? Quotas.GetUsage(resource) : Quotas.GetUsage(resource, user);

    private static QuotaScope GetScope(AccessUser? user) => user is null ? QuotaScope.Cluster : QuotaScope.User;

    private static double GetPercent(long used, long max) => Math.Round(100.0 * used / Math.Max(1, max), 4);
}
