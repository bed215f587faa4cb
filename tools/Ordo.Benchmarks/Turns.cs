using System.Text.Json;
using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>Measures one load, or two in turns, and prints what came of it.</summary>
internal static class Turns
{
    /// <summary>Measures and prints.</summary>
    /// <exception cref="CommandException">Something does not answer, or an id was lost or doubled.</exception>
    /// <exception cref="OperationCanceledException">It was stopped.</exception>
    public static async Task RunAsync(
        BenchOptions options,
        IReadOnlyList<BestRuns> loads,
        bool json,
        CancellationToken stop
    )
    {
        using (var progress = new ProgressLine())
        {
            await BestRuns.MeasureAsync(options, loads, progress, stop);
        }

        loads[0].EnsureFaultless();
        Action<IReadOnlyList<BestRuns>> write = json ? WriteJson : WriteText;
        write(loads);
    }

    private static void WriteText(IReadOnlyList<BestRuns> loads)
    {
        foreach (var load in loads)
        {
            Console.Out.WriteLine($"{load.Name}:");
            NextBenchReport.WriteRuns(load);
        }

        if (loads.Count > 1)
        {
            var others = loads.Skip(1).ToList();
            var table = new TextTable([
                "callers",
                .. others.SelectMany(other => new[] { $"{loads[0].Name} / {other.Name}", "round by round" }),
            ]);
            for (var row = 0; row < loads[0].Rows.Count; row++)
            {
                table.Add([
                    NextBenchReport.Callers(loads[0].Rows[row].Plan),
                    .. others.SelectMany(other =>
                        new[]
                        {
                            $"{Ratios(loads[0], other).ElementAt(row):F2}",
                            Spread(loads[0].Rounds[row], other.Rounds[row]),
                        }
                    ),
                ]);
            }

            table.Write();
            Console.Out.WriteLine("The fastest round of each; round by round: the median, and the quartiles.");
        }

        NextBenchReport.WriteChecked(loads[0]);
    }

    private static void WriteJson(IReadOnlyList<BestRuns> loads) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    results = loads.ToDictionary(
                        load => load.Name,
                        load => load.Rows.Select(run => NextBenchReport.Fields(run, load.Count))
                    ),
                    ratios = Ratios(loads[0], loads[^1]),
                    checkedIds = loads[0].CheckedIds,
                }
            )
        );

    /// <summary>
    /// Runs that follow each other share the noise of the machine, which the fastest of each need not.
    /// </summary>
    private static string Spread(IReadOnlyList<LoadResult> runs, IReadOnlyList<LoadResult> than)
    {
        var ratios = runs.Zip(than, (one, other) => one.PerSecond / other.PerSecond).Order().ToList();
        var median = (ratios[(ratios.Count - 1) / 2] + ratios[ratios.Count / 2]) / 2;
        return $"{median:F2} ({ratios[ratios.Count / 4]:F2} to {ratios[^(1 + (ratios.Count / 4))]:F2})";
    }

    /// <summary>How many times as fast as another load one is, for each plan.</summary>
    private static IEnumerable<double> Ratios(BestRuns load, BestRuns than) =>
        load.Rows.Zip(than.Rows, (one, other) => Math.Round(one.PerSecond / other.PerSecond, 3));
}
