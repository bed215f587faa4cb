using System.Diagnostics;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Measures the memory, throughput, pauses and restarts of a cluster with many idempotency keys.</summary>
internal sealed record KeyCapacityBench(long KeyCount, int Rounds, int RequestsPerRound)
{
    public const string CommandName = "key-capacity";

    private const string SequenceName = "capacity";
    private const int CallerCount = 256;
    private const int WarmUpRounds = 3;

    public static CliCommand CreateCommand()
    {
        var keys = CliOptions.IntegerOption("--keys", "The number of keys. Default 20000000.", 1, 500_000_000);
        var rounds = CliOptions.IntegerOption("--rounds", "The number of throughput rounds. Default 5.", 1, 100);
        var requests = CliOptions.IntegerOption("--requests", "Requests per round. Default 200000.", 1, 10_000_000);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Stores idempotency keys. Measures the memory per key, the longest request, the throughput relative to "
                + "an empty cluster, and the restart time after SIGKILL.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --keys 20000000"
        )
        {
            keys,
            rounds,
            requests,
            data,
        };
        command.SetAction(parsed =>
        {
            var bench = new KeyCapacityBench(
                parsed.GetValue(keys) ?? 20_000_000,
                (int)(parsed.GetValue(rounds) ?? 5),
                (int)(parsed.GetValue(requests) ?? 200_000)
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var full = await CapacityCluster.StartAsync(Path.Combine(directory.Path, "full"), stop);
        await full.ReportIdleMemoryAsync(stop);
        var idleBytes = full.GetResidentBytes();

        var sequence = full.Client.GetSequence(SequenceName);
        await PauseProbe.ReportPausesAsync(
            full,
            () => BulkLoad.RunAsync("Storing keys", KeyCount, CallerCount, _ => AddKeyAsync(sequence), stop),
            stop
        );
        var bytesPerKey = (full.GetResidentBytes() - idleBytes) / KeyCount;
        Console.Out.WriteLine($"Resident memory per key, beyond that of an idle member: {bytesPerKey} bytes.");
        full.ReportMemory();
        await CompareThroughputAsync(full, directory.Path, stop);
        await full.ReportRestartsAsync(stop);
    }

    /// <summary>Alternates between the full cluster and one that is emptied before each round.</summary>
    private async Task CompareThroughputAsync(CapacityCluster full, string directory, CancellationToken stop)
    {
        await using var empty = await CapacityCluster.StartAsync(Path.Combine(directory, "empty"), stop);
        for (var round = 1; round <= WarmUpRounds; round++)
        {
            await MeasureRateAsync(empty, stop);
        }

        var ratios = new List<double>();
        for (var round = 1; round <= Rounds; round++)
        {
            await empty.Client.GetSequence(SequenceName).RemoveAsync(stop);
            await empty.Client.GetSequence(SequenceName).CreateAsync(cancellationToken: stop);
            var emptyRate = await MeasureRateAsync(empty, stop);
            var fullRate = await MeasureRateAsync(full, stop);
            ratios.Add(fullRate / emptyRate);
            Console.Out.WriteLine($"Round {round}: {fullRate:F0} keyed IDs/s when full, {emptyRate:F0} when empty.");
        }

        Console.Out.WriteLine(
            $"Throughput relative to an empty cluster: median {BenchmarkComparison.Median(ratios):F2} "
                + $"({ratios.Min():F2} to {ratios.Max():F2})."
        );
    }

    private async Task<double> MeasureRateAsync(CapacityCluster cluster, CancellationToken stop)
    {
        var sequence = cluster.Client.GetSequence(SequenceName);
        var options = new ParallelOptions { MaxDegreeOfParallelism = CallerCount, CancellationToken = stop };
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, RequestsPerRound, options, (_, _) => new ValueTask(AddKeyAsync(sequence)));
        return RequestsPerRound / clock.Elapsed.TotalSeconds;
    }

    private static async Task AddKeyAsync(ISequence sequence) => await sequence.NextAsync($"{Guid.NewGuid()}");
}
