using Ordo.Chord.Simulator.Charts;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>
/// Lookups while nodes join and crash all the time: the paper's ring of 500 nodes (SIGCOMM 2001, §6.5, figure 12), and
/// one of the size of the scale.
/// </summary>
/// <param name="rates">How many nodes join each second, and how many crash; one after the other, upwards.</param>
internal sealed class ChurnExperiment(params double[] rates) : IExperiment
{
    private const int PaperNodeCount = 500;

    /// <summary>The paper has one each second; more make rare failures visible.</summary>
    private const double LookupsPerSecond = 5;

    private const double LargeRingLookupsPerSecond = 20;

    /// <summary>The highest rate of the paper.</summary>
    private const double MaxPaperChurnRate = 0.10;

    private static readonly TimeSpan PaperDuration = TimeSpan.FromHours(2);
    private static readonly TimeSpan LargeRingDuration = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan MinSimulatedDuration = TimeSpan.FromMinutes(10);

    /// <summary>The rates of figure 12, and two beyond.</summary>
    public static double[] DefaultChurnRates =>
        [0.01, 0.02, 0.03, 0.04, 0.05, 0.06, 0.07, 0.08, 0.09, MaxPaperChurnRate, 0.20, 0.40];

    /// <inheritdoc/>
    public string Name => "joins and crashes";

    /// <inheritdoc/>
    public ReportSection Run(ExperimentSettings scale)
    {
        var small = rates
            .Select(rate =>
                Measure(
                    scale,
                    new ChurnParameters(
                        PaperNodeCount,
                        rate,
                        LookupsPerSecond,
                        ScaleDurationByNodeCount(scale, PaperDuration)
                    )
                )
            )
            .ToList();
        var large = Measure(
            scale,
            new ChurnParameters(
                scale.NodeCount,
                MaxPaperChurnRate * scale.NodeCount / PaperNodeCount,
                LargeRingLookupsPerSecond,
                ScaleDurationByNodeCount(scale, LargeRingDuration)
            )
        );
        return new ReportSection(
            "Nodes join and crash all the time",
            $"Rings of {PaperNodeCount} nodes; R nodes join and R members end without a word each second, {LookupsPerSecond} lookups of random places begin each second at random members, all three as Poisson processes; "
                + $"{small[0].Parameters.Duration.TotalMinutes} minutes of simulated time after ten minutes of the same. Each node looks at its neighbours every 15 to 45 s, evenly spread, and at one finger as often. "
                + "**Failed**: a lookup that ends without a node, or with one that was the first living member behind the place neither when the lookup began nor when it ended. A node is a member from the instant when it says so itself. "
                + "**Delayed**: a lookup with one time-out or more. Lookups whose own node ended before them are not counted. "
                + $"The last row is a ring of {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} nodes with as many joins and crashes for each node as {PaperNodeCount} nodes have at R = {NumberText.FormatFixed(MaxPaperChurnRate)}, for {large.Parameters.Duration.TotalMinutes} minutes.",
            "Figure 12 (500 nodes, R = 0.01 to 0.10, one lookup each second, two hours, all fingers renewed every 30 s on average; right is the current successor of the key): the failure rate grows with R. A lookup there fails as soon as it meets a dead "
                + "node, since nothing is asked twice, so its failures correspond to our *delayed* lookups and not to our failed ones. The paper's own estimate, with paths of 5 nodes and k dead ones, is 5·k/500, about 3 % at R = 0.10; what it "
                + "measured is near that and slightly worse. Ours renew one finger in 30 s and not all, so that more dead nodes are met.",
            [ToTable([.. small, large])],
            [
                new ChartFile("churn.svg", CreateLookupFailureChart(small.FindAll(IsPaperConfiguration))),
                new ChartFile("churn-paths.svg", CreatePathLengthChart(small.FindAll(IsPaperConfiguration))),
            ],
            [
                new AcceptanceCriterion(
                    $"Failed lookups with {PaperNodeCount} nodes at each rate of the paper up to 0.10/s",
                    "0",
                    $"{small.Where(IsPaperConfiguration).Sum(static measurement => measurement.Simulation.LookupStatistics.FailedCount)} of {NumberText.FormatWithThousandsSeparator(small.Where(IsPaperConfiguration).Sum(static measurement => measurement.Simulation.LookupStatistics.Count))}",
                    small
                        .Where(IsPaperConfiguration)
                        .All(static measurement => measurement.Simulation.LookupStatistics.FailedCount == 0)
                ),
                new AcceptanceCriterion(
                    $"Failed lookups with {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} nodes at the same churn of each node, {NumberText.FormatFixed(large.Parameters.ChurnRate)}/s",
                    "0",
                    $"{large.Simulation.LookupStatistics.FailedCount} of {NumberText.FormatWithThousandsSeparator(large.Simulation.LookupStatistics.Count)}",
                    large.Simulation.LookupStatistics.FailedCount == 0
                ),
            ]
        );
    }

    private static TimeSpan ScaleDurationByNodeCount(ExperimentSettings scale, TimeSpan fullDuration) =>
        fullDuration * Math.Min(1, (double)scale.NodeCount / ExperimentSettings.PaperNodeCount) is var duration
        && duration > MinSimulatedDuration
            ? duration
            : MinSimulatedDuration;

    private static bool IsPaperConfiguration(Measurement measurement) =>
        measurement.Parameters is { NodeCount: PaperNodeCount, ChurnRate: <= MaxPaperChurnRate };

