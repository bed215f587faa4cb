using System.Text.Json;
using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>Measures one or more workloads and prints the results. The workloads take turns in each round.</summary>
internal static class BenchmarkComparison
{
    /// <summary>Runs the workloads and prints the results as text or JSON.</summary>
    /// <exception cref="CommandException">A server did not respond, or an ID was lost or duplicated.</exception>
    /// <exception cref="OperationCanceledException">The benchmark was canceled.</exception>
    public static async Task MeasureAndPrintAsync(
        BenchOptions options,
        IReadOnlyList<BenchmarkSeries> allSeries,
        bool json,
        CancellationToken stop
    )
    {
        using (var progress = new ProgressLine())
        {
            await BenchmarkSeries.RunInterleavedAsync(options, allSeries, progress, stop);
        }

        foreach (var series in allSeries)
        {
            series.ThrowIfIdViolations();
        }

        Action<IReadOnlyList<BenchmarkSeries>> write = json ? WriteJson : WriteText;
        write(allSeries);
    }

    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    private static void WriteText(IReadOnlyList<BenchmarkSeries> allSeries)
    {
        foreach (var series in allSeries)
        {
            Console.Out.WriteLine($"{series.Name}:");
            NextIdBenchmarkReport.WriteResultsTable(series);
        }

        if (allSeries.Count > 1)
        {
            var others = allSeries.Skip(1).ToList();
            var table = new TextTable([
                "callers",
                .. others.SelectMany(other => new[] { $"{allSeries[0].Name} / {other.Name}", "round by round" }),
            ]);
            for (var row = 0; row < allSeries[0].MedianResultPerPlan.Count; row++)
            {
                table.AddRow([
                    NextIdBenchmarkReport.FormatPlan(allSeries[0].MedianResultPerPlan[row].Plan),
                    .. others.SelectMany(other =>
                        new[]
                        {
                            $"{ComputeThroughputRatios(allSeries[0], other).ElementAt(row):F2}",
                            FormatThroughputRatioQuartiles(
                                allSeries[0].RoundResultsByPlan[row],
                                other.RoundResultsByPlan[row]
                            ),
                        }
                    ),
                ]);
            }

            table.WriteToConsole();
            Console.Out.WriteLine(
                "Each ratio compares the median rounds. "
                    + "'round by round' shows the median and quartiles of the per-round ratios."
            );
        }

        NextIdBenchmarkReport.WriteIdCheckSummary(allSeries[0]);
    }

    private static void WriteJson(IReadOnlyList<BenchmarkSeries> allSeries) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    results = allSeries.ToDictionary(
                        series => series.Name,
                        series =>
                            series.MedianResultPerPlan.Select(run =>
                                NextIdBenchmarkReport.ToJsonObject(run, series.IdsPerRequest)
                            )
                    ),
                    ratios = ComputeThroughputRatios(allSeries[0], allSeries[^1]),
                    checkedIds = allSeries[0].CheckedIdCount,
                }
            )
        );

    /// <summary>
    /// Divides a workload's throughput by the baseline's in each round, and formats the median and quartiles of the
    /// ratios. Runs in the same round see similar background load. These ratios are therefore less noisy than a
    /// comparison of the median runs.
    /// </summary>
    private static string FormatThroughputRatioQuartiles(
        IReadOnlyList<LoadResult> runs,
        IReadOnlyList<LoadResult> baseline
    )
    {
        var ratios = runs.Zip(baseline, (result, baselineResult) =>
                result.RequestsPerSecond / baselineResult.RequestsPerSecond
            )
            .Order()
            .ToList();
        return $"{Median(ratios):F2} ({ratios[ratios.Count / 4]:F2} to {ratios[^(1 + (ratios.Count / 4))]:F2})";
    }

    /// <summary>
    /// Divides a workload's median throughput by the baseline's. Returns one ratio for each tested load, such as 64
    /// callers at the leader.
    /// </summary>
    private static IEnumerable<double> ComputeThroughputRatios(BenchmarkSeries series, BenchmarkSeries baseline) =>
        series.MedianResultPerPlan.Zip(baseline.MedianResultPerPlan, (result, baselineResult) =>
            Math.Round(result.RequestsPerSecond / baselineResult.RequestsPerSecond, 3)
        );
}
