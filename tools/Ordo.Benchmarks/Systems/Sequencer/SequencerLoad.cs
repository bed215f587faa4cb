using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Systems.Sequencer;

/// <summary>
/// Requests IDs from a sequencer, and checks that no ID is repeated. Each request opens a new connection.
/// </summary>
internal static class SequencerLoad
{
    public static async Task<double> MeasureIdsPerSecondAsync(
        IPEndPoint address,
        int callers,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        var ids = new ConcurrentDictionary<long, bool>();
        var startedAt = Stopwatch.GetTimestamp();
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async _ =>
                {
                    while (Stopwatch.GetElapsedTime(startedAt) < duration)
                    {
                        var id = await RequestIdAsync(address, stop);
                        if (!ids.TryAdd(id, true))
                        {
                            throw new CommandException($"ID {id} was issued twice.");
                        }
                    }
                })
        );
        return ids.Count / Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
    }

    private static async Task<long> RequestIdAsync(IPEndPoint server, CancellationToken stop)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, stop);
        await socket.SendAsync("get"u8.ToArray(), stop);
        var response = new byte[32];
        var length = await socket.ReceiveAsync(response, stop);
        return long.Parse(Encoding.ASCII.GetString(response, 0, length), CultureInfo.InvariantCulture);
    }
}
