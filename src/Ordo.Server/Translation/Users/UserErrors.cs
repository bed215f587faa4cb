using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for users.</summary>
internal static class UserErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command command) =>
        result.Status switch
        {
            CommandStatus.Unauthenticated => AccessErrors.Unauthenticated,
            CommandStatus.Forbidden => Forbidden(command),
            CommandStatus.UserNotFound => UserNotFound(((UserCommand)command).UserName),
            CommandStatus.UserExists => new(
                OrdoErrorCode.AlreadyExists,
                $"The user '{((UserCommand)command).UserName}' exists with other settings. Update the user, or choose "
                    + "another name."
            ),
            CommandStatus.CredentialInUse => new(
                OrdoErrorCode.AlreadyExists,
                "Another user has this token or identity. Generate a new token, or unbind the identity first."
            ),
            CommandStatus.CredentialLimitExceeded => new(
                OrdoErrorCode.Rejected,
                $"A user can have {AccessUser.MaxOldTokens} old tokens and {AccessUser.MaxIdentities} identities. "
                    + "Revoke the old tokens, or bind a group or a role instead of each subject."
            ),
            CommandStatus.BindingNotFound => new(
                OrdoErrorCode.NotFound,
                "The user does not have this identity. 'ordo user get NAME' lists its identities."
            ),
            CommandStatus.PermissionsChanged => new(
                OrdoErrorCode.VersionMismatch,
                "The user does not have the expected permissions, so nothing changed. Read the user again, and retry."
            ),
            CommandStatus.NoAdminRemaining => new(
                OrdoErrorCode.Rejected,
                "The change was rejected, because no user would be left with the admin permission on all "
                    + "names. Grant that permission to another user first."
            ),
            CommandStatus.UserLimitExceeded => new(
                OrdoErrorCode.QuotaExceeded,
                "The cluster has the maximum number of users. Delete a user with 'ordo user delete' before "
                    + "you add another."
            ),
            _ => null,
        };

    public static OperationError UserNotFound(string name) =>
        new(OrdoErrorCode.NotFound, $"There is no user '{name}'.");

    private static OperationError Forbidden(Command command)
    {
        // The command passed the early check, so a permission or a resource was removed since. The result does not say
        // which permission is missing, so name the most specific one.
        var (permission, name) = command.ExtraPermissions.LastOrDefault(
            (command.RequiredPermission, command.TargetName)
        );
        return AccessErrors.Forbidden("The user", permission, name);
    }
}
