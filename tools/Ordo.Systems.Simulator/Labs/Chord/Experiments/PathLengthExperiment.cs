using System.Numerics;
using Ordo.Primitives;
using Ordo.Systems.Simulator.Labs.Chord.Charts;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>Measures how many nodes a lookup contacts as the ring size grows (SIGCOMM 2001, §6.3, figure 10).</summary>
internal sealed class PathLengthExperiment : IExperiment
{
    private const int MinRingSizeLog2 = 3;

    /// <summary>
    /// The mean lookup in a ring of N nodes should contact ½·log₂N nodes. The experiment allows this many more.
    /// </summary>
    private const double MeanPathTolerance = 0.5;

    private const int FullScaleLookupCount = 20_000;

    /// <inheritdoc/>
    public string Name => "path length";

    /// <inheritdoc/>
    public ReportSection Run(ExperimentSettings scale)
    {
        var measurements = new List<Measurement>();
        foreach (var nodes in GetRingSizes(scale.NodeCount))
        {
            scale.ProgressWriter.WriteLine($"  {nodes} nodes");
            var lookups = Math.Max(2000, scale.ScaleByNodeCount(FullScaleLookupCount));
            measurements.Add(
                new Measurement(
                    nodes,
                    Measure(scale.Seed, nodes, lookups, ChordPaperSetup.GetSuccessorListLength(nodes)),
                    Measure(scale.Seed, nodes, lookups, 1)
                )
            );
        }

        var large = measurements.Find(measurement => measurement.NodeCount == scale.NodeCount)!;
        return new ReportSection(
            "Path length",
            $"""
            This experiment runs {NumberText.FormatWithThousandsSeparator(large.LookupsWithSuccessorList.Count)} lookups
            of random IDs from random nodes in stable rings of 8 or more nodes. Each ring is measured twice, with
            2·log₂N successors per node as in the other experiments, and with only fingers and one successor. A longer
            successor list saves hops at the end of a lookup.

            The **path length** is the number of nodes that responded during a lookup. It includes the owner, which is
            always contacted, and excludes the node that started the lookup.
            """,
            """
            The path length is the number of nodes traversed, without successor lists. Its mean is about ½·log₂N
            (figure 10a, 2³ to 2¹⁴ nodes).
            """,
            [ToTable(measurements)],
            [
                new ChartFile("path-length.svg", CreatePathLengthChart(measurements)),
                new ChartFile("path-length-distribution.svg", CreateHistogramChart(large)),
            ],
            [ToCriterion(large)]
        );
    }

    private static IEnumerable<int> GetRingSizes(int nodes)
    {
        var maxExponent = BitOperations.Log2((uint)nodes - 1) + 1;
        return Enumerable
            .Range(MinRingSizeLog2, maxExponent - MinRingSizeLog2 + 1)
            .Select(static exponent => 1 << exponent)
            .Append(nodes)
            .Distinct()
            .Order();
    }

    private static LookupStatistics Measure(ulong seed, int nodes, int lookups, int successors)
    {
        var world = ChordPaperSetup.CreateWorld(seed, ChordPaperSetup.CreateOptions(successors));
        var ring = StableRingBuilder.Build(world, nodes);
        var refs = Array.ConvertAll(ring, static node => node.Self);
        var random = new SeededRandom(world.Random.NextUInt64());
        var statistics = new LookupStatistics();
        for (var i = 0; i < lookups; i++)
        {
            var keyId = ChordPaperSetup.PickRandomRingId(random);
            var owner = StableRingBuilder.FindOwner(refs, keyId);
            ring[random.Next(nodes)].FindSuccessor(keyId, result => statistics.Add(result, result.Owner == owner));
        }

        world.RunFor(ChordPaperSetup.MaintenanceInterval / 3);
        return statistics.Count == lookups && statistics.FailedCount == 0
            ? statistics
            : throw new Ordo.Simulation.InvariantViolationException(
                "PathLength",
                $"{statistics.FailedCount} of {lookups} lookups failed in a stable ring of {nodes} nodes"
            );
    }

    private static ReportTable ToTable(List<Measurement> measurements) =>
        new(
            [
                "N",
                "Ordo: mean (1st, 99th)",
                "successors",
                "fingers only: mean (1st, 99th)",
                "paper: ½·log₂N",
                "target: ½·log₂N + ½",
                "",
            ],
            [
                .. measurements.Select(static measurement =>
                    (IReadOnlyList<string>)
                        [
                            NumberText.FormatWithThousandsSeparator(measurement.NodeCount),
                            FormatDistribution(measurement.LookupsWithSuccessorList.PathLengths),
                            NumberText.FormatWithThousandsSeparator(
                                ChordPaperSetup.GetSuccessorListLength(measurement.NodeCount)
                            ),
                            FormatDistribution(measurement.LookupsWithSingleSuccessor.PathLengths),
                            NumberText.FormatFixed(measurement.ExpectedPathLength),
                            NumberText.FormatFixed(measurement.ExpectedPathLength + MeanPathTolerance),
                            ToCriterion(measurement).VerdictText,
                        ]
                ),
            ]
        );

