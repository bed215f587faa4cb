using System.Buffers.Binary;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Topics;

/// <summary>What readers of a topic get: how soon, how fast from the beginning, and how many of them keep up.</summary>
internal static class ReadersBench
{
    private const int Readers = 1000;
    private const int WarmUpSeconds = 3; // Until then both sides compile.

    /// <summary>Runs the three, one after the other, on a cluster of its own.</summary>
    public static async Task RunAsync(IReadOnlyList<BenchMember> members, TimeSpan time, CancellationToken stop)
    {
        await using var publisher = new OrdoClient(new OrdoClientOptions { Endpoints = { members[0].Server.Url } });
        await using var reader = new OrdoClient(new OrdoClientOptions { Endpoints = { members[1].Server.Url } });
        var table = new TextTable("what", "figure");
        var (p50, p99) = await DelayAsync(publisher.Topic("delay"), reader.Topic("delay"), perSecond: 1000, time, stop);
        table.Add("publish to reader at another member, 1000/s, p50 ms", $"{p50:F2}");
        table.Add("p99 ms", $"{p99:F2}");
        table.Add(
            "replay by one reader, messages/s",
            $"{await ReplayAsync(publisher.Topic("replay"), reader.Topic("replay"), stop):F0}"
        );
        var (got, due, slowest) = await CrowdAsync(members, publisher.Topic("crowd"), time, stop);
        table.Add($"{Readers} readers, 100 messages/s: all have the last one after, ms", $"{slowest:F0}");
        table.Write();
        if (got != due)
        {
            throw new CommandException($"A message was lost or doubled: {got} were read, not {due}.");
        }

        Console.Out.WriteLine($"No message was lost or doubled: {got} read.");
    }

    private static async Task<(double P50, double P99)> DelayAsync(
        ITopic publisher,
        ITopic reader,
        int perSecond,
        TimeSpan time,
        CancellationToken stop
    )
    {
        await publisher.CreateAsync(cancellationToken: stop);
        var count = (int)(perSecond * (time.TotalSeconds + WarmUpSeconds));
        var delays = new List<double>(count);
        var reading = Task.Run(
            async () =>
            {
                await foreach (var message in reader.ReadAsync(1, stop))
                {
                    delays.Add(
                        Stopwatch
                            .GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(message.Data.Span))
                            .TotalMilliseconds
                    );
                    if (delays.Count == count)
                    {
                        break;
                    }
                }
            },
            stop
        );
        await PaceAsync(count, perSecond, () => publisher.PublishAsync(Stamped(), cancellationToken: stop), stop);
        await reading;
        var measured = delays[(WarmUpSeconds * perSecond)..];
        measured.Sort();
        return (measured[measured.Count / 2], measured[measured.Count * 99 / 100]);
    }

    private static async Task<double> ReplayAsync(ITopic publisher, ITopic reader, CancellationToken stop)
    {
        const int batches = 1000;
        var batch = Enumerable.Repeat(new NewMessage(new byte[100]), 1000).ToArray();
        for (var sent = 0; sent < batches; sent += 10)
        {
            await Task.WhenAll(
                Enumerable.Range(0, 10).Select(_ => publisher.PublishAsync(batch, cancellationToken: stop).AsTask())
            );
        }

        var best = 0.0;
        for (var round = 0; round < 3; round++)
        {
            var began = Stopwatch.GetTimestamp();
            await foreach (var message in reader.ReadAsync(1, stop))
            {
                if (message.Offset == batches * batch.Length)
                {
                    break;
                }
            }

            best = Math.Max(best, batches * batch.Length / Stopwatch.GetElapsedTime(began).TotalSeconds);
        }

        return best;
    }

    private static async Task<(long Got, long Due, double SlowestMs)> CrowdAsync(
        IReadOnlyList<BenchMember> members,
        ITopic publisher,
        TimeSpan time,
        CancellationToken stop
    )
    {
        await publisher.CreateAsync(cancellationToken: stop);
        var clients = members
            .Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.Server.Url } }))
            .ToList();
        var count = (int)(100 * time.TotalSeconds);
        var got = 0L;
        var slowest = 0.0;
        var gate = new Lock();
        var reading = Enumerable
            .Range(0, Readers)
            .Select(index =>
                Task.Run(
                    async () =>
                    {
                        var last = 0.0;
                        await foreach (var message in clients[index % clients.Count].Topic("crowd").ReadAsync(1, stop))
                        {
                            Interlocked.Increment(ref got);
                            if (message.Offset == count)
                            {
                                last = Stopwatch
                                    .GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(message.Data.Span))
                                    .TotalMilliseconds;
                                break;
                            }
                        }

                        lock (gate)
                        {
                            slowest = Math.Max(slowest, last);
                        }
                    },
                    stop
                )
            )
            .ToList();
        await PaceAsync(count, 100, () => publisher.PublishAsync(Stamped(), cancellationToken: stop), stop);
        await Task.WhenAll(reading);
        clients.ForEach(client => client.Dispose());
        return (got, (long)count * Readers, slowest);
    }

    /// <summary>Publishes at an even pace, whether or not answers have come.</summary>
    private static async Task PaceAsync(int count, int perSecond, Func<ValueTask<long>> publish, CancellationToken stop)
    {
        var began = Stopwatch.GetTimestamp();
        var under = new List<Task>(count);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (under.Count < count)
        {
            await timer.WaitForNextTickAsync(stop);
            for (
                var due = Math.Min(count, (int)(Stopwatch.GetElapsedTime(began).TotalSeconds * perSecond));
                under.Count < due;

            )
            {
                under.Add(publish().AsTask());
            }
        }

        await Task.WhenAll(under);
    }

    private static byte[] Stamped()
    {
        var message = new byte[100];
        BinaryPrimitives.WriteInt64LittleEndian(message, Stopwatch.GetTimestamp());
        return message;
    }
}
