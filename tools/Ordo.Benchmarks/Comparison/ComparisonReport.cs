using Ordo.Cli.Bench;
using Ordo.CommandLine;
using static Ordo.Benchmarks.BenchmarkComparison;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Collects the results of all rounds, and writes them as tables and charts.</summary>
internal sealed class ComparisonReport
{
    private readonly List<(Workload Workload, string System, LoadResult Result)> _closedLoopRuns = [];
    private readonly List<(int Rate, string System, double[]? Latencies)> _fixedRateRuns = [];

    public void Add(Workload workload, string system, LoadResult result) =>
        _closedLoopRuns.Add((workload, system, result));

    public void Add(int rate, string system, double[]? latencies) => _fixedRateRuns.Add((rate, system, latencies));

    public bool HasFallenBehind(string system, int rate) => _fixedRateRuns.Contains((rate, system, null));

    public void WriteThroughputTable()
    {
        var table = new TextTable(
            "workload",
            "callers",
            "system",
            "per second",
            "range",
            "p50 ms",
            "p99 ms",
            "CPU µs",
            "B",
            "ratio"
        );
        foreach (var load in _closedLoopRuns.GroupBy(run => (run.Workload, run.Result.Plan.CallerCount)))
        {
            var systems = load.GroupBy(run => run.System, run => run.Result).ToList();
            foreach (var runs in systems)
            {
                var rates = runs.Select(run => run.RequestsPerSecond).ToList();
                table.AddRow(
                    $"{load.Key.Workload}",
                    $"{load.Key.CallerCount}",
                    runs.Key,
                    $"{Median(rates):N0}",
                    $"{rates.Min():N0} to {rates.Max():N0}",
                    $"{Median(runs.Select(run => run.P50Ms)):F2}",
                    $"{Median(runs.Select(run => run.P99Ms)):F1}",
                    FormatPerRequest(runs, usage => usage.CpuTime?.TotalMicroseconds),
                    FormatPerRequest(runs, usage => usage.AllocatedBytes),
                    FormatThroughputRatioQuartiles([.. systems[0]], [.. runs])
                );
            }
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            "The values are medians of the rounds. CPU time and allocated bytes (B) are per request, for all servers. "
                + "The ratio divides the first system's rate by this system's in each round, and shows the quartiles. "
                + "No ID was lost or duplicated. The IDs of the Http workload are not checked."
        );
    }

    public void WriteNumbersToKeyedRatios()
    {
        foreach (var system in _closedLoopRuns.GroupBy(run => run.System))
        {
            var runs = system.ToLookup(run => run.Workload, run => run.Result);
            if (runs.Contains(Workload.Numbers) && runs.Contains(Workload.Keyed))
            {
                var ratio = FormatThroughputRatioQuartiles([.. runs[Workload.Numbers]], [.. runs[Workload.Keyed]]);
                Console.Out.WriteLine($"Numbers divided by Keyed in each round, for {system.Key}: {ratio}");
            }
        }
    }

    public void WriteLatencyTable()
    {
        if (_fixedRateRuns.Count == 0)
        {
            return;
        }

        var table = new TextTable("IDs per second", "system", "p50 ms", "p99 ms", "p99.9 ms", "longest ms");
        foreach (var runs in _fixedRateRuns.GroupBy(run => (run.Rate, run.System), run => run.Latencies))
        {
            var sorted = runs.SelectMany(latencies => latencies ?? []).Order().ToList();
            table.AddRow(
                $"{runs.Key.Rate:N0}",
                runs.Key.System,
                Quantile(0.5),
                Quantile(0.99),
                Quantile(0.999),
                Quantile(1)
            );

            string Quantile(double fraction) =>
                runs.Contains(null) ? "-" : $"{sorted[(int)((sorted.Count - 1) * fraction)]:F1}";
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            "The percentiles cover all rounds. A dash means that the system fell "
                + $"{FixedRateRun.MaxBacklogSeconds} s behind, or rejected requests, in at least one round."
        );
    }

    public void WriteCharts(string? directory)
    {
        var maxCallers = _closedLoopRuns.Select(run => run.Result.Plan.CallerCount).DefaultIfEmpty().Max();
        var ids = new List<Bar>();
        var others = new List<Bar>();
        foreach (var runs in _closedLoopRuns.GroupBy(run => (run.Workload, run.Result.Plan.CallerCount, run.System)))
        {
            var (workload, callers, system) = runs.Key;
            var rate = Median(runs.Select(run => run.Result.RequestsPerSecond));
            if (workload == Workload.Ids)
            {
                ids.Add(new Bar(callers == 1 ? "1 caller" : $"{callers} callers", system, rate));
            }
            else if (workload != Workload.Health)
            {
                others.Add(new Bar(callers == maxCallers ? $"{workload}" : $"{workload} ({callers})", system, rate));
            }
        }

        BarChart.Write(directory, "ids.svg", "Durable IDs per second (PostgreSQL and Redis are not replicated)", ids);
        BarChart.Write(directory, "workloads.svg", $"Requests per second with {maxCallers} callers", others);
        BarChart.Write(
            directory,
            "keyed.svg",
            $"Keyed IDs per second with {maxCallers} callers (PostgreSQL and Redis are not replicated)",
            others.FindAll(bar => bar.Group == nameof(Workload.Keyed))
        );
    }

    private static string FormatPerRequest(IEnumerable<LoadResult> runs, Func<MemberResourceUsage, double?> measure)
    {
        var values = runs.Select(run => measure(run.TotalMemberResourceUsage) / run.MeasuredRequestCount)
            .OfType<double>()
            .ToList();
        return values.Count == 0 ? "-" : $"{Median(values):N0}";
    }
}
