namespace Ordo.Workers.ZeroMq;

/// <summary>
/// Wakes a loop that waits for sockets, from any thread; it holds one message at most, however often it is called.
/// </summary>
internal sealed class ZmqWaker : IDisposable
{
    private readonly Lock _lock = new();
    private readonly ZmqSocket _wakeSenderSocket;
    private bool _isWakePending;
    private bool _isDisposed;

    /// <summary>Makes a pair inside the process.</summary>
    public ZmqWaker(ZmqContext context)
    {
        var endpoint = $"inproc://wake-{Guid.NewGuid():N}";
        WakeReceiverSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        WakeReceiverSocket.Bind(endpoint);
        _wakeSenderSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        _wakeSenderSocket.Connect(endpoint);
    }

    /// <summary>What the loop waits for, with its other sockets.</summary>
    public ZmqSocket WakeReceiverSocket { get; }

    /// <summary>Wakes the loop. Any thread may; the lock hands the socket from one to the next.</summary>
    public void Wake()
    {
        lock (_lock)
        {
            if (!_isWakePending && !_isDisposed)
            {
                _isWakePending = true;
                _wakeSenderSocket.TrySend(ReadOnlySpan<byte>.Empty);
            }
        }
    }

    /// <summary>The loop is awake: whatever is told from now on wakes it again.</summary>
    public void ClearPendingWake()
    {
        lock (_lock)
        {
            if (_isWakePending)
            {
                // The message may still be on its way between the two sockets; then the loop is woken once for nothing.
                _isWakePending = WakeReceiverSocket.TryReceive() is null;
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _wakeSenderSocket.Dispose();
            WakeReceiverSocket.Dispose();
        }
    }
}
