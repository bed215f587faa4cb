using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;

namespace Ordo.Transfer.Udp;

/// <summary>One UDP socket for one thread, which alone sends, receives and waits.</summary>
/// <remarks>
/// Only <see cref="InterruptWait"/> may be called by others. Datagrams go and come in batches where the platform can
/// (<see cref="LinuxBatchingUdpSocket"/>), one by one elsewhere (<see cref="PortableUdpSocket"/>).
/// </remarks>
internal abstract class UdpSocket : IDisposable
{
    /// <summary>The largest datagram of UDP over IPv4: 65 535 bytes less the headers of IP and UDP.</summary>
    public const int MaxDatagramSize = 65_507;

    /// <summary>
    /// Asked of the system, which caps it (net.core.rmem_max): some ms at 1 GB/s, in which the thread may be elsewhere.
    /// </summary>
    private const int SocketBufferSize = 4 << 20;

    private bool _isDisposed;

    protected UdpSocket(Socket socket)
    {
        Socket = socket;
        LocalEndPoint = (IPEndPoint)socket.LocalEndPoint!;
    }

    public IPEndPoint LocalEndPoint { get; }

    protected Socket Socket { get; }

    /// <summary>Opens a socket with what the platform does best.</summary>
    /// <param name="local">Where; port 0 takes a free one.</param>
    /// <exception cref="SocketException">The port is taken, or the address is none of this machine.</exception>
    public static UdpSocket Open(IPEndPoint local)
    {
        var socket = CreateBoundSocket(local);
        return OperatingSystem.IsLinux() && Environment.Is64BitProcess
            ? new LinuxBatchingUdpSocket(socket)
            : new PortableUdpSocket(socket);
    }

    /// <summary>A bound socket that does not block.</summary>
    /// <exception cref="SocketException">The port is taken, or the address is none of this machine.</exception>
    public static Socket CreateBoundSocket(IPEndPoint local)
    {
        var socket = new Socket(local.AddressFamily, SocketType.Dgram, ProtocolType.Udp)
        {
            Blocking = false,
            ReceiveBufferSize = SocketBufferSize,
            SendBufferSize = SocketBufferSize,
        };
        try
        {
            socket.Bind(local);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Has too large datagrams dropped, not cut in pieces, so that the sender finds the size that passes (RFC 8899).
    /// </summary>
    public virtual void DisableFragmentation()
    {
        if (LocalEndPoint.AddressFamily == AddressFamily.InterNetwork)
        {
            Socket.DontFragment = true;
        }
    }

    /// <summary>Waits until something has arrived, somebody calls <see cref="InterruptWait"/>, or the time is over.</summary>
    /// <param name="microseconds">At most this long; 0 does not wait, -1 waits without end.</param>
    public abstract void WaitForDatagrams(long microseconds);

    /// <summary>Ends the wait of the thread that owns this port, or its next one. Any thread may call it.</summary>
    public abstract void InterruptWait();

    /// <summary>Takes what has arrived, without waiting.</summary>
    /// <returns>How many datagrams <see cref="GetReceivedDatagram"/> holds now; 0 when there are none.</returns>
    public abstract int ReceiveBatch();

    /// <summary>A datagram of the last <see cref="ReceiveBatch"/>, valid until the next.</summary>
    /// <param name="index">0 to what it returned, less one.</param>
    public abstract ReadOnlySpan<byte> GetReceivedDatagram(int index, out PeerEndPoint from);

    /// <summary>
    /// Room for the next datagram, valid until the next call; <see cref="Flush"/> sends it, or a full batch does.
    /// </summary>
    /// <param name="size">At most <see cref="MaxDatagramSize"/> bytes; all of them are sent.</param>
    public abstract Span<byte> ReserveOutgoingDatagram(int size, PeerEndPoint to);

    /// <summary>Sends what was taken. What the system has no room for is lost, as on the way.</summary>
    public abstract void Flush();

    public void Dispose()
    {
        // A derived class may own native memory, which must be freed only once.
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            Dispose(disposing: true);
        }

        GC.SuppressFinalize(this);
    }

    /// <summary>Closes the socket and releases its resources. It is called at most once.</summary>
    protected virtual void Dispose(bool disposing) => Socket.Dispose();
}
