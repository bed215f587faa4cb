using System.Diagnostics;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Describes a quota that is full or almost full, and its remedy, for warnings and errors.</summary>
internal static class QuotaAdvice
{
    private const string ShortenKeyRetention =
        "'ordo seq update NAME --key-retention 1d' makes new keys expire sooner, but does not free existing ones.";

    private const string Archive =
        "'ordo seq archive --all --to DIR --close-before DATE'. For an open period or a sequence without periods, use "
        + "'ordo seq register NAME --archive FILE'.";

    private const string SeeQuotas = "An admin can see the usage with 'ordo cluster quotas'.";

    /// <summary>Returns the message of a rejection.</summary>
    public static string FormatRejection(ExceededQuota exceeded)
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
            return $"{owner} quota for {Describe(resource)} has reached its maximum count. {GetRemedy(resource)} "
                + $"{GetCountAdvice(scope, "USER")} {SeeQuotas}";
        }

        if (resource == QuotaResource.VoidReserve)
        {
            return $"{owner} quota 'void-reserve' has no space for this void. Voids use that reserve while the quota "
                + $"'memory' is full. {GetVoidReserveAdvice(scope, "USER")} {SeeQuotas}";
        }

        var cause = MemoryBudget.HasLowPriority(resource)
            ? $"'low-priority-memory' has no space for more {Describe(resource)}. Document numbers, leases "
                + "and locks have a higher limit."
            : $"'memory' has no space for more {Describe(resource)}.";
        return $"{owner} quota {cause} {GetLargestDataAdvice(largest.Value, scope, "USER")} {SeeQuotas}";
    }

    /// <summary>Returns the warning about a quota that is full or almost full.</summary>
    public static string FormatWarning(QuotaStatus quota)
    {
        var owner = quota.User is null ? "the cluster" : $"user '{quota.User}'";
        var usage =
            quota.MaxCount > 0
                ? $"{quota.Count:N0} of {quota.MaxCount:N0}"
                : $"{ToMebibytes(quota.Bytes):N2} of {ToMebibytes(quota.MaxBytes):N2} MiB";
        var level = quota.IsFull ? "full" : $"{Math.Floor(quota.UsedPercent)}% used";
        string?[] sentences =
        [
            $"The quota '{quota.Name}' of {owner} is {level} ({usage}).",
            DescribeConsequence(quota),
            DescribeLargestOwner(quota),
            GetAdvice(quota),
        ];
        return string.Join(' ', sentences.OfType<string>());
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

    private static string? DescribeLargestOwner(QuotaStatus quota) =>
        quota switch
        {
            { LargestOwner: null } => null,
            { Kind: QuotaKind.Series } => $"The sequence '{quota.LargestOwner}' has the most series.",
            _ => $"The largest user is '{quota.LargestOwner}'.",
        };

    private static string GetAdvice(QuotaStatus quota)
    {
        if (quota.LargestResource is { } largest)
        {
            return GetLargestDataAdvice(largest, quota.Scope, quota.User);
        }

        return quota switch
        {
            { Kind: QuotaKind.Users } => "Delete users that are no longer needed with 'ordo user delete NAME'.",
            { Kind: QuotaKind.Series } => "Create another sequence for further series.",
            { Resource: QuotaResource.VoidReserve } => GetVoidReserveAdvice(quota.Scope, quota.User),
            { Resource: { } resource } => $"{GetRemedy(resource)} {GetCountAdvice(quota.Scope, quota.User)}",
            _ => throw new UnreachableException(),
        };
    }

    private static string GetLargestDataAdvice(QuotaResource largest, QuotaScope scope, string? user) =>
        $"The largest kind of data is {Describe(largest)}. {GetRemedy(largest)} {GetMemoryAdvice(scope, user)}";

    private static string GetVoidReserveAdvice(QuotaScope scope, string? user)
    {
        var advice = $"{GetRemedy(QuotaResource.VoidReserve)} {GetMemoryAdvice(scope, user)}";

        // Even if the cluster's reserve is full, the user's own limit may be the reason why a void needs it.
        return scope == QuotaScope.Cluster && user is not null
            ? $"{advice} If the user has a limit, an admin can raise it with {FormatQuotaCommand(user)}."
            : advice;
    }

    private static string GetMemoryAdvice(QuotaScope scope, string? user) =>
        scope == QuotaScope.User
            ? GetUserLimitAdvice(user)
            : "To raise the quota, give all members more memory. If 'quotas:memoryBytes' is set, raise it too.";

    private static string GetCountAdvice(QuotaScope scope, string? user) =>
        scope == QuotaScope.User ? GetUserLimitAdvice(user) : "More memory does not raise this limit.";

    private static string GetUserLimitAdvice(string? user) =>
        $"An admin can raise the user's limit with {FormatQuotaCommand(user)}.";

    private static string FormatQuotaCommand(string? user) => $"'ordo user update {user} --quota-percent PERCENT'";

    private static string GetRemedy(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Delete sequences that are no longer needed with 'ordo seq delete NAME'. "
                + "Deleted names, which 'ordo backup verify' lists, keep some memory. Adding --purge frees it, but "
                + "lets their numbers repeat.",
            QuotaResource.Keys =>
                $"Keys are freed when they expire, or when their sequence or topic is deleted. {ShortenKeyRetention} "
                    + "Topics always keep their keys for 7 days. Requests without a key need no space for one.",
            QuotaResource.Registers =>
                $"Archive numbers with {Archive} Unexpired idempotency keys and a small record of each period remain.",
            QuotaResource.ArchivedKeys => $"These keys are freed when their retention ends. {ShortenKeyRetention}",
            QuotaResource.VoidReserve => $"Archive the periods that have void numbers with {Archive}",
            QuotaResource.Sessions => "Reuse clients, and delete sessions that are no longer needed.",
            QuotaResource.Responses =>
                "The cluster stores each response until the client confirms receiving it. HTTP clients confirm "
                    + "responses with the Ordo-Lowest-Pending header. For example, send 'Ordo-Lowest-Pending: 8' to "
                    + "confirm the responses to requests 1 to 7.",
            QuotaResource.Topics => "Delete topics that are no longer needed with 'ordo topic delete NAME'.",
            QuotaResource.Consumers =>
                "Delete consumers that are no longer needed with 'ordo consumer delete TOPIC NAME'. Delete "
                    + "skipped messages with 'ordo topic trim NAME --before OFFSET'.",
            QuotaResource.Messages =>
                "Limit a topic with 'ordo topic update NAME --max-bytes N', or delete it with 'ordo topic delete NAME'. The "
                    + "topic of a replica keeps its checkpoint and all later messages despite a limit.",
            QuotaResource.Leases =>
                "End leases that are no longer needed with 'ordo lease revoke ID'. An admin can find them with 'ordo "
                    + "lease list'. A revoked lease counts until its TTL has passed.",
            QuotaResource.Locks => "Release locks, or reduce the number of waiters. 'ordo lock list' lists them.",
            QuotaResource.Tree => "Delete nodes that are no longer needed with 'ordo node delete PATH'.",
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
