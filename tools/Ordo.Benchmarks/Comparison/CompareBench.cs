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
    public const string RunNamePrefix = "run-";
    private const int MaxIndependentClients = 64;

    private int _runCount;

    public static CliCommand CreateCommand()
    {
        var allSystems = CreateSystems();
        var systemNames = allSystems.Select(system => system.Name).Distinct().ToArray();
        var systems = CreateListOption("--systems", "The systems.", systemNames).AcceptOnlyFromAmong(systemNames);
        var builds = CreateListOption<string>("--builds", "Other ordo executables to add to the comparison.", []);
        var workloads = CreateListOption("--workloads", "The workloads.", Enum.GetValues<Workload>())
            .AcceptOnlyFromAmong(Enum.GetNames<Workload>());
        var callers = CreateCountsOption(
            "--callers",
            $"The callers for IDs. Other workloads use the most, and Clients uses up to {MaxIndependentClients}.",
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
            "Compares Ordo with other systems. Separate the values of a list with spaces.",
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
                .SelectMany(name => allSystems.Where(system => system.Name == name));
            var otherBuilds = parsed
                .GetRequiredValue(builds)
                .SelectMany((path, index) => CreateOrdoSystems($"build-{index + 1}", path));
            var needsSecured = parsed.GetRequiredValue(workloads).Contains(Workload.Secured);
            var bench = new CompareBench(
                [.. selected.Concat(otherBuilds).Where(system => needsSecured || !system.IsSecured)],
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

    private static ComparedSystem[] CreateSystems() =>
        [
            .. CreateOrdoSystems("ordo", OrdoEnsemble.Executable),
            .. CreateOrdoSystems("ordo-on-etcd", OrdoEnsemble.Executable, usesEtcd: true),
            new EtcdSystem(),
            new ZooKeeperSystem(),
            new DotNextSystem(),
            new PostgresSystem(),
            new RedisSystem(),
            new RedisSystem { IsSecured = true },
            new KestrelSystem(),
        ];

    private static ComparedSystem[] CreateOrdoSystems(string name, string? executable, bool usesEtcd = false) =>
        [new OrdoSystem(name, executable, usesEtcd), new OrdoSystem(name, executable, usesEtcd) { IsSecured = true }];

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
                var folder = system.IsSecured ? $"{system.Name}-secured" : system.Name;
                var path = Directory.CreateDirectory(Path.Combine(directory.Path, folder)).FullName;
                versions.Add($"{system.Name} {await system.StartAsync(path, stop)}");
            }

            for (var round = 1; round <= WarmUpRounds + Rounds; round++)
            {
                var label = $"round {round} of {WarmUpRounds + Rounds}";
                var roundReport = round > WarmUpRounds ? report : new ComparisonReport();

                // The first round that counts has the given order, which the report then keeps.
                var order = int.IsOddInteger(round - WarmUpRounds) ? Systems : [.. Systems.Reverse()];
                await RunRoundAsync(order, roundReport, text => progress.Show($"{label}: {text}"), stop);
            }
        }
        finally
        {
            await Task.WhenAll(Systems.Select(system => system.DisposeAsync().AsTask()));
        }

        ReportHeader.Write(versions.Distinct());
        report.WriteThroughputTable();
        report.WriteNumbersToKeyedRatios();
        report.WriteLatencyTable();
        report.WriteCharts(chartDirectory);
    }

    private async Task RunRoundAsync(
        IReadOnlyList<ComparedSystem> systems,
        ComparisonReport report,
        Action<string> showProgress,
        CancellationToken stop
    )
    {
        var closedLoopRuns =
            from workload in Workloads
            from callers in GetCallerCounts(workload)
            from system in systems
            where system.IsSecured == (workload == Workload.Secured)
            select (workload, callers, system);
        foreach (var (workload, callers, system) in closedLoopRuns)
        {
            showProgress($"{system.Name}, {workload}, {callers} callers");
            var name = NewRunName();
            if (await MeasureAsync(system, workload, name, callers, stop) is { } result)
            {
                report.Add(workload, system.Name, result);
                await system.CleanUpAsync(workload, name, stop);
            }
        }

        var fixedRateRuns =
            from rate in Rates
            from system in systems
            where !system.IsSecured && !report.HasFallenBehind(system.Name, rate)
            select (rate, system);
        foreach (var (rate, system) in fixedRateRuns)
        {
            showProgress($"{system.Name}, {rate} IDs per second");
            var name = NewRunName();
            if (await system.PrepareAsync(Workload.Ids, name, callers: 1, stop) is { } send)
            {
                report.Add(rate, system.Name, await new FixedRateRun(send, rate).MeasureAsync(RunDuration, stop));
                await system.CleanUpAsync(Workload.Ids, name, stop);
            }
        }
    }

    /// <summary>Returns null if the system has no equivalent of the workload.</summary>
    private async Task<LoadResult?> MeasureAsync(
        ComparedSystem system,
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        stop.ThrowIfCancellationRequested();
        if (workload is Workload.Http or Workload.Health)
        {
            return await system.PrepareToolAsync(workload, name, stop) is { } tool
                ? await tool.MeasureAsync(callers, RunDuration, system.GetResourceUsage)
                : null;
        }

        return await system.PrepareAsync(workload, name, callers, stop) is { } send
            ? await new ClosedLoopRun(send, callers, system.GetResourceUsage).MeasureAsync(RunDuration, stop)
            : null;
    }

    private IReadOnlyList<int> GetCallerCounts(Workload workload) =>
        workload switch
        {
            Workload.Ids => CallerCounts,
            Workload.Clients => [Math.Min(CallerCounts.Max(), MaxIndependentClients)],
            _ => [CallerCounts.Max()],
        };

    private string NewRunName() => $"{RunNamePrefix}{++_runCount}";
}
