using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>The errors of a denied request. A member's early check and the state machine both cause them.</summary>
internal static class AccessErrors
{
    public static OperationError Unauthenticated { get; } =
        new(
            OrdoErrorCode.Unauthenticated,
            "Authentication required. Send a bearer token or a client certificate. For the CLI, use --token-file."
        );

    /// <summary>
    /// Returns the error for a user who lacks a permission on a sequence, topic or lock. An empty
    /// <paramref name="name"/> means all names.
    /// </summary>
    public static OperationError Forbidden(string subject, Permission permission, string name)
    {
        var permissionName = permission.ToString().ToLowerInvariant();
        var target = name.Length switch
        {
            0 => "all names",
            <= ResourceNameRules.MaxLength when AuditRules.IsReserved(name) =>
                $"'{name}', which needs a prefix that starts with '{AuditRules.TopicName}'",
            <= ResourceNameRules.MaxLength => $"'{name}'",
            // The name is truncated, because authorization runs before its length is validated.
            _ => ClientInputText.QuoteAndTruncate(name),
        };
        return new OperationError(
            OrdoErrorCode.Forbidden,
            $"{subject} lacks the '{permissionName}' permission on {target}. An admin can grant it with 'ordo user "
                + "update NAME'. That command replaces the existing permissions, so list every "
                + "permission that the user should have."
        );
    }
}
