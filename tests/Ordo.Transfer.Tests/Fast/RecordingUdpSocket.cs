using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A socket that records outgoing datagrams instead of sending them.</summary>
internal sealed class RecordingUdpSocket() : UdpSocket(CreateBoundSocket(new IPEndPoint(IPAddress.Loopback, 0)))
{
    public List<(PeerEndPoint To, byte[] Datagram)> SentDatagrams { get; } = [];

    public override Span<byte> ReserveOutgoingDatagram(int size, PeerEndPoint to)
    {
        SentDatagrams.Add((to, new byte[size]));
        return SentDatagrams[^1].Datagram;
    }

    public override void Flush() { }

    public override int ReceiveBatch() => 0;

    public override ReadOnlySpan<byte> GetReceivedDatagram(int index, out PeerEndPoint from) =>
        throw new InvalidOperationException("Nothing is received.");

    public override void WaitForDatagrams(long microseconds) { }

    public override void InterruptWait() { }
}
