using System.CommandLine;
using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Compares Ordo with other systems. The systems take turns, so that noise affects them equally.</summary>
internal sealed record CompareBench(
    IReadOnlyList<ComparedSystem> Systems,
    IReadOnlyList<Workload> Workloads,
    IReadOnlyList<int> CallerCounts,
    IReadOnlyList<int> Rates,
    int WarmUpRounds,
    int Rounds,
    TimeSpan RunDuration
)
{
    private int _runCount;

    public static CliCommand CreateCommand()
    {
        ComparedSystem[] allSystems =
        [
            new OrdoSystem("ordo", OrdoEnsemble.Executable),
            new OrdoSystem("ordo-on-etcd", OrdoEnsemble.Executable, usesEtcd: true),
            new EtcdSystem(),
            new ZooKeeperSystem(),
            new PostgresSystem(),
            new RedisSystem(),
        ];
        var systemNames = Array.ConvertAll(allSystems, system => system.Name);
        var systems = CreateListOption("--systems", "The systems.", systemNames).AcceptOnlyFromAmong(systemNames);
        var builds = CreateListOption<string>("--builds", "Other ordo executables to add to the comparison.", []);
        var workloads = CreateListOption("--workloads", "The workloads.", Enum.GetValues<Workload>())
            .AcceptOnlyFromAmong(Enum.GetNames<Workload>());
        var callers = CreateCountsOption(
            "--callers",
            "The callers for IDs. Other workloads use the most.",
            [1, 64, 256]
        );
        var rates = CreateCountsOption(
            "--rates",
            "The fixed rates of IDs per second. May be empty.",
            [1000, 5000, 30_000]
        );
        var warmUp = CliOptions.IntegerOption("--warm-up-rounds", "The rounds that do not count. Default 2.", 0, 99);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds that count. Default 5.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each run is measured. Default 1.", 0.1, 10);
        var (data, charts) = (BenchCommand.CreateDataDirectoryOption(), BarChart.CreateDirectoryOption());
        rates.Arity = ArgumentArity.ZeroOrMore;
        var command = new CliCommand(
            "compare",
            "Compares Ordo with etcd, ZooKeeper, PostgreSQL and Redis. Separate the values of a list with spaces.",
            $"{BenchmarkCommands.CommandLinePrefix} compare",
            $"{BenchmarkCommands.CommandLinePrefix} compare --systems ordo etcd --workloads Ids Keyed"
        )
        {
            systems,
            builds,
            workloads,
            callers,
            rates,
            warmUp,
            rounds,
            seconds,
            data,
            charts,
        };
        command.SetAction(parsed =>
        {
            var selected = parsed
                .GetRequiredValue(systems)
                .Distinct()
                .Select(name => allSystems.Single(system => system.Name == name));
            var otherBuilds = parsed
                .GetRequiredValue(builds)
                .Select((path, index) => new OrdoSystem($"build-{index + 1}", path));
            var bench = new CompareBench(
                [.. selected, .. otherBuilds],
                parsed.GetRequiredValue(workloads),
                parsed.GetRequiredValue(callers),
                parsed.GetResult(rates) is { Implicit: false, Tokens.Count: 0 } ? [] : parsed.GetRequiredValue(rates),
                (int)(parsed.GetValue(warmUp) ?? 2),
                (int)(parsed.GetValue(rounds) ?? 5),
                parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(1)
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop =>
                bench.RunAsync(parsed.GetValue(data), parsed.GetValue(charts), stop)
            );
        });
        return command;
    }

    private static Option<T[]> CreateListOption<T>(string name, string description, T[] defaults) =>
        new(name)
        {
            Description = description,
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => defaults,
        };

    private static Option<int[]> CreateCountsOption(string name, string description, int[] defaults)
    {
        var option = CreateListOption(name, description, defaults);
        option.Validators.Add(result =>
        {
            if (!result.Tokens.All(token => ushort.TryParse(token.Value, provider: null, out var count) && count > 0))
            {
                result.AddError($"{name} must be numbers from 1 to {ushort.MaxValue}, separated by spaces");
            }
        });
        return option;
    }

    private async Task RunAsync(string? dataDirectory, string? chartDirectory, CancellationToken stop)
    {
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        var report = new ComparisonReport();
        var versions = new List<string>();
        try
        {
            using var progress = new ProgressLine();
            foreach (var system in Systems)
            {
                progress.Show($"starting {system.Name}");
                var path = Directory.CreateDirectory(Path.Combine(directory.Path, system.Name)).FullName;
                versions.Add($"{system.Name} {await system.StartAsync(path, stop)}");
            }

            for (var round = 1; round <= WarmUpRounds + Rounds; round++)
            {
                var label = $"round {round} of {WarmUpRounds + Rounds}";
                var roundReport = round > WarmUpRounds ? report : new ComparisonReport();
                await RunRoundAsync(roundReport, text => progress.Show($"{label}: {text}"), stop);
            }
        }
        finally
        {
            await Task.WhenAll(Systems.Select(system => system.DisposeAsync().AsTask()));
        }

        Console.Out.WriteLine(
            $"{string.Join(", ", versions)}, .NET {Environment.Version}, {Environment.ProcessorCount} cores"
        );
        report.WriteThroughputTable();
        report.WriteLatencyTable();
        report.WriteCharts(chartDirectory);
    }

    private async Task RunRoundAsync(ComparisonReport report, Action<string> showProgress, CancellationToken stop)
    {
        var closedLoopRuns =
            from workload in Workloads
            from callers in workload == Workload.Ids ? CallerCounts : [CallerCounts.Max()]
            from system in Systems
            select (workload, callers, system);
        foreach (var (workload, callers, system) in closedLoopRuns)
        {
            showProgress($"{system.Name}, {workload}, {callers} callers");
            if (await system.PrepareAsync(workload, $"run-{++_runCount}", callers, stop) is { } send)
            {
                var run = new ClosedLoopRun(send, callers, system.GetResourceUsage);
                report.Add(workload, system.Name, await run.MeasureAsync(RunDuration, stop));
            }
        }

        foreach (var (rate, system) in Rates.SelectMany(rate => Systems.Select(system => (rate, system))))
        {
            if (!report.HasFallenBehind(system.Name, rate))
            {
                showProgress($"{system.Name}, {rate} IDs per second");
                var send = await system.PrepareAsync(Workload.Ids, $"run-{++_runCount}", callers: 1, stop);
                report.Add(rate, system.Name, await new FixedRateRun(send!, rate).MeasureAsync(RunDuration, stop));
            }
        }
    }
}
