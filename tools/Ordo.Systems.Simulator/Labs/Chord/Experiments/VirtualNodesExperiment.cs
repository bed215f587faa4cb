using Ordo.Systems.Simulator.Labs.Chord.Charts;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>Measures how virtual nodes even out the key distribution (SIGCOMM 2001, §6.2, figure 9).</summary>
internal sealed class VirtualNodesExperiment : IExperiment
{
    private const int MeanKeysPerHost = 100;

    private static readonly int[] VirtualNodeCounts = [1, 2, 5, 10, 20];

    /// <inheritdoc/>
    public string Name => "virtual nodes";

    /// <inheritdoc/>
    public ReportSection Run(ExperimentSettings scale)
    {
        var loads = new List<(int VirtualNodes, Distribution KeysPerHost)>();
        foreach (var count in VirtualNodeCounts)
        {
            scale.ProgressWriter.WriteLine($"  {count} virtual nodes per process");
            var placement = new KeyPlacement(scale.NodeCount, count, scale.Seed);
            var keysPerHost = new Distribution();
            placement.PlaceKeysUntilTotal(MeanKeysPerHost * scale.NodeCount);
            placement.AddHostKeyCountsToDistribution(keysPerHost);
            loads.Add((count, keysPerHost));
        }

        return new ReportSection(
            "Virtual nodes",
            $"""
            This experiment distributes {NumberText.FormatWithThousandsSeparator(MeanKeysPerHost * scale.NodeCount)}
            keys over {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} processes with r virtual nodes each,
            and counts the keys per process.
            """,
            """
            As r grows from 1 to 20, the 99th percentile falls from 4.8 to 1.6 times the mean. The 1st percentile
            rises from 0 to 0.5 times the mean (figure 9, 10⁴ nodes, 10⁶ keys).
            """,
            [
                new ReportTable(
                    ["r", "1st percentile ÷ mean", "paper", "99th percentile ÷ mean", "paper", "maximum ÷ mean"],
                    [
                        .. loads.Select(static load =>
                            (IReadOnlyList<string>)
                                [
                                    NumberText.FormatWithThousandsSeparator(load.VirtualNodes),
                                    KeysPerNodeExperiment.FormatMultipleOfMean(
                                        load.KeysPerHost.Percentile(0.01),
                                        load.KeysPerHost.Mean
                                    ),
                                    load.VirtualNodes switch
                                    {
                                        1 => "0",
                                        20 => "0.5×",
                                        _ => "",
                                    },
                                    KeysPerNodeExperiment.FormatMultipleOfMean(
                                        load.KeysPerHost.Percentile(0.99),
                                        load.KeysPerHost.Mean
                                    ),
                                    load.VirtualNodes switch
                                    {
                                        1 => "4.8×",
                                        20 => "1.6×",
                                        _ => "",
                                    },
                                    KeysPerNodeExperiment.FormatMultipleOfMean(
                                        load.KeysPerHost.Max,
                                        load.KeysPerHost.Mean
                                    ),
                                ]
                        ),
                    ]
                ),
            ],
            [new ChartFile("virtual-nodes.svg", ToChart(loads))],
            []
        );
    }

    private static Chart ToChart(List<(int VirtualNodes, Distribution KeysPerHost)> loads) =>
        new(
            "Keys per process with virtual nodes",
            "The 1st and 99th percentiles approach the mean as virtual nodes are added.",
            new ChartAxis(
                "virtual nodes per process, r",
                0,
                VirtualNodeCounts[^1] + 1,
                [
                    .. VirtualNodeCounts.Select(static count => new AxisTick(
                        count,
                        NumberText.FormatWithThousandsSeparator(count)
                    )),
                ]
            ),
            ChartAxis.FromZero("keys per process", loads.Max(static load => load.KeysPerHost.Percentile(0.99))),
            [
                new ChartSeries(
                    "99th percentile",
                    ChartSeriesRole.Measured,
                    [
                        .. loads.Select(static load => new ChartPoint(
                            load.VirtualNodes,
                            load.KeysPerHost.Percentile(0.99)
                        )),
                    ]
                ),
                new ChartSeries(
                    "1st percentile",
                    ChartSeriesRole.Measured,
                    [
                        .. loads.Select(static load => new ChartPoint(
                            load.VirtualNodes,
                            load.KeysPerHost.Percentile(0.01)
                        )),
                    ]
                ),
                new ChartSeries(
                    "mean",
                    ChartSeriesRole.Reference,
                    [.. loads.Select(static load => new ChartPoint(load.VirtualNodes, load.KeysPerHost.Mean))]
                ),
            ]
        );
}
