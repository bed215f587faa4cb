using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Locks;

/// <summary>Compares the throughput of Ordo's locks with that of etcd and PostgreSQL.</summary>
internal sealed class LockBench(int rounds, TimeSpan roundDuration)
{
    /// <summary>The number of unreported rounds, in which code is compiled and connection pools fill.</summary>
    private const int WarmUpRounds = 2;

    public static CliCommand CreateCommand()
    {
        var callers = CliOptions.IntegerOption("--callers", "The callers on different locks. Default 64.", 1, 256);
        var contenders = CliOptions.IntegerOption("--contenders", "The callers on one lock. Default 8.", 2, 256);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each round is measured. Default 2.", 0.1, 60);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds, or 0 to skip the comparison. Default 5.", 0, 99);
        var takeovers = CliOptions.IntegerOption("--takeovers", "The takeovers of each kind. Default 9.", 0, 1000);
        var ttl = CliOptions.SecondsOption("--ttl", "The TTL of the lock in a takeover. Default 2.", 1, 60);
        var command = new CliCommand(
            "compare-locks",
            "Compares Ordo's locks with etcd's lock API and DistributedLock.Postgres in alternating rounds. Then "
                + "measures how soon another process takes over after a holder is killed or shut down.",
            $"{BenchmarkCommands.CommandLinePrefix} compare-locks --callers 64 --contenders 8"
        )
        {
            callers,
            contenders,
            seconds,
            rounds,
            takeovers,
            ttl,
        };
        return LockCluster.AddOptionsAndAction(command, async (parsed, cluster, stop) =>
        {
            if ((int)(parsed.GetValue(rounds) ?? 5) is > 0 and var roundCount)
            {
                var bench = new LockBench(roundCount, parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(2));
                var callerCount = (int)(parsed.GetValue(callers) ?? 64);
                await bench.RunAsync(cluster, callerCount, (int)(parsed.GetValue(contenders) ?? 8), stop);
            }

            if ((int)(parsed.GetValue(takeovers) ?? 9) is > 0 and var takeoverCount)
            {
                var bench = new TakeoverBench(cluster, parsed.GetValue(ttl) ?? TimeSpan.FromSeconds(2));
                await bench.RunAsync(takeoverCount, stop);
            }
        });
    }

    private async Task RunAsync(LockCluster cluster, int callers, int contenders, CancellationToken stop)
    {
        await using var etcdCluster = EtcdTestCluster.StartForBenchmark(cluster.Directory, LockCluster.MemberCount);
        await etcdCluster.WaitForLeaderAsync(stop);

        await using var ordo = new OrdoLockService(cluster.Members);
        using var etcd = new EtcdLockService(etcdCluster.Servers);

        // No caller has to wait for a connection.
        var connections = Math.Max(100, 2 * Math.Max(callers, contenders));
        await using var postgresServer = await PostgresServer.StartForBenchmarkAsync(connections);
        var postgres = new PostgresLockService(
            $"{postgresServer.GetConnectionString()};Maximum Pool Size={connections}"
        );
        ILockService[] services = [ordo, etcd, postgres];

        Console.Out.WriteLine($"Acquire and release, {callers} callers on different locks:");
        WriteTable(services, await MeasureAsync(services, callers, isContended: false, stop));
        Console.Out.WriteLine($"Handovers of one lock among {contenders} callers:");
        WriteTable(services, await MeasureAsync(services, contenders, isContended: true, stop));
        Console.Out.WriteLine(
            $"The values are medians of {rounds} rounds, and the ratios also show their quartiles. "
                + "No two callers were seen to hold the lock at once."
        );
    }

    /// <summary>Returns the results of each service's rounds.</summary>
    private async Task<ILookup<ILockService, LoadResult>> MeasureAsync(
        ILockService[] services,
        int callers,
        bool isContended,
        CancellationToken stop
    )
    {
        using var progress = new ProgressLine();
        var plan = new LoadPlan(callers, LoadPlan.AllMembersTarget, roundDuration / 4, roundDuration);
        var recorder = IdAndLatencyRecorder.ForDuration(plan.WarmUpDuration + roundDuration, callers);
        var results = new List<(ILockService Service, LoadResult Result)>();
        for (var round = 1; round <= WarmUpRounds + rounds; round++)
        {
            foreach (var service in services)
            {
                progress.Show($"{service.Name}: round {round} of {WarmUpRounds + rounds}");

                // Each round uses new locks, so that the history of earlier rounds does not slow etcd down.
                var workload = await LockWorkload.CreateAsync(service, $"bench-{round}", callers, isContended);
                var result = await LoadRun.RunAsync(workload, plan, step: 1, recorder, TimeProvider.System, stop);
                if (round > WarmUpRounds)
                {
                    results.Add((service, result));
                }
            }
        }

        return results.ToLookup(run => run.Service, run => run.Result);
    }

    private static void WriteTable(ILockService[] services, ILookup<ILockService, LoadResult> results)
    {
        var table = new TextTable("system", "per second", "range", "p50 ms", "p99 ms", "ordo / system");
        foreach (var service in services)
        {
            var runs = results[service].ToList();
            var rates = runs.ConvertAll(run => run.RequestsPerSecond);
            table.AddRow(
                service.Name,
                $"{BenchmarkComparison.Median(rates):F0}",
                $"{rates.Min():F0} to {rates.Max():F0}",
                $"{BenchmarkComparison.Median(runs.Select(run => run.P50Ms)):F2}",
                $"{BenchmarkComparison.Median(runs.Select(run => run.P99Ms)):F2}",
                BenchmarkComparison.FormatThroughputRatioQuartiles([.. results[services[0]]], runs)
            );
        }

        table.WriteToConsole();
    }
}