    private static Measurement Measure(ExperimentSettings scale, ChurnParameters parameters)
    {
        scale.ProgressWriter.WriteLine(
            $"  {parameters.NodeCount} nodes, {NumberText.FormatFixed(parameters.ChurnRate)}/s join and crash"
        );
        return new Measurement(parameters, PoissonChurnSimulation.Run(scale.Seed, parameters));
    }

    private static double EstimatePaperFailureRate(ChurnParameters parameters) =>
        5 * parameters.ChurnRate * ChordPaperSetup.MaintenanceInterval.TotalSeconds / parameters.NodeCount;

    private static ReportTable ToTable(List<Measurement> measurements) =>
        new(
            [
                "N",
                "R, 1/s",
                "joined",
                "crashed",
                "lookups",
                "failed",
                "delayed",
                "paper's estimate",
                "paths: mean (1st, 99th)",
                "time-outs: mean (1st, 99th)",
                "bar: none fails",
            ],
            [
                .. measurements.Select(static measurement =>
                    (IReadOnlyList<string>)
                        [
                            NumberText.FormatWithThousandsSeparator(measurement.Parameters.NodeCount),
                            NumberText.FormatFixed(measurement.Parameters.ChurnRate),
                            NumberText.FormatWithThousandsSeparator(measurement.Simulation.JoinCount),
                            NumberText.FormatWithThousandsSeparator(measurement.Simulation.CrashCount),
                            NumberText.FormatWithThousandsSeparator(measurement.Simulation.LookupStatistics.Count),
                            NumberText.FormatWithThousandsSeparator(
                                measurement.Simulation.LookupStatistics.FailedCount
                            ),
                            NumberText.FormatPercent(measurement.Simulation.LookupStatistics.FractionWithTimeouts),
                            IsPaperConfiguration(measurement)
                                ? NumberText.FormatPercent(EstimatePaperFailureRate(measurement.Parameters))
                                : "–",
                            FormatDistribution(measurement.Simulation.LookupStatistics.PathLengths),
                            FormatDistribution(measurement.Simulation.LookupStatistics.TimeoutsPerLookup),
                            FormatVerdict(measurement),
                        ]
                ),
            ]
        );

    private static string FormatVerdict(Measurement measurement) =>
        (measurement.Simulation.LookupStatistics.FailedCount, measurement.Parameters) switch
        {
            (0, _) => "holds",
            (_, { NodeCount: PaperNodeCount, ChurnRate: > MaxPaperChurnRate }) => "no bar",
            _ => "**missed**",
        };

    private static string FormatDistribution(Distribution distribution) =>
        $"{NumberText.FormatFixed(distribution.Mean)} ({distribution.Percentile(0.01)}, {distribution.Percentile(0.99)})";

    private static Chart CreateLookupFailureChart(List<Measurement> measurements) =>
        new(
            "Lookups while nodes join and crash",
            "Failed and delayed lookups over the rate of joins and of crashes in a ring of 500 nodes. The more nodes crash the more lookups meet a dead node, and go round it.",
            ChartAxis.FromZero("joins each second, and crashes each second", measurements[^1].Parameters.ChurnRate),
            ChartAxis.FromZero(
                "part of the lookups",
                measurements.Max(static measurement => measurement.Simulation.LookupStatistics.FractionWithTimeouts),
                " %",
                100
            ),
            [
                new ChartSeries(
                    "failed",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.Parameters.ChurnRate,
                            measurement.Simulation.LookupStatistics.FailedFraction
                        )),
                    ]
                ),
                new ChartSeries(
                    "delayed: met a dead node, and went round it",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.Parameters.ChurnRate,
                            measurement.Simulation.LookupStatistics.FractionWithTimeouts
                        )),
                    ]
                ),
                new ChartSeries(
                    "paper: its estimate of its failures",
                    ChartSeriesRole.Reference,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.Parameters.ChurnRate,
                            EstimatePaperFailureRate(measurement.Parameters)
                        )),
                    ]
                ),
            ]
        );

    private static Chart CreatePathLengthChart(List<Measurement> measurements) =>
        new(
            "Paths and time-outs while nodes join and crash",
            "Mean path length and mean number of time-outs of a lookup with their 1st and 99th percentiles over the rate of joins and of crashes: the paths stay as they are in a ring at rest.",
            ChartAxis.FromZero("joins each second, and crashes each second", measurements[^1].Parameters.ChurnRate),
            ChartAxis.FromZero(
                "nodes, of each lookup",
                measurements.Max(static measurement =>
                    Math.Max(
                        measurement.Simulation.LookupStatistics.PathLengths.Percentile(0.99),
                        measurement.Simulation.LookupStatistics.TimeoutsPerLookup.Percentile(0.99)
                    )
                )
            ),
            [
                new ChartSeries(
                    "path length (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.Simulation.LookupStatistics.PathLengths)
                        ),
                    ]
                ),
                new ChartSeries(
                    "time-outs (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.Simulation.LookupStatistics.TimeoutsPerLookup)
                        ),
                    ]
                ),
            ]
        );

    private static ChartPoint ToChartPoint(Measurement measurement, Distribution distribution) =>
        new(
            measurement.Parameters.ChurnRate,
            distribution.Mean,
            distribution.Percentile(0.01),
            distribution.Percentile(0.99)
        );

    private sealed record Measurement(ChurnParameters Parameters, PoissonChurnSimulation Simulation);
}
