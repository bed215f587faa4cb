using System.CommandLine;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace Ordo.Benchmarks;

/// <summary>One bar. Bars of the same group are drawn together, and bars of the same series have one color.</summary>
internal sealed record Bar(string Group, string Series, double Value);

/// <summary>Draws the charts of the benchmark page.</summary>
internal static class BarChart
{
    private const int Width = 820;
    private const int MarginHeight = 110;
    private const int BarHeight = 17;

    /// <summary>Okabe and Ito's palette, which readers with color blindness can distinguish.</summary>
    private static readonly string[] Colors =
    [
        "#0072B2",
        "#56B4E9",
        "#009E73",
        "#E69F00",
        "#CC79A7",
        "#D55E00",
        "#F0E442",
        "#000000",
    ];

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
        var model = new PlotModel
        {
            Title = title,
            TitleFontSize = 15,
            Background = OxyColors.White,
            DefaultFont = "Helvetica",
            Padding = new OxyThickness(30, 8, 30, 8), // OxyPlot can only estimate the width of the labels.
            DefaultColors = [.. Colors.Select(OxyColor.Parse)],
            PlotAreaBorderThickness = new OxyThickness(1, 0, 0, 0),
            Legends =
            {
                new Legend
                {
                    LegendPlacement = LegendPlacement.Outside,
                    LegendPosition = LegendPosition.BottomCenter,
                    LegendOrientation = LegendOrientation.Horizontal,
                },
            },
            Axes =
            {
                new CategoryAxis
                {
                    Position = AxisPosition.Left,
                    ItemsSource = groups,
                    StartPosition = 1,
                    EndPosition = 0,
                    GapWidth = 0.25,
                },
                new LinearAxis
                {
                    Position = AxisPosition.Bottom,
                    Minimum = 0,
                    MaximumPadding = 0.1,
                    IsAxisVisible = false,
                },
            },
        };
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
            SvgExporter.ExportToString(model, Width, height, isDocument: false) + "\n"
        );
    }
}
