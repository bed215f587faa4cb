using Google.Protobuf.WellKnownTypes;

namespace Ordo.Client.Connections;

/// <summary>Makes reads whose reply the member delays until something has changed.</summary>
#pragma warning disable CA1001 // The semaphores need no disposal, because their wait handles are never created.
internal sealed class LongPollInvoker(ReadInvoker invoker, ClientSettings settings)
#pragma warning restore CA1001
{
    /// <summary>
    /// Half of the concurrent calls that a member allows on one connection. If long polls used all of them, no other
    /// call or probe could be sent.
    /// </summary>
    private const int MaxConcurrentPolls = 500;

    /// <summary>The longest that one call waits at a member, or in the client for a slot.</summary>
    private const int MaxPollMs = 5000;

    private readonly SemaphoreSlim _slots = new(MaxConcurrentPolls);
    private readonly SemaphoreSlim _queueRequests = new(MaxConcurrentPolls / 2);

    public LongPollSlot RequestSlot() => new(_slots);

    /// <summary>
    /// Sends a request that joins a queue in the cluster, and requests a slot for polling that queue.
    /// </summary>
    /// <remarks>
    /// The waiter at the front of the queue needs a slot, or it notices its turn late and delays all others. Slots are
    /// granted in the order of sending, but a request can overtake those that are in flight when it is sent. This
    /// method keeps fewer requests in flight than there are slots, so the overtaken waiters cannot hold all slots.
    /// </remarks>
    /// <returns>The reply, and the slot, which the caller must dispose of when it leaves the queue.</returns>
    public async ValueTask<(TReply Reply, LongPollSlot Slot)> JoinQueueAsync<TReply>(
        Func<ValueTask<TReply>> sendRequest,
        CancellationToken cancellationToken
    )
    {
        await invoker
            .WaitForSemaphoreAsync(_queueRequests, invoker.DeadlineForNewCall, cancellationToken)
            .ConfigureAwait(false);
        var slot = RequestSlot();
        try
        {
            return (await sendRequest().ConfigureAwait(false), slot);
        }
        catch
        {
            slot.Dispose();
            throw;
        }
        finally
        {
            _queueRequests.Release();
        }
    }

    /// <summary>Makes one poll. It may return early without a change, so call it in a loop.</summary>
    /// <param name="slot">Until it is granted, the poll waits in the client and then makes an ordinary read.</param>
    /// <param name="createRequest">Creates the request, given how long the member may wait.</param>
    public async Task<TReply> PollAsync<TRequest, TReply>(
        LongPollSlot slot,
        UnaryRpc<TRequest, TReply> method,
        Func<Duration, TRequest> createRequest,
        TimeSpan maxWait,
        CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(maxWait.TotalMilliseconds, 0, MaxPollMs));
        var waitUntil = settings.ElapsedSinceCreation + wait;
        await slot
            .Granted.WaitAsync(wait, settings.Clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        wait = slot.Granted.IsCompleted ? invoker.GetRemainingTime(waitUntil) : TimeSpan.Zero;
        return await invoker.InvokePollAsync(method, createRequest, wait, cancellationToken).ConfigureAwait(false);
    }
}
