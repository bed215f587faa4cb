using System.Globalization;

namespace Ordo.Systems.Simulator.Labs.Chord.Charts;

/// <summary>Formats numbers for charts and tables, independently of the current culture.</summary>
internal static class NumberText
{
    /// <summary>Formats a number with up to six decimal places, or as an integer if it is 10,000 or more.</summary>
    public static string FormatWithoutTrailingZeros(double value) =>
        Math.Abs(value) >= 10_000
            ? FormatWithThousandsSeparator((long)value)
            : Math.Round(value, 6).ToString("0.######", CultureInfo.InvariantCulture);

    /// <summary>Formats an integer, with thousands separators if it is 10,000 or more.</summary>
    public static string FormatWithThousandsSeparator(long value) =>
        Math.Abs(value) < 10_000
            ? value.ToString(CultureInfo.InvariantCulture)
            : value.ToString("#,0", CultureInfo.InvariantCulture);

    /// <summary>Formats a number with a fixed number of decimal places.</summary>
    public static string FormatFixed(double value, int digits = 2) =>
        value.ToString("F" + digits.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    /// <summary>Formats a fraction as a percentage.</summary>
    public static string FormatPercent(double fraction, int digits = 1) => FormatFixed(fraction * 100, digits) + " %";
}
