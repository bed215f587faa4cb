using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;

namespace Ordo.Transfer.Udp;

/// <summary>
/// A UDP socket that is owned by one thread. Other threads may call only <see cref="InterruptWait"/>.
/// </summary>
internal abstract class UdpSocket : IDisposable
{
    /// <summary>The UDP payload limit over IPv4, which is 65,535 bytes minus the IP and UDP headers.</summary>
    public const int MaxDatagramSize = 65_507;

    /// <summary>
    /// The requested size of the kernel's send and receive buffers. At 1 GB/s, each buffer holds 4 ms of data. Linux
    /// caps the receive buffer at net.core.rmem_max.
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

    /// <summary>Opens a socket that uses batching if the platform supports it.</summary>
    /// <param name="local">The endpoint to bind. Port 0 selects a free port.</param>
    /// <exception cref="SocketException">The port is in use, or the address is not local.</exception>
    public static UdpSocket Open(IPEndPoint local)
    {
        var socket = CreateBoundSocket(local);
        return OperatingSystem.IsLinux() && Environment.Is64BitProcess
            ? new LinuxBatchingUdpSocket(socket)
            : new PortableUdpSocket(socket);
    }

    /// <summary>Creates a bound, nonblocking socket.</summary>
    /// <exception cref="SocketException">The port is in use, or the address is not local.</exception>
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

    /// <summary>Disables IP fragmentation, so that the sender can discover the path MTU (RFC 8899).</summary>
    public virtual void DisableFragmentation()
    {
        if (LocalEndPoint.AddressFamily == AddressFamily.InterNetwork)
        {
            Socket.DontFragment = true;
        }
    }

    /// <summary>Waits for a datagram, a call to <see cref="InterruptWait"/>, or the timeout.</summary>
    /// <param name="microseconds">The timeout. Use 0 to return immediately, or -1 to wait indefinitely.</param>
    public abstract void WaitForDatagrams(long microseconds);

    /// <summary>Interrupts the current or next wait. Any thread may call this.</summary>
    public abstract void InterruptWait();

    /// <summary>Receives pending datagrams without blocking.</summary>
    /// <returns>The number of datagrams available through <see cref="GetReceivedDatagram"/>.</returns>
    public abstract int ReceiveBatch();

    /// <summary>
    /// Returns a datagram of the current batch. It is valid until the next <see cref="ReceiveBatch"/>.
    /// </summary>
    public abstract ReadOnlySpan<byte> GetReceivedDatagram(int index, out PeerEndPoint from);

    /// <summary>
    /// Queues a datagram and returns its buffer. The caller must fill the buffer before using the socket again. The
    /// datagram is sent when <see cref="Flush"/> is called or the queue is full.
    /// </summary>
    /// <param name="size">The exact size in bytes, at most <see cref="MaxDatagramSize"/>.</param>
    public abstract Span<byte> ReserveOutgoingDatagram(int size, PeerEndPoint to);

    /// <summary>Sends the queued datagrams, and drops those that the kernel does not accept.</summary>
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

    /// <summary>
    /// Closes the socket and releases its resources. <see cref="Dispose()"/> calls this method at most once.
    /// </summary>
    protected virtual void Dispose(bool disposing) => Socket.Dispose();
}
