using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Simulates an outage by dropping all acknowledgments. The sender then cannot know which files were stored. To end the
/// outage, the proxy sends an UnknownSession datagram, which makes the sender start a new session.
/// </summary>
internal sealed class AckDroppingProxy : IDisposable
{
    private readonly IPEndPoint _receiverEndPoint;
    private readonly Socket _senderSideSocket = OpenSocket();
    private readonly Socket _receiverSideSocket = OpenSocket();
    private readonly Thread _forwardingThread;
    private EndPoint? _senderEndPoint;
    private ulong _interruptedSessionId;
    private volatile bool _shouldForwardAcks;
    private volatile bool _isStopped;

    public AckDroppingProxy(IPEndPoint server)
    {
        _receiverEndPoint = server;
        _forwardingThread = new Thread(RunForwardingLoop);
        _forwardingThread.Start();
    }

    public IPEndPoint LocalEndPoint => (IPEndPoint)_senderSideSocket.LocalEndPoint!;

    public void EndSessionAndStopDroppingAcks() => _shouldForwardAcks = true;

    public void Dispose()
    {
        _isStopped = true;
        _forwardingThread.Join();
        _senderSideSocket.Dispose();
        _receiverSideSocket.Dispose();
    }

    private static Socket OpenSocket()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
        {
            ReceiveBufferSize = 4 << 20,
        };
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private void RunForwardingLoop()
    {
        const int PollMicroseconds = 1_000;
        var buffer = new byte[65_536];
        var wasHealed = false;
        while (!_isStopped)
        {
            if (_shouldForwardAcks && !wasHealed)
            {
                wasHealed = true;
                _senderSideSocket.SendTo(CreateUnknownSessionDatagram(), _senderEndPoint!);
            }

            var ready = new List<Socket> { _senderSideSocket, _receiverSideSocket };
            Socket.Select(ready, null, null, PollMicroseconds);
            foreach (var socket in ready)
            {
                EndPoint from = new IPEndPoint(IPAddress.Any, 0);
                ForwardOrDropDatagram(socket, buffer.AsSpan(0, socket.ReceiveFrom(buffer, ref from)), from);
            }
        }
    }

    private void ForwardOrDropDatagram(Socket socket, ReadOnlySpan<byte> datagram, EndPoint from)
    {
        Assert.True(DatagramHeader.TryRead(datagram, out var header));
        if (socket == _senderSideSocket)
        {
            _senderEndPoint = from;
            _interruptedSessionId =
                header.Kind == DatagramKind.Data && !_shouldForwardAcks ? header.SessionId : _interruptedSessionId;
            _receiverSideSocket.SendTo(datagram, SocketFlags.None, _receiverEndPoint);
        }
        else if (_shouldForwardAcks || header.Kind == DatagramKind.Accept)
        {
            _senderSideSocket.SendTo(datagram, SocketFlags.None, _senderEndPoint!);
        }
    }

    private byte[] CreateUnknownSessionDatagram()
    {
        var datagram = new byte[DatagramHeader.EncodedSize];
        new DatagramHeader(DatagramKind.UnknownSession, _interruptedSessionId, PacketNumber: 0).Write(datagram);
        DatagramHeader.WriteCrc(datagram);
        return datagram;
    }
}
