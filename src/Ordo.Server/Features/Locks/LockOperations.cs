using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>Acquires, releases and observes locks.</summary>
internal static class LockOperations
{
    public const long MaxWaitMs = 60 * 60 * 1000;
    private const int MaxListedWaiters = 100;

    public static readonly ActionOperation<AcquireLockRequest, LockGrant> Acquire = new(
        Locks.Descriptor,
        nameof(Acquire),
        Permission.Write
    )
    {
        Target = request => request.Name,
        Validate = request =>
            request is { Acquisition.Enqueue: true, WaitMs: not 0 }
                ? "Set either enqueue or wait_ms, but not both."
                : ValidateWait(request.WaitMs),
        Run = AcquireAsync,
        Errors = [LeaseNotFound, LockHeld, ConfigurationMismatch, LockQuotaExceeded, OutcomeUnknown, StaleFencingToken],
    };

    public static readonly ActionOperation<WaitForLockRequest, LockGrant> Wait = new(
        Locks.Descriptor,
        nameof(Wait),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request => LockRules.ValidateName(request.Name) ?? ValidateWait(request.WaitMs),
        Run = WaitAsync,
        Errors = [LeaseNotFound, LockNotHeld],
    };

    public static readonly CommandOperation<ReleaseLockRequest, ReleaseLockReply> Release = new(
        Locks.Descriptor,
        nameof(Release)
    )
    {
        ToCommand = request => new ReleaseLockCommand(request.Name, request.Lease),
        Session = request => request.Session,
        Errors = [LeaseNotFound, LockNotHeld],
    };

    public static readonly CommandOperation<
        DeleteLockReservationsRequest,
        DeleteLockReservationsReply
    > DeleteReservations = new(Locks.Descriptor, nameof(DeleteReservations))
    {
        ToCommand = request => new DeleteLockReservationsCommand(request.Name),
        Session = request => request.Session,
    };

    public static readonly ActionOperation<GetLockRequest, LockStatus> Get = new(
        Locks.Descriptor,
        nameof(Get),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Validate = request => LockRules.ValidateName(request.Name) ?? ValidateWait(request.WaitMs),
        Run = GetAsync,
    };

    public static readonly UnaryOperation<ListRequest, ListLocksReply> List = new ListOperation<
        LockDescription,
        ListLocksReply
    >(Locks.Descriptor, nameof(List))
    {
        Level = request => request.Level,
        Validate = request => ValidateList(request, "lock"),
        EnumerateAfter = (state, after) => state.Locks.EnumerateAfter(after),
        GetName = item => item.Name,
        ToReply = (page, state, call) =>
            new ListLocksReply
            {
                Locks = { page.Select(item => ToStatus(item, maxHolders: 1, maxWaiters: 0, state, call)) },
            },
    };

    public static AcquireLockCommand ToAcquireCommand(string name, LockAcquisition acquisition) =>
        new(
            name,
            acquisition.Lease,
            acquisition.Enqueue,
            ToCount(acquisition.Limit),
            acquisition.Value,
            acquisition.HoldAtLeastMs
        );

    private static string? ValidateWait(long waitMs) =>
        waitMs is >= 0 and <= MaxWaitMs ? null : "The time to wait for a lock must be from 0 to 1 hour.";

    private static async Task<OperationResult<LockGrant>> AcquireAsync(AcquireLockRequest request, OperationCall call)
    {
        var command = ToAcquireCommand(request.Name, request.Acquisition ?? new LockAcquisition());

        // Wait for the result even after the client's deadline, because the result is needed to undo the command.
        var result = await call.SubmitAsync(
            request.WaitMs > 0 ? command with { Enqueue = true } : command,
            timeout: call.Host.RequestTimeout
        );
        if (result.IsError)
        {
            return result.Error;
        }

        var (token, requestPosition) = result.Value.GetPayload<ClaimedLock>();
        var isUnwantedGrant = !command.Enqueue && token == requestPosition && call.Cancellation.IsCancellationRequested;
        if (isUnwantedGrant)
        {
            return await UndoAcquireAsync(command, requestPosition, call, CommandErrors.LockHeld(request.Name));
        }

        return token != 0 || command.Enqueue
            ? new LockGrant { Token = token }
            : await WaitInQueueAsync(command, requestPosition, request.WaitMs, call);
    }

