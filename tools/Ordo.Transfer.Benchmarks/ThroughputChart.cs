using System.Globalization;
using System.Text;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Draws the throughput on each simulated network as an SVG bar chart with a logarithmic scale.</summary>
internal static class ThroughputChart
{
    private const int LeftMargin = 78;
    private const int TopMargin = 46;
    private const int BarGroupWidth = 58;
    private const int BarWidth = 15;
    private const int PlotHeight = 300;
    private const int MinAxisExponent = 1;
    private const int MaxAxisExponent = 9;

    private static readonly (string Name, string Color)[] SeriesNamesAndColors =
    [
        ("fast mode", "#2458a6"),
        ("classic, stop and wait", "#c9772b"),
        ("tftp-hpa", "#7b7f86"),
    ];

    public static string RenderSvg(IReadOnlyList<NetworkBenchmarkResult> results)
    {
        var width = LeftMargin + (results.Count * BarGroupWidth) + 20;
        var svg = new StringBuilder();
        svg.AppendLine(
            CultureInfo.InvariantCulture,
            $"""<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {TopMargin + PlotHeight + 60}" font-family="sans-serif" font-size="12">"""
        );
        svg.AppendLine("""<rect width="100%" height="100%" fill="white"/>""");
        DrawLegend(svg);
        DrawAxis(svg, width);
        for (var i = 0; i < results.Count; i++)
        {
            DrawBarGroup(svg, results[i], LeftMargin + (i * BarGroupWidth));
        }

        svg.AppendLine("</svg>");
        return svg.ToString();
    }

    private static void DrawLegend(StringBuilder svg)
    {
        for (var i = 0; i < SeriesNamesAndColors.Length; i++)
        {
            svg.AppendLine(
                CultureInfo.InvariantCulture,
                $"""<rect x="{LeftMargin + (i * 190)}" y="14" width="12" height="12" fill="{SeriesNamesAndColors[i].Color}"/><text x="{LeftMargin + 18 + (i * 190)}" y="24">{SeriesNamesAndColors[i].Name}</text>"""
            );
        }
    }

    private static void DrawAxis(StringBuilder svg, int width)
    {
        string[] labels =
        [
            "10 B/s",
            "100 B/s",
            "1 kB/s",
            "10 kB/s",
            "100 kB/s",
            "1 MB/s",
            "10 MB/s",
            "100 MB/s",
            "1 GB/s",
        ];
        for (var exponent = MinAxisExponent; exponent <= MaxAxisExponent; exponent++)
        {
            var y = ThroughputToPixelY(Math.Pow(10, exponent));
            svg.AppendLine(
                CultureInfo.InvariantCulture,
                $"""<line x1="{LeftMargin}" x2="{width - 10}" y1="{y:0.#}" y2="{y:0.#}" stroke="#ddd"/><text x="{LeftMargin - 6}" y="{y + 4:0.#}" text-anchor="end">{labels[exponent - MinAxisExponent]}</text>"""
            );
        }
    }

    private static void DrawBarGroup(StringBuilder svg, NetworkBenchmarkResult result, int x)
    {
        TransferMeasurement?[] bars =
        [
            result.FastModeMeasurement,
            result.StopAndWaitMeasurement,
            result.TftpMeasurement,
        ];
        for (var i = 0; i < bars.Length; i++)
        {
            if (bars[i] is { TransferredBytes: > 0 } measurement)
            {
                var y = ThroughputToPixelY(measurement.BytesPerSecond);
                svg.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"""<rect x="{x + 5 + (i * BarWidth)}" y="{y:0.#}" width="{BarWidth - 1}" height="{TopMargin + PlotHeight - y:0.#}" fill="{SeriesNamesAndColors[i].Color}"/>"""
                );
            }
        }

        var middle = x + (BarGroupWidth / 2);
        svg.AppendLine(
            CultureInfo.InvariantCulture,
            $"""<text x="{middle}" y="{TopMargin + PlotHeight + 18}" text-anchor="middle">{result.LossPercent} %</text><text x="{middle}" y="{TopMargin + PlotHeight + 34}" text-anchor="middle">{result.RoundTripMs} ms</text>"""
        );
    }

    private static double ThroughputToPixelY(double rate) =>
        TopMargin
        + (
            PlotHeight
            * (1 - Math.Clamp((Math.Log10(rate) - MinAxisExponent) / (MaxAxisExponent - MinAxisExponent), 0, 1))
        );
}
