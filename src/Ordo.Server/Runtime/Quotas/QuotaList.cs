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
            .Append([CreateDeletedUsersQuota(quotas, users)])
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
        yield return new QuotaStatus(
            User: null,
            QuotaKind.Memory,
            0,
            0,
            quotas.TotalUsedBytes,
            AsLimit(quotas.BudgetBytes)
        )
        {
            LargestResource = Resources.MaxBy(resource => quotas.GetUsage(resource).MemoryBytes),
            LargestOwner = ofUsers.FirstOrDefault()?.User,
            IsSharedByUsers = true,
        };

        foreach (var resource in Resources.Where(resource => IsListed(resource, quotas.GetUsage(resource))))
        {
            var used = quotas.GetUsage(resource);
            var maxCount = AsLimit(quotas.GetMaxCount(resource));
            yield return new QuotaStatus(User: null, Kinds[resource], used.RecordCount, maxCount, used.MemoryBytes, 0)
            {
                Resource = resource,
                LargestOwner = ofUsers.Where(quota => quota.Resource == resource).MaxBy(quota => quota.Count)?.User,
                IsSharedByUsers = true,
            };
        }
    }

    private static IEnumerable<QuotaStatus> ListOwnerQuotas(IQuotasView quotas, AccessUser? user, string? name)
    {
        var maxBytes = quotas.GetMaxBytes(QuotaResource.Registers, user);
        var memory = new QuotaStatus(name, QuotaKind.Memory, 0, 0, quotas.GetUsedBytes(user), AsLimit(maxBytes))
        {
            UserId = user?.Id ?? 0,
            LargestResource = Resources.MaxBy(resource => quotas.GetUsage(resource, user).MemoryBytes),
            Scope = GetScope(user, owner => quotas.GetMaxBytes(QuotaResource.Registers, owner)),
        };
        yield return memory;

        if (
            Resources.Any(resource =>
                MemoryBudget.HasLowPriority(resource) && quotas.GetUsage(resource, user) != default
            )
        )
        {
            yield return memory with
            {
                Kind = QuotaKind.LowPriorityMemory,
                MaxBytes = AsLimit(quotas.GetMaxBytes(QuotaResource.Messages, user)),
                Scope = GetScope(user, owner => quotas.GetMaxBytes(QuotaResource.Messages, owner)),
            };
        }

        foreach (var resource in Resources)
        {
            var used = quotas.GetUsage(resource, user);
            if (name is null ? IsListed(resource, used) : used != default)
            {
                yield return CreateResourceQuota(quotas, resource, user, name);
            }
        }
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
        var maxBytes = resource == QuotaResource.VoidReserve ? AsLimit(quotas.GetMaxBytes(resource, user)) : 0;
        return new QuotaStatus(name, Kinds[resource], used.RecordCount, maxCount, used.MemoryBytes, maxBytes)
        {
            UserId = user?.Id ?? 0,
            Resource = resource,
            Scope = GetScope(user, owner =>
                maxBytes > 0 ? quotas.GetMaxBytes(resource, owner) : quotas.GetMaxCount(resource, owner)
            ),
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
    private static QuotaStatus CreateDeletedUsersQuota(IQuotasView quotas, IEnumerable<AccessUser> users)
    {
        var bytes = quotas.TotalUsedBytes - users.Append(null).Sum(quotas.GetUsedBytes);
        return new QuotaStatus(DeletedUsers, QuotaKind.Memory, Count: 0, MaxCount: 0, bytes, MaxBytes: 0);
    }

    private static bool IsListed(QuotaResource resource, QuotaUsage used) =>
        resource != QuotaResource.VoidReserve || used != default;

    /// <summary>A limit is the user's own if it would be higher without the percentage that an admin has set.</summary>
    private static QuotaScope GetScope(AccessUser? user, Func<AccessUser, long?> getLimit) =>
        user is { EffectiveQuotaPercent: < 100 } && getLimit(user) < getLimit(user with { QuotaPercent = 100 })
            ? QuotaScope.User
            : QuotaScope.Cluster;

    /// <summary>In the list, 0 means no limit. A limit that allows nothing is therefore shown as 1.</summary>
    private static long AsLimit(long? limit) => limit is { } value ? Math.Max(1, value) : 0;
}
