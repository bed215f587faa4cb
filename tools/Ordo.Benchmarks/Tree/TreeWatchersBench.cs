using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Measures the time from sending a write until every session that watches the node has its event.</summary>
/// <remarks>The systems run one after the other, because the connections to both could exceed the file limit.</remarks>
internal sealed class TreeWatchersBench(int watcherCount, int warmUpRounds, int rounds)
{
    private const string WatchedPath = "/watched";

    private static readonly TimeSpan EventTimeout = TimeSpan.FromSeconds(60);

    public static CliCommand CreateCommand()
    {
        var watchers = CliOptions.IntegerOption("--watchers", "The watching sessions. Default 10000.", 1, 100_000);
        var warmUp = CliOptions.IntegerOption("--warm-up-rounds", "The rounds that do not count. Default 10.", 0, 99);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds that count. Default 9.", 1, 999);
        var command = new CliCommand(
            "tree-watchers",
            "Measures how soon Ordo and ZooKeeper notify all sessions that watch one node.",
            $"{BenchmarkCommands.CommandLinePrefix} tree-watchers --watchers 10000"
        )
        {
            watchers,
            warmUp,
            rounds,
        };
        return EnsembleComparison.AddOptionsAndAction(
            command,
            defaultHeapMebibytes: 2048,
            async (parsed, ensembles, stop) =>
            {
                var bench = new TreeWatchersBench(
                    (int)(parsed.GetValue(watchers) ?? 10_000),
                    (int)(parsed.GetValue(warmUp) ?? 10),
                    (int)(parsed.GetValue(rounds) ?? 9)
                );
                foreach (var ensemble in ensembles)
                {
                    await bench.RunAsync(ensemble, stop);
                }
            }
        );
    }

    private async Task RunAsync(Ensemble ensemble, CancellationToken stop)
    {
        await using var watchers = await SessionGroup.OpenAsync(ensemble.Ports, watcherCount, stop);
        await using var writer = await SessionGroup.OpenAsync(ensemble.Ports, Ensemble.MemberCount, stop);
        await writer.WriteAsync([ZkRequest.Create(WatchedPath)], stop);
        var times = new List<double>();
        for (var round = 1; round <= warmUpRounds + rounds; round++)
        {
            await watchers.SendInAllAsync(ZkRequest.GetData(WatchedPath, watch: true), stop);
            var notified = Task.WhenAll(watchers.Connections.Select(watcher => ReceiveEventAsync(watcher, stop)));
            var startedAt = Stopwatch.GetTimestamp();
            await writer.SendAsync(ZkRequest.SetData(WatchedPath, SessionGroup.NodeData), stop);
            var receivedAt = await notified.WaitAsync(EventTimeout, stop);
            times.Add(Stopwatch.GetElapsedTime(startedAt, receivedAt.Max()).TotalMilliseconds);
            var label = round <= warmUpRounds ? $"warm-up round {round}" : $"round {round - warmUpRounds}";
            Console.Out.WriteLine($"{ensemble.Name}, {label}: {times[^1]:F0} ms");
        }

        var measured = times[warmUpRounds..];
        Console.Out.WriteLine(
            $"{ensemble.Name} notified all {watcherCount} watchers in a median of "
                + $"{BenchmarkComparison.Median(measured):F0} ms, and in at most {measured.Max():F0} ms."
        );
    }

    /// <summary>Waits for the event, and returns the timestamp of its arrival.</summary>
    private static async Task<long> ReceiveEventAsync(ZkConnection watcher, CancellationToken stop)
    {
        var received = await watcher.Events.ReadAsync(stop);
        return received is { Type: EventType.DataChanged, Path: WatchedPath }
            ? Stopwatch.GetTimestamp()
            : throw new CommandException($"A watcher received the unexpected event '{received}'.");
    }
}
