namespace Ordo.Workers.ZeroMq;

/// <summary>
/// Tells when a socket's connection stands and when it breaks (<c>zmq_socket_monitor</c>), with every peer.
/// </summary>
internal sealed class ZmqSocketMonitor : IDisposable
{
    private const int DisconnectedEvent = 0x0200;
    private const int HandshakeSucceededEvent = 0x1000;

    private readonly ZmqSocket _monitoredSocket;

    /// <summary>Watches a socket that has not connected yet, and that lives longer than this.</summary>
    public ZmqSocketMonitor(ZmqContext context, ZmqSocket monitoredSocket)
    {
        var endpoint = $"inproc://watch-{Guid.NewGuid():N}";
        _monitoredSocket = monitoredSocket;
        monitoredSocket.StartMonitor(endpoint, DisconnectedEvent | HandshakeSucceededEvent);
        EventSocket = new ZmqSocket(context, ZmqSocketType.Pair);
        EventSocket.Connect(endpoint);
    }

    public ZmqSocket EventSocket { get; }

    /// <summary>What a message of it says: whether the connection stands from now on, or broke.</summary>
    public static bool IsConnectedEvent(byte[][] message) =>
        BitConverter.ToUInt16(message[0]) == HandshakeSucceededEvent; // The number of the event, in the machine's own order of bytes, and a value.

    public void Dispose()
    {
        _monitoredSocket.StopMonitor(); // First, so that nothing is told to a socket that is closed.
        EventSocket.Dispose();
    }
}
