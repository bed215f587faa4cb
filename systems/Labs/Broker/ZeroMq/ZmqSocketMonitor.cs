namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>Reports when a socket connects to or disconnects from a peer (<c>zmq_socket_monitor</c>).</summary>
internal sealed class ZmqSocketMonitor : IDisposable
{
    private const int DisconnectedEvent = 0x0200;
    private const int HandshakeSucceededEvent = 0x1000;

    private readonly ZmqSocket _monitoredSocket;

    /// <summary>Starts monitoring. The socket must not be connected yet, and must outlive the monitor.</summary>
    public ZmqSocketMonitor(ZmqContext context, ZmqSocket monitoredSocket)
    {
        var endpoint = $"inproc://watch-{Guid.NewGuid():N}";
        _monitoredSocket = monitoredSocket;
        monitoredSocket.StartMonitor(endpoint, DisconnectedEvent | HandshakeSucceededEvent);
        EventSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        EventSocket.Connect(endpoint);
    }

    public ZmqSocket EventSocket { get; }

    /// <summary>
    /// Returns true if a monitor event reports a new connection, and false if it reports a disconnect.
    /// </summary>
    public static bool IsConnectedEvent(byte[][] message) =>
        BitConverter.ToUInt16(message[0]) == HandshakeSucceededEvent; // The event ID is in native byte order.

    public void Dispose()
    {
        _monitoredSocket.StopMonitor(); // Stop first, so that no event is sent to a closed socket.
        EventSocket.Dispose();
    }
}
