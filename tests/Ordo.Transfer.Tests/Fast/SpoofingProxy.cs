using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Stands between a sender and a receiver, hears everything and passes it on, and before each datagram of the sender
/// says to him what it likes in the receiver's name.
/// </summary>
internal sealed class SpoofingProxy : IDisposable
{
    private const long PollMicroseconds = 500;

    private readonly UdpPort _senderSideUdpPort = OpenPort();
    private readonly UdpPort _receiverSideUdpPort = OpenPort();
    private readonly Peer _receiverPeer;
    private readonly Func<DatagramHeader, byte[], byte[]?> _forgeResponse;
    private readonly Thread _thread;
    private Peer _senderPeer;
    private volatile bool _isStopped;

    /// <summary>Begins to meddle.</summary>
    /// <param name="receiver">The receiver.</param>
    /// <param name="forgeResponse">What is said when the sender sends a datagram; null says nothing.</param>
    public SpoofingProxy(IPEndPoint receiver, Func<DatagramHeader, byte[], byte[]?> forgeResponse)
    {
        (_receiverPeer, _forgeResponse) = (receiver.ToPeer(), forgeResponse);
        _thread = new Thread(Run);
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _senderSideUdpPort.LocalEndPoint;

    /// <summary>A datagram of any kind that bears no seal.</summary>
    public static byte[] CreateDatagram(DatagramKind kind, ulong sessionId, params ReadOnlySpan<byte> body)
    {
        var datagram = new byte[DatagramHeader.Size + body.Length];
        new DatagramHeader(kind, sessionId, PacketNumber: 0).Write(datagram);
        body.CopyTo(datagram.AsSpan(DatagramHeader.Size));
        DatagramHeader.WriteCrc(datagram);
        return datagram;
    }

    public void Dispose()
    {
        _isStopped = true;
        _thread.Join();
        _senderSideUdpPort.Dispose();
        _receiverSideUdpPort.Dispose();
    }

    private static UdpPort OpenPort() => UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));

    private void Run()
    {
        while (!_isStopped)
        {
            var (senderDatagramCount, receiverDatagramCount) = (
                _senderSideUdpPort.Receive(),
                _receiverSideUdpPort.Receive()
            );
            for (var i = 0; i < senderDatagramCount; i++)
            {
                var datagram = _senderSideUdpPort.GetReceivedDatagram(i, out _senderPeer).ToArray();
                if (DatagramHeader.TryRead(datagram, out var header) && _forgeResponse(header, datagram) is { } forged)
                {
                    forged.CopyTo(_senderSideUdpPort.GetSendBuffer(forged.Length, _senderPeer));
                }

                datagram.CopyTo(_receiverSideUdpPort.GetSendBuffer(datagram.Length, _receiverPeer));
            }

            _senderSideUdpPort.Flush();
            _receiverSideUdpPort.Flush();
            for (var i = 0; i < receiverDatagramCount; i++)
            {
                var datagram = _receiverSideUdpPort.GetReceivedDatagram(i, out _);
                datagram.CopyTo(_senderSideUdpPort.GetSendBuffer(datagram.Length, _senderPeer));
            }

            _senderSideUdpPort.Flush();
            if (senderDatagramCount + receiverDatagramCount == 0)
            {
                _senderSideUdpPort.WaitForDatagrams(PollMicroseconds);
            }
        }
    }
}
