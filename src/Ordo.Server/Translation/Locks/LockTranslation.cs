using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Translates the requests that acquire and release a lock.</summary>
internal static class LockTranslation
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    public static readonly CommandTranslation<AcquireLockRequest, LockGrant> Acquire = new()
    {
        Validate = request => ValidateLeaseId(request.LeaseId) ?? ValidateWait(request.Wait, MaxWait),
        ToCommand = request => new AcquireLockCommand(
            request.Name,
            request.LeaseId,
            Enqueue: request.Enqueue || request.Wait?.ToMs() > 0,
            request.HasMaxHolders ? ToInt32(request.MaxHolders) : 1,
            request.Value,
            request.HoldAtLeast?.ToMs() ?? 0
        ),
        ToReply = (command, result) => ToGrant(command.TargetName, result.GetPayload<ClaimedLock>().Token),
    };

    public static readonly CommandTranslation<ReleaseLockRequest, Empty> Release = new()
    {
        Validate = request => ValidateLeaseId(request.LeaseId),
        ToCommand = request => new ReleaseLockCommand(request.Name, request.LeaseId),
    };

    /// <param name="token">The fencing token, or 0 for a waiter.</param>
    public static LockGrant ToGrant(string name, ulong token) =>
        token == 0 ? new() { Name = name } : new() { Name = name, Token = token };

    public static string? ValidateLeaseId(ulong id) =>
        id == 0 ? "The field 'leaseId' is missing or 0. Create a lease first, and send its ID." : null;

    /// <summary>
    /// Returns the command that gives up a lock which this very command has been granted. Returns null if the lease
    /// already held the lock, or only waits for it.
    /// </summary>
    public static WithdrawLockClaimCommand? FindUndo(AcquireLockCommand command, in CommandResult result)
    {
        var (token, requestPosition) = result.GetPayload<ClaimedLock>();
        return token == requestPosition
            ? new WithdrawLockClaimCommand(command.TargetName, command.LeaseId, requestPosition)
            : null;
    }
}
