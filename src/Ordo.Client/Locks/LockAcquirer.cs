using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Performs one call of <see cref="ILock.TryAcquireAsync"/>, with as many leases as that takes.</summary>
internal sealed class LockAcquirer(OrdoClient client, string name, LockOptions options, TimeSpan wait)
{
    /// <summary>A delay that even a healthy cluster can cause, for example with an election.</summary>
    private static readonly TimeSpan NormalDelay = TimeSpan.FromSeconds(2);

    private readonly TimeSpan _waitUntil = client.Settings.ElapsedSinceCreation + wait;

    /// <summary>The same moment on a clock that keeps running while the thread pool is blocked.</summary>
    private readonly TimeSpan _realWaitUntil = client.Settings.RealTime + wait;

    private bool _hasJoinedQueue;

    /// <summary>Whether an earlier attempt of this call may have left a reservation although it ran no work.</summary>
    private bool _mayHaveReserved;

    private TimeSpan Now => client.Settings.ElapsedSinceCreation;

    private bool CanOutwaitOutage =>
        _hasJoinedQueue && Now < _waitUntil && client.ConnectionManager.PermanentError is null;

    /// <summary>
    /// Whether so much time has passed that another machine may have run the same job, and its reservation may have
    /// ended. Half of the reservation covers this delay, and the other half covers the machines' different start times.
    /// </summary>
    private bool IsTooLateForJob
    {
        get
        {
            if (options.HoldAtLeast == TimeSpan.Zero)
            {
                return false;
            }

            var delay = client.Settings.RealTime - _realWaitUntil;
            return delay > options.HoldAtLeast / 2 && delay > NormalDelay;
        }
    }

