using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// An on-path attacker that forwards all traffic, and injects a forged response before forwarding each of the sender's
/// datagrams.
/// </summary>
internal sealed class SpoofingProxy : IDisposable
{
    private const long PollMicroseconds = 500;

    private readonly UdpSocket _senderSideUdpPort = OpenPort();
    private readonly UdpSocket _receiverSideUdpPort = OpenPort();
    private readonly PeerEndPoint _receiverPeer;
    private readonly Func<DatagramHeader, byte[], byte[]?> _responseForger;
    private readonly Thread _forwardingThread;
    private PeerEndPoint _senderPeer;
    private volatile bool _isStopped;

    /// <summary>Starts the proxy.</summary>
    /// <param name="forgeResponse">Returns the forged response to a datagram, or null to inject nothing.</param>
    public SpoofingProxy(IPEndPoint receiver, Func<DatagramHeader, byte[], byte[]?> forgeResponse)
    {
        (_receiverPeer, _responseForger) = (receiver.ToPeerEndPoint(), forgeResponse);
        _forwardingThread = new Thread(RunForwardingLoop);
        _forwardingThread.Start();
    }

    public IPEndPoint LocalEndPoint => _senderSideUdpPort.LocalEndPoint;

    public static byte[] CreateUnauthenticatedDatagram(
        DatagramKind kind,
        ulong sessionId,
        params ReadOnlySpan<byte> body
    )
    {
        var datagram = new byte[DatagramHeader.EncodedSize + body.Length];
        new DatagramHeader(kind, sessionId, PacketNumber: 0).Write(datagram);
        body.CopyTo(datagram.AsSpan(DatagramHeader.EncodedSize));
        DatagramHeader.WriteCrc(datagram);
        return datagram;
    }

    public void Dispose()
    {
        _isStopped = true;
        _forwardingThread.Join();
        _senderSideUdpPort.Dispose();
        _receiverSideUdpPort.Dispose();
    }

    private static UdpSocket OpenPort() => UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));

    private void RunForwardingLoop()
    {
        while (!_isStopped)
        {
            var (senderDatagramCount, receiverDatagramCount) = (
                _senderSideUdpPort.ReceiveBatch(),
                _receiverSideUdpPort.ReceiveBatch()
            );
            for (var i = 0; i < senderDatagramCount; i++)
            {
                var datagram = _senderSideUdpPort.GetReceivedDatagram(i, out _senderPeer).ToArray();
                if (DatagramHeader.TryRead(datagram, out var header) && _responseForger(header, datagram) is { } forged)
                {
                    forged.CopyTo(_senderSideUdpPort.ReserveOutgoingDatagram(forged.Length, _senderPeer));
                }

                datagram.CopyTo(_receiverSideUdpPort.ReserveOutgoingDatagram(datagram.Length, _receiverPeer));
            }

            _senderSideUdpPort.Flush();
            _receiverSideUdpPort.Flush();
            for (var i = 0; i < receiverDatagramCount; i++)
            {
                var datagram = _receiverSideUdpPort.GetReceivedDatagram(i, out _);
                datagram.CopyTo(_senderSideUdpPort.ReserveOutgoingDatagram(datagram.Length, _senderPeer));
            }

            _senderSideUdpPort.Flush();
            if (senderDatagramCount + receiverDatagramCount == 0)
            {
                _senderSideUdpPort.WaitForDatagrams(PollMicroseconds);
            }
        }
    }
}
