using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>The result of one run. The CPU times are microseconds per request.</summary>
internal sealed record RunResult(double PerSecond, double P50Ms, double P99Ms, double ServerCpuUs, double ClientCpuUs)
{
    public static RunResult From(LoadResult load) =>
        new(
            load.RequestsPerSecond,
            load.P50Ms,
            load.P99Ms,
            load.TotalMemberResourceUsage.CpuTime!.Value.TotalMicroseconds / load.MeasuredRequestCount,
            load.ClientCpuTime.TotalMicroseconds / load.MeasuredRequestCount
        );
}

/// <summary>The results of one system in one workload.</summary>
/// <param name="Ratio">
/// The median of how many times better the first system was in each round. It compares the rates, or the 99th
/// percentiles if the rate is fixed. In the row of a <see cref="Comparison.Workload.Baseline"/>, the workload that is
/// compared to it takes the place of the first system.
/// </param>
internal sealed record ComparisonRow(string Workload, string System, double Ratio, RunResult Median, RunResult[] Rounds)
{
    public static ComparisonRow Create(Workload workload, string system, RunResult[] rounds, RunResult[] firstSystem)
    {
        var ratios = rounds.Zip(firstSystem, (own, first) =>
            workload.FixedRate is null ? first.PerSecond / own.PerSecond : own.P99Ms / first.P99Ms
        );
        var median = new RunResult(
            MedianOf(run => run.PerSecond),
            MedianOf(run => run.P50Ms),
            MedianOf(run => run.P99Ms),
            MedianOf(run => run.ServerCpuUs),
            MedianOf(run => run.ClientCpuUs)
        );
        return new ComparisonRow(workload.Label, system, BenchmarkComparison.Median(ratios), median, rounds);

        double MedianOf(Func<RunResult, double> value) => BenchmarkComparison.Median(rounds.Select(value));
    }

    public static void WriteTable(IEnumerable<ComparisonRow> rows)
    {
        var table = new TextTable("workload", "system", "per second", "range", "p50 ms", "p99 ms", "CPU µs", "ratio");
        foreach (var row in rows)
        {
            table.AddRow(
                row.Workload,
                row.System,
                $"{row.Median.PerSecond:N0}",
                $"{row.Rounds.Min(run => run.PerSecond):N0} to {row.Rounds.Max(run => run.PerSecond):N0}",
                $"{row.Median.P50Ms:F2}",
                $"{row.Median.P99Ms:F1}",
                $"{row.Median.ServerCpuUs:N0} + {row.Median.ClientCpuUs:N0}",
                $"{row.Ratio:F2}"
            );
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            "The values are medians of the rounds. The CPU times are those of all servers and of the clients, per "
                + "request. A ratio above 1 means that the first system has a higher rate, or a lower p99 in 'latency'. "
                + "In 'traced' and 'sequences', it divides the rate of a pair's first row by that of its second."
        );
    }
}
