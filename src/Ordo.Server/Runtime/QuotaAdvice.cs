using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Describes a quota that is full or almost full, and its remedy, for warnings and errors.</summary>
internal static class QuotaAdvice
{
    private const string ShortenKeyRetention =
        "'ordo seq set NAME --key-retention 1d' makes new keys expire sooner, but does not free existing ones.";

    private const string Archive =
        "'ordo seq archive --all --to DIR --close-before DATE', or for a sequence without periods with "
        + "'ordo seq register NAME --archive FILE'";

    /// <summary>Returns the message of a rejection.</summary>
    public static string FormatRejection(ExceededQuota exceeded)
    {
        var (resource, scope, largest) = exceeded;
        var owner = scope == QuotaScope.User ? "This user's" : "The cluster's";
        if (resource == QuotaResource.Responses)
        {
            // The client can resolve this itself, regardless of which limit it has reached.
            return $"{owner} quota for stored responses is exhausted, or an earlier request of the session is waiting "
                + $"for it. {GetRemedy(resource)}";
        }

        if (largest is null)
        {
            return $"{owner} quota for {Describe(resource)} has reached its maximum count. {GetRemedy(resource)} "
                + $"{GetCountAdvice(scope, "USER")} See 'ordo cluster quotas'.";
        }

        // A rejection does not say whether the registers have entries, so the remedy must be true in both cases.
        return $"{owner} memory quota has no space for more {Describe(resource)}. The largest kind of data is "
            + $"{Describe(largest.Value)}. {GetRemedy(largest.Value)} {GetMemoryAdvice(scope, "USER")} "
            + "See 'ordo cluster quotas'.";
    }

    /// <summary>Returns the warning about a quota that is almost used up.</summary>
    public static string FormatWarning(QuotaStatus quota)
    {
        var owner = quota.User is null ? "the cluster" : $"user '{quota.User}'";
        var usage =
            quota.MaxCount > 0
                ? $"{quota.Count:N0} of {quota.MaxCount:N0}"
                : $"{ToMebibytes(quota.Bytes):N2} of {ToMebibytes(quota.MaxBytes):N2} MiB";
        string?[] sentences =
        [
            $"The quota '{quota.Name}' of {owner} is {Math.Floor(quota.UsedPercent)}% used ({usage}).",
            DescribeConsequence(quota),
            DescribeLargestOwner(quota),
            GetAdvice(quota),
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    private static string DescribeConsequence(QuotaStatus quota) =>
        quota switch
        {
            { Name: QuotaList.LowPriorityMemory } =>
                "At 100%, requests that add to topics, the tree or the keys of plain sequences are rejected.",
            { Resource: QuotaResource.Sessions } => "At 100%, each new session evicts an older one.",
            _ => "At 100%, requests that need more are rejected.",
        };

    private static string? DescribeLargestOwner(QuotaStatus quota) =>
        quota switch
        {
            { LargestOwner: null } => null,
            { Name: QuotaList.Series } => $"The sequence '{quota.LargestOwner}' has the most series.",
            _ => $"The largest user is '{quota.LargestOwner}'.",
        };

    private static string GetAdvice(QuotaStatus quota)
    {
        if (quota.LargestResource is { } largest)
        {
            var remedy =
                largest == QuotaResource.Registers ? GetRegisterRemedy(quota.HasRegisterEntries) : GetRemedy(largest);
            return $"The largest kind of data is {Describe(largest)}. {remedy} "
                + GetMemoryAdvice(quota.Scope, quota.User);
        }

        return quota switch
        {
            { Name: QuotaList.Users } => "Remove users that are no longer needed with 'ordo access revoke NAME'.",
            { Name: QuotaList.Series } => "Create another sequence for further series.",
            { Resource: QuotaResource.VoidReserve } =>
                $"{GetRemedy(QuotaResource.VoidReserve)} {GetMemoryAdvice(quota.Scope, quota.User)}",
            { Resource: { } resource } => $"{GetRemedy(resource)} {GetCountAdvice(quota.Scope, quota.User)}",
            _ => throw new UnreachableException(),
        };
    }

    private static string GetMemoryAdvice(QuotaScope scope, string? user) =>
        scope == QuotaScope.User ? GetUserLimitAdvice(user) : "To raise the quota, give all members more memory.";

    private static string GetCountAdvice(QuotaScope scope, string? user) =>
        scope == QuotaScope.User ? GetUserLimitAdvice(user) : "More memory does not raise this limit.";

    private static string GetUserLimitAdvice(string? user) =>
        $"An admin can raise the user's limit with 'ordo access grant {user} --quota PERCENT'.";

    private static string GetRegisterRemedy(bool hasEntries) =>
        hasEntries
            ? $"Archive old numbers with {Archive}. Their idempotency keys stay until they expire."
            : "All numbers are archived, so only unexpired idempotency keys and a record of each period remain. "
                + $"{ShortenKeyRetention} 'ordo seq rm NAME' frees a sequence that is no longer needed.";

    private static string GetRemedy(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Remove sequences that are no longer needed with 'ordo seq rm NAME'.",
            QuotaResource.Keys =>
                $"Keys are freed when they expire, or when their sequence or topic is removed. {ShortenKeyRetention} "
                    + "Topics always keep their keys for 7 days. Requests without a key need no space for one.",
            QuotaResource.Registers =>
                $"If numbers remain in the registers, archive them with {Archive}. Archiving frees neither unexpired "
                    + "idempotency keys nor the record of each period.",
            QuotaResource.ArchivedKeys => $"These keys are freed when their retention ends. {ShortenKeyRetention}",
            QuotaResource.VoidReserve => $"Archive the periods that have void numbers with {Archive}.",
            QuotaResource.Sessions => "Reuse clients, and close sessions that are no longer needed.",
            QuotaResource.Responses =>
                "The cluster stores each response until the client confirms receiving it. HTTP clients confirm "
                    + "responses with the Ordo-Lowest-Awaited header. For example, send 'Ordo-Lowest-Awaited: 8' to "
                    + "confirm the responses to requests 1 to 7.",
            QuotaResource.Topics => "Remove topics that are no longer needed with 'ordo topic rm NAME'.",
            QuotaResource.Consumers =>
                "Remove consumers that are no longer needed with 'ordo topic move NAME CONSUMER 0'. Remove skipped "
                    + "messages with 'ordo topic trim NAME --before OFFSET'.",
            QuotaResource.Messages =>
                "Limit a topic with 'ordo topic set NAME --max-bytes N', or remove it with 'ordo topic rm NAME'. The "
                    + "topic of a replica keeps its checkpoint and all later messages despite a limit.",
            QuotaResource.Leases =>
                "Find leases that are no longer needed with 'ordo lease list', and end them with 'ordo lease revoke "
                    + "ID'. A revoked lease counts until its TTL has passed.",
            QuotaResource.Locks => "Release locks, or reduce the number of waiters. 'ordo locks' lists them.",
            QuotaResource.Tree => "Delete nodes that are no longer needed with 'ordo tree rm PATH'.",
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
