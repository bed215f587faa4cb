using System.Net;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Benchmarks;

/// <summary>
/// How fast UDP alone is over the loopback, as the measure for transfers: one thread sends, another receives.
/// </summary>
internal static class RawUdpBaseline
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(1);

    /// <summary>Measures.</summary>
    /// <param name="size">The bytes of a datagram.</param>
    /// <param name="isBatched">Whether the system takes and gives many at once; otherwise each is a call.</param>
    /// <returns>Bytes a second that arrived.</returns>
    public static double MeasureThroughput(int size, bool isBatched)
    {
        using var sender = OpenPort(isBatched);
        using var receiver = OpenPort(isBatched);
        var stop = false;
        var to = receiver.LocalEndPoint.ToPeer();
        var senderThread = new Thread(() =>
        {
            while (!Volatile.Read(ref stop))
            {
                for (var i = 0; i < 64; i++)
                {
                    sender.GetSendBuffer(size, to)[0] = 1;
                }

                sender.Flush();
            }
        });
        senderThread.Start();
        var bytes = ReceiveForDuration(receiver);
        Volatile.Write(ref stop, value: true);
        senderThread.Join();
        return bytes / Duration.TotalSeconds;
    }

    private static long ReceiveForDuration(UdpPort receiver)
    {
        var bytes = 0L;
        for (var deadline = MonotonicClock.Now + Duration; MonotonicClock.Now < deadline; )
        {
            var count = receiver.Receive();
            for (var i = 0; i < count; i++)
            {
                bytes += receiver.GetReceivedDatagram(i, out _).Length;
            }

            if (count == 0)
            {
                receiver.WaitForDatagrams(1_000);
            }
        }

        return bytes;
    }

    private static UdpPort OpenPort(bool isBatched)
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, 0);
        return isBatched ? UdpPort.Open(endPoint) : new PortableUdpPort(UdpPort.CreateBoundSocket(endPoint));
    }
}
