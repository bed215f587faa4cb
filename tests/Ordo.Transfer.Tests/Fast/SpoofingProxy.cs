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

    private readonly UdpPort _senderSidePort = OpenPort();
    private readonly UdpPort _receiverSidePort = OpenPort();
    private readonly Peer _receiver;
    private readonly Func<DatagramHeader, byte[], byte[]?> _forgeResponse;
    private readonly Thread _thread;
    private Peer _sender;
    private volatile bool _isStopped;

    /// <summary>Begins to meddle.</summary>
    /// <param name="receiver">The receiver.</param>
    /// <param name="forgeResponse">What is said when the sender sends a datagram; null says nothing.</param>
    public SpoofingProxy(IPEndPoint receiver, Func<DatagramHeader, byte[], byte[]?> forgeResponse)
    {
        (_receiver, _forgeResponse) = (receiver.ToPeer(), forgeResponse);
        _thread = new Thread(Run);
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _senderSidePort.LocalEndPoint;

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
        _senderSidePort.Dispose();
        _receiverSidePort.Dispose();
    }

    private static UdpPort OpenPort() => UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));

    private void Run()
    {
        while (!_isStopped)
        {
            var (senderDatagramCount, receiverDatagramCount) = (_senderSidePort.Receive(), _receiverSidePort.Receive());
            for (var i = 0; i < senderDatagramCount; i++)
            {
                var datagram = _senderSidePort.GetReceivedDatagram(i, out _sender).ToArray();
                if (DatagramHeader.TryRead(datagram, out var header) && _forgeResponse(header, datagram) is { } forged)
                {
                    forged.CopyTo(_senderSidePort.GetSendBuffer(forged.Length, _sender));
                }

                datagram.CopyTo(_receiverSidePort.GetSendBuffer(datagram.Length, _receiver));
            }

            _senderSidePort.Flush();
            _receiverSidePort.Flush();
            for (var i = 0; i < receiverDatagramCount; i++)
            {
                var datagram = _receiverSidePort.GetReceivedDatagram(i, out _);
                datagram.CopyTo(_senderSidePort.GetSendBuffer(datagram.Length, _sender));
            }

            _senderSidePort.Flush();
            if (senderDatagramCount + receiverDatagramCount == 0)
            {
                _senderSidePort.WaitForDatagrams(PollMicroseconds);
            }
        }
    }
}
