using Ordo.Primitives;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// A connection to a broker. The connection is reopened after any failure, and one warning is logged per outage.
/// </summary>
/// <remarks>
/// libzmq normally reconnects by itself. It gives up permanently if the peer has an incompatible socket type or sends
/// an oversized frame, so this class replaces a socket that stays disconnected.
/// </remarks>
internal sealed class ZmqConnection : IDisposable
{
    private static readonly TimeSpan DisconnectWarningDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a socket may stay disconnected before this class replaces it. The delay gives libzmq time for five
    /// reconnect attempts.
    /// </summary>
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

    /// <summary>Starts connecting. The broker does not have to be running yet.</summary>
    /// <param name="createSocket">Creates a configured socket without connecting it.</param>
    /// <param name="log">
    /// Receives a message when the broker is unreachable, and another when it is reachable again.
    /// </param>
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
        // Register the monitor's socket first. The loop then learns of a new connection before it handles any message
        // from that connection.
        _monitorPollSource = loop.AddSocket(_monitor.EventSocket, HandleMonitorEvent);
        PollSource = loop.AddSocket(socket, onMessage);
    }

    /// <summary>
    /// This connection's entry in the event loop's list of sockets. Do not cache the entry's socket, because this class
    /// may replace the socket after a disconnect.
    /// </summary>
    public ZmqPollSource PollSource { get; }

    /// <summary>
    /// When the connection was established, or null while disconnected. Callers use it to detect reconnects.
    /// </summary>
    public Instant? ConnectedSince { get; private set; }

    /// <summary>The time at which the event loop must next call <see cref="Tick"/>.</summary>
    public Instant NextDeadline =>
        PollSource.IsReceivePaused ? _disconnectWarningAt : Instant.Min(_recreateSocketAt, _disconnectWarningAt);

    public void Tick()
    {
        // While receiving is paused, unread messages wait in the socket. Replacing the socket would lose them.
        if (_loop.Now >= _recreateSocketAt && !PollSource.IsReceivePaused)
        {
            RecreateSocket();
        }

        if (_loop.Now >= _disconnectWarningAt)
        {
            (_disconnectWarningAt, _hasWarnedOfDisconnect) = (Instant.DistantFuture, true);
            _log($"Cannot reach the broker at {_endpoint}. Retrying.");
        }
    }

    public void Dispose()
    {
        _monitor.Dispose();
        PollSource.Socket.Dispose();
    }

    /// <summary>Handles the messages that are queued on the old socket, and then replaces the socket.</summary>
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
            _log($"Connected to {_endpoint}.");
        }
    }
}
