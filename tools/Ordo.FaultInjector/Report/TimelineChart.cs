using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace Ordo.FaultInjector;

/// <summary>Draws the faults, the throughput and the latency of a run above one time axis.</summary>
internal static class TimelineChart
{
    private const int MinWidth = 1_200;
    private const int PixelsPerSecond = 6;
    private const int Height = 800;

    /// <summary>The length in seconds of the bar for an event that has no duration.</summary>
    private const double MinBarLength = 0.3;

    public static string FormatSvg(History history)
    {
        var attempts = history.All<Attempt>().ToLookup(attempt => (int)attempt.End);
        var duration = (int)history.Now + 1;
        var model = new PlotModel
        {
            DefaultFont = "Helvetica",
            Padding = new OxyThickness(50, 8, 8, 8),
            Legends =
            {
                new Legend
                {
                    LegendPlacement = LegendPlacement.Outside,
                    LegendPosition = LegendPosition.BottomLeft,
                    LegendOrientation = LegendOrientation.Horizontal,
                    LegendItemSpacing = 60,
                    LegendPadding = 30,
                },
            },
            Axes =
            {
                new LinearAxis
                {
                    Position = AxisPosition.Bottom,
                    Title = "Seconds",
                    Minimum = 0,
                    Maximum = duration,
                    MajorGridlineStyle = LineStyle.Dot,
                },
                new LinearAxis
                {
                    Key = "throughput",
                    Title = "Attempts per second",
                    Minimum = 0,
                    StartPosition = 0.29,
                    EndPosition = 0.55,
                },
                new LogarithmicAxis
                {
                    Key = "latency",
                    Title = "Latency of successes (ms)",
                    EndPosition = 0.26,
                },
            },
        };
        AddEvents(model, [.. history.All<TimelineEvent>()]);
        AddLine("Succeeded", "throughput", "#009E73", second => second.Count(attempt => attempt.Outcome == Outcome.Ok));
        AddLine("Failed or unknown", "throughput", "#D55E00", second =>
            second.Count(attempt => attempt.Outcome != Outcome.Ok)
        );
        AddLine("Median", "latency", "#0072B2", second => GetLatencyMs(second, quantile: 0.5));
        AddLine("99th percentile", "latency", "#CC79A7", second => GetLatencyMs(second, quantile: 0.99));
        return SvgExporter.ExportToString(
            model,
            Math.Max(MinWidth, duration * PixelsPerSecond),
            Height,
            isDocument: false
        );

        void AddLine(string title, string axis, string color, Func<IEnumerable<Attempt>, double> measure)
        {
            var line = new LineSeries
            {
                Title = title,
                YAxisKey = axis,
                Color = OxyColor.Parse(color),
            };
            line.Points.AddRange(
                Enumerable.Range(0, duration).Select(second => new DataPoint(second + 0.5, measure(attempts[second])))
            );
            model.Series.Add(line);
        }
    }

    private static void AddEvents(PlotModel model, List<TimelineEvent> events)
    {
        var kinds = events.Select(entry => entry.Kind).Distinct().OrderDescending(StringComparer.Ordinal).ToList();
        model.Axes.Add(
            new CategoryAxis
            {
                Key = "events",
                Position = AxisPosition.Left,
                ItemsSource = kinds,
                StartPosition = 0.58,
                MajorGridlineStyle = LineStyle.Dot,
            }
        );
        var bars = new RectangleBarSeries
        {
            YAxisKey = "events",
            FillColor = OxyColors.DimGray,
            StrokeThickness = 0,
        };
        foreach (var entry in events)
        {
            var row = kinds.IndexOf(entry.Kind);
            bars.Items.Add(
                new RectangleBarItem(entry.Start, row - 0.3, Math.Max(entry.End, entry.Start + MinBarLength), row + 0.3)
            );
        }

        model.Series.Add(bars);
    }

    /// <summary>Returns NaN if no attempt succeeded, which interrupts the line.</summary>
    private static double GetLatencyMs(IEnumerable<Attempt> attempts, double quantile)
    {
        var latencies = attempts
            .Where(attempt => attempt.Outcome == Outcome.Ok)
            .Select(attempt => attempt.End - attempt.Start)
            .Order()
            .ToList();
        return latencies.Count == 0 ? double.NaN : 1_000 * latencies[(int)(quantile * latencies.Count)];
    }
}
