using System.Runtime.CompilerServices;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Binds the name and the options of a lock to a client. It holds no state of the lock.</summary>
internal sealed class LockHandle(OrdoClient client, string name, LockOptions options) : ILock
{
    /// <summary>Stands for an unlimited wait. It is small enough to be added to the current time.</summary>
    private static readonly TimeSpan UnlimitedWait = TimeSpan.MaxValue / 2;

    public string Name => name;

    private TimeSpan Now => client.Settings.ElapsedSinceCreation;

    public async Task<IHeldLock> AcquireAsync(CancellationToken cancellationToken = default) =>
        (await TryAcquireAsync(UnlimitedWait, cancellationToken).ConfigureAwait(false))!;

    public async Task<IHeldLock?> TryAcquireAsync(
        TimeSpan wait = default,
        CancellationToken cancellationToken = default
    )
    {
        wait = wait == Timeout.InfiniteTimeSpan || wait > UnlimitedWait ? UnlimitedWait : wait;
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        var waitUntil = Now + wait;
        while (Now < waitUntil + client.Settings.CallTimeout)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var lease = await client.Leases.RentAsync(options.Ttl, cancellationToken).ConfigureAwait(false);
            var mustCloseLease = true;
            try
            {
                var token = await RequestTokenAsync(lease, waitUntil, cancellationToken).ConfigureAwait(false);
                if (token == 0)
                {
                    return null;
                }

                // The grant may have been delayed for so long that the lease has expired in the meantime.
                if (lease.TryBeginWork())
                {
                    mustCloseLease = false;
                    return new HeldLock(client, lease, new LockFence(name, token));
                }
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.LockHeld)
            {
                mustCloseLease = false;
                await client.Leases.ReturnAsync(lease).ConfigureAwait(false);
                return null;
            }
            catch (Exception failure) when (CanRetryWithNewLease(failure))
            {
                // The finally block closes this lease, which undoes whatever its request did.
                cancellationToken.ThrowIfCancellationRequested();
            }
            finally
            {
                if (mustCloseLease)
                {
                    await client.Leases.CloseAsync(lease).ConfigureAwait(false);
                }
            }
        }

        throw new OrdoUnavailableException(
            $"The lock '{name}' was not acquired, because the cluster did not answer in time. Check the cluster's "
                + "health, or use a longer TTL."
        );
    }

    public async Task<LockInfo> GetAsync(CancellationToken cancellationToken = default) =>
        await WaitForChangeAsync(known: null, cancellationToken).ConfigureAwait(false);

    public async IAsyncEnumerable<LockInfo> ObserveAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        LockInfo? known = null;
        var failureCount = 0;
        while (true)
        {
            LockInfo current;
            try
            {
                current = await WaitForChangeAsync(known, cancellationToken).ConfigureAwait(false);
                failureCount = 0;
            }
            catch (OrdoUnavailableException)
            {
                await client
                    .UnaryInvoker.DelayBeforeRetryAsync(failureCount++, cancellationToken)
                    .ConfigureAwait(false);
                continue;
            }

            if (known is null || !current.Holders.SequenceEqual(known.Holders))
            {
                known = current;
                yield return current;
            }
        }
    }

    private static bool CanRetryWithNewLease(Exception failure) =>
        failure
            is OperationCanceledException
                or OrdoOutcomeUnknownException
                or OrdoRejectedException { ErrorCode: OrdoErrorCode.LeaseNotFound or OrdoErrorCode.LockNotHeld };

    /// <summary>Requests the lock and waits for it. Returns 0 if the lease is still in the queue at the end.</summary>
    /// <exception cref="OperationCanceledException">The caller has canceled, or the lease was lost.</exception>
    private async ValueTask<long> RequestTokenAsync(
        ClientLease lease,
        TimeSpan waitUntil,
        CancellationToken cancellationToken
    )
    {
        var acquisition = new LockAcquisition
        {
            Lease = lease.Id,
            Limit = (uint)options.Limit,
            Value = options.Value,
            Enqueue = Now < waitUntil,
        };

        var (token, slot) = await client
            .LongPollInvoker.JoinQueueAsync(
                () => client.SendLockRequestAsync(name, acquisition, cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
        using var slotScope = slot;
        while (token == 0 && Now < waitUntil)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.Lost);
            var grant = await client
                .LongPollInvoker.PollAsync(
                    slot,
                    static (member, request, call) => member.LocksClient.WaitAsync(request, call),
                    waitMs => new WaitForLockRequest
                    {
                        Name = name,
                        Lease = lease.Id,
                        WaitMs = waitMs,
                    },
                    waitUntil - Now,
                    ending.Token
                )
                .ConfigureAwait(false);
            token = (long)grant.Token;
        }

        return token;
    }

    /// <summary>Reads the lock. If a state is already known, first waits a while for the holders to change.</summary>
    private async Task<LockInfo> WaitForChangeAsync(LockInfo? known, CancellationToken cancellationToken)
    {
        var knownTokens = known?.Holders.Select(holder => (ulong)holder.Token) ?? [];
        using var slot = client.LongPollInvoker.RequestSlot();
        var status = await client
            .LongPollInvoker.PollAsync(
                slot,
                static (member, request, call) => member.LocksClient.GetAsync(request, call),
                waitMs => new GetLockRequest
                {
                    Name = name,
                    WaitMs = waitMs,
                    KnownTokens = { knownTokens },
                },
                known is null ? TimeSpan.Zero : UnlimitedWait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToLockInfo(status);
    }
}
