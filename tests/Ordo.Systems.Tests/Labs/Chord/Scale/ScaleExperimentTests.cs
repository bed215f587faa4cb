using System.Xml.Linq;
using Ordo.Simulation;
using Ordo.Systems.Simulator.Labs.Chord.Charts;
using Ordo.Systems.Simulator.Labs.Chord.Experiments;
using Experiment = Ordo.Systems.Simulator.Labs.Chord.Experiments.IExperiment;

namespace Ordo.Systems.Tests.Labs.Chord.Scale;

/// <summary>
/// Runs the simulator's scalability experiments on small rings. The results must meet the same targets as on large
/// rings, such as the limit on hops per lookup. The generated tables and charts must be well formed.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class ScaleExperimentTests
{
    private const ulong Seed = 1;

    private static readonly int NodeCount = TestRun.ChooseCount(usual: 200, exhaustive: 500);
    private static readonly Ordo.Systems.Simulator.Labs.Chord.Experiments.ExperimentSettings SmallRingSettings = new(
        NodeCount,
        Seed,
        TextWriter.Null
    );

    [Fact]
    public void Mean_path_length_stays_below_half_log_N_plus_one_half() =>
        RunExperimentAndVerifyReport(new PathLengthExperiment(), targetCount: 1);

    [Fact]
    public void Lookups_find_the_first_live_successor_after_half_the_nodes_fail() =>
        RunExperimentAndVerifyReport(new MassFailureExperiment(), targetCount: 1);

    [Fact]
    public void Mass_failure_experiment_fails_if_the_ring_does_not_stabilize()
    {
        var experiment = new MassFailureExperiment { StabilizationTimeout = TimeSpan.Zero };

        var failure = Assert.Throws<InvariantViolationException>(() => experiment.Run(SmallRingSettings));

        Assert.Contains("did not stabilize", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Lookups_find_the_owner_under_churn() =>
        RunExperimentAndVerifyReport(new ChurnExperiment(0.10), targetCount: 2);

    [Fact]
    public void Key_distribution_matches_random_placement()
    {
        var section = RunExperimentAndVerifyReport(new KeysPerNodeExperiment(), targetCount: 0);

        Assert.Equal(10, section.Tables[0].Rows.Count);
        Assert.All(section.Tables[0].Rows, row => Assert.Equal("0", row[2]));
    }

    [Fact]
    public void Virtual_nodes_balance_the_key_distribution()
    {
        var table = Assert.Single(RunExperimentAndVerifyReport(new VirtualNodesExperiment(), targetCount: 0).Tables);

        Assert.Equal(0, ParseMultiplier(table.Rows[0][1]), 1);
        Assert.InRange(ParseMultiplier(table.Rows[^1][1]), 0.4, 0.7);
        Assert.True(
            ParseMultiplier(table.Rows[^1][3]) < ParseMultiplier(table.Rows[0][3]) / 2,
            $"seed {Seed}: {table.Rows[0][3]} with one virtual node, {table.Rows[^1][3]} with twenty"
        );

        static double ParseMultiplier(string cell) =>
            double.Parse(cell[..^1], System.Globalization.CultureInfo.InvariantCulture);
    }

    [Fact]
    public void Same_seed_produces_the_same_report()
    {
        Assert.Equal(RenderPage(), RenderPage());

        static string RenderPage() =>
            ExperimentReportWriter.FormatMarkdown(
                SmallRingSettings,
                [new PathLengthExperiment().Run(SmallRingSettings)]
            );
    }

    private static ReportSection RunExperimentAndVerifyReport(Experiment experiment, int targetCount)
    {
        var section = experiment.Run(SmallRingSettings);
        var page = ExperimentReportWriter.FormatMarkdown(SmallRingSettings, [section]);

        Assert.Equal(targetCount, section.Criteria.Count);
        Assert.All(section.Criteria, target =>
            Assert.True(target.IsMet, $"seed {Seed}, {target.Description}: {target.MeasuredValue}, not {target.Target}")
        );
        Assert.All(section.Tables, table =>
            Assert.All(table.Rows, row => Assert.Equal(table.Headers.Count, row.Count))
        );
        Assert.All(section.Charts, figure =>
        {
            Assert.Contains($"]({figure.FileName})", page, StringComparison.Ordinal);
            Assert.Equal("svg", XDocument.Parse(SvgChartRenderer.Render(figure.Chart)).Root!.Name.LocalName);
        });
        return section;
    }
}
