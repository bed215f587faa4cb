using System;

namespace Ordo.StateMachine;

/// <summary>Defines which names of each feature the prefix of an <see cref="AccessRule"/> covers.</summary>
/// <remarks>
/// <list type="bullet">
/// <item>A plain prefix, such as <c>invoices</c>, covers the sequences, topics and locks that start with it.</item>
/// <item>
/// A prefix that starts with a slash is a path in the tree. For example, <c>/app</c> covers <c>/app</c> and
/// <c>/app/config</c>, but not <c>/apple</c>. The empty prefix covers every path too.
/// </item>
/// <item>
/// A prefix with a slash after a topic's name, such as <c>orders/billing</c>, selects consumers. See
/// <see cref="ConsumerAccess"/>.
/// </item>
/// </list>
/// </remarks>
internal static class PermissionPrefixes
{
    public static bool IsPlain(string prefix) => !prefix.Contains('/', StringComparison.Ordinal);

    /// <summary>Returns an error message if the prefix of a rule is invalid, and otherwise null.</summary>
    public static string? Validate(AccessRule rule)
    {
        var prefix = rule.NamePrefix;
        if (IsPlain(prefix))
        {
            return prefix.Length == 0 ? null : ResourceNameRules.Validate(prefix, subject: "prefix");
        }

        if (!IsPath(prefix))
        {
            return ConsumerAccess.Validate(rule);
        }

        return TreePath.IsValid(prefix) && prefix.Length <= ResourceNameRules.MaxLength
            ? null
            : "A path in a permission must have at most 200 characters and no trailing slash, such as /app/config.";
    }

    /// <summary>Returns whether a rule that includes the requested permission applies to a name.</summary>
    public static bool Matches(AccessRule rule, Permission requested, ReadOnlySpan<char> name)
    {
        var prefix = rule.NamePrefix;

        // A shorter prefix, such as the empty one, does not reach the audit log, unless it makes a cluster admin.
        if (AuditRules.IsReserved(name) && !AuditRules.IsReserved(prefix))
        {
            return rule.Permission == Permission.Admin && prefix.Length == 0;
        }

        if (IsPlain(prefix))
        {
            return name.StartsWith(prefix, StringComparison.Ordinal);
        }

        return IsPath(prefix)
            ? TreePath.IsInSubtree(name, prefix)
            : requested == Permission.Write && ConsumerAccess.Matches(prefix, name);
    }

    private static bool IsPath(string prefix) => prefix.StartsWith('/');
}
