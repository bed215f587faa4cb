using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Acquires, releases and watches locks.</summary>
internal static class LockOperations
{
    private const int MaxListedWaiters = 100;

    public static readonly CommandOperation<AcquireLockRequest, LockGrant> Acquire = new(LockTranslation.Acquire)
    {
        SubmitAndWait = AcquireAsync,
    };

    public static readonly ActionOperation<GetLockGrantRequest, LockGrant> GetGrant = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request =>
            LockRules.ValidateName(request.Name)
            ?? LockTranslation.ValidateLeaseId(request.LeaseId)
            ?? ValidateWait(request.Wait, LockTranslation.MaxWait),
        Run = GetGrantAsync,
    };

    public static readonly CommandOperation<ReleaseLockRequest, Empty> Release = new(LockTranslation.Release)
    {
        HasPriority = true,
    };

    public static readonly CommandOperation<DeleteLockReservationsRequest, Empty> DeleteReservations = new()
    {
        ToCommand = request => new DeleteLockReservationsCommand(request.Name),
    };

    public static readonly ReadOperation<GetLockRequest, LockStatus> Get = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => LockRules.ValidateName(request.Name),
        Read = (request, state, call) => Describe(request.Name, state, call),
    };

    public static readonly ActionOperation<WatchLockRequest, LockStatus> Watch = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request =>
            LockRules.ValidateName(request.Name) ?? ValidateWait(request.Wait, LockTranslation.MaxWait),
        Run = WatchAsync,
    };

    public static readonly ListOperation<ListLocksRequest, LockDescription, LockStatus, ListLocksResponse> List = new()
    {
        Validate = request => Page.ValidateLimit(request.HasLimit, request.Limit),
        EnumerateAfter = (_, state, after) => state.Locks.EnumerateAfter(after),
        GetName = row => row.Name,
        ToItem = (row, state, call) => ToStatus(row, maxHolders: 1, maxWaiters: 0, state, call),
        ToReply = page => new() { Locks = { page.Items }, NextAfter = page.NextAfter },
    };

    private static async Task<OperationResult<LockGrant>> AcquireAsync(
        AcquireLockRequest request,
        Command command,
        OperationCall call
    )
    {
        // Wait for the result even after the client's deadline, because the result is needed to undo the command.
        var result = await call.SubmitAsync(command, timeout: call.Host.RequestTimeout);
        if (result.IsError)
        {
            return result.Error;
        }

        // A request that has asked to join the queue keeps its claim.
        if (
            call.Cancellation.IsCancellationRequested
            && !request.Enqueue
            && LockTranslation.FindUndo((AcquireLockCommand)command, result.Value) is { } undo
        )
        {
            return await UndoAcquireAsync(undo, call, LockErrors.LockHeld(request.Name));
        }

        var (token, requestPosition) = result.Value.GetPayload<ClaimedLock>();
        return token != 0 || request.Enqueue
            ? LockTranslation.ToGrant(request.Name, token)
            : await WaitInQueueAsync(request, requestPosition, call);
    }

    /// <summary>Waits until a queued request gets the lock, and undoes the request if the wait ends earlier.</summary>
    private static async Task<OperationResult<LockGrant>> WaitInQueueAsync(
        AcquireLockRequest request,
        ulong requestPosition,
        OperationCall call
    )
    {
        var (name, leaseId) = (request.Name, request.LeaseId);
        var found = await call.ReadUntilAsync(
            name,
            LockWaiterChanged.GetWaitKey(name, leaseId),
            request.Wait.ToMs(),
            state => FindClaim(state, name, leaseId, call.Caller.User),
            isFinal: claim => claim.IsGranted || claim.RequestPosition != requestPosition
        );
        if (found.Error is { Code: LeaseNotFound })
        {
            return found.Error;
        }

        // Only the latest request of a lease may report a grant, because only that request may undo it. Otherwise, one
        // request could release the lock after another had reported the grant to the client.
        if (found.Error is { Code: LockNotHeld } || (!found.IsError && found.Value.RequestPosition != requestPosition))
        {
            return new OperationError(
                LockHeld,
                $"This request no longer waits for the lock '{name}', because a later request with the same lease has "
                    + "replaced or canceled it. Use a separate lease for each waiter."
            );
        }

        if (!found.IsError && found.Value.IsGranted && !call.Cancellation.IsCancellationRequested)
        {
            return LockTranslation.ToGrant(name, found.Value.Token);
        }

        var undo = new WithdrawLockClaimCommand(name, leaseId, requestPosition);
        return await UndoAcquireAsync(undo, call, found.Error ?? LockErrors.LockHeld(name));
    }

    /// <summary>Removes the claim that a request has made, even if the lock has just been granted.</summary>
    /// <returns>The given error, or an unknown outcome if the claim may remain.</returns>
    private static async Task<OperationError> UndoAcquireAsync(
        WithdrawLockClaimCommand undo,
        OperationCall call,
        OperationError error
    )
    {
        var cleanup = call.Host.Cleanup.SubmitUntilAppliedAsync(undo);
        call.Memory?.RemainingWork = cleanup;
        await cleanup
            .WaitAsync(call.Host.RequestTimeout, call.Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cleanup.IsCompletedSuccessfully
            ? error
            : new OperationError(
                OutcomeUnknown,
                $"The wait for the lock '{undo.LockName}' has ended, but this member could not remove the lease from "
                    + "the queue. The lease may still get the lock. Repeat the request, or end the lease."
            );
    }

    private static async Task<OperationResult<LockGrant>> GetGrantAsync(GetLockGrantRequest request, OperationCall call)
    {
        var found = await call.ReadUntilAsync(
            request.Name,
            LockWaiterChanged.GetWaitKey(request.Name, request.LeaseId),
            request.Wait?.ToMs() ?? 0,
            state => FindClaim(state, request.Name, request.LeaseId, call.Caller.User),
            isFinal: claim => claim.IsGranted
        );
        return found.IsError ? found.Error : LockTranslation.ToGrant(request.Name, found.Value.Token);
    }

    private static Task<OperationResult<LockStatus>> WatchAsync(WatchLockRequest request, OperationCall call) =>
        call.ReadUntilAsync<LockStatus>(
            request.Name,
            LockHoldersChanged.GetWaitKey(request.Name),
            request.Wait?.ToMs() ?? DefaultWatchMs,
            state => Describe(request.Name, state, call),
            isFinal: status => !status.Holders.Select(holder => holder.Token).SequenceEqual(request.KnownTokens)
        );

    private static LockStatus Describe(string name, IStateView state, OperationCall call) =>
        state.Locks.Find(name) is { } description
            ? ToStatus(description, LockRules.MaxHolders, MaxListedWaiters, state, call)
            : new LockStatus { Name = name };

    private static OperationResult<LockClaim> FindClaim(IStateView state, string name, ulong leaseId, AccessUser? user)
    {
        if (state.Leases.Find(leaseId) is not { IsRevoked: false } lease)
        {
            return LeaseErrors.LeaseNotFound;
        }

        if (state.Locks.FindClaim(name, leaseId) is { } claim)
        {
            return claim;
        }

        // Readers of a lock may see its holders and waiters, but must not learn which other leases exist.
        var isForeignLease = user is not null && lease.OwnerUserId != user.Id;
        return isForeignLease ? LeaseErrors.LeaseNotFound : LockErrors.LockNotHeld(name);
    }

    private static LockStatus ToStatus(
        LockDescription description,
        int maxHolders,
        int maxWaiters,
        IStateView state,
        OperationCall call
    )
    {
        return new LockStatus
        {
            Name = description.Name,
            MaxHolders = (uint)description.Limit,
            Holders = { description.Holders.Take(maxHolders).Select(ToParticipant) },
            Waiters = { description.Waiters.Take(maxWaiters).Select(ToParticipant) },
            HolderCount = (uint)description.Holders.Count,
            WaiterCount = (uint)description.WaiterCount,
            RevokedHolderCount = (uint)description.RevokedHolderCount,
            ReservationCount = (uint)description.Reservations.Count,
            ReservedUntil = ProtobufTime.ToTimestampUnlessZero(
                description.Reservations.Select(claim => claim.HoldUntilMs).DefaultIfEmpty().Min()
            ),
        };

        LockParticipant ToParticipant(LockClaim claim) =>
            new LockParticipant
            {
                LeaseId = claim.LeaseId,
                Token = claim.Token,
                Value = claim.Value,
                RemainingTtl = ProtobufTime.ToDuration(
                    call.Member.LeaseCountdown.GetRemainingMs(state.Leases.Find(claim.LeaseId)!.Value)
                ),
            }.WithoutEmptyFields();
    }
}