    private static string FormatDistribution(Distribution paths) =>
        $"{NumberText.FormatFixed(paths.Mean)} ({paths.Percentile(0.01)}, {paths.Percentile(0.99)})";

    private static AcceptanceCriterion ToCriterion(Measurement measurement) =>
        new(
            $"Mean path at N = {NumberText.FormatWithThousandsSeparator(measurement.NodeCount)} with successor lists",
            $"≤ ½·log₂N + ½ = {NumberText.FormatFixed(measurement.ExpectedPathLength + MeanPathTolerance)}",
            NumberText.FormatFixed(measurement.LookupsWithSuccessorList.PathLengths.Mean),
            measurement.LookupsWithSuccessorList.PathLengths.Mean <= measurement.ExpectedPathLength + MeanPathTolerance
        );

    private static Chart CreatePathLengthChart(List<Measurement> measurements)
    {
        var maxValue = measurements.Max(static measurement =>
            Math.Max(
                measurement.LookupsWithSuccessorList.PathLengths.Percentile(0.99),
                measurement.LookupsWithSingleSuccessor.PathLengths.Percentile(0.99)
            )
        );
        var ticks = measurements
            .Where(static measurement => BitOperations.IsPow2(measurement.NodeCount))
            .Select(static measurement => new AxisTick(
                Math.Log2(measurement.NodeCount),
                NumberText.FormatWithThousandsSeparator(measurement.NodeCount)
            ))
            .ToArray();
        return new Chart(
            "Path length and number of nodes",
            "The mean grows logarithmically, and stays below ½·log₂N with successor lists.",
            new ChartAxis("nodes on the ring, N", MinRingSizeLog2 - 0.4, ticks[^1].Value + 0.4, ticks),
            ChartAxis.FromZero("nodes contacted", maxValue),
            [
                new ChartSeries(
                    "2·log₂N successors (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.LookupsWithSuccessorList)
                        ),
                    ]
                ),
                new ChartSeries(
                    "fingers and one successor",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.LookupsWithSingleSuccessor)
                        ),
                    ]
                ),
                new ChartSeries(
                    "paper: ½·log₂N",
                    ChartSeriesRole.Reference,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            Math.Log2(measurement.NodeCount),
                            measurement.ExpectedPathLength
                        )),
                    ]
                ),
            ]
        );
    }

    private static Chart CreateHistogramChart(Measurement measurement) =>
        new(
            $"Path lengths in a ring of {NumberText.FormatWithThousandsSeparator(measurement.NodeCount)} nodes",
            "The distribution peaks near the mean, as in figure 10b of the paper.",
            ChartAxis.FromZero(
                "nodes contacted",
                Math.Max(
                    measurement.LookupsWithSuccessorList.PathLengths.Max,
                    measurement.LookupsWithSingleSuccessor.PathLengths.Max
                )
            ),
            ChartAxis.FromZero(
                "share of lookups",
                Math.Max(
                    GetMaxRelativeFrequency(measurement.LookupsWithSuccessorList.PathLengths),
                    GetMaxRelativeFrequency(measurement.LookupsWithSingleSuccessor.PathLengths)
                ),
                " %",
                100
            ),
            [
                new ChartSeries(
                    "2·log₂N successors",
                    ChartSeriesRole.Measured,
                    ToHistogramPoints(measurement.LookupsWithSuccessorList.PathLengths)
                ),
                new ChartSeries(
                    "fingers and one successor",
                    ChartSeriesRole.Measured,
                    ToHistogramPoints(measurement.LookupsWithSingleSuccessor.PathLengths)
                ),
            ]
        );

    private static ChartPoint ToChartPoint(Measurement measurement, LookupStatistics statistics) =>
        new(
            Math.Log2(measurement.NodeCount),
            statistics.PathLengths.Mean,
            statistics.PathLengths.Percentile(0.01),
            statistics.PathLengths.Percentile(0.99)
        );

    private static ChartPoint[] ToHistogramPoints(Distribution paths) =>
        [.. paths.CountsByValue.Select(pair => new ChartPoint(pair.Key, (double)pair.Value / paths.Count))];

    private static double GetMaxRelativeFrequency(Distribution paths) =>
        (double)paths.CountsByValue.Values.Max() / paths.Count;

    /// <summary>The results for one ring size.</summary>
    private sealed record Measurement(
        int NodeCount,
        LookupStatistics LookupsWithSuccessorList,
        LookupStatistics LookupsWithSingleSuccessor
    )
    {
        public double ExpectedPathLength => Math.Log2(NodeCount) / 2;
    }
}
