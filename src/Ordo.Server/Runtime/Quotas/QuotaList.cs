using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Derives the quotas from the state. The API, the metrics and all warnings show this one list.</summary>
internal static class QuotaList
{
    /// <summary>
    /// Owns the data that an embedding application has created, or that is older than the first user. No user can have
    /// a name with parentheses.
    /// </summary>
    private const string NoUser = "(none)";

    private const string DeletedUsers = "(deleted)";

    private static readonly QuotaResource[] Resources = Enum.GetValues<QuotaResource>();

    private static readonly Dictionary<QuotaResource, QuotaKind> Kinds = Resources.ToDictionary(
        resource => resource,
        resource => Enum.Parse<QuotaKind>(resource.ToString())
    );

    /// <summary>Returns the cluster's quotas, and then those of each user who owns data, largest user first.</summary>
    public static IReadOnlyList<QuotaStatus> Create(IStateView state)
    {
        var quotas = state.Quotas;
        var users = state.AccessControl.Users;
        if (users.Count == 0)
        {
            // All data has the same owner, so the limits of that owner are the ones at which requests are rejected.
            return [.. ListOwnerQuotas(quotas, user: null, name: null), .. ListSeriesQuota(state)];
        }

        var ofUsers = users
            .Append(null)
            .Select(user => ListOwnerQuotas(quotas, user, user?.Name ?? NoUser).ToList())
            .Append([CreateDeletedUsersQuota(quotas.Memory, users), CreateDeletedUsersQuota(quotas.Disk, users)])
            .OrderByDescending(ofUser => ofUser.Max(quota => quota.Bytes))
            .SelectMany(ofUser => ofUser)
            .Where(quota => quota.Count > 0 || quota.Bytes > 0)
            .ToList();
        var userCount = new QuotaStatus(
            User: null,
            QuotaKind.Users,
            users.Count,
            AccessUser.MaxUsers,
            Bytes: 0,
            MaxBytes: 0
        );
        return [.. ListClusterQuotas(quotas, ofUsers), userCount, .. ListSeriesQuota(state), .. ofUsers];
    }

    /// <summary>Lists the totals of a cluster with users. They include the data of deleted users.</summary>
    private static IEnumerable<QuotaStatus> ListClusterQuotas(IQuotasView quotas, List<QuotaStatus> ofUsers)
    {
        foreach (var budget in new[] { quotas.Memory, quotas.Disk })
        {
            var kind = GetKind(budget);
            yield return new QuotaStatus(User: null, kind, 0, 0, budget.UsedBytes, AsLimit(budget.Bytes))
            {
                LargestResource = Resources.MaxBy(resource => quotas.GetUsage(resource).GetBytes(budget.Kind)),
                LargestOwner = ofUsers.Where(quota => quota.Kind == kind).MaxBy(quota => quota.Bytes)?.User,
                IsSharedByUsers = true,
            };
        }

        foreach (var resource in Resources)
        {
            var used = quotas.GetUsage(resource);
            var maxCount = AsLimit(quotas.GetMaxCount(resource));
            var bytes = used.GetBytes(QuotaStatus.GetBudget(Kinds[resource]));
            yield return new QuotaStatus(User: null, Kinds[resource], used.RecordCount, maxCount, bytes, 0)
            {
                Resource = resource,
                LargestOwner = ofUsers.Where(quota => quota.Resource == resource).MaxBy(quota => quota.Count)?.User,
                IsSharedByUsers = true,
            };
        }
    }

    private static IEnumerable<QuotaStatus> ListOwnerQuotas(IQuotasView quotas, AccessUser? user, string? name) =>
        ListBudgetQuotas(quotas, quotas.Memory, user, name)
            .Concat(ListBudgetQuotas(quotas, quotas.Disk, user, name))
            .Concat(
                Resources
                    .Where(resource => name is null || quotas.GetUsage(resource, user) != default)
                    .Select(resource => CreateResourceQuota(quotas, resource, user, name))
            );

    private static IEnumerable<QuotaStatus> ListBudgetQuotas(
        IQuotasView quotas,
        IBudgetView budget,
        AccessUser? user,
        string? name
    )
    {
        yield return CreateQuota(GetKind(budget), QuotaResource.Registers);
        if (Resources.Any(resource => MemoryBudget.HasLowPriority(resource) && GetBytes(resource) > 0))
        {
            var isDisk = budget.Kind == BudgetKind.Disk;
            yield return CreateQuota(
                isDisk ? QuotaKind.LowPriorityDisk : QuotaKind.LowPriorityMemory,
                QuotaResource.Keys
            );
        }

        long GetBytes(QuotaResource resource) => quotas.GetUsage(resource, user).GetBytes(budget.Kind);

        QuotaStatus CreateQuota(QuotaKind kind, QuotaResource limited) =>
            new(name, kind, 0, 0, budget.GetUsedBytes(user), AsLimit(budget.GetMaxBytes(limited, user)))
            {
                UserId = user?.Id ?? 0,
                LargestResource = Resources.MaxBy(GetBytes),
                Scope = GetScope(user, owner => budget.GetMaxBytes(limited, owner)),
            };
    }

    private static QuotaStatus CreateResourceQuota(
        IQuotasView quotas,
        QuotaResource resource,
        AccessUser? user,
        string? name
    )
    {
        var used = quotas.GetUsage(resource, user);
        var maxCount = AsLimit(quotas.GetMaxCount(resource, user));
        var bytes = used.GetBytes(QuotaStatus.GetBudget(Kinds[resource]));
        return new QuotaStatus(name, Kinds[resource], used.RecordCount, maxCount, bytes, 0)
        {
            UserId = user?.Id ?? 0,
            Resource = resource,
            Scope = GetScope(user, owner => quotas.GetMaxCount(resource, owner)),
        };
    }

    /// <summary>Lists the register that is closest to the maximum number of series, if any register has one.</summary>
    private static IEnumerable<QuotaStatus> ListSeriesQuota(IStateView state)
    {
        if (state.Registers.FindRegisterWithMostSeries() is var (name, count))
        {
            yield return new QuotaStatus(User: null, QuotaKind.Series, count, SeriesRules.MaxSeriesPerRegister, 0, 0)
            {
                LargestOwner = name,
            };
        }
    }

    /// <summary>The data of a deleted user remains, so it must be visible as the cause of a full cluster.</summary>
    private static QuotaStatus CreateDeletedUsersQuota(IBudgetView budget, IEnumerable<AccessUser> users)
    {
        var bytes = budget.UsedBytes - users.Append(null).Sum(budget.GetUsedBytes);
        return new QuotaStatus(DeletedUsers, GetKind(budget), Count: 0, MaxCount: 0, bytes, MaxBytes: 0);
    }

    private static QuotaKind GetKind(IBudgetView budget) =>
        budget.Kind == BudgetKind.Disk ? QuotaKind.Disk : QuotaKind.Memory;

    /// <summary>A limit is the user's own if it would be higher without the percentage that an admin has set.</summary>
    private static QuotaScope GetScope(AccessUser? user, Func<AccessUser, long?> getLimit) =>
        user is { EffectiveQuotaPercent: < 100 } && getLimit(user) < getLimit(user with { QuotaPercent = 100 })
            ? QuotaScope.User
            : QuotaScope.Cluster;

    /// <summary>In the list, 0 means no limit. A limit that allows nothing is therefore shown as 1.</summary>
    private static long AsLimit(long? limit) => limit is { } value ? Math.Max(1, value) : 0;
}