    /// <summary>Waits until a queued request gets the lock, and undoes the request if the wait ends earlier.</summary>
    private static async Task<OperationResult<LockGrant>> WaitInQueueAsync(
        AcquireLockCommand command,
        ulong requestPosition,
        long waitMs,
        OperationCall call
    )
    {
        var (name, leaseId) = (command.LockName, command.LeaseId);
        var found = await call.ReadUntilAsync(
            name,
            LockWaiterChanged.GetWaitKey(name, leaseId),
            waitMs,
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
            return new LockGrant { Token = found.Value.Token };
        }

        return await UndoAcquireAsync(command, requestPosition, call, found.Error ?? CommandErrors.LockHeld(name));
    }

    /// <summary>Removes the claim that a request has made, even if the lock has just been granted.</summary>
    /// <returns>The given error, or an unknown outcome if the claim may remain.</returns>
    private static async Task<OperationError> UndoAcquireAsync(
        AcquireLockCommand command,
        ulong requestPosition,
        OperationCall call,
        OperationError error
    )
    {
        var undo = new WithdrawLockClaimCommand(command.LockName, command.LeaseId, requestPosition);
        var cleanup = call.Host.Cleanup.SubmitUntilAppliedAsync(undo);
        call.Memory?.RemainingWork = cleanup;
        await cleanup
            .WaitAsync(call.Host.RequestTimeout, call.Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cleanup.IsCompletedSuccessfully
            ? error
            : new OperationError(
                OutcomeUnknown,
                $"The wait for the lock '{command.LockName}' has ended, but this member could not remove the lease from "
                    + "the queue. The lease may still get the lock. Repeat the request, or end the lease."
            );
    }

    private static async Task<OperationResult<LockGrant>> WaitAsync(WaitForLockRequest request, OperationCall call)
    {
        var found = await call.ReadUntilAsync(
            request.Name,
            LockWaiterChanged.GetWaitKey(request.Name, request.Lease),
            request.WaitMs,
            state => FindClaim(state, request.Name, request.Lease, call.Caller.User),
            isFinal: claim => claim.IsGranted
        );
        return found.IsError ? found.Error : new LockGrant { Token = found.Value.Token };
    }

    private static Task<OperationResult<LockStatus>> GetAsync(GetLockRequest request, OperationCall call) =>
        call.ReadUntilAsync<LockStatus>(
            request.Name,
            LockHoldersChanged.GetWaitKey(request.Name),
            request.WaitMs,
            state =>
                state.Locks.Find(request.Name) is { } description
                    ? ToStatus(description, LockRules.MaxHolders, MaxListedWaiters, state, call)
                    : new LockStatus { Name = request.Name },
            isFinal: status => !status.Holders.Select(holder => holder.Token).SequenceEqual(request.KnownTokens)
        );

    private static OperationResult<LockClaim> FindClaim(IStateView state, string name, ulong leaseId, AccessUser? user)
    {
        if (state.Leases.Find(leaseId) is not { IsRevoked: false } lease)
        {
            return CommandErrors.LeaseNotFound;
        }

        if (state.Locks.FindClaim(name, leaseId) is { } claim)
        {
            return claim;
        }

        // Readers of a lock may see its holders and waiters, but must not learn which other leases exist.
        var isForeignLease = user is not null && lease.OwnerUserId != user.Id;
        return isForeignLease ? CommandErrors.LeaseNotFound : CommandErrors.LockNotHeld(name);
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
            Limit = (uint)description.Limit,
            Holders = { description.Holders.Take(maxHolders).Select(ToParticipant) },
            Waiters = { description.Waiters.Take(maxWaiters).Select(ToParticipant) },
            HolderCount = (uint)description.Holders.Count,
            WaiterCount = (uint)description.WaiterCount,
            RevokedHolderCount = (uint)description.RevokedHolderCount,
            ReservationCount = (uint)description.Reservations.Count,
            ReservedUntilMs = description.Reservations.Select(claim => claim.HoldUntilMs).DefaultIfEmpty().Min(),
        };

        LockParticipant ToParticipant(LockClaim claim) =>
            new()
            {
                Lease = claim.LeaseId,
                Token = claim.Token,
                Value = claim.Value,
                RemainingMs = call.Member.LeaseCountdown.GetRemainingMs(state.Leases.Find(claim.LeaseId)!.Value),
            };
    }
}
