using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Describes a quota that is full or almost full, and its remedy, for warnings and errors.</summary>
internal static class QuotaAdvice
{
    /// <summary>Returns the message of a rejection.</summary>
    public static string FormatRejection(ExceededQuota exceeded, BudgetLimits? budgets = null)
    {
        var (resource, scope, largest, kind) = exceeded;
        var owner = scope == QuotaScope.User ? "This user's" : "The caller's share of the cluster's";
        if (resource == QuotaResource.Responses)
        {
            // The client can resolve this itself, regardless of which limit it has reached.
            return $"{owner} quota for stored responses is exhausted, or an earlier request of the session is waiting "
                + $"for it. {GetRemedy(resource)}";
        }

        if (largest is null)
        {
            return $"{owner} quota for {Describe(resource)} has reached its maximum count. {GetRemedy(resource)}";
        }

        var name = MemoryBudget.HasLowPriority(resource) ? $"low-priority-{GetName(kind)}" : GetName(kind);
        return $"{owner} quota '{name}' has no space for more {Describe(resource)}. "
            + $"The largest kind of data is {Describe(largest.Value)}. {GetRemedy(kind, largest.Value)}"
            + DescribeBudget(kind, scope, budgets);
    }

    /// <summary>Returns the warning about a quota that is full or almost full.</summary>
    public static string FormatWarning(QuotaStatus quota, BudgetLimits? budgets = null)
    {
        var owner = quota.User is null ? "the cluster" : $"user '{quota.User}'";
        var usage =
            quota.MaxCount > 0
                ? $"{quota.Count:N0} of {quota.MaxCount:N0}"
                : $"{ToMebibytes(quota.Bytes):N2} of {ToMebibytes(quota.MaxBytes):N2} MiB";
        var level = quota.IsFull ? "full" : $"{Math.Floor(quota.UsedPercent)}% used";
        return $"The quota '{quota.Name}' of {owner} is {level} ({usage}){DescribeLargestOwner(quota)}. "
            + $"{DescribeConsequence(quota)} {GetAdvice(quota)}{DescribeMostKeys(quota)}"
            + (quota.LargestResource is null ? "" : DescribeBudget(quota.Budget, quota.Scope, budgets));
    }

    private static string DescribeBudget(BudgetKind kind, QuotaScope scope, BudgetLimits? budgets)
    {
        var budget = kind == BudgetKind.Disk ? budgets?.Disk : budgets?.Memory;
        if (scope == QuotaScope.User || budget is not { Members: [_, ..] members })
        {
            return "";
        }

        var subject = members is [var only] ? $"Member {only} limits" : $"Members {string.Join(", ", members)} limit";
        return $" {subject} the {GetName(kind)} budget to {ToMebibytes(budget.Bytes):N0} MiB.";
    }

    private static string DescribeConsequence(QuotaStatus quota) =>
        quota switch
        {
            { Resource: QuotaResource.Sessions, IsFull: true } => "Each new session evicts an older one.",
            { Resource: QuotaResource.Sessions } => "At 100%, each new session evicts an older one.",
            { IsFull: true } => $"Requests that {DescribeRequests(quota)} are being rejected.",
            { IsSharedByUsers: true } => "A user's requests are rejected before 100%, when its share is used up.",
            _ => $"At 100%, requests that {DescribeRequests(quota)} are rejected.",
        };

    private static string DescribeRequests(QuotaStatus quota) =>
        quota.Kind switch
        {
            QuotaKind.LowPriorityMemory => "add to topics, the tree or the keys of plain sequences",
            QuotaKind.LowPriorityDisk => "add messages or the keys of plain sequences",
            _ => "need more",
        };

    private static string DescribeLargestOwner(QuotaStatus quota) =>
        quota switch
        {
            { LargestOwner: null } => "",
            { Kind: QuotaKind.Series } => $", and the sequence '{quota.LargestOwner}' has the most series",
            _ => $", and the largest user is '{quota.LargestOwner}'",
        };

