using System.CommandLine;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.TestKit;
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
        var baseline = new Option<string?>("--baseline")
        {
            Description = "Also measure another build. Give the words that precede 'server N' in its command line.",
            HelpName = "COMMAND",
        };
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
            baseline,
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
                    parsed.GetRequiredValue(protocol),
                    parsed.GetValue(baseline)?.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                );
                await RunAsync(directory.Path, settings, stop);
            })
        );
        return command;
    }

    private static async Task RunAsync(string directory, RunSettings settings, CancellationToken stop)
    {
        await using var current = CreateBuild("current", [Repository.SystemsExecutablePath, "systems", CommandName]);
        await using var baseline = settings.BaselineCommand is [_, ..] command
            ? CreateBuild("baseline", command)
            : null;
        Build[] builds = baseline is null ? [current] : [current, baseline];
        foreach (var build in builds)
        {
            await build.Cluster.StartAsync(stop);
            await MeasureThroughputAsync(build.Cluster, settings.CallerCount, WarmUpRounds * settings.Duration, stop);
        }

        // The builds alternate, so that background load on the machine affects both equally.
        var turns = Enumerable.Range(0, settings.RoundCount).SelectMany(_ => builds).ToList();
        foreach (var build in turns)
        {
            build.Rates.Add(await MeasureThroughputAsync(build.Cluster, settings.CallerCount, settings.Duration, stop));
            build.Latencies.Add(await MeasureLatencyMsAsync(build.Cluster, settings.Duration / 5, stop));
        }

        if (settings.Protocol == "primary")
        {
            foreach (var build in turns)
            {
                build.Failovers.Add(await MeasureFailoverSecondsAsync(build.Cluster, stop));
            }
        }

        PrintResults(builds, settings);

        Build CreateBuild(string name, string[] words) =>
            new(name, new PrimaryBackupCluster(words, Path.Combine(directory, name), settings.Protocol));
    }

    private static void PrintResults(Build[] builds, RunSettings settings)
    {
        var table = new TextTable(
            "build",
            $"IDs/s ({settings.CallerCount} clients)",
            "range",
            "ms (1 client)",
            "failover s"
        );
        foreach (var build in builds)
        {
            table.AddRow(
                build.Name,
                $"{Median(build.Rates):N0}",
                $"{build.Rates.Min():N0} to {build.Rates.Max():N0}",
                $"{Median(build.Latencies):F2}",
                build.Failovers.Count > 0 ? $"{Median(build.Failovers):F2}" : "-"
            );
        }

        table.WriteToConsole();
        Console.WriteLine($"The results are medians of {settings.RoundCount} rounds. No ID was issued twice.");
        if (builds is [var current, var baseline])
        {
            Console.WriteLine(
                $"The throughput is {Median(current.Rates) / Median(baseline.Rates):F2} times the baseline's."
            );
        }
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

    private sealed record RunSettings(
        int CallerCount,
        int RoundCount,
        TimeSpan Duration,
        string Protocol,
        string[]? BaselineCommand
    );

    /// <summary>The servers of one build, and their result in each round.</summary>
    private sealed record Build(string Name, PrimaryBackupCluster Cluster) : IAsyncDisposable
    {
        public List<double> Rates { get; } = [];

        public List<double> Latencies { get; } = [];

        public List<double> Failovers { get; } = [];

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
