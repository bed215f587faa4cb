using Google.Protobuf.WellKnownTypes;

namespace Ordo.Client.Connections;

/// <summary>Makes reads whose reply the member delays until something has changed.</summary>
#pragma warning disable CA1001 // The semaphore needs no disposal, because its wait handle is never created.
internal sealed class LongPollInvoker(ReadInvoker invoker, ClientSettings settings)
#pragma warning restore CA1001
{
    /// <summary>Half of the concurrent calls that a member allows on one connection.</summary>
    private const int MaxConcurrentPolls = 500;

    /// <summary>The longest that one call waits at a member, or in the client for a slot.</summary>
    private const int MaxPollMs = 5000;

    private readonly SemaphoreSlim _slots = new(MaxConcurrentPolls);

    public LongPollSlot RequestSlot() => new(_slots);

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
