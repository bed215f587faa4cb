using System.CommandLine;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using static Ordo.Benchmarks.BenchmarkComparison;

namespace Ordo.Benchmarks.Systems.PrimarySequencer;

/// <summary>Measures the throughput, latency and failover time of <c>ordo systems primary</c>.</summary>
internal static class PrimarySequencerBench
{
    public const string CommandName = "primary";

    /// <summary>The rounds that warm up the just-in-time compiler, and are not counted.</summary>
    private const int WarmUpRounds = 3;

    public static CliCommand CreateCommand()
    {
        var callers = CliOptions.IntegerOption("--callers", "Concurrent clients. Default 64.", 1, 1000);
        var rounds = CliOptions.IntegerOption("--rounds", "Rounds of each measurement. Default 5.", 1, 100);
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "The duration of the load in a round. Default 3.",
            0.1,
            600
        );
        var protocol = new Option<string>("--protocol")
        {
            Description = "How the servers order requests.",
            DefaultValueFactory = _ => "primary",
        }.AcceptOnlyFromAmong("primary", "multicast");
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Measures 'ordo systems primary' with three server processes.",
            "dotnet run -c Release --project tools/Ordo.Benchmarks -- primary"
        )
        {
            callers,
            rounds,
            seconds,
            protocol,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                var settings = new RunSettings(
                    (int)(parsed.GetValue(callers) ?? 64),
                    (int)(parsed.GetValue(rounds) ?? 5),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(3),
                    parsed.GetRequiredValue(protocol)
                );
                await RunAsync(directory.Path, settings, stop);
            })
        );
        return command;
    }

    private static async Task RunAsync(string directory, RunSettings settings, CancellationToken stop)
    {
        await using var cluster = new PrimaryBackupCluster(directory, settings.Protocol);
        await cluster.StartAsync(stop);
        await MeasureThroughputAsync(cluster, settings.CallerCount, WarmUpRounds * settings.Duration, stop);

        List<double> rates = [];
        List<double> latencies = [];
        for (var round = 0; round < settings.RoundCount; round++)
        {
            rates.Add(await MeasureThroughputAsync(cluster, settings.CallerCount, settings.Duration, stop));
            latencies.Add(await MeasureLatencyMsAsync(cluster, settings.Duration / 5, stop));
        }

        List<double> failovers = [];
        if (settings.Protocol == "primary")
        {
            for (var round = 0; round < settings.RoundCount; round++)
            {
                failovers.Add(await MeasureFailoverSecondsAsync(cluster, stop));
            }
        }

        var table = new TextTable($"IDs/s ({settings.CallerCount} clients)", "range", "ms (1 client)", "failover s");
        table.AddRow(
            $"{Median(rates):N0}",
            $"{rates.Min():N0} to {rates.Max():N0}",
            $"{Median(latencies):F2}",
            failovers.Count > 0 ? $"{Median(failovers):F2}" : "-"
        );
        table.WriteToConsole();
        Console.WriteLine($"The results are medians of {settings.RoundCount} rounds. No ID was issued twice.");
    }

    /// <summary>Returns the median latency of one client at server 2, which has to forward the requests.</summary>
    private static async Task<double> MeasureLatencyMsAsync(
        PrimaryBackupCluster cluster,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        using var connection = cluster.CreateConnection(server: 2);
        List<double> latencies = [];
        var clock = Stopwatch.StartNew();
        do
        {
            var startedAt = clock.Elapsed;
            cluster.CheckUnique(await connection.GetIdAsync(stop));
            latencies.Add((clock.Elapsed - startedAt).TotalMilliseconds);
        } while (clock.Elapsed < duration);

        return Median(latencies);
    }

    private static async Task<double> MeasureThroughputAsync(
        PrimaryBackupCluster cluster,
        int callerCount,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        var before = cluster.CheckedIdCount;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, callerCount).Select(RunClientAsync));
        return (cluster.CheckedIdCount - before) / clock.Elapsed.TotalSeconds;

        async Task RunClientAsync(int client)
        {
            using var connection = cluster.CreateConnection((client % PrimaryBackupCluster.ServerCount) + 1);
            while (clock.Elapsed < duration)
            {
                cluster.CheckUnique(await connection.GetIdAsync(stop));
            }
        }
    }

    /// <summary>Returns the seconds from killing the primary until one surviving server has issued an ID.</summary>
    private static async Task<double> MeasureFailoverSecondsAsync(PrimaryBackupCluster cluster, CancellationToken stop)
    {
        var primary = cluster.PrimaryServerId;
        using var connection = cluster.CreateConnection((primary % PrimaryBackupCluster.ServerCount) + 1);
        var clock = Stopwatch.StartNew();
        await cluster.KillServerAsync(primary);
        cluster.CheckUnique(await connection.GetIdAsync(stop));
        var seconds = clock.Elapsed.TotalSeconds;
        await cluster.StartServerAsync(primary, stop);
        return seconds;
    }

    private sealed record RunSettings(int CallerCount, int RoundCount, TimeSpan Duration, string Protocol);
}
