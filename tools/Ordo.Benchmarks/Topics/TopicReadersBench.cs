using System.Buffers.Binary;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Topics;

/// <summary>
/// Measures how fast a topic delivers new messages, replays stored messages and serves many readers at once.
/// </summary>
internal static class TopicReadersBench
{
    private const int FanOutReaderCount = 1000;

    // The warm-up gives the JIT compiler time to optimize the clients and members.
    private const int WarmUpSeconds = 3;

    /// <summary>Runs the three measurements in sequence and prints the results.</summary>
    public static async Task RunAsync(IReadOnlyList<BenchMember> members, TimeSpan duration, CancellationToken stop)
    {
        await using var publisher = new OrdoClient(new OrdoClientOptions { Endpoints = { members[0].ApiAddress.Url } });
        await using var reader = new OrdoClient(new OrdoClientOptions { Endpoints = { members[1].ApiAddress.Url } });
        var table = new TextTable("measurement", "result");
        var (p50, p99) = await MeasurePublishToReadLatencyAsync(
            publisher.GetTopic("delay"),
            reader.GetTopic("delay"),
            perSecond: 1000,
            duration,
            stop
        );
        table.AddRow("publish to reader at another member, 1000/s, p50 ms", $"{p50:F2}");
        table.AddRow("p99 ms", $"{p99:F2}");
        table.AddRow(
            "replay by one reader, messages/s",
            $"{await MeasureReplayThroughputAsync(publisher.GetTopic("replay"), reader.GetTopic("replay"), stop):F0}"
        );
        var (received, expected, slowest) = await MeasureFanOutAsync(
            members,
            publisher.GetTopic("crowd"),
            duration,
            stop
        );
        table.AddRow($"{FanOutReaderCount} readers, 100 messages/s: max latency of last message, ms", $"{slowest:F0}");
        table.WriteToConsole();
        if (received != expected)
        {
            throw new CommandException($"A message was lost or duplicated: {received} were read, not {expected}.");
        }

        Console.Out.WriteLine($"No message was lost or duplicated: {received} read.");
    }

    private static async Task<(double P50, double P99)> MeasurePublishToReadLatencyAsync(
        ITopic publisher,
        ITopic reader,
        int perSecond,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        await publisher.CreateAsync(cancellationToken: stop);
        var count = (int)(perSecond * (duration.TotalSeconds + WarmUpSeconds));
        var latencies = new List<double>(count);
        var reading = Task.Run(
            async () =>
            {
                await foreach (var message in reader.WatchAsync(1, cancellationToken: stop))
                {
                    latencies.Add(
                        Stopwatch
                            .GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(message.Data.Span))
                            .TotalMilliseconds
                    );
                    if (latencies.Count == count)
                    {
                        break;
                    }
                }
            },
            stop
        );
        await PublishAtRateAsync(
            count,
            perSecond,
            () => publisher.PublishAsync(CreateTimestampedMessage(), cancellationToken: stop),
            stop
        );
        await reading;
        var measured = latencies[(WarmUpSeconds * perSecond)..];
        measured.Sort();
        return (measured[measured.Count / 2], measured[measured.Count * 99 / 100]);
    }

    private static async Task<double> MeasureReplayThroughputAsync(
        ITopic publisher,
        ITopic reader,
        CancellationToken stop
    )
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
            var startedAt = Stopwatch.GetTimestamp();
            await foreach (var message in reader.WatchAsync(1, cancellationToken: stop))
            {
                if (message.Offset == batches * batch.Length)
                {
                    break;
                }
            }

            best = Math.Max(best, batches * batch.Length / Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
        }

        return best;
    }

    private static async Task<(long Received, long Expected, double SlowestMs)> MeasureFanOutAsync(
        IReadOnlyList<BenchMember> members,
        ITopic publisher,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        await publisher.CreateAsync(cancellationToken: stop);
        var clients = members
            .Select(member => new OrdoClient(new OrdoClientOptions { Endpoints = { member.ApiAddress.Url } }))
            .ToList();
        var count = (int)(100 * duration.TotalSeconds);
        var received = 0L;
        var slowest = 0.0;
        var gate = new Lock();
        var reading = Enumerable
            .Range(0, FanOutReaderCount)
            .Select(index =>
                Task.Run(
                    async () =>
                    {
                        var last = 0.0;
                        await foreach (
                            var message in clients[index % clients.Count]
                                .GetTopic("crowd")
                                .WatchAsync(1, cancellationToken: stop)
                        )
                        {
                            Interlocked.Increment(ref received);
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
        await PublishAtRateAsync(
            count,
            100,
            () => publisher.PublishAsync(CreateTimestampedMessage(), cancellationToken: stop),
            stop
        );
        await Task.WhenAll(reading);
        clients.ForEach(client => client.Dispose());
        return (received, (long)count * FanOutReaderCount, slowest);
    }

    /// <summary>Publishes at a constant rate without waiting for earlier responses.</summary>
    private static async Task PublishAtRateAsync(
        int count,
        int perSecond,
        Func<ValueTask<long>> publish,
        CancellationToken stop
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        var publishTasks = new List<Task>(count);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (publishTasks.Count < count)
        {
            await timer.WaitForNextTickAsync(stop);
            for (
                var dueCount = Math.Min(count, (int)(Stopwatch.GetElapsedTime(startedAt).TotalSeconds * perSecond));
                publishTasks.Count < dueCount;

            )
            {
                publishTasks.Add(publish().AsTask());
            }
        }

        await Task.WhenAll(publishTasks);
    }

    private static byte[] CreateTimestampedMessage()
    {
        var message = new byte[100];
        BinaryPrimitives.WriteInt64LittleEndian(message, Stopwatch.GetTimestamp());
        return message;
    }
}
