using System.Xml.Linq;
using Ordo.Systems.Simulator.Labs.Chord.Charts;

namespace Ordo.Systems.Tests.Labs.Chord.Scale;

/// <summary>Tests the accessibility, markers and axes of SVG charts.</summary>
public sealed class SvgChartTests
{
    private static readonly XNamespace SvgNamespace = "http://www.w3.org/2000/svg";

    [Fact]
    public void Chart_has_accessible_labels_and_supports_dark_mode()
    {
        var root = RenderToSvgElement(
            CreateChart(
                new ChartSeries(
                    "a < b & \"c\"",
                    ChartSeriesRole.Measured,
                    [new ChartPoint(0, 1, 0, 2), new ChartPoint(4, 3)]
                )
            )
        );

        Assert.Equal("img", root.Attribute("role")!.Value);
        Assert.Equal("title description", root.Attribute("aria-labelledby")!.Value);
        Assert.Equal("What & how", root.Element(SvgNamespace + "title")!.Value);
        Assert.Equal("In a sentence.", root.Element(SvgNamespace + "desc")!.Value);
        Assert.Contains(
            "prefers-color-scheme: dark",
            root.Element(SvgNamespace + "style")!.Value,
            StringComparison.Ordinal
        );
        Assert.Contains("a < b & \"c\"", root.Descendants(SvgNamespace + "text").Select(static text => text.Value));
        Assert.DoesNotContain("NaN", root.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_measured_lines_have_markers()
    {
        ChartPoint[] points = [new(0, 0), new(1, 1), new(2, 4)];

        Assert.Equal(points.Length + 1, CountMarkers(ChartSeriesRole.Measured));
        Assert.Equal(0, CountMarkers(ChartSeriesRole.Reference));

        int CountMarkers(ChartSeriesRole kind) =>
            RenderToSvgElement(CreateChart(new ChartSeries("line", kind, points)))
                .Descendants(SvgNamespace + "path")
                .Count(static path => path.Attribute("class")!.Value.StartsWith("mark", StringComparison.Ordinal));
    }

    [Fact]
    public void Rejects_a_chart_with_too_many_lines()
    {
        var line = new ChartSeries("line", ChartSeriesRole.Measured, [new ChartPoint(0, 0)]);

        Assert.Throws<ArgumentOutOfRangeException>(() => RenderToSvgElement(CreateChart(line, line, line, line, line)));
    }

    [Theory]
    [InlineData(0.4, 1, 0, 0.4)]
    [InlineData(0.07, 100, 0, 0.07)]
    [InlineData(17, 1, 0, 20)]
    [InlineData(480, 1, 0, 500)]
    [InlineData(1_000, 1, 0, 1_000)]
    public void Axis_covers_its_values_with_a_few_round_ticks(
        double maxValue,
        double scale,
        double expectedMin,
        double expectedMax
    )
    {
        var axis = ChartAxis.FromZero("label", maxValue, scale: scale);

        Assert.Equal(expectedMin, axis.Min);
        Assert.Equal(expectedMax, axis.Max, 9);
        Assert.InRange(axis.Ticks.Count, 3, 9);
        Assert.Equal(axis.Max, axis.Ticks[^1].Value, 9);
    }

    private static Chart CreateChart(params ChartSeries[] lines) =>
        new("What & how", "In a sentence.", ChartAxis.FromZero("x", 4), ChartAxis.FromZero("y", 4), lines);

    private static XElement RenderToSvgElement(Chart chart) => XDocument.Parse(SvgChartRenderer.Render(chart)).Root!;
}
