using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for locks.</summary>
internal static class LockErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command command, string name) =>
        result.Status switch
        {
            CommandStatus.LockHeld => LockHeld(name),
            CommandStatus.LockNotHeld => LockNotHeld(name),
            CommandStatus.TooManyLockClaims => new(
                OrdoErrorCode.QuotaExceeded,
                $"A lease can hold or wait for at most {LockRules.MaxClaimsPerLease} locks. Release some of them, or "
                    + "use another lease."
            ),
            CommandStatus.StaleFencingToken => StaleFencingToken(command.Fence),
            _ => null,
        };

    public static OperationError LockHeld(string name) =>
        new(
            OrdoErrorCode.LockHeld,
            $"Another lease holds or has reserved the lock '{name}'. Wait for the lock, or try again later."
        );

    public static OperationError LockNotHeld(string name) =>
        new(
            OrdoErrorCode.LockNotHeld,
            $"This lease neither holds the lock '{name}' nor waits for it. It may have released the lock already."
        );

    public static OperationError StaleFencingToken(CommandFence? fence)
    {
        // The fence is null if a session replays this rejection for a retry from which the client has removed it.
        var cause = fence is null
            ? "The fencing token of the first attempt did not hold its lock"
            : $"The token {fence.Token} does not hold the lock '{fence.LockName}'";
        return new(
            OrdoErrorCode.StaleFencingToken,
            $"{cause}, so nothing was written. Stop the work that the lock protects, and acquire the lock again."
        );
    }
}
