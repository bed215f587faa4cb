using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>Requests IDs from a sequencer, one per connection, and checks that none is repeated.</summary>
internal static class TcpIdsBench
{
    public static async Task<(int Ids, double PerSecond)> RunAsync(
        HostAndPort server,
        int callers,
        TimeSpan time,
        CancellationToken stop
    )
    {
        var address = new IPEndPoint(IPAddress.Parse(server.Host), server.Port);
        var ids = new ConcurrentDictionary<long, bool>();
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async _ =>
                {
                    while (Stopwatch.GetElapsedTime(began) < time)
                    {
                        var id = await AskAsync(address, stop);
                        if (!ids.TryAdd(id, true))
                        {
                            throw new CommandException($"ID {id} was issued twice.");
                        }
                    }
                })
        );
        return (ids.Count, ids.Count / Stopwatch.GetElapsedTime(began).TotalSeconds);
    }

    private static async Task<long> AskAsync(IPEndPoint server, CancellationToken stop)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, stop);
        await socket.SendAsync("get"u8.ToArray(), stop);
        var answer = new byte[1024];
        var length = await socket.ReceiveAsync(answer, stop);
        return long.Parse(Encoding.ASCII.GetString(answer, 0, length), CultureInfo.InvariantCulture);
    }
}
