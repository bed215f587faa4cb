using System.Globalization;
using System.Text.Json;

namespace Ordo.Client;

/// <summary>
/// Keeps the clock reading and the kind of a time. The default converter moves a local time to the reader's time zone,
/// so replicas in different time zones would diverge.
/// </summary>
internal sealed class DateTimeConverter : TextConverter<DateTime>
{
    public const string ClockFormat = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF";

    private static readonly Dictionary<DateTimeKind, string> FormatsByKind = new()
    {
        [DateTimeKind.Utc] = ClockFormat + "'Z'",
        [DateTimeKind.Local] = ClockFormat + "' Local'",
        [DateTimeKind.Unspecified] = ClockFormat,
    };

    protected override string Format(DateTime value) =>
        value.ToString(FormatsByKind[value.Kind], CultureInfo.InvariantCulture);

    protected override DateTime Parse(string text)
    {
        foreach (var (kind, format) in FormatsByKind)
        {
            if (
                DateTime.TryParseExact(
                    text,
                    format,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.RoundtripKind,
                    out var time
                )
            )
            {
                return DateTime.SpecifyKind(time, kind);
            }
        }

        throw new JsonException($"'{text}' is not a date and time without an offset.");
    }
}

/// <summary>Rejects a time without an offset, for which the default converter assumes the reader's time zone.</summary>
internal sealed class DateTimeOffsetConverter : TextConverter<DateTimeOffset>
{
    private const string OffsetFormat = DateTimeConverter.ClockFormat + "zzz";

    private static readonly string[] Formats = [OffsetFormat, DateTimeConverter.ClockFormat + "'Z'"];

    protected override string Format(DateTimeOffset value) =>
        value.ToString(OffsetFormat, CultureInfo.InvariantCulture);

    protected override DateTimeOffset Parse(string text) =>
        DateTimeOffset.TryParseExact(
            text,
            Formats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : throw new JsonException($"'{text}' is not a date and time with an offset.");
}
