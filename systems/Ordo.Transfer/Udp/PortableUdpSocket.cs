using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;

namespace Ordo.Transfer.Udp;

/// <summary>A fallback that uses only .NET socket APIs and makes one system call per datagram.</summary>
internal sealed class PortableUdpSocket : UdpSocket
{
    private readonly byte[] _receiveBuffer = GC.AllocateUninitializedArray<byte>(MaxDatagramSize);
    private readonly byte[] _sendBuffer = GC.AllocateUninitializedArray<byte>(MaxDatagramSize);
    private readonly SocketAddress _sourceAddress;
    private readonly Socket _wakeSocket;
    private int _receivedSize;
    private int _queuedBytes;
    private PeerEndPoint _queuedDatagramDestination;

    public PortableUdpSocket(Socket socket)
        : base(socket)
    {
        _sourceAddress = new SocketAddress(LocalEndPoint.AddressFamily);
        _wakeSocket = CreateBoundSocket(new IPEndPoint(IPAddress.Loopback, 0));
        _wakeSocket.Connect(_wakeSocket.LocalEndPoint!);
    }

    public override void WaitForDatagrams(long microseconds)
    {
        var readable = new List<Socket> { Socket, _wakeSocket };
        Socket.Select(
            readable,
            checkWrite: null,
            checkError: null,
            microseconds < 0 ? -1 : (int)Math.Min(microseconds, int.MaxValue)
        );
        if (readable.Contains(_wakeSocket))
        {
            _wakeSocket.Receive(stackalloc byte[1], SocketFlags.None, out _);
        }
    }

    public override void InterruptWait() => _wakeSocket.Send([0], SocketFlags.None, out _);

    public override int ReceiveBatch()
    {
        try
        {
            _receivedSize = Socket.ReceiveFrom(_receiveBuffer, SocketFlags.None, _sourceAddress);
            return 1;
        }
        catch (SocketException exception)
            when (exception.SocketErrorCode
                    is SocketError.WouldBlock
                        or SocketError.ConnectionReset
                        or SocketError.MessageSize
            )
        {
            return 0;
        }
    }

    public override ReadOnlySpan<byte> GetReceivedDatagram(int index, out PeerEndPoint from)
    {
        from = ((IPEndPoint)LocalEndPoint.Create(_sourceAddress)).ToPeerEndPoint();
        return _receiveBuffer.AsSpan(0, _receivedSize);
    }

    public override Span<byte> ReserveOutgoingDatagram(int size, PeerEndPoint to)
    {
        Flush();
        (_queuedBytes, _queuedDatagramDestination) = (size, to);
        return _sendBuffer.AsSpan(0, size);
    }

    public override void Flush()
    {
        if (_queuedBytes == 0)
        {
            return;
        }

        try
        {
            Socket.SendTo(
                _sendBuffer.AsSpan(0, _queuedBytes),
                SocketFlags.None,
                _queuedDatagramDestination.ToIPEndPoint(LocalEndPoint.AddressFamily)
            );
        }
        catch (SocketException)
        {
            // Treat the error as packet loss. The transfer protocols retransmit lost packets.
        }

        _queuedBytes = 0;
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _wakeSocket.Dispose();
    }
}
