using System.Globalization;
using System.Xml.Linq;

namespace Ordo.Systems.Simulator.Labs.Chord.Charts;

/// <summary>
/// Renders a chart as a self-contained SVG file that supports dark mode and screen readers. Series differ in both
/// marker and color.
/// </summary>
internal static class SvgChartRenderer
{
    private const double ChartWidth = 760;
    private const double LeftMargin = 68;
    private const double RightMargin = 24;
    private const double PlotHeight = 300;
    private const double TitleHeight = 46;
    private const double LegendRowHeight = 20;
    private const double BottomMargin = 58;
    private const double ErrorBarCapWidth = 3.5;
    private const double LegendColumnWidth = (ChartWidth - LeftMargin - RightMargin) / 2;

    /// <summary>The horizontal offset that keeps the error bars of different series from overlapping.</summary>
    private const double ErrorBarSpacing = 7;

    private const string StyleSheet = """

        :root { --paper: #ffffff; --ink: #1f2328; --quiet: #59636e; --grid: #e4e7eb; --line-1: #1f6fd0; --line-2: #c4501b; --line-3: #14805a; --line-4: #7646b8; }
        @media (prefers-color-scheme: dark) {
          :root { --paper: #14181f; --ink: #e8ebef; --quiet: #a2abb7; --grid: #2c333d; --line-1: #5ea2f5; --line-2: #f08a55; --line-3: #47bf92; --line-4: #b493f0; }
        }
        text { font: 13px system-ui, "Segoe UI", Roboto, "Helvetica Neue", Arial, sans-serif; fill: var(--quiet); }
        .title { font-size: 16px; font-weight: 600; fill: var(--ink); }
        .name { fill: var(--ink); }
        .paper { fill: var(--paper); }
        .grid { stroke: var(--grid); stroke-width: 1; }
        .axis { stroke: var(--quiet); stroke-width: 1; }
        .line { fill: none; stroke-width: 2; stroke-linejoin: round; }
        .reference { stroke-dasharray: 6 5; stroke-width: 1.6; }
        .range { fill: none; stroke-width: 1.3; opacity: 0.65; }
        .mark { stroke: var(--paper); stroke-width: 1.2; }

        """;

    private static readonly XNamespace SvgNamespace = "http://www.w3.org/2000/svg";

    /// <summary>Returns the SVG markup of a chart.</summary>
    public static string Render(Chart chart)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(chart.DataSeries.Count, Chart.MaxSeriesCount);
        var top = TitleHeight + (LegendRowHeight * ((chart.DataSeries.Count + 1) / 2)) + 14;
        var height = top + PlotHeight + BottomMargin;
        var plot = new PlotArea(chart, top);
        var styles = string.Concat(
            Enumerable
                .Range(1, Chart.MaxSeriesCount)
                .Select(static number =>
                    $".stroke-{number} {{ stroke: var(--line-{number}); }}\n.fill-{number} {{ fill: var(--line-{number}); }}\n"
                )
        );
        var root = CreateElement(
            "svg",
            ("viewBox", $"0 0 {FormatCoordinate(ChartWidth)} {FormatCoordinate(height)}"),
            ("width", FormatCoordinate(ChartWidth)),
            ("height", FormatCoordinate(height)),
            ("role", "img"),
            ("aria-labelledby", "title description")
        );
        root.Add(
            new XElement(SvgNamespace + "title", new XAttribute("id", "title"), chart.Title),
            new XElement(SvgNamespace + "desc", new XAttribute("id", "description"), chart.Description),
            new XElement(SvgNamespace + "style", StyleSheet + styles),
            CreateElement(
                "rect",
                ("class", "paper"),
                ("width", FormatCoordinate(ChartWidth)),
                ("height", FormatCoordinate(height)),
                ("rx", "8")
            ),
            CreateText(LeftMargin, 28, chart.Title, "title"),
            CreateLegend(chart),
            CreateAxes(chart, plot)
        );
        var linesWithErrorBars = chart.DataSeries.Count(HasErrorBars);
        var errorBarIndex = 0;
        for (var i = 0; i < chart.DataSeries.Count; i++)
        {
            var shift = HasErrorBars(chart.DataSeries[i])
                ? (errorBarIndex++ - ((linesWithErrorBars - 1) / 2.0)) * ErrorBarSpacing
                : 0;
            root.Add(CreateSeriesElement(chart.DataSeries[i], i, shift, plot));
        }

