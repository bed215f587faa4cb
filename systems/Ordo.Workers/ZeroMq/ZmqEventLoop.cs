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
    private const int MaxBatchSize = 100;

    private readonly List<ZmqPollSource> _sources = [];
    private readonly TimeProvider _time;
    private readonly ZmqWaker _waker;
    private volatile bool _isStopped;

    /// <summary>Makes one without sockets.</summary>
    public ZmqEventLoop(TimeProvider time)
    {
        _time = time;
        _waker = new ZmqWaker(Context);
    }

    public ZmqContext Context { get; } = new();

    public Instant Now => new(_time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Waits for a socket, too.</summary>
    public ZmqPollSource Add(ZmqSocket socket, Action<byte[][]> onMessage)
    {
        var source = new ZmqPollSource(socket, onMessage);
        _sources.Add(source);
        return source;
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    /// <param name="step">Is called each time before it waits: ticks, and whatever other threads have left.</param>
    /// <param name="getNextDeadline">When the next turn is due if nothing comes.</param>
    public void Run(Action step, Func<Instant> getNextDeadline)
    {
        while (!_isStopped)
        {
            step();
            var ready = WaitForReadySources(getNextDeadline());
            for (var index = 0; index < ready.Length && !_isStopped; index++)
            {
                if (ready[index])
                {
                    Drain(_sources[index]);
                }
            }
        }
    }

    /// <summary>Has it turn now. Any thread may.</summary>
    public void Wake() => _waker.Wake();

    /// <summary>Ends it soon. Any thread may.</summary>
    public void Stop()
    {
        _isStopped = true;
        Wake();
    }

    public void Dispose()
    {
        _waker.Dispose();
        Context.Dispose();
    }

    private static void Drain(ZmqPollSource source)
    {
        for (
            var count = 0;
            count < MaxBatchSize && !source.IsPaused && source.Socket.TryReceive() is { } message;
            count++
        )
        {
            source.OnMessage(message);
        }
    }

    private bool[] WaitForReadySources(Instant deadline)
    {
        Span<ZmqPollItem> items = stackalloc ZmqPollItem[_sources.Count + 1];
        for (var index = 0; index < _sources.Count; index++)
        {
            items[index] = _sources[index].ToPollItem();
        }

        items[^1] = _waker.Socket.ToPollItem(ZmqPollItem.PollIn);
        Poll(items, deadline == Instant.DistantFuture ? null : deadline - Now);
        _waker.Clear();
        var ready = new bool[_sources.Count];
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