    /// <summary>Returns the held lock, or null if others still hold it at the end of the wait.</summary>
    public async Task<IHeldLock?> RunAsync(CancellationToken cancellationToken)
    {
        var outageCount = 0;
        while (Now < _waitUntil + client.Settings.CallTimeout && !IsTooLateForJob)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                var lease = await client.Leases.RentAsync(options.Ttl, cancellationToken).ConfigureAwait(false);
                if (IsTooLateForJob || !lease.IsValid)
                {
                    // A grant could not be used, but would still reserve the lock.
                    await client.Leases.CloseAsync(lease).ConfigureAwait(false);
                    continue;
                }

                if (await AttemptAsync(lease, cancellationToken).ConfigureAwait(false) is (IsFinal: true, var held))
                {
                    return held is null && _mayHaveReserved ? throw CreateUnusedGrantException() : held;
                }

                _mayHaveReserved = options.HoldAtLeast > TimeSpan.Zero;
            }
            catch (OrdoUnavailableException) when (CanOutwaitOutage)
            {
                await client.ReadInvoker.DelayBeforeRetryAsync(outageCount++, cancellationToken).ConfigureAwait(false);
            }
        }

        var advice = IsTooLateForJob
            ? "Another machine may have run the job in the meantime. Check the cluster's health."
            : "Check the cluster's health, or use a longer TTL.";
        throw new OrdoUnavailableException(
            $"The lock '{name}' was not acquired, because the cluster did not answer in time. {advice}"
        );
    }

    /// <summary>Tries to acquire the lock with one lease. A result that is not final needs another attempt.</summary>
    private async ValueTask<(bool IsFinal, IHeldLock? Held)> AttemptAsync(
        ClientLease lease,
        CancellationToken cancellationToken
    )
    {
        var mustCloseLease = true;
        try
        {
            var token = await RequestTokenAsync(lease, cancellationToken).ConfigureAwait(false);
            if (token is null)
            {
                return (IsFinal: true, null);
            }

            // The grant may have been delayed for so long that the lease has expired in the meantime.
            if (!IsTooLateForJob && lease.TryBeginWork())
            {
                mustCloseLease = false;
                lease.LockName = name;
                return (IsFinal: true, new HeldLock(client, lease, new LockFence(name, token.Value)));
            }
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.LockHeld)
        {
            mustCloseLease = false;
            await client.Leases.ReturnAsync(lease).ConfigureAwait(false);
            return (IsFinal: true, null);
        }
        catch (Exception failure) when (CanRetryWithNewLease(failure))
        {
            // The finally block closes this lease, so that its request cannot keep holding the lock.
            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            if (mustCloseLease)
            {
                await client.Leases.CloseAsync(lease).ConfigureAwait(false);
            }
        }

        return (IsFinal: false, null);
    }

    /// <remarks>Returning null would suggest that another machine has run the job.</remarks>
    private OrdoUnavailableException CreateUnusedGrantException() =>
        new(
            $"The lock '{name}' is taken, perhaps only by an interrupted attempt of this call. Check that the job ran."
        );

    private static long? GetToken(LockGrant grant) => grant.HasToken ? (long)grant.Token : null;

    private static bool CanRetryWithNewLease(Exception failure) =>
        failure
            is OperationCanceledException
                or OrdoOutcomeUnknownException
                or OrdoRejectedException { ErrorCode: OrdoErrorCode.LeaseNotFound or OrdoErrorCode.LockNotHeld };

    /// <summary>
    /// Requests the lock and waits for it. Returns null if the lease is still in the queue at the end.
    /// </summary>
    /// <exception cref="OperationCanceledException">The caller has canceled, or the lease was lost.</exception>
    private async ValueTask<long?> RequestTokenAsync(ClientLease lease, CancellationToken cancellationToken)
    {
        var acquisition = new AcquireLockRequest
        {
            Name = name,
            LeaseId = lease.Id,
            MaxHolders = (uint)options.MaxHolders,
            Value = options.Value,
            HoldAtLeast = options.HoldAtLeast > TimeSpan.Zero ? options.HoldAtLeast.ToProto() : null,
        };
        if (Now < _waitUntil)
        {
            acquisition.Enqueue = true;
        }

        Claim claim;
        try
        {
            claim = await client
                .ExecuteAsync(acquisition, ReadClaim, declaration: null, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OrdoCanceledException<Claim> canceled)
        {
            FreeSlotOfLateClaim(canceled.Outcome);
            throw;
        }

        var (token, slot) = claim;
        using var slotScope = slot;
        _hasJoinedQueue |= token is null;
        while (token is null && Now < _waitUntil)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
            var grant = await client
                .LongPollInvoker.PollAsync(
                    slot!,
                    static (member, request, call) => member.Locks.GetLockGrantAsync(request, call),
                    remaining => new GetLockGrantRequest
                    {
                        Name = name,
                        LeaseId = lease.Id,
                        Wait = remaining,
                    },
                    _waitUntil - Now,
                    ending.Token
                )
                .ConfigureAwait(false);
            token = GetToken(grant);
        }

        return token;
    }

    private static void FreeSlotOfLateClaim(Task<Claim> outcome) =>
        _ = outcome.ContinueWith(
            static claim => claim.Result.Slot?.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion,
            TaskScheduler.Default
        );

    /// <remarks>
    /// The waiter at the front of a queue needs a slot, or it notices its turn late and delays all others. Slots are
    /// granted in the order in which they are requested. This method requests one while the reply is being read,
    /// because the stream delivers replies in the order of the queue, whereas their callers resume in any order. Unary
    /// calls and retries can change that order a little. That matters only if a reply is overtaken by more waiters
    /// than there are slots, and then delays one grant by at most the length of a poll.
    /// </remarks>
    private Claim ReadClaim(ReplyShare share) =>
        GetToken(share.ToWholeReply<LockGrant>()) is { } token
            ? new Claim(token, Slot: null)
            : new Claim(Token: null, client.LongPollInvoker.RequestSlot());

    /// <summary>The token, or else a slot for polling, which its receiver must dispose of.</summary>
    private readonly record struct Claim(long? Token, LongPollSlot? Slot);
}
