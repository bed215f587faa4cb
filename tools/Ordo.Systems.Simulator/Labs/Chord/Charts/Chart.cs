namespace Ordo.Systems.Simulator.Labs.Chord.Charts;

/// <summary>A data point with an optional error bar.</summary>
/// <param name="X">The value on the horizontal axis.</param>
/// <param name="Y">The value on the vertical axis.</param>
/// <param name="ErrorBarLow">The lower end of the error bar, if any.</param>
/// <param name="ErrorBarHigh">The upper end of the error bar, if any.</param>
internal readonly record struct ChartPoint(double X, double Y, double? ErrorBarLow = null, double? ErrorBarHigh = null);

/// <summary>Determines how one line of a chart is drawn.</summary>
internal enum ChartSeriesRole
{
    /// <summary>Measured values, drawn as a solid line with markers.</summary>
    Measured,

    /// <summary>Values for comparison, drawn as a dashed line.</summary>
    Reference,
}

/// <summary>One line of a chart.</summary>
/// <param name="Name">The label in the legend.</param>
/// <param name="Role">Whether the series holds measured or reference values.</param>
/// <param name="Points">Its points, from left to right.</param>
internal sealed record ChartSeries(string Name, ChartSeriesRole Role, IReadOnlyList<ChartPoint> Points);

/// <summary>A labeled value on an axis.</summary>
internal readonly record struct AxisTick(double Value, string Label);

/// <summary>
/// A linear axis. For a logarithmic scale, plot logarithms and label the ticks with the original values.
/// </summary>
/// <param name="Label">The axis title, including the unit.</param>
/// <param name="Min">The lowest value.</param>
/// <param name="Max">The highest value, which must exceed <paramref name="Min"/>.</param>
/// <param name="Ticks">The labeled values.</param>
internal sealed record ChartAxis(string Label, double Min, double Max, IReadOnlyList<AxisTick> Ticks)
{
    /// <summary>The maximum number of steps between automatically chosen ticks.</summary>
    private const int MaxTicks = 8;

    /// <summary>Creates an axis that starts at 0 and has ticks at round values.</summary>
    /// <param name="label">The axis title.</param>
    /// <param name="maxValue">The largest value that must fit. It must be positive.</param>
    /// <param name="unit">The suffix of each tick label.</param>
    /// <param name="scale">The multiplier for tick labels, such as 100 for percentages.</param>
    public static ChartAxis FromZero(string label, double maxValue, string unit = "", double scale = 1)
    {
        var step = ComputeTickStep(maxValue * scale) / scale;
        var steps = (int)Math.Ceiling((maxValue / step) - 1e-9);
        var ticks = new AxisTick[steps + 1];
        for (var i = 0; i < ticks.Length; i++)
        {
            ticks[i] = new AxisTick(i * step, NumberText.FormatWithoutTrailingZeros(i * step * scale) + unit);
        }

        return new ChartAxis(label, 0, steps * step, ticks);
    }

    /// <summary>
    /// Returns the smallest tick spacing that divides the axis into at most <see cref="MaxTicks"/> steps. The spacing
    /// is 1, 2 or 5 times a power of ten.
    /// </summary>
    private static double ComputeTickStep(double maxValue)
    {
        var power = Math.Pow(10, Math.Floor(Math.Log10(maxValue / MaxTicks)));
        foreach (var factor in (ReadOnlySpan<double>)[1, 2, 5])
        {
            if (maxValue / (factor * power) <= MaxTicks)
            {
                return factor * power;
            }
        }

        return 10 * power;
    }
}

/// <summary>A line chart.</summary>
/// <param name="Title">The one-line title.</param>
/// <param name="Description">A summary of the chart and its result, for screen readers.</param>
/// <param name="XAxis">The horizontal axis.</param>
/// <param name="YAxis">The vertical axis.</param>
/// <param name="DataSeries">Up to four series.</param>
internal sealed record Chart(
    string Title,
    string Description,
    ChartAxis XAxis,
    ChartAxis YAxis,
    IReadOnlyList<ChartSeries> DataSeries
)
{
    /// <summary>The maximum number of lines in a chart. Each line needs its own color and marker.</summary>
    public const int MaxSeriesCount = 4;
}
