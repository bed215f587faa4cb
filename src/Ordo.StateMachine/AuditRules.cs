using System;

namespace Ordo.StateMachine;

/// <summary>The names and limits of the audit log.</summary>
public static class AuditRules
{
    /// <summary>The topic whose messages are the records. It is created when it is first needed.</summary>
    public const string TopicName = "__audit";

    /// <summary>Stands for a member, an offline tool or an embedding program. No user name has parentheses.</summary>
    public const string SystemUser = "(system)";

    /// <summary>Stands for a client of a cluster without users.</summary>
    public const string AnonymousUser = "(anonymous)";

    /// <summary>
    /// The default retention, which is also the shortest one, so that an admin cannot outwait a record. It is just over
    /// 11 years, because invoices are commonly kept for ten years after their year ends.
    /// </summary>
    public const long MinRetentionMs = 4020 * TimeSpan.MillisecondsPerDay;

    /// <summary>Returns whether a name could belong to the topic, to one of its consumers or to their locks.</summary>
    public static bool IsReserved(ReadOnlySpan<char> name) => name.StartsWith(TopicName, StringComparison.Ordinal);
}
