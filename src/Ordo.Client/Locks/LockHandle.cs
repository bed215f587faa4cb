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

    public async Task<IHeldLock> AcquireAsync(CancellationToken cancellationToken = default) =>
        (await TryAcquireAsync(UnlimitedWait, cancellationToken).ConfigureAwait(false))!;

    public async Task<IHeldLock?> TryAcquireAsync(
        TimeSpan wait = default,
        CancellationToken cancellationToken = default
    )
    {
        wait = wait == Timeout.InfiniteTimeSpan || wait > UnlimitedWait ? UnlimitedWait : wait;
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        return await new LockAcquirer(client, name, options, wait).RunAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task DeleteReservationsAsync(CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeWriteAsync(
            static (member, request, call) => member.LocksClient.DeleteReservationsAsync(request, call),
            new DeleteLockReservationsRequest { Name = name },
            static (request, session) => request.Session = session,
            cancellationToken
        );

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
