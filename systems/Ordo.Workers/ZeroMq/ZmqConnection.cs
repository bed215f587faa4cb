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
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>After so long libzmq has tried again five times, unless it gave up or nobody listens there.</summary>
    private static readonly TimeSpan RetryWait = TimeSpan.FromMilliseconds(5 * ZmqLimits.LongestReconnectPauseMs);

    private readonly ZmqLoop _loop;
    private readonly string _endpoint;
    private readonly Func<ZmqSocket> _newSocket;
    private readonly Action<string> _tell;
    private readonly ZmqSource _events;
    private ZmqConnectionWatch _watch;
    private Instant _renewAt = Instant.Forever;
    private Instant _complainAt;
    private bool _hasComplained;

    /// <summary>Connects, or waits for somebody who listens there.</summary>
    /// <param name="newSocket">Makes a socket with all its options; it is not connected yet.</param>
    /// <param name="tell">Gets a line for the user when nobody answers for long, and when somebody does again.</param>
    public ZmqConnection(
        ZmqLoop loop,
        string endpoint,
        Func<ZmqSocket> newSocket,
        Action<byte[][]> receive,
        Action<string> tell
    )
    {
        (_loop, _endpoint, _newSocket, _tell) = (loop, endpoint, newSocket, tell);
        _complainAt = loop.Now + Patience;
        var socket = Connect(out _watch);
        _events = loop.Add(_watch.Socket, Hear); // Before the messages: an answer comes over a connection that stands.
        Source = loop.Add(socket, receive);
    }

    /// <summary>What the loop waits for. Its socket is another one after it was renewed.</summary>
    public ZmqSource Source { get; }

    /// <summary>Since when the connection stands, which tells it from the one before; null while it does not.</summary>
    public Instant? UpSince { get; private set; }

    /// <summary>When <see cref="Tick"/> is due.</summary>
    public Instant Due => Source.IsPaused ? _complainAt : Instant.Min(_renewAt, _complainAt);

    public void Tick()
    {
        if (_loop.Now >= _renewAt && !Source.IsPaused) // What waits at a paused socket would be lost with it.
        {
            Renew();
        }

        if (_loop.Now >= _complainAt)
        {
            (_complainAt, _hasComplained) = (Instant.Forever, true);
            _tell($"no broker answers at {_endpoint}; it is tried again and again.");
        }
    }

    public void Dispose()
    {
        _watch.Dispose();
        Source.Socket.Dispose();
    }

    /// <summary>Gives the socket up and makes another. What came over the old one is received still.</summary>
    private void Renew()
    {
        _renewAt = Instant.Forever;
        Change(isUp: false);
        for (
            var count = 0;
            count < ZmqLimits.Messages && !Source.IsPaused && Source.Socket.TryReceive() is { } message;
            count++
        )
        {
            Source.Receive(message);
        }

        Dispose();
        Source.Socket = Connect(out _watch);
        _events.Socket = _watch.Socket;
    }

    private ZmqSocket Connect(out ZmqConnectionWatch watch)
    {
        var socket = _newSocket();
        watch = new ZmqConnectionWatch(_loop.Context, socket);
        socket.Set(ZmqOption.LongestReconnectPause, ZmqLimits.LongestReconnectPauseMs);
        socket.Connect(_endpoint);
        return socket;
    }

    private void Hear(byte[][] message)
    {
        var isUp = ZmqConnectionWatch.IsUp(message);
        _renewAt = isUp ? Instant.Forever : Instant.Min(_renewAt, _loop.Now + RetryWait);
        Change(isUp);
    }

    private void Change(bool isUp)
    {
        if (isUp == UpSince is not null)
        {
            return;
        }

        UpSince = isUp ? _loop.Now : null;
        _complainAt = isUp || _hasComplained ? Instant.Forever : _loop.Now + Patience;
        if (isUp && _hasComplained)
        {
            _hasComplained = false;
            _tell($"{_endpoint} answers now.");
        }
    }
}
