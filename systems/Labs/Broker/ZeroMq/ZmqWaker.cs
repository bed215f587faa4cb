namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>Wakes the event loop from any thread. At most one wake-up message is pending at a time.</summary>
internal sealed class ZmqWaker : IDisposable
{
    private readonly Lock _lock = new();
    private readonly ZmqSocket _wakeSenderSocket;
    private bool _isWakePending;
    private bool _isDisposed;

    public ZmqWaker(ZmqContext context)
    {
        var endpoint = $"inproc://wake-{Guid.NewGuid():N}";
        WakeReceiverSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        WakeReceiverSocket.Bind(endpoint);
        _wakeSenderSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        _wakeSenderSocket.Connect(endpoint);
    }

    /// <summary>The socket that the event loop polls for wake-up messages.</summary>
    public ZmqSocket WakeReceiverSocket { get; }

    /// <summary>Wakes the loop. The lock serializes access to the sending socket, which is not thread-safe.</summary>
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

    /// <summary>Consumes the pending message, so that the next call to <see cref="Wake"/> sends a new one.</summary>
    public void ClearPendingWake()
    {
        lock (_lock)
        {
            if (_isWakePending)
            {
                // The wake-up message may still be in transit. It then wakes the loop once more, which is harmless.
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
