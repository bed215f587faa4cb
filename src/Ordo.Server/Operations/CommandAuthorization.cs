using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Keeps a command out of the log if its sender lacks the <see cref="Command.ExtraPermissions"/>.</summary>
internal static class CommandAuthorization
{
    /// <summary>Returns null if the command may be submitted. The state machine repeats this check.</summary>
    public static async ValueTask<OperationError?> CheckExtraPermissionAsync(this OperationCall call, Command command)
    {
        if (FindDenial(call, command) is null)
        {
            return null;
        }

        // This member's state may be outdated. The user may just have been granted the permission. Or the resource may
        // just have been created, in which case the command needs no extra permission. A linearizable read brings the
        // state up to date, so check again after it.
        var onlyConfirms = await call.ReadAsync<bool>(
            command.RequiredPermission,
            command.TargetName,
            ReadLevel.Linearizable,
            state => command.OnlyConfirms(state)
        );
        if (onlyConfirms.IsError)
        {
            return onlyConfirms.Error;
        }

        return onlyConfirms.Value ? null : FindDenial(call, command);
    }

    private static OperationError? FindDenial(OperationCall call, Command command)
    {
        foreach (var (permission, name) in command.ExtraPermissions)
        {
            if (call.Caller.CheckPermission(permission, name) is { } denial)
            {
                return denial;
            }
        }

        return null;
    }
}
