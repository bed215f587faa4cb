using Ordo.Systems.Simulator.Labs.Chord.Charts;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>Measures how evenly keys spread over nodes (SIGCOMM 2001, §6.2, figure 8).</summary>
internal sealed class KeysPerNodeExperiment : IExperiment
{
    private const int KeyCountStepCount = 10;
    private const int KeysPerNodeIncrement = 10;
    private const int RepetitionCount = 20;

    /// <summary>
    /// The experiment measures the ring with increasing numbers of keys. The histogram shows the fifth measurement. By
    /// default, that measurement has 500,000 keys on 10,000 nodes.
    /// </summary>
    private const int HistogramKeyCountStep = 5;

    /// <inheritdoc/>
    public string Name => "keys per node";

    /// <inheritdoc/>
    public ReportSection Run(ExperimentSettings scale)
    {
        var loads = Measure(scale);
        var histogram = loads[HistogramKeyCountStep - 1].KeysPerNode;
        return new ReportSection(
            "Keys per node",
            $"""
            This experiment distributes an average of 10 to 100 keys per node over
            {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} nodes. Each node has one ID, the SHA-1 hash of
            its address. The results cover {RepetitionCount} rings with different addresses and keys. They depend only
            on hashing, so no messages are simulated.
            """,
            """
            The variation is large and grows linearly with the number of keys, and some nodes have no keys (figure
            8a, 10⁴ nodes, 20 repetitions). With 5·10⁵ keys, the maximum is 457 keys on a node, or 9.1 times the
            mean. The 99th percentile is 4.6 times the mean (figure 8b).
            """,
            [
                new ReportTable(
                    ["keys", "mean", "1st percentile", "99th percentile", "99th ÷ mean", "maximum", "maximum ÷ mean"],
                    [.. loads.Select(ToRow)]
                ),
                new ReportTable(
                    [
                        $"{NumberText.FormatWithThousandsSeparator(loads[HistogramKeyCountStep - 1].KeyCount)} keys",
                        "Ordo",
                        "paper (figure 8b)",
                    ],
                    [
                        [
                            "99th percentile ÷ mean",
                            FormatMultipleOfMean(histogram.Percentile(0.99), histogram.Mean),
                            "4.6×",
                        ],
                        ["maximum ÷ mean", FormatMultipleOfMean(histogram.Max, histogram.Mean), "9.1×"],
                    ]
                ),
            ],
            [
                new ChartFile("keys-per-node.svg", CreateKeysPerNodeChart(loads)),
                new ChartFile("keys-per-node-distribution.svg", CreateHistogramChart(loads[HistogramKeyCountStep - 1])),
            ],
            []
        );
    }

    /// <summary>Formats a value as a multiple of the mean, such as "4.6×".</summary>
    internal static string FormatMultipleOfMean(double value, double mean) =>
        NumberText.FormatFixed(value / mean, 1) + "×";

    private static KeyDistributionResult[] Measure(ExperimentSettings scale)
    {
        var loads = new KeyDistributionResult[KeyCountStepCount];
        for (var level = 0; level < KeyCountStepCount; level++)
        {
            loads[level] = new KeyDistributionResult(
                (level + 1) * KeysPerNodeIncrement * scale.NodeCount,
                new Distribution()
            );
        }

        for (var repeat = 0; repeat < RepetitionCount; repeat++)
        {
            scale.ProgressWriter.WriteLine($"  ring {repeat + 1} of {RepetitionCount}");
            var placement = new KeyPlacement(scale.NodeCount, 1, (scale.Seed * RepetitionCount) + (ulong)repeat);
            foreach (var load in loads)
            {
                placement.PlaceKeysUntilTotal(load.KeyCount);
                placement.AddHostKeyCountsToDistribution(load.KeysPerNode);
            }
        }

        return loads;
    }

    private static IReadOnlyList<string> ToRow(KeyDistributionResult load) =>
        [
            NumberText.FormatWithThousandsSeparator(load.KeyCount),
            NumberText.FormatFixed(load.KeysPerNode.Mean, 0),
            NumberText.FormatWithThousandsSeparator(load.KeysPerNode.Percentile(0.01)),
            NumberText.FormatWithThousandsSeparator(load.KeysPerNode.Percentile(0.99)),
            FormatMultipleOfMean(load.KeysPerNode.Percentile(0.99), load.KeysPerNode.Mean),
            NumberText.FormatWithThousandsSeparator(load.KeysPerNode.Max),
            FormatMultipleOfMean(load.KeysPerNode.Max, load.KeysPerNode.Mean),
        ];

    private static Chart CreateKeysPerNodeChart(KeyDistributionResult[] loads) =>
        new(
            "Keys per node",
            "The spread grows linearly with the mean, and some nodes have no keys.",
            ChartAxis.FromZero("keys in the ring, thousands", loads[^1].KeyCount / 1000.0),
            ChartAxis.FromZero("keys on a node", loads[^1].KeysPerNode.Percentile(0.99)),
            [
                new ChartSeries(
                    "mean (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. loads.Select(static load => new ChartPoint(
                            load.KeyCount / 1000.0,
                            load.KeysPerNode.Mean,
                            load.KeysPerNode.Percentile(0.01),
                            load.KeysPerNode.Percentile(0.99)
                        )),
                    ]
                ),
                new ChartSeries(
                    "paper (8b): 99th percentile = 4.6 × mean",
                    ChartSeriesRole.Reference,
                    [
                        .. loads.Select(static load => new ChartPoint(
                            load.KeyCount / 1000.0,
                            4.6 * load.KeysPerNode.Mean
                        )),
                    ]
                ),
            ]
        );

    private static Chart CreateHistogramChart(KeyDistributionResult load)
    {
        var binWidth = Math.Max(1, load.KeysPerNode.Percentile(0.999) / 60);
        var bins = load
            .KeysPerNode.CountsByValue.GroupBy(pair => pair.Key / binWidth)
            .Where(bin => bin.Key * binWidth <= load.KeysPerNode.Percentile(0.999))
            .Select(bin => new ChartPoint(
                (bin.Key * binWidth) + ((binWidth - 1) / 2.0),
                bin.Sum(static pair => pair.Value) / (double)load.KeysPerNode.Count / binWidth
            ))
            .ToArray();
        return new Chart(
            $"{NumberText.FormatWithThousandsSeparator(load.KeyCount)} keys: distribution over nodes",
            "The distribution is exponential, like the distances between random IDs.",
            ChartAxis.FromZero("keys on a node", bins[^1].X),
            ChartAxis.FromZero("share of nodes", bins.Max(static bin => bin.Y), " %", 100),
            [
                new ChartSeries("measured", ChartSeriesRole.Measured, bins),
                new ChartSeries(
                    "exponential distribution of the same mean",
                    ChartSeriesRole.Reference,
                    [
                        .. bins.Select(bin => new ChartPoint(
                            bin.X,
                            Math.Exp(-bin.X / load.KeysPerNode.Mean) / load.KeysPerNode.Mean
                        )),
                    ]
                ),
            ]
        );
    }

    private sealed record KeyDistributionResult(int KeyCount, Distribution KeysPerNode);
}
