using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A port that keeps what is sent instead of sending it.</summary>
internal sealed class RecordingUdpPort() : UdpPort(CreateBoundSocket(new IPEndPoint(IPAddress.Loopback, 0)))
{
    public List<(Peer To, byte[] Datagram)> SentDatagrams { get; } = [];

    public override Span<byte> GetSendBuffer(int size, Peer to)
    {
        SentDatagrams.Add((to, new byte[size]));
        return SentDatagrams[^1].Datagram;
    }

    public override void Flush() { }

    public override int Receive() => 0;

    public override ReadOnlySpan<byte> GetReceivedDatagram(int index, out Peer from) =>
        throw new InvalidOperationException("Nothing is received.");

    public override void WaitForDatagrams(long microseconds) { }

    public override void InterruptWait() { }
}