        return root + "\n";
    }

    private static XElement CreateLegend(Chart chart)
    {
        var legend = CreateElement("g");
        for (var i = 0; i < chart.DataSeries.Count; i++)
        {
            var (x, y) = (LeftMargin + (i % 2 * LegendColumnWidth), TitleHeight + (i / 2 * LegendRowHeight));
            legend.Add(
                CreateElement(
                    "path",
                    ("class", GetSeriesCssClass(chart.DataSeries[i], i)),
                    ("d", $"M{FormatCoordinate(x)} {FormatCoordinate(y)}h28")
                )
            );
            if (chart.DataSeries[i].Role == ChartSeriesRole.Measured)
            {
                legend.Add(CreateDataPointMarker(i, x + 14, y));
            }

            legend.Add(CreateText(x + 36, y + 4.5, chart.DataSeries[i].Name, "name"));
        }

        return legend;
    }

    private static XElement CreateAxes(Chart chart, PlotArea plot)
    {
        var axes = CreateElement("g");
        foreach (var tick in chart.YAxis.Ticks)
        {
            var y = plot.ToPixelY(tick.Value);
            axes.Add(
                CreateElement(
                    "path",
                    ("class", "grid"),
                    (
                        "d",
                        $"M{FormatCoordinate(LeftMargin)} "
                            + $"{FormatCoordinate(y)}H{FormatCoordinate(ChartWidth - RightMargin)}"
                    )
                ),
                CreateText(LeftMargin - 9, y + 4.5, tick.Label, anchor: "end")
            );
        }

        var bottom = plot.ToPixelY(chart.YAxis.Min);
        axes.Add(
            CreateElement(
                "path",
                ("class", "axis"),
                (
                    "d",
                    $"M{FormatCoordinate(LeftMargin)} "
                        + $"{FormatCoordinate(bottom)}H{FormatCoordinate(ChartWidth - RightMargin)}"
                )
            )
        );
        foreach (var tick in chart.XAxis.Ticks)
        {
            var x = plot.ToPixelX(tick.Value);
            axes.Add(
                CreateElement("path", ("class", "axis"), ("d", $"M{FormatCoordinate(x)} {FormatCoordinate(bottom)}v5")),
                CreateText(x, bottom + 20, tick.Label, anchor: "middle")
            );
        }

        var middle = bottom - (PlotHeight / 2);
        var label = CreateText(18, middle, chart.YAxis.Label, anchor: "middle");
        label.Add(new XAttribute("transform", $"rotate(-90 18 {FormatCoordinate(middle)})"));
        axes.Add(
            label,
            CreateText((LeftMargin + ChartWidth - RightMargin) / 2, bottom + 44, chart.XAxis.Label, anchor: "middle")
        );
        return axes;
    }

    private static bool HasErrorBars(ChartSeries line) =>
        line.Points.Any(static point => point.ErrorBarLow is not null);

    private static XElement CreateSeriesElement(ChartSeries line, int index, double shift, PlotArea plot)
    {
        var group = CreateElement("g");
        foreach (var point in line.Points)
        {
            if (point is { ErrorBarLow: { } low, ErrorBarHigh: { } high })
            {
                var (x, from, to) = (
                    FormatCoordinate(plot.ToPixelX(point.X) + shift),
                    FormatCoordinate(plot.ToPixelY(low)),
                    FormatCoordinate(plot.ToPixelY(high))
                );
                var cap = $"m-{FormatCoordinate(ErrorBarCapWidth)} 0h{FormatCoordinate(2 * ErrorBarCapWidth)}";
                group.Add(
                    CreateElement(
                        "path",
                        ("class", $"range stroke-{index + 1}"),
                        ("d", $"M{x} {from}V{to}M{x} {from}{cap}M{x} {to}{cap}")
                    )
                );
            }
        }

        var pathData = string.Join(
            'L',
            line.Points.Select(point =>
                $"{FormatCoordinate(plot.ToPixelX(point.X) + shift)} {FormatCoordinate(plot.ToPixelY(point.Y))}"
            )
        );
        group.Add(CreateElement("path", ("class", GetSeriesCssClass(line, index)), ("d", "M" + pathData)));
        if (line.Role == ChartSeriesRole.Measured)
        {
            group.Add(
                line.Points.Select(point =>
                    CreateDataPointMarker(index, plot.ToPixelX(point.X) + shift, plot.ToPixelY(point.Y))
                )
            );
        }

        return group;
    }

    private static string GetSeriesCssClass(ChartSeries line, int index) =>
        $"line{(line.Role == ChartSeriesRole.Reference ? " reference" : "")} stroke-{index + 1}";

    private static XElement CreateDataPointMarker(int index, double x, double y)
    {
        var shape = index switch
        {
            0 => "m-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0 -9 0z",
            1 => "m-4 -4h8v8h-8z",
            2 => "m0 -5.5l5 9h-10z",
            _ => "m0 -5.5l5.5 5.5l-5.5 5.5l-5.5 -5.5z",
        };
        return CreateElement(
            "path",
            ("class", $"mark fill-{index + 1}"),
            ("d", $"M{FormatCoordinate(x)} {FormatCoordinate(y)}{shape}")
        );
    }

    private static XElement CreateText(double x, double y, string text, string? cssClass = null, string? anchor = null)
    {
        var element = CreateElement("text", ("x", FormatCoordinate(x)), ("y", FormatCoordinate(y)));
        element.Add(
            cssClass is null ? null : new XAttribute("class", cssClass),
            anchor is null ? null : new XAttribute("text-anchor", anchor),
            text
        );
        return element;
    }

    private static XElement CreateElement(string name, params (string Name, string Value)[] attributes) =>
        new(
            SvgNamespace + name,
            attributes.Select(static attribute => new XAttribute(attribute.Name, attribute.Value))
        );

    private static string FormatCoordinate(double coordinate) =>
        Math.Round(coordinate, 2).ToString("0.##", CultureInfo.InvariantCulture);

    /// <summary>Converts data values to pixel coordinates.</summary>
    private sealed class PlotArea(Chart chart, double top)
    {
        public double ToPixelX(double value) =>
            LeftMargin + (ToAxisFraction(chart.XAxis, value) * (ChartWidth - LeftMargin - RightMargin));

        public double ToPixelY(double value) => top + ((1 - ToAxisFraction(chart.YAxis, value)) * PlotHeight);

        private static double ToAxisFraction(ChartAxis axis, double value) =>
            (value - axis.Min) / (axis.Max - axis.Min);
    }
}
