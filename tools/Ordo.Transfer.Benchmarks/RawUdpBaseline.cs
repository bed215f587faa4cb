using System.Net;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Measures raw UDP over loopback as a baseline, with one sending and one receiving thread.</summary>
internal static class RawUdpBaseline
{
    private static readonly TimeSpan MeasurementDuration = TimeSpan.FromSeconds(1);

    /// <summary>Sends datagrams for one second, and measures the throughput.</summary>
    /// <param name="size">The datagram size in bytes.</param>
    /// <param name="isBatched">Whether each system call handles multiple datagrams.</param>
    /// <returns>The bytes received per second.</returns>
    public static double MeasureThroughput(int size, bool isBatched)
    {
        using var sender = OpenPort(isBatched);
        using var receiver = OpenPort(isBatched);
        var stop = false;
        var to = receiver.LocalEndPoint.ToPeerEndPoint();
        var senderThread = new Thread(() =>
        {
            while (!Volatile.Read(ref stop))
            {
                for (var i = 0; i < 64; i++)
                {
                    sender.ReserveOutgoingDatagram(size, to)[0] = 1;
                }

                sender.Flush();
            }
        });
        senderThread.Start();
        var bytes = ReceiveAndCountBytes(receiver);
        Volatile.Write(ref stop, value: true);
        senderThread.Join();
        return bytes / MeasurementDuration.TotalSeconds;
    }

    private static long ReceiveAndCountBytes(UdpSocket receiver)
    {
        var bytes = 0L;
        for (var deadline = MonotonicClock.Now + MeasurementDuration; MonotonicClock.Now < deadline; )
        {
            var count = receiver.ReceiveBatch();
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

    private static UdpSocket OpenPort(bool isBatched)
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, 0);
        return isBatched ? UdpSocket.Open(endPoint) : new PortableUdpSocket(UdpSocket.CreateBoundSocket(endPoint));
    }
}
