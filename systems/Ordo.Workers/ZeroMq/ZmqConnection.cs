using Ordo.Primitives;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A connection to a broker that comes back whatever happened to it. Whoever waits for it is told once.
/// </summary>
/// <remarks>
/// libzmq tries again when one breaks, but gives a socket's connection up for good when the peer is of the wrong kind
/// or sends a frame that is too long; then a new socket is needed.
/// </remarks>
internal sealed class ZmqConnection : IDisposable
{
    /// <summary>After so long without a connection, which takes milliseconds, the user is told.</summary>
    private static readonly TimeSpan DisconnectWarningDelay = TimeSpan.FromSeconds(1);

    /// <summary>After so long libzmq has tried again five times, unless it gave up or nobody listens there.</summary>
    private static readonly TimeSpan RecreateSocketDelay = TimeSpan.FromMilliseconds(
        5 * ZmqLimits.MaxReconnectIntervalMs
    );

    private readonly ZmqEventLoop _loop;
    private readonly string _endpoint;
    private readonly Func<ZmqSocket> _createSocket;
    private readonly Action<string> _log;
    private readonly ZmqPollSource _monitorPollSource;
    private ZmqSocketMonitor _monitor;
    private Instant _recreateSocketAt = Instant.DistantFuture;
    private Instant _disconnectWarningAt;
    private bool _hasWarnedOfDisconnect;

    /// <summary>Connects, or waits for somebody who listens there.</summary>
    /// <param name="createSocket">Makes a socket with all its options; it is not connected yet.</param>
    /// <param name="log">Gets a line for the user when nobody answers for long, and when somebody does again.</param>
    public ZmqConnection(
        ZmqEventLoop loop,
        string endpoint,
        Func<ZmqSocket> createSocket,
        Action<byte[][]> onMessage,
        Action<string> log
    )
    {
        (_loop, _endpoint, _createSocket, _log) = (loop, endpoint, createSocket, log);
        _disconnectWarningAt = loop.Now + DisconnectWarningDelay;
        var socket = CreateAndConnectSocket(out _monitor);
        _monitorPollSource = loop.AddSocket(_monitor.EventSocket, HandleMonitorEvent); // Before the messages: an answer comes over a connection that stands.
        PollSource = loop.AddSocket(socket, onMessage);
    }

    /// <summary>What the loop waits for. Its socket is another one after it was renewed.</summary>
    public ZmqPollSource PollSource { get; }

    /// <summary>Since when the connection stands, which tells it from the one before; null while it does not.</summary>
    public Instant? ConnectedSince { get; private set; }

    /// <summary>When <see cref="Tick"/> is due.</summary>
    public Instant NextDeadline =>
        PollSource.IsReceivePaused ? _disconnectWarningAt : Instant.Min(_recreateSocketAt, _disconnectWarningAt);

    public void Tick()
    {
        if (_loop.Now >= _recreateSocketAt && !PollSource.IsReceivePaused) // What waits at a paused socket would be lost with it.
        {
            RecreateSocket();
        }

        if (_loop.Now >= _disconnectWarningAt)
        {
            (_disconnectWarningAt, _hasWarnedOfDisconnect) = (Instant.DistantFuture, true);
            _log($"no broker answers at {_endpoint}; it is tried again and again.");
        }
    }

    public void Dispose()
    {
        _monitor.Dispose();
        PollSource.Socket.Dispose();
    }

    /// <summary>Gives the socket up and makes another. What came over the old one is received still.</summary>
    private void RecreateSocket()
    {
        _recreateSocketAt = Instant.DistantFuture;
        SetConnected(isConnected: false);
        for (
            var count = 0;
            count < ZmqLimits.HighWaterMark
                && !PollSource.IsReceivePaused
                && PollSource.Socket.TryReceive() is { } message;
            count++
        )
        {
            PollSource.OnMessage(message);
        }

        Dispose();
        PollSource.Socket = CreateAndConnectSocket(out _monitor);
        _monitorPollSource.Socket = _monitor.EventSocket;
    }

    private ZmqSocket CreateAndConnectSocket(out ZmqSocketMonitor monitor)
    {
        var socket = _createSocket();
        monitor = new ZmqSocketMonitor(_loop.Context, socket);
        socket.SetOption(ZmqSocketOption.MaxReconnectInterval, ZmqLimits.MaxReconnectIntervalMs);
        socket.Connect(_endpoint);
        return socket;
    }

    private void HandleMonitorEvent(byte[][] message)
    {
        var isConnected = ZmqSocketMonitor.IsConnectedEvent(message);
        _recreateSocketAt = isConnected
            ? Instant.DistantFuture
            : Instant.Min(_recreateSocketAt, _loop.Now + RecreateSocketDelay);
        SetConnected(isConnected);
    }

    private void SetConnected(bool isConnected)
    {
        if (isConnected == ConnectedSince is not null)
        {
            return;
        }

        ConnectedSince = isConnected ? _loop.Now : null;
        _disconnectWarningAt =
            isConnected || _hasWarnedOfDisconnect ? Instant.DistantFuture : _loop.Now + DisconnectWarningDelay;
        if (isConnected && _hasWarnedOfDisconnect)
        {
            _hasWarnedOfDisconnect = false;
            _log($"{_endpoint} answers now.");
        }
    }
}
