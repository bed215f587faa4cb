using System.Diagnostics;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// Measures round trips by repeatedly sending a line over ZeroMQ and waiting for its acknowledgment before sending the
/// next line.
/// </summary>
internal static class ZmqRoundTripBenchmark
{
    /// <summary>Returns the round trips per second.</summary>
    /// <param name="endpoint">The server's endpoint.</param>
    /// <param name="duration">The duration of the measurement. The warm-up takes an additional 10%.</param>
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
