using System.Runtime.CompilerServices;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Binds the name and the options of a lock to a client. It holds no state of the lock.</summary>
internal sealed class LockHandle(OrdoClient client, string name, LockOptions options) : ILock
{
    /// <summary>Stands for an unlimited wait. It is small enough to be added to the current time.</summary>
    private static readonly TimeSpan UnlimitedWait = TimeSpan.MaxValue / 2;

    public string Name => name;

    public Task<IHeldLock> AcquireAsync(CancellationToken cancellationToken = default) =>
        new LockAcquirer(client, name, options, UnlimitedWait).RunAsync(cancellationToken)!;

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
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Locks.DeleteLockReservationsAsync(request, call),
            new DeleteLockReservationsRequest { Name = name },
            cancellationToken
        );

    public async Task<LockInfo> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Locks.GetLockAsync(request, call),
                new GetLockRequest { Name = name, ReadLevel = readLevel.ToProto() },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async IAsyncEnumerable<LockInfo> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        LockInfo? known = null;
        while (true)
        {
            var current = await client
                .ReadInvoker.RetryThroughOutagesAsync(
                    token => known is null ? GetAsync(ReadLevel.Linearizable, token) : WaitForChangeAsync(known, token),
                    cancellationToken
                )
                .ConfigureAwait(false);

            if (known is null || !GetTokens(current).SequenceEqual(GetTokens(known)))
            {
                known = current;
                yield return current;
            }
        }
    }

    private static IEnumerable<ulong> GetTokens(LockInfo info) =>
        info.Holders.Select(holder => (ulong)holder.Token.GetValueOrDefault());

    /// <summary>Waits a while for the holders to change, and then reads the lock.</summary>
    private async Task<LockInfo> WaitForChangeAsync(LockInfo known, CancellationToken cancellationToken)
    {
        using var slot = client.LongPollInvoker.RequestSlot();
        var status = await client
            .LongPollInvoker.PollAsync(
                slot,
                static (member, request, call) => member.Locks.WatchLockAsync(request, call),
                remaining => new WatchLockRequest
                {
                    Name = name,
                    Wait = remaining,
                    KnownTokens = { GetTokens(known) },
                },
                UnlimitedWait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return status.ToModel();
    }
}
