using System.Diagnostics;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// Sends a line and waits for its acknowledgement, again and again, as a client of the classic mode does.
/// </summary>
internal static class ZmqRoundTripBenchmark
{
    /// <summary>How many there are in a second.</summary>
    /// <param name="endpoint">Where the lines are acknowledged.</param>
    /// <param name="duration">How long it is done; a tenth more comes before, uncounted.</param>
    public static double MeasureThroughput(string endpoint, TimeSpan duration)
    {
        using var context = new ZmqContext();
        using var socket = new ZmqSocket(context, ZmqSocketType.Request);
        socket.Connect(endpoint);
        CountRoundTrips(socket, duration / 10);
        return CountRoundTrips(socket, duration) / duration.TotalSeconds;
    }

    private static long CountRoundTrips(ZmqSocket socket, TimeSpan duration)
    {
        var line = "isprime 7"u8;
        var count = 0L;
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < duration; count++)
        {
            socket.Send(line);
            socket.Receive();
        }

        return count;
    }
}
