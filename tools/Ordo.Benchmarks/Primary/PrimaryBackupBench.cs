using System.Diagnostics;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Primary;

/// <summary>
/// Measures <c>ordo classic primary</c> with primary-based broadcast and with Lamport's multicast. Also measures the
/// failover time.
/// </summary>
internal static class PrimaryBackupBench
{
    private static readonly string[] ProtocolNames = ["primary", "multicast"];

    public static CliCommand CreateCommand()
    {
        var callers = CliOptions.IntegerOption(
            "--callers",
            "Concurrent clients for the throughput. Default 64.",
            1,
            1000
        );
        var rounds = CliOptions.IntegerOption("--rounds", "Rounds of each measurement. Default 5.", 1, 100);
        var seconds = CliOptions.SecondsOption("--seconds", "The duration of each measurement. Default 3.", 0.1, 600);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "primary",
            "Measures 'ordo classic primary' with three server processes: both protocols in alternating rounds, and "
                + "the failover time after SIGKILL of the primary.",
            "dotnet run -c Release --project tools/Ordo.Benchmarks -- primary"
        )
        {
            callers,
            rounds,
            seconds,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                var settings = new RunSettings(
                    (int)(parsed.GetValue(callers) ?? 64),
                    (int)(parsed.GetValue(rounds) ?? 5),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(3)
                );
                await RunAsync(directory.Path, settings, stop);
            })
        );
        return command;
    }

    private static async Task RunAsync(string directory, RunSettings settings, CancellationToken stop)
    {
        await using var primary = new PrimaryBackupCluster(Path.Combine(directory, ProtocolNames[0]), ProtocolNames[0]);
        await primary.StartAsync(stop);
        await using var multicast = new PrimaryBackupCluster(
            Path.Combine(directory, ProtocolNames[1]),
            ProtocolNames[1]
        );
        await multicast.StartAsync(stop);
        await CompareProtocolsAsync([primary, multicast], settings, stop);

        List<double> failovers = [];
        for (var round = 0; round < settings.RoundCount; round++)
        {
            failovers.Add(await MeasureFailoverSecondsAsync(primary, stop));
        }

        Console.WriteLine($"Failover after SIGKILL: median {Median(failovers):F2} s, maximum {failovers.Max():F2} s");
        Console.WriteLine($"None of the {primary.CheckedIdCount + multicast.CheckedIdCount} IDs was issued twice.");
    }

    /// <summary>
    /// Measures both ordering protocols. Their runs alternate, so that background load on the machine affects both
    /// equally.
    /// </summary>
    private static async Task CompareProtocolsAsync(
        PrimaryBackupCluster[] clusters,
        RunSettings settings,
        CancellationToken stop
    )
    {
        foreach (var cluster in clusters)
        {
            await MeasureThroughputAsync(cluster, settings, stop); // This warms up the just-in-time compiler.
        }

        List<double[]> rounds = [];
        for (var round = 0; round < settings.RoundCount; round++)
        {
            List<double> results = [];
            foreach (var cluster in clusters)
            {
                results.Add(await MeasureMedianLatencyMsAsync(cluster, settings, stop));
                results.Add(await MeasureThroughputAsync(cluster, settings, stop));
            }

            rounds.Add([.. results]);
        }

        var table = new TextTable([
            "round",
            .. ProtocolNames.SelectMany(name => new[] { $"{name} ms", $"{name} IDs/s" }),
        ]);
        foreach (var (index, results) in rounds.Index())
        {
            table.AddRow([$"{index + 1}", .. results.Select(Format)]);
        }

        var medians = rounds[0].Select((_, column) => Median(rounds.Select(results => results[column])));
        table.AddRow(["median", .. medians.Select(Format)]);
        table.WriteToConsole();
        Console.WriteLine(
            $"ms is the median latency with one client. IDs/s is measured with {settings.CallerCount} clients."
        );

        static string Format(double result, int column) => column % 2 == 0 ? $"{result:F2}" : $"{result:N0}";
    }

    /// <summary>
    /// Returns the median latency of an ID request, in milliseconds. One client calls the servers in turn.
    /// </summary>
    private static async Task<double> MeasureMedianLatencyMsAsync(
        PrimaryBackupCluster cluster,
        RunSettings settings,
        CancellationToken stop
    )
    {
        List<double> latencies = [];
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < settings.MeasurementDuration)
        {
            var startedAt = clock.Elapsed;
            await cluster.RequestIdAndCheckUniqueAsync((latencies.Count % PrimaryBackupCluster.ServerCount) + 1, stop);
            latencies.Add((clock.Elapsed - startedAt).TotalMilliseconds);
        }

        return Median(latencies);
    }

    private static async Task<double> MeasureThroughputAsync(
        PrimaryBackupCluster cluster,
        RunSettings settings,
        CancellationToken stop
    )
    {
        var before = cluster.CheckedIdCount;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, settings.CallerCount).Select(RunClientAsync));
        return (cluster.CheckedIdCount - before) / clock.Elapsed.TotalSeconds;

        async Task RunClientAsync(int client)
        {
            while (clock.Elapsed < settings.MeasurementDuration)
            {
                await cluster.RequestIdAndCheckUniqueAsync((client % PrimaryBackupCluster.ServerCount) + 1, stop);
            }
        }
    }

    /// <summary>Returns the seconds from killing the primary until one surviving server has issued an ID.</summary>
    /// <remarks>
    /// The other surviving server gets no client request, so it notices the failure only when its timeout expires.
    /// </remarks>
    private static async Task<double> MeasureFailoverSecondsAsync(PrimaryBackupCluster cluster, CancellationToken stop)
    {
        var primary = cluster.PrimaryServerId;
        var clock = Stopwatch.StartNew();
        await cluster.KillServerAsync(primary);
        await cluster.RequestIdAndCheckUniqueAsync((primary % PrimaryBackupCluster.ServerCount) + 1, stop);
        var seconds = clock.Elapsed.TotalSeconds;
        await cluster.StartServerAsync(primary, stop);
        return seconds;
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    private sealed record RunSettings(int CallerCount, int RoundCount, TimeSpan MeasurementDuration);
}
