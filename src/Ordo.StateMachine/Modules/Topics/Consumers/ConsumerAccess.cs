using System;

namespace Ordo.StateMachine;

/// <summary>How permissions refer to the consumers of a topic.</summary>
/// <remarks>
/// The full name of a consumer is <c>TOPIC/CONSUMER</c>. Other names contain no slash and paths begin with one, so a
/// full name is never ambiguous.
/// </remarks>
public static class ConsumerAccess
{
    /// <summary>Clients elect the active process of a consumer with the lock <c>TOPIC:consumer:CONSUMER</c>.</summary>
    private const string LockSeparator = ":consumer:";

    /// <summary>Returns the permission that is needed to change a consumer or to fetch for it.</summary>
    public static (Permission Permission, string Name) GetRequiredPermission(string topic, string consumer) =>
        (Permission.Write, $"{topic}/{consumer}");

    /// <summary>Returns an error message if a rule for consumers is invalid, and otherwise null.</summary>
    internal static string? Validate(AccessRule rule)
    {
        if (rule.Permission != Permission.Write)
        {
            return "Only the write permission applies to a consumer. For example, grant read on 'orders' and write on "
                + "'orders/billing'.";
        }

        var names = rule.NamePrefix.Split('/', count: 2);
        var (topic, consumer) = (names[0], names[1]);
        return ResourceNameRules.Validate(topic, subject: "topic")
            ?? (consumer.Length == 0 ? null : ResourceNameRules.Validate(consumer, subject: "consumer"));
    }

    /// <summary>Returns whether a name belongs to a consumer that a pattern selects, or to its lock.</summary>
    /// <param name="pattern">The full name of a consumer, or <c>TOPIC/</c> for all consumers of a topic.</param>
    internal static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> name) =>
        Matches(pattern, name, separator: "/") || Matches(pattern, name, LockSeparator);

    private static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> name, string separator)
    {
        var topic = pattern[..pattern.IndexOf('/')];
        var consumer = pattern[(topic.Length + 1)..];
        return name.StartsWith(topic, StringComparison.Ordinal)
            && name[topic.Length..].StartsWith(separator, StringComparison.Ordinal)
            && (consumer.IsEmpty || name[(topic.Length + separator.Length)..].SequenceEqual(consumer));
    }
}
