using OxyPlot;
using OxyPlot.Legends;

namespace Ordo.Benchmarks;

/// <summary>The look that all charts share.</summary>
internal static class ChartStyle
{
    public const int Width = 820;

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

    public static PlotModel CreateModel(string title) =>
        new()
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
        };
}
