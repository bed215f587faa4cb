using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Ordo.Chord.Client;
using Ordo.Chord.Legacy;
using Ordo.CommandLine;

namespace Ordo.Chord.Benchmarks;

/// <summary>The results of the ring benchmark.</summary>
/// <param name="FindStatistics">The statistics of <c>find</c> for each caller count.</param>
/// <param name="PutStatistics">The statistics of saving new keys to all replicas, for each caller count.</param>
/// <param name="KeyRecoveryTimesAfterKill">The time after each kill until every key was found again.</param>
internal sealed record RingBenchResult(
    IReadOnlyList<(int Callers, CallStatistics Rates)> FindStatistics,
    IReadOnlyList<(int Callers, CallStatistics Rates)> PutStatistics,
    IReadOnlyList<TimeSpan> KeyRecoveryTimesAfterKill
);

/// <summary>A ring of processes on this machine, and one client with one connection to its first node.</summary>
internal sealed class RingBench(RingBenchOptions options) : IAsyncDisposable
{
    private const string LoopbackHost = "127.0.0.1";
    private const int MaxConcurrentSaves = 64;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(30);

    private readonly List<ChildProcess> _nodeProcesses = [];

    /// <summary>Starts the ring and runs all measurements. The ring runs until this object is disposed.</summary>
    public async Task<RingBenchResult> StartRingAndMeasureAsync(Action<string> progress, CancellationToken stop)
    {
        for (var i = 1; i <= options.NodeCount; i++)
        {
            progress($"starting node {i} of {options.NodeCount}");
            _nodeProcesses.Add(
                ChildProcess.Start([
                    SystemCommand.Name,
                    "node",
                    GetNodeAddress(i),
                    .. i == 1 ? (string[])[] : ["--join", GetNodeAddress(1)],
                ])
            );
            await _nodeProcesses[^1].FirstOutputLineTask.WaitAsync(stop);
        }

        _ = HostAndPort.TryParse(GetNodeAddress(1), out var first);
        using var client = new LegacyProtocolClient(first!, CallTimeout);
        progress($"saving {options.KeyCount} keys");
        await Parallel.ForEachAsync(
            Enumerable.Range(0, options.KeyCount),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentSaves, CancellationToken = stop },
            async (i, token) => await client.SaveAsync(GetKeyName(i), $"text {i}", token)
        );
        var finds = new List<(int, CallStatistics)>();
        var puts = new List<(int, CallStatistics)>();
        foreach (var callers in options.CallerCounts)
        {
            progress($"find with {callers} callers");
            await MeasureFindsAsync(client, callers, options.WarmUpDuration, stop);
            finds.Add((callers, await MeasureFindsAsync(client, callers, options.MeasurementDuration, stop)));
            progress($"save with {callers} callers");
            var run = $"{callers}-{Stopwatch.GetTimestamp()}";
            puts.Add(
                (
                    callers,
                    await LoadGenerator.RunAsync(callers, options.MeasurementDuration, number =>
                        client.SaveAsync($"{run}-{number}", "a text", stop)
                    )
                )
            );
        }

        return new RingBenchResult(finds, puts, await KillNodesAndMeasureRecoveryAsync(client, progress, stop));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodeProcesses.Select(node => node.StopAsync()));
        _nodeProcesses.ForEach(node => node.Dispose());
    }

    private async Task<CallStatistics> MeasureFindsAsync(
        LegacyProtocolClient client,
        int callers,
        TimeSpan duration,
        CancellationToken stop
    ) => await LoadGenerator.RunAsync(callers, duration, async number =>
        {
            var key = GetKeyName((int)(number % options.KeyCount));
            if (!(await client.FindAsync(key, stop)).State)
            {
                throw new CommandException($"the key '{key}' was saved, but the ring cannot find it.");
            }
        });

    /// <summary>
    /// Kills nodes one at a time, and measures the time until every key is found again. The node that the client is
    /// connected to is never killed.
    /// </summary>
    private async Task<IReadOnlyList<TimeSpan>> KillNodesAndMeasureRecoveryAsync(
        LegacyProtocolClient client,
        Action<string> progress,
        CancellationToken stop
    )
    {
        var recoveryTimes = new List<TimeSpan>();
        while (recoveryTimes.Count < options.NodeKillCount)
        {
            var victim = _nodeProcesses[^1];
            progress($"killing process {victim.ProcessId}");
            _nodeProcesses.RemoveAt(_nodeProcesses.Count - 1);
            var stopwatch = Stopwatch.StartNew();
            await victim.KillAsync();
            victim.Dispose();
            var missing = new Queue<int>(Enumerable.Range(0, options.KeyCount));
            while (missing.TryPeek(out var key))
            {
                if (stopwatch.Elapsed > RecoveryTimeout)
                {
                    throw new CommandException(
                        $"{missing.Count} keys were not found within {RecoveryTimeout.TotalSeconds} s after a "
                            + "node was killed."
                    );
                }

                if (await IsKeyFoundAsync(client, GetKeyName(key), stop))
                {
                    missing.Dequeue();
                }
            }

            recoveryTimes.Add(stopwatch.Elapsed);
            await WaitUntilFullyReplicatedAsync(stop);
        }

        return recoveryTimes;
    }

    /// <summary>Waits until every key is fully replicated. Killing another node earlier could lose keys.</summary>
    private async Task WaitUntilFullyReplicatedAsync(CancellationToken stop)
    {
        _ = HostAndPort.TryParse(GetNodeAddress(1), out var first);
        using var crawler = new RingCrawler(first!);
        var copies = Math.Min(options.ReplicationFactor, _nodeProcesses.Count);
        var stopwatch = Stopwatch.StartNew();
        while (stopwatch.Elapsed < RecoveryTimeout)
        {
            var ring = await crawler.CrawlAsync(stop);
            if (
                ring.Nodes.Count == _nodeProcesses.Count
                && ring.Nodes.Sum(node => node.KeyCount) is { } keys
                && ring.Nodes.Sum(node => node.ReplicaCount) == keys * (copies - 1)
            )
            {
                return;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), stop);
        }

        throw new CommandException(
            $"keys did not have {copies} replicas within {RecoveryTimeout.TotalSeconds} s after a node was killed."
        );
    }

    private static async Task<bool> IsKeyFoundAsync(LegacyProtocolClient client, string key, CancellationToken stop)
    {
        try
        {
            return (await client.FindAsync(key, stop)).State;
        }
        catch (RpcException)
        {
            // Requests can fail while the ring recovers. This counts toward the recovery time.
            return false;
        }
    }

    private static string GetKeyName(int number) => $"key {number}";

    private string GetNodeAddress(int node) =>
        string.Create(CultureInfo.InvariantCulture, $"{LoopbackHost}:{options.BasePort + (10 * node)}");
}
