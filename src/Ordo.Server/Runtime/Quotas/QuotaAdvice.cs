using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Describes a quota that is full or almost full, and its remedy, for warnings and errors.</summary>
internal static class QuotaAdvice
{
    /// <summary>Returns the message of a rejection.</summary>
    public static string FormatRejection(ExceededQuota exceeded, BudgetLimit? budget = null)
    {
        var (resource, scope, largest) = exceeded;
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

        if (resource == QuotaResource.VoidReserve)
        {
            return $"{owner} quota 'void-reserve' has no space for this void. {GetRemedy(resource)}";
        }

        var name = MemoryBudget.HasLowPriority(resource) ? "low-priority-memory" : "memory";
        return $"{owner} quota '{name}' has no space for more {Describe(resource)}. "
            + $"The largest kind of data is {Describe(largest.Value)}. {GetRemedy(largest.Value)}"
            + DescribeBudget(scope, budget);
    }

    /// <summary>Returns the warning about a quota that is full or almost full.</summary>
    public static string FormatWarning(QuotaStatus quota, BudgetLimit? budget = null)
    {
        var owner = quota.User is null ? "the cluster" : $"user '{quota.User}'";
        var usage =
            quota.MaxCount > 0
                ? $"{quota.Count:N0} of {quota.MaxCount:N0}"
                : $"{ToMebibytes(quota.Bytes):N2} of {ToMebibytes(quota.MaxBytes):N2} MiB";
        var level = quota.IsFull ? "full" : $"{Math.Floor(quota.UsedPercent)}% used";
        return $"The quota '{quota.Name}' of {owner} is {level} ({usage}){DescribeLargestOwner(quota)}. "
            + $"{DescribeConsequence(quota)} {GetAdvice(quota)}"
            + (quota.LargestResource is null ? "" : DescribeBudget(quota.Scope, budget));
    }

    private static string DescribeBudget(QuotaScope scope, BudgetLimit? budget)
    {
        if (scope == QuotaScope.User || budget is not { Members: [_, ..] members })
        {
            return "";
        }

        var subject = members is [var only] ? $"Member {only} limits" : $"Members {string.Join(", ", members)} limit";
        return $" {subject} the memory budget to {ToMebibytes(budget.Bytes):N0} MiB.";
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
        quota.Kind == QuotaKind.LowPriorityMemory
            ? "add to topics, the tree or the keys of plain sequences"
            : "need more";

    private static string DescribeLargestOwner(QuotaStatus quota) =>
        quota switch
        {
            { LargestOwner: null } => "",
            { Kind: QuotaKind.Series } => $", and the sequence '{quota.LargestOwner}' has the most series",
            _ => $", and the largest user is '{quota.LargestOwner}'",
        };

    private static string GetAdvice(QuotaStatus quota) =>
        quota switch
        {
            { LargestResource: { } largest } => GetRemedy(largest),
            { Kind: QuotaKind.Users } => "Delete unused users with 'ordo user delete NAME'.",
            { Kind: QuotaKind.Series } => "Create another sequence for further series.",
            { Resource: { } resource } => GetRemedy(resource),
            _ => throw new UnreachableException(),
        };

    private static string GetRemedy(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Delete unused sequences with 'ordo seq delete NAME'.",
            QuotaResource.Keys or QuotaResource.ArchivedKeys =>
                "Wait for keys to expire, and let new ones expire sooner with 'ordo seq update --key-retention'.",
            QuotaResource.Registers => "Archive numbers with 'ordo seq archive'.",
            QuotaResource.VoidReserve => "Archive the periods that have void numbers with 'ordo seq archive'.",
            QuotaResource.Sessions => "Reuse clients instead of creating new ones.",
            QuotaResource.Responses => "Confirm the received responses, in HTTP with the Ordo-Lowest-Pending header.",
            QuotaResource.Topics => "Delete unused topics with 'ordo topic delete NAME'.",
            QuotaResource.Consumers => "Delete unused consumers with 'ordo consumer delete TOPIC NAME'.",
            QuotaResource.Messages => "Limit a topic with 'ordo topic update NAME --max-bytes N'.",
            QuotaResource.Leases => "End unused leases with 'ordo lease revoke ID'.",
            QuotaResource.Locks => "Release some of the locks that 'ordo lock list' shows.",
            QuotaResource.Tree => "Delete unused nodes with 'ordo node delete PATH'.",
            _ => throw new UnreachableException(),
        };

    private static string Describe(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "sequences",
            QuotaResource.Keys => "idempotency keys",
            QuotaResource.Registers => "document numbers",
            QuotaResource.ArchivedKeys => "idempotency keys of archived numbers",
            QuotaResource.VoidReserve => "voids",
            QuotaResource.Sessions => "client sessions",
            QuotaResource.Responses => "stored responses",
            QuotaResource.Topics => "topics",
            QuotaResource.Consumers => "consumers and skipped messages",
            QuotaResource.Messages => "messages",
            QuotaResource.Leases => "leases",
            QuotaResource.Locks => "lock holders and waiters",
            QuotaResource.Tree => "tree nodes",
            _ => throw new UnreachableException(),
        };

    private static double ToMebibytes(long bytes) => bytes / 1024.0 / 1024;
}

/// <summary>The memory budget, and the members that keep it from rising.</summary>
internal sealed record BudgetLimit(long Bytes, IReadOnlyList<MemberId> Members);