    private static string DescribeMostKeys(QuotaStatus quota)
    {
        if (
            quota.LargestResource is QuotaResource.Messages or QuotaResource.Audit
            || quota.MostKeys is not var (scope, count)
        )
        {
            return "";
        }

        var resource = scope.StartsWith('/') ? $"topic '{scope[1..]}'" : $"sequence '{scope}'";
        return $" The {resource} has the most expiring keys in the cluster ({count:N0}).";
    }

    private static string GetAdvice(QuotaStatus quota) =>
        quota switch
        {
            { LargestResource: { } largest } => GetRemedy(quota.Budget, largest),
            { Kind: QuotaKind.Users } => "Delete unused users with 'ordo user delete NAME'.",
            { Kind: QuotaKind.Series } => "Create another sequence for further series.",
            { Resource: { } resource } => GetRemedy(resource),
            _ => throw new UnreachableException(),
        };

    /// <remarks>Expiring keys is the quickest way to free disk space, even if registers take more of it.</remarks>
    private static string GetRemedy(BudgetKind kind, QuotaResource largest) =>
        kind == BudgetKind.Disk && largest is not (QuotaResource.Messages or QuotaResource.Audit)
            ? "Expire keys with 'ordo seq expire-keys NAME' or 'ordo topic expire-keys NAME', raise quotas:diskBytes, "
                + "or delete old periods with 'ordo seq trim NAME --through PERIOD'."
            : GetRemedy(largest);

    private static string GetRemedy(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Delete unused sequences with 'ordo seq delete NAME'.",
            QuotaResource.Keys => "Expire keys with 'ordo seq expire-keys NAME' or 'ordo topic expire-keys NAME'.",
            QuotaResource.Registers => "Add memory, or delete old periods with 'ordo seq trim NAME --through PERIOD'.",
            QuotaResource.Sessions => "Reuse clients instead of creating new ones.",
            QuotaResource.Responses => "Confirm the received responses, in HTTP with the Ordo-Lowest-Pending header.",
            QuotaResource.Topics => "Delete unused topics with 'ordo topic delete NAME'.",
            QuotaResource.Consumers => "Delete unused consumers with 'ordo consumer delete TOPIC NAME'.",
            QuotaResource.Messages => "Raise the budget, or shrink a large topic "
                + "with 'ordo topic update NAME --max-bytes N', which also deletes unread messages.",
            QuotaResource.Leases => "End unused leases with 'ordo lease revoke ID'.",
            QuotaResource.Locks => "Release some of the locks that 'ordo lock list' shows.",
            QuotaResource.Tree => "Delete unused nodes with 'ordo node delete PATH'.",
            QuotaResource.Audit => "Raise the budget, or delete old audit records "
                + $"with 'ordo topic update {AuditRules.TopicName} --max-age DURATION'.",
            _ => throw new UnreachableException(),
        };

    private static string Describe(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "sequences",
            QuotaResource.Keys => "idempotency keys",
            QuotaResource.Registers => "document numbers",
            QuotaResource.Sessions => "client sessions",
            QuotaResource.Responses => "stored responses",
            QuotaResource.Topics => "topics",
            QuotaResource.Consumers => "consumers and skipped messages",
            QuotaResource.Messages => "messages",
            QuotaResource.Leases => "leases",
            QuotaResource.Locks => "lock holders and waiters",
            QuotaResource.Tree => "tree nodes",
            QuotaResource.Audit => "audit records",
            _ => throw new UnreachableException(),
        };

    private static string GetName(BudgetKind kind) => kind == BudgetKind.Disk ? "disk" : "memory";

    private static double ToMebibytes(long bytes) => bytes / 1024.0 / 1024;
}

/// <summary>A budget, and the members that keep it from rising.</summary>
internal sealed record BudgetLimit(long Bytes, IReadOnlyList<MemberId> Members);

internal sealed record BudgetLimits(BudgetLimit Memory, BudgetLimit Disk);
