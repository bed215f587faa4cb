using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>
/// Requests IDs from a sequencer, and checks that no ID is repeated. Each request opens a new connection.
/// </summary>
internal static class TcpIdsBench
{
    public static async Task<(int IdCount, double IdsPerSecond)> RunAsync(
        HostAndPort server,
        int callers,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        var address = new IPEndPoint(IPAddress.Parse(server.Host), server.Port);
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
        return (ids.Count, ids.Count / Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
    }

    private static async Task<long> RequestIdAsync(IPEndPoint server, CancellationToken stop)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, stop);
        await socket.SendAsync("get"u8.ToArray(), stop);
        var response = new byte[1024];
        var length = await socket.ReceiveAsync(response, stop);
        return long.Parse(Encoding.ASCII.GetString(response, 0, length), CultureInfo.InvariantCulture);
    }
}
