using System.CommandLine;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Series;

namespace Ordo.Benchmarks;

/// <summary>One bar. Bars of the same group are drawn together, and bars of the same series have one color.</summary>
internal sealed record Bar(string Group, string Series, double Value);

/// <summary>Draws the charts of the benchmark page.</summary>
internal static class BarChart
{
    private const int MarginHeight = 110;
    private const int BarHeight = 17;

    public static Option<string> CreateDirectoryOption() =>
        new("--charts") { Description = "Write SVG charts to this directory.", HelpName = "DIR" };

    /// <summary>Writes an SVG file. Does nothing if there is no directory or no bar.</summary>
    public static void Write(string? directory, string fileName, string title, IReadOnlyList<Bar> bars)
    {
        if (directory is null || bars.Count == 0)
        {
            return;
        }

        var groups = bars.Select(bar => bar.Group).Distinct().ToList();
        var model = ChartStyle.CreateModel(title);
        model.Axes.Add(
            new CategoryAxis
            {
                Position = AxisPosition.Left,
                ItemsSource = groups,
                StartPosition = 1,
                EndPosition = 0,
                GapWidth = 0.25,
            }
        );
        model.Axes.Add(
            new LinearAxis
            {
                Position = AxisPosition.Bottom,
                Minimum = 0,
                MaximumPadding = 0.1,
                IsAxisVisible = false,
            }
        );
        foreach (var barsOfSeries in bars.GroupBy(bar => bar.Series))
        {
            var series = new BarSeries
            {
                Title = barsOfSeries.Key,
                LabelFormatString = "{0:N0}",
                LabelMargin = 10,
            };
            series.Items.AddRange(barsOfSeries.Select(bar => new BarItem(bar.Value, groups.IndexOf(bar.Group))));
            model.Series.Add(series);
        }

        var height = MarginHeight + (BarHeight * groups.Count * (model.Series.Count + 1));
        Directory.CreateDirectory(directory);
        File.WriteAllText(
            Path.Combine(directory, fileName),
            SvgExporter.ExportToString(model, ChartStyle.Width, height, isDocument: false) + "\n"
        );
    }
}
