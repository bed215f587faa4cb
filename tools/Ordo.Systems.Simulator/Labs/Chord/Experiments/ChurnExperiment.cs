using Ordo.Systems.Simulator.Labs.Chord.Charts;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// Measures lookups while nodes continuously join and crash. It uses the paper's ring of 500 nodes (SIGCOMM 2001, §6.5,
/// figure 12) and a ring of the configured size.
/// </summary>
/// <param name="rates">The churn rates in ascending order, in joins per second. Crashes occur at the same rate.</param>
internal sealed class ChurnExperiment(params double[] rates) : IExperiment
{
    private const int PaperNodeCount = 500;

    /// <summary>
    /// The lookup rate in the 500-node ring. It is higher than the Chord paper's one lookup per second, in order to
    /// reveal rare failures.
    /// </summary>
    private const double LookupsPerSecond = 5;

    private const double LargeRingLookupsPerSecond = 20;

    /// <summary>The highest churn rate that the Chord paper measures, in joins per second.</summary>
    private const double MaxPaperChurnRate = 0.10;

    private static readonly TimeSpan PaperDuration = TimeSpan.FromHours(2);
    private static readonly TimeSpan LargeRingDuration = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan MinSimulatedDuration = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The churn rates to measure, in joins per second. All but the last two come from figure 12 of the Chord paper.
    /// </summary>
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
            "Continuous joins and crashes",
            $"""
            In a ring of {PaperNodeCount} nodes, R nodes join and R members crash silently per second. Random members
            start {LookupsPerSecond} lookups of random IDs per second. All three are Poisson processes. The measurement
            lasts {small[0].Parameters.Duration.TotalMinutes} simulated minutes, after a 10-minute warm-up. Each node
            stabilizes and refreshes one finger at uniformly random intervals of 15 to 45 s.

            - A lookup has **failed** unless it returns the member that owned the ID when the lookup started or when it
              completed. A node is a member as soon as it completes its join.
            - A lookup is **delayed** if at least one of its requests timed out.
            - A lookup is not counted if the node that started it crashes before it completes.

            The last row measures {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} nodes for
            {large.Parameters.Duration.TotalMinutes} minutes, with the same churn per node as {PaperNodeCount} nodes at
            R = {NumberText.FormatFixed(MaxPaperChurnRate)}.
            """,
            """
            The failure rate grows with R (figure 12, 500 nodes, R = 0.01 to 0.10, one lookup per second for two
            hours). A lookup must find the current successor of the key. It is not retried, so it fails as soon as
            it contacts a failed node. The paper's failures therefore correspond to the *delayed* lookups here.

            For paths of 5 nodes and k failed nodes, the paper estimates a failure rate of 5·k/500, or about 3% at R
            = 0.10. Its measurements are slightly worse. Its nodes refresh all fingers every 30 s on average. Ordo
            refreshes only one finger in that time, so its lookups contact more failed nodes.
            """,
            [ToTable([.. small, large])],
            [
                new ChartFile("churn.svg", CreateLookupFailureChart(small.FindAll(IsPaperConfiguration))),
                new ChartFile("churn-paths.svg", CreatePathLengthChart(small.FindAll(IsPaperConfiguration))),
            ],
            [
                new AcceptanceCriterion(
                    $"Failed lookups with {PaperNodeCount} nodes at churn rates up to 0.10/s",
                    "0",
                    $"{small.Where(IsPaperConfiguration).Sum(static measurement => measurement.Simulation.LookupStatistics.FailedCount)} of {NumberText.FormatWithThousandsSeparator(small.Where(IsPaperConfiguration).Sum(static measurement => measurement.Simulation.LookupStatistics.Count))}",
                    small
                        .Where(IsPaperConfiguration)
                        .All(static measurement => measurement.Simulation.LookupStatistics.FailedCount == 0)
                ),
                new AcceptanceCriterion(
                    $"Failed lookups with {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} nodes at the "
                        + $"same churn per node, {NumberText.FormatFixed(large.Parameters.ChurnRate)}/s",
                    "0",
                    $"{large.Simulation.LookupStatistics.FailedCount} of "
                        + $"{NumberText.FormatWithThousandsSeparator(large.Simulation.LookupStatistics.Count)}",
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
            $"  {parameters.NodeCount} nodes, {NumberText.FormatFixed(parameters.ChurnRate)} joins and crashes/s"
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
                "timeouts: mean (1st, 99th)",
                "target: no failures",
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
            (0, _) => "met",
            (_, { NodeCount: PaperNodeCount, ChurnRate: > MaxPaperChurnRate }) => "no target",
            _ => "**missed**",
        };

    private static string FormatDistribution(Distribution distribution) =>
        $"{NumberText.FormatFixed(distribution.Mean)} ({distribution.Percentile(0.01)}, "
        + $"{distribution.Percentile(0.99)})";

    private static Chart CreateLookupFailureChart(List<Measurement> measurements) =>
        new(
            "Lookups while nodes join and crash",
            "In a ring of 500 nodes, more lookups are delayed as the churn rate grows.",
            ChartAxis.FromZero("churn rate R (joins and crashes per second)", measurements[^1].Parameters.ChurnRate),
            ChartAxis.FromZero(
                "share of lookups",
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
                    "delayed: routed around a failed node",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.Parameters.ChurnRate,
                            measurement.Simulation.LookupStatistics.FractionWithTimeouts
                        )),
                    ]
                ),
                new ChartSeries(
                    "paper: estimated failure rate",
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
            "Paths and timeouts while nodes join and crash",
            "Path lengths stay close to those of a stable ring.",
            ChartAxis.FromZero("churn rate R (joins and crashes per second)", measurements[^1].Parameters.ChurnRate),
            ChartAxis.FromZero(
                "nodes per lookup",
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
                    "timeouts (1st–99th percentile)",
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
