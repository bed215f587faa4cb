using System.CommandLine;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Compares the throughput, latency and CPU time of Ordo and ZooKeeper in alternating rounds.</summary>
internal sealed class TreeThroughputBench(
    int callers,
    int sessionCount,
    int warmUpRounds,
    int rounds,
    TimeSpan roundDuration
)
{
    private static readonly Scenario[] Scenarios =
    [
        new("set", OpCode.SetData, LoadPlan.AllMembersTarget),
        new("create", OpCode.Create, LoadPlan.AllMembersTarget),
        new("get", OpCode.GetData, LoadPlan.AllMembersTarget),
        new("one-set-leader", OpCode.SetData, LoadPlan.LeaderTarget),
        new("one-set-follower", OpCode.SetData, LoadPlan.FollowerTarget),
        new("one-get", OpCode.GetData, LoadPlan.FollowerTarget),
    ];

    public static CliCommand CreateCommand()
    {
        var workloads = new Option<string[]>("--workloads")
        {
            Description =
                "The workloads, separated by spaces. Those that start with 'one' use one synchronous client "
                + "and rounds of half the length. Default: all.",
            AllowMultipleArgumentsPerToken = true,
        };
        workloads.AcceptOnlyFromAmong([.. Scenarios.Select(scenario => scenario.Name)]);
        var callers = CliOptions.IntegerOption("--callers", "The outstanding requests. Default 256.", 1, 10_000);
        var sessions = CliOptions.IntegerOption("--sessions", "The sessions that they share. Default 15.", 1, 1000);
        var warmUp = CliOptions.IntegerOption("--warm-up-rounds", "The rounds that do not count. Default 6.", 0, 99);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds that count. Default 5.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each round is measured. Default 2.", 0.1, 60);
        var command = new CliCommand(
            "compare-zookeeper",
            "Compares setData, sequential create and getData with 100 bytes on Ordo and ZooKeeper.",
            $"{BenchmarkCommands.CommandLinePrefix} compare-zookeeper",
            $"{BenchmarkCommands.CommandLinePrefix} compare-zookeeper --only ordo --workloads set get"
        )
        {
            workloads,
            callers,
            sessions,
            warmUp,
            rounds,
            seconds,
        };
        return EnsembleComparison.AddOptionsAndAction(command, defaultHeapMebibytes: 2048, (parsed, ensembles, stop) =>
        {
            var bench = new TreeThroughputBench(
                (int)(parsed.GetValue(callers) ?? 256),
                (int)(parsed.GetValue(sessions) ?? 15),
                (int)(parsed.GetValue(warmUp) ?? 6),
                (int)(parsed.GetValue(rounds) ?? 5),
                parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(2)
            );
            var names = parsed.GetValue(workloads) ?? [];
            var scenarios = Array.FindAll(Scenarios, scenario => names is [] || names.Contains(scenario.Name));
            return bench.RunAsync(ensembles, scenarios, stop);
        });
    }

    private async Task RunAsync(IReadOnlyList<Ensemble> ensembles, Scenario[] scenarios, CancellationToken stop)
    {
        // Each round runs all workloads, so that the JIT compilers have seen all of them before any result counts.
        var runs = new List<Run>();
        for (var round = 1; round <= warmUpRounds + rounds; round++)
        {
            var isWarmUp = round <= warmUpRounds;
            Console.Out.WriteLine(isWarmUp ? $"Warm-up round {round}:" : $"Round {round - warmUpRounds}:");
            var roundRuns = new List<Run>();
            foreach (var scenario in scenarios)
            {
                foreach (var ensemble in ensembles)
                {
                    roundRuns.Add(new Run(scenario.Name, ensemble.Name, await MeasureAsync(ensemble, scenario, stop)));
                }
            }

            WriteMedians(roundRuns);
            runs.AddRange(isWarmUp ? [] : roundRuns);
        }

        Console.Out.WriteLine($"Medians of {rounds} rounds, with {callers} callers in {sessionCount} sessions:");
        WriteMedians(runs);
        Console.Out.WriteLine("The times in µs are CPU time per operation. The three servers are added up.");
        if (ensembles.Count > 1)
        {
            WriteRatios(runs);
        }
    }

    private async Task<LoadResult> MeasureAsync(Ensemble ensemble, Scenario scenario, CancellationToken stop)
    {
        var leader = await ensemble.FindLeaderIndexAsync(stop);
        var ports = scenario.Target switch
        {
            LoadPlan.LeaderTarget => [ensemble.Ports[leader]],
            LoadPlan.FollowerTarget => [ensemble.Ports[(leader + 1) % Ensemble.MemberCount]],
            _ => ensemble.Ports,
        };
        var isOneClient = scenario.Target != LoadPlan.AllMembersTarget;
        var duration = isOneClient ? roundDuration / 2 : roundDuration;
        var plan = new LoadPlan(isOneClient ? 1 : callers, LoadPlan.AllMembersTarget, duration / 8, duration);
        await using var sessions = await SessionGroup.OpenAsync(ports, isOneClient ? 1 : sessionCount, stop);
        var result = await TreeWorkload.MeasureAsync(ensemble, sessions, scenario.Operation, plan, stop);
        foreach (var warning in result.Warnings)
        {
            Console.Out.WriteLine($"Warning for {scenario.Name} on {ensemble.Name}: {warning}.");
        }

        return result;
    }

    private static void WriteMedians(List<Run> runs)
    {
        var table = new TextTable(
            "workload",
            "system",
            "per second",
            "p50 ms",
            "p99 ms",
            "servers µs",
            "generator µs",
            "generator cores"
        );
        foreach (var results in runs.GroupBy(run => (run.Workload, run.System), run => run.Result))
        {
            table.AddRow(
                results.Key.Workload,
                results.Key.System,
                $"{Median(result => result.RequestsPerSecond):F0}",
                $"{Median(result => result.P50Ms):F3}",
                $"{Median(result => result.P99Ms):F3}",
                $"{Median(GetServerMicrosecondsPerRequest):F1}",
                $"{Median(result => result.ClientCpuTime.TotalMicroseconds / result.MeasuredRequestCount):F1}",
                $"{Median(result => result.ClientCpuTime.TotalSeconds / result.MeasuredSeconds):F2}"
            );

            double Median(Func<LoadResult, double> measure) => BenchmarkComparison.Median(results.Select(measure));
        }

        table.WriteToConsole();
    }

    private static double GetServerMicrosecondsPerRequest(LoadResult result) =>
        result.TotalMemberResourceUsage.CpuTime!.Value.TotalMicroseconds / result.MeasuredRequestCount;

    private static void WriteRatios(List<Run> runs)
    {
        var table = new TextTable("workload", "rate of ordo / zookeeper (quartiles)");
        foreach (var workload in runs.GroupBy(run => run.Workload))
        {
            var results = workload.ToLookup(run => run.System, run => run.Result);
            table.AddRow(
                workload.Key,
                BenchmarkComparison.FormatThroughputRatioQuartiles(
                    [.. results[OrdoEnsemble.SystemName]],
                    [.. results[ApacheEnsemble.SystemName]]
                )
            );
        }

        table.WriteToConsole();
    }

    /// <summary>An operation, sent by all callers to all members, or by one synchronous client to one member.</summary>
    private sealed record Scenario(string Name, OpCode Operation, string Target);

    private sealed record Run(string Workload, string System, LoadResult Result);
}
