using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Says what fills a budget or a maximum count, and how to free it, for warnings and errors.</summary>
internal static class QuotaAdvice
{
    private const string UserRemedy = "An admin can also run 'ordo user update USER --quota-percent N'.";

    /// <summary>Returns the message of a rejection.</summary>
    public static string FormatRejection(ExceededQuota exceeded)
    {
        var (resource, scope, largest, kind) = exceeded;
        var owner = scope == QuotaScope.User ? "This user" : "The cluster";
        if (resource == QuotaResource.Responses)
        {
            // The client can resolve this itself, regardless of which limit it has reached.
            return $"{owner}'s quota for stored responses is exhausted, or an earlier request of the session is "
                + $"waiting for it. {GetRemedy(resource)}";
        }

        if (largest is null)
        {
            return $"{owner} has reached its maximum count of {Describe(resource)}. {GetRemedy(resource, scope)}";
        }

        var limit = $"{owner}'s {kind.ToString().ToLowerInvariant()} {(scope == QuotaScope.User ? "quota" : "budget")}";
        var cause = resource switch
        {
            QuotaResource.Audit => $"{limit} has no space for the audit record of this change. Only a cluster admin "
                + "can make it now, unless it frees space, as a large trim does.",
            _ when Budget.GetLimitPercent(resource) == Budget.EarlyLimitPercent =>
                $"{limit} has no space for more {Describe(resource)}, which stop at {Budget.EarlyLimitPercent}% of it.",
            _ => $"{limit} has no space for more {Describe(resource)}.",
        };
        return $"{cause} {GetAdvice(largest.Value, scope, kind)}";
    }

    /// <summary>Names the kind of data that takes the most of a budget, and the remedies.</summary>
    public static string GetAdvice(QuotaResource largest, QuotaScope scope, BudgetKind budget)
    {
        var (data, remedy) = (largest, budget) switch
        {
            (QuotaResource.Sequences, _) => (
                "sequences, including the names of deleted ones",
                $"{GetRemedy(largest)} Free deleted names with 'ordo seq list --deleted | ordo seq delete - --purge', "
                    + "after which their numbers can repeat."
            ),
            (QuotaResource.Registers, BudgetKind.Memory) => (
                "the counters, series and keys of document numbers",
                $"{GetRemedy(largest)} Only deleting a sequence frees its formats and the names of its series."
            ),
            _ => (Describe(largest), GetRemedy(largest)),
        };
        var raise = scope == QuotaScope.User ? UserRemedy : "An operator can also raise the budget.";
        return $"The largest kind of data is {data}. {remedy} {raise}";
    }

    /// <summary>Says how to get below a maximum count, and how to raise a user's limit.</summary>
    public static string GetRemedy(QuotaResource resource, QuotaScope scope) =>
        scope == QuotaScope.User ? $"{GetRemedy(resource)} {UserRemedy}" : GetRemedy(resource);

    private static string GetRemedy(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Delete unused sequences with 'ordo seq list --unused-for 90d | ordo seq "
                + "delete -', after which requests for them fail.",
            QuotaResource.Keys => "Expire keys with 'ordo seq expire-keys NAME' or 'ordo topic expire-keys NAME', "
                + "after which a retry takes effect again.",
            QuotaResource.Registers => "Export and close old periods, and then permanently delete their entries with "
                + "'ordo seq trim NAME --through PERIOD'.",
            QuotaResource.Sessions => "Reuse clients instead of creating new ones.",
            QuotaResource.Responses => "Confirm the received responses, in HTTP with the Ordo-Lowest-Pending header.",
            QuotaResource.Topics => "Find unused topics with 'ordo topic list', and delete them and their messages "
                + "with 'ordo topic delete NAME'.",
            QuotaResource.Consumers => "Find unused consumers with 'ordo consumer list TOPIC', and delete them and "
                + "their offsets with 'ordo consumer delete TOPIC NAME'.",
            QuotaResource.Messages => "Find large topics with 'ordo topic list', and delete old messages, even unread "
                + "ones, with 'ordo topic trim NAME --before N'.",
            QuotaResource.Leases => "Find unused leases with 'ordo lease list', and end them with 'ordo lease revoke "
                + "ID', which frees their locks and deletes their ephemeral nodes.",
            QuotaResource.Locks => "Release some of the locks that 'ordo lock list' shows, or take them from their "
                + "holder with 'ordo lease revoke ID'.",
            QuotaResource.Tree => "Find unused nodes with 'ordo node list PATH', and delete them and their data with "
                + "'ordo node delete PATH'.",
            QuotaResource.Audit => "Only their retention deletes them, so run 'ordo audit' to find and stop the "
                + "application that makes so many changes.",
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
            QuotaResource.Consumers => "consumers",
            QuotaResource.Messages => "messages",
            QuotaResource.Leases => "leases",
            QuotaResource.Locks => "lock holders and waiters",
            QuotaResource.Tree => "tree nodes",
            QuotaResource.Audit => "audit records",
            _ => throw new UnreachableException(),
        };
}
