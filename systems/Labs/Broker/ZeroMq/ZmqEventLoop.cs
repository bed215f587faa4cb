using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// A single-threaded event loop that waits for sockets and deadlines. Only this loop may use the registered sockets,
/// and its callbacks must not block.
/// </summary>
internal sealed class ZmqEventLoop : IDisposable
{
    /// <summary>Limits consecutive receives from one socket, so that it cannot starve the others.</summary>
    private const int MaxReceiveBatchSize = 100;

    private readonly List<ZmqPollSource> _pollSources = [];
    private readonly TimeProvider _timeProvider;
    private readonly ZmqWaker _waker;
    private volatile bool _isStopRequested;

    public ZmqEventLoop(TimeProvider time)
    {
        _timeProvider = time;
        _waker = new ZmqWaker(Context);
    }

    public ZmqContext Context { get; } = new();

    public Instant Now => new(_timeProvider.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Registers a socket and the handler of its messages.</summary>
    public ZmqPollSource AddSocket(ZmqSocket socket, Action<byte[][]> onMessage)
    {
        var source = new ZmqPollSource(socket, onMessage);
        _pollSources.Add(source);
        return source;
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    /// <param name="step">Called before each wait, to handle timers and work from other threads.</param>
    /// <param name="getNextDeadline">
    /// Returns the time at which the next step must run, even if no message arrives.
    /// </param>
    public void Run(Action step, Func<Instant> getNextDeadline)
    {
        while (!_isStopRequested)
        {
            step();
            var ready = WaitForReadySources(getNextDeadline());
            for (var index = 0; index < ready.Length && !_isStopRequested; index++)
            {
                if (ready[index])
                {
                    ReceiveAndDispatchBatch(_pollSources[index]);
                }
            }
        }
    }

    /// <summary>
    /// Interrupts the loop's wait, so that the loop calls its <c>step</c> callback now. This method is thread-safe.
    /// </summary>
    public void Wake() => _waker.Wake();

    /// <summary>Requests that the loop stop. This method is thread-safe.</summary>
    public void Stop()
    {
        _isStopRequested = true;
        Wake();
    }

    public void Dispose()
    {
        _waker.Dispose();
        Context.Dispose();
    }

    private static void ReceiveAndDispatchBatch(ZmqPollSource source)
    {
        for (
            var count = 0;
            count < MaxReceiveBatchSize && !source.IsReceivePaused && source.Socket.TryReceive() is { } message;
            count++
        )
        {
            source.OnMessage(message);
        }
    }

    private bool[] WaitForReadySources(Instant deadline)
    {
        Span<ZmqPollItem> items = stackalloc ZmqPollItem[_pollSources.Count + 1];
        for (var index = 0; index < _pollSources.Count; index++)
        {
            items[index] = _pollSources[index].ToPollItem();
        }

        items[^1] = _waker.WakeReceiverSocket.ToPollItem(ZmqPollItem.PollIn);
        Poll(items, deadline == Instant.DistantFuture ? null : deadline - Now);
        _waker.ClearPendingWake();
        var ready = new bool[_pollSources.Count];
        for (var index = 0; index < ready.Length; index++)
        {
            ready[index] = (items[index].ReturnedEvents & ZmqPollItem.PollIn) != 0;
        }

        return ready;
    }

    /// <summary>Waits for a ready socket, a signal or the timeout. A null timeout is infinite.</summary>
    private static void Poll(Span<ZmqPollItem> items, TimeSpan? timeout)
    {
        // Round up, because waking before the deadline would make the loop spin.
        var milliseconds = timeout is { } time
            ? (nint)Math.Clamp(Math.Ceiling(time.TotalMilliseconds), 0, int.MaxValue)
            : -1;
        if (
            Libzmq.Poll(items, items.Length, milliseconds) < 0
            && Marshal.GetLastPInvokeError() != ZmqException.InterruptedErrno
        )
        {
            throw ZmqException.FromLastError("poll");
        }
    }
}
