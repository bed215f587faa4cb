using System.Diagnostics;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Primary;

/// <summary>Measures both protocols of the primary-based sequencer, and its failover time.</summary>
internal static class PrimaryBench
{
    private static readonly string[] Protocols = ["primary", "multicast"];

    public static Verb Create()
    {
        var callers = VerbOptions.Number("--callers", "Concurrent clients for the throughput. Default 64.", 1, 1000);
        var rounds = VerbOptions.Number("--rounds", "Rounds of each measurement. Default 5.", 1, 100);
        var seconds = VerbOptions.Seconds("--seconds", "The duration of each measurement. Default 3.", 0.1, 600);
        var data = BenchCommand.Data();
        var verb = new Verb(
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
        verb.SetAction(parsed =>
            BenchCommand.StoppableAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), mustBeDisk: true);
                var plan = new Plan(
                    (int)(parsed.GetValue(callers) ?? 64),
                    (int)(parsed.GetValue(rounds) ?? 5),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(3)
                );
                await RunAsync(directory.Path, plan, stop);
            })
        );
        return verb;
    }

    private static async Task RunAsync(string directory, Plan plan, CancellationToken stop)
    {
        await using var primary = new SequencerCluster(Path.Combine(directory, Protocols[0]), Protocols[0]);
        await primary.StartAsync(stop);
        await using var multicast = new SequencerCluster(Path.Combine(directory, Protocols[1]), Protocols[1]);
        await multicast.StartAsync(stop);
        await CompareAsync([primary, multicast], plan, stop);

        List<double> failovers = [];
        for (var round = 0; round < plan.Rounds; round++)
        {
            failovers.Add(await MeasureFailoverAsync(primary, stop));
        }

        Console.WriteLine($"Failover after SIGKILL: median {Median(failovers):F2} s, maximum {failovers.Max():F2} s");
        Console.WriteLine($"None of the {primary.CheckedIds + multicast.CheckedIds} IDs was issued twice.");
    }

    /// <summary>The protocols alternate, so that noise on the machine affects both alike.</summary>
    private static async Task CompareAsync(SequencerCluster[] clusters, Plan plan, CancellationToken stop)
    {
        foreach (var cluster in clusters)
        {
            await MeasureThroughputAsync(cluster, plan, stop); // This warms up the just-in-time compiler.
        }

        List<double[]> rounds = [];
        for (var round = 0; round < plan.Rounds; round++)
        {
            List<double> results = [];
            foreach (var cluster in clusters)
            {
                results.Add(await MeasureLatencyAsync(cluster, plan, stop));
                results.Add(await MeasureThroughputAsync(cluster, plan, stop));
            }

            rounds.Add([.. results]);
        }

        var table = new TextTable(["round", .. Protocols.SelectMany(name => new[] { $"{name} ms", $"{name} IDs/s" })]);
        foreach (var (index, results) in rounds.Index())
        {
            table.Add([$"{index + 1}", .. results.Select(Format)]);
        }

        var medians = rounds[0].Select((_, column) => Median(rounds.Select(results => results[column])));
        table.Add(["median", .. medians.Select(Format)]);
        table.Write();
        Console.WriteLine($"ms is the median latency with one client. IDs/s is measured with {plan.Callers} clients.");

        static string Format(double result, int column) => column % 2 == 0 ? $"{result:F2}" : $"{result:N0}";
    }

    /// <summary>Returns the median in milliseconds, for one client that calls the servers in rotation.</summary>
    private static async Task<double> MeasureLatencyAsync(SequencerCluster cluster, Plan plan, CancellationToken stop)
    {
        List<double> latencies = [];
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < plan.Duration)
        {
            var startedAt = clock.Elapsed;
            await cluster.GetIdAsync((latencies.Count % SequencerCluster.Servers) + 1, stop);
            latencies.Add((clock.Elapsed - startedAt).TotalMilliseconds);
        }

        return Median(latencies);
    }

    private static async Task<double> MeasureThroughputAsync(
        SequencerCluster cluster,
        Plan plan,
        CancellationToken stop
    )
    {
        var before = cluster.CheckedIds;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, plan.Callers).Select(RunClientAsync));
        return (cluster.CheckedIds - before) / clock.Elapsed.TotalSeconds;

        async Task RunClientAsync(int client)
        {
            while (clock.Elapsed < plan.Duration)
            {
                await cluster.GetIdAsync((client % SequencerCluster.Servers) + 1, stop);
            }
        }
    }

    /// <summary>Returns the seconds from the kill until one surviving server has issued an ID.</summary>
    /// <remarks>The other survivor has no client, so it notices the failure only by its timeout.</remarks>
    private static async Task<double> MeasureFailoverAsync(SequencerCluster cluster, CancellationToken stop)
    {
        var primary = cluster.Primary;
        var clock = Stopwatch.StartNew();
        await cluster.KillAsync(primary);
        await cluster.GetIdAsync((primary % SequencerCluster.Servers) + 1, stop);
        var seconds = clock.Elapsed.TotalSeconds;
        await cluster.StartServerAsync(primary, stop);
        return seconds;
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    private sealed record Plan(int Callers, int Rounds, TimeSpan Duration);
}
