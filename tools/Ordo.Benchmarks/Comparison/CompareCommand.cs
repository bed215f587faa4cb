using System.CommandLine;
using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>The command line of <see cref="CompareBench"/>.</summary>
internal static class CompareCommand
{
    public static CliCommand Create()
    {
        var allSystems = CreateSystems().ToDictionary(system => system.Name);
        var allWorkloads = Workload.All.ToLookup(workload => workload.Name);
        var systems = CreateChoiceOption("--systems", "The systems. Ratios refer to the first.", [.. allSystems.Keys]);
        var workloads = CreateChoiceOption(
            "--workloads",
            "The workloads.",
            [.. allWorkloads.Select(group => group.Key)]
        );
        var builds = new Option<FileInfo[]>("--builds")
        {
            Description = "Other ordo executables to add to the systems.",
            AllowMultipleArgumentsPerToken = true,
        }.AcceptExistingOnly();
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds of each workload. Default 3.", 1, 99);
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "The length of a run. Default 20, or 600 for growth.",
            0.1,
            3600
        );
        var quick = new Option<bool>("--quick") { Description = "Run one round of 2 seconds." };
        var growth = new Option<bool>("--growth")
        {
            Description = $"Instead of the workloads, store up to {GrowthRun.MaxKeys:N0} keys in each system.",
        };
        var json = CliOptions.JsonOption();
        var data = BenchCommand.CreateDataDirectoryOption();
        var charts = BarChart.CreateDirectoryOption();
        charts.Description = "Write the chart of --growth to this directory.";
        var command = new CliCommand(
            "compare",
            "Compares Ordo with other systems on equal terms. Separate the values of a list with spaces.",
            $"{BenchmarkCommands.CommandLinePrefix} compare --quick",
            $"{BenchmarkCommands.CommandLinePrefix} compare --systems ordo postgresql --workloads keyed --json"
        )
        {
            systems,
            workloads,
            builds,
            rounds,
            seconds,
            quick,
            growth,
            json,
            data,
            charts,
        };
        command.SetAction(parsed => BenchCommand.RunUntilDoneOrInterruptedAsync(stop => RunAsync(parsed, stop)));
        return command;

        Task RunAsync(ParseResult parsed, CancellationToken stop)
        {
            var selected = parsed.GetRequiredValue(systems).Distinct().Select(name => allSystems[name]);
            var others = parsed
                .GetValue(builds)!
                .Select((file, index) => new OrdoSystem($"build-{index + 1}", file.FullName));
            var bench = new CompareBench([.. selected, .. others], parsed.GetValue(data), parsed.GetValue(json));
            var duration = parsed.GetValue(seconds) ?? (parsed.GetValue(quick) ? TimeSpan.FromSeconds(2) : null);
            if (parsed.GetValue(growth))
            {
                return bench.MeasureGrowthAsync(duration ?? TimeSpan.FromMinutes(10), parsed.GetValue(charts), stop);
            }

            return bench.CompareAsync(
                [.. parsed.GetRequiredValue(workloads).SelectMany(name => allWorkloads[name])],
                (int)(parsed.GetValue(rounds) ?? (parsed.GetValue(quick) ? 1 : 3)),
                duration ?? TimeSpan.FromSeconds(20),
                stop
            );
        }
    }

    private static ComparedSystem[] CreateSystems() =>
        [
            new OrdoSystem("ordo", BenchmarkCommands.OrdoExecutable),
            new PostgresSystem("postgresql", standbys: 2),
            new ValkeySystem("valkey", replicas: 2),
            new NatsSystem(),
            new EtcdSystem(),
            new ZooKeeperSystem(),
            new OrdoSystem("ordo-on-etcd", BenchmarkCommands.OrdoExecutable, usesEtcd: true),
            new PostgresSystem("postgresql-single", standbys: 0),
            new ValkeySystem("valkey-single", replicas: 0),
        ];

    public static Option<string[]> CreateChoiceOption(string name, string description, string[] choices) =>
        new Option<string[]>(name)
        {
            Description = description,
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => choices,
        }.AcceptOnlyFromAmong(choices);
}
