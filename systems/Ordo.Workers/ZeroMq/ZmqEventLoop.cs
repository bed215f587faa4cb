using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// The one place that touches the sockets of a program: it waits for all of them, and for the next thing that is due.
/// Nothing that it calls may wait.
/// </summary>
internal sealed class ZmqEventLoop : IDisposable
{
    /// <summary>How many messages of one socket are taken before the others have their turn.</summary>
    private const int MaxReceiveBatchSize = 100;

    private readonly List<ZmqPollSource> _pollSources = [];
    private readonly TimeProvider _timeProvider;
    private readonly ZmqWaker _waker;
    private volatile bool _isStopRequested;

    /// <summary>Makes one without sockets.</summary>
    public ZmqEventLoop(TimeProvider time)
    {
        _timeProvider = time;
        _waker = new ZmqWaker(Context);
    }

    public ZmqContext Context { get; } = new();

    public Instant Now => new(_timeProvider.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Waits for a socket, too.</summary>
    public ZmqPollSource AddSocket(ZmqSocket socket, Action<byte[][]> onMessage)
    {
        var source = new ZmqPollSource(socket, onMessage);
        _pollSources.Add(source);
        return source;
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    /// <param name="step">Is called each time before it waits: ticks, and whatever other threads have left.</param>
    /// <param name="getNextDeadline">When the next turn is due if nothing comes.</param>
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

    /// <summary>Has it turn now. Any thread may.</summary>
    public void Wake() => _waker.Wake();

    /// <summary>Ends it soon. Any thread may.</summary>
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

    /// <summary>
    /// Returns when a socket is ready, when the time is over, or when a signal came; null waits for ever.
    /// </summary>
    private static void Poll(Span<ZmqPollItem> items, TimeSpan? timeout)
    {
        // Rounded up: a tick that comes too early would come again and again.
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
