using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>Registers and their numbers as answers show them.</summary>
internal static class RegisterFormatter
{
    /// <summary>The first line of a table with commas (RFC 4180).</summary>
    public const string CsvHeader = "number,period,id,date,time,key,voided,reason\n";

    private static readonly SearchValues<char> CharsRequiringQuotes = SearchValues.Create(",;\t\"\n\r");

    public static void WriteJson(Utf8JsonWriter writer, RegisterDescription register)
    {
        writer.WriteString("format", register.Formats[^1].Format);
        writer.WriteString("period", register.PeriodRule.KindText);
        writer.WriteString("yearBegins", register.PeriodRule.YearStartText);
        writer.WriteBoolean("chronological", register.IsChronological);
        writer.WriteStartArray("formats");
        foreach (var (from, format) in register.Formats)
        {
            writer.WriteStartObject();
            writer.WriteString("from", from.Length == 0 ? null : from);
            writer.WriteString("format", format);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteStartArray("periods");
        foreach (var period in register.Periods)
        {
            writer.WriteStartObject();
            writer.WriteString("period", period.Name);
            writer.WriteNumber("start", period.StartId);
            writer.WriteNumber("last", period.LastIssuedId);
            writer.WriteString("lastText", period.LastFormattedNumber);
            writer.WriteNumber("keptFrom", period.FirstRetainedId);
            writer.WriteNumber("voids", period.VoidedCount);
            writer.WriteString("closed", period.ClosedAtMs == 0 ? null : UnixTime.ToIsoString(period.ClosedAtMs));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    public static void WriteJson(Utf8JsonWriter writer, IssuedNumberDescription number)
    {
        writer.WriteStartObject();
        writer.WriteString("number", number.FormattedNumber);
        writer.WriteString("period", number.PeriodName);
        writer.WriteNumber("id", number.Id);
        writer.WriteString("date", FormatDate(number));
        writer.WriteString("time", FormatTime(number.IssuedAtMs));
        writer.WriteString("key", number.IdempotencyKey.Length == 0 ? null : number.IdempotencyKey);
        writer.WriteString("voided", number.VoidReason is null ? null : FormatTime(number.VoidedAtMs));
        writer.WriteString("reason", number.VoidReason);
        writer.WriteEndObject();
    }

    public static string FormatCsvLine(IssuedNumberDescription number) =>
        string.Join(
            ',',
            new[]
            {
                number.FormattedNumber,
                number.PeriodName,
                number.Id.ToString(CultureInfo.InvariantCulture),
                FormatDate(number),
                FormatTime(number.IssuedAtMs),
                number.IdempotencyKey,
                number.VoidReason is null ? null : FormatTime(number.VoidedAtMs),
                number.VoidReason,
            }.Select(text => EscapeCsvField(CsvFormulaEscaper.Escape(text ?? "")))
        ) + "\n";

    private static string? FormatDate(IssuedNumberDescription number) =>
        number.DocumentDate?.ToString("O", CultureInfo.InvariantCulture);

    private static string? FormatTime(long unixMs) => unixMs == 0 ? null : UnixTime.ToIsoString(unixMs);

    private static string EscapeCsvField(string text) =>
        !text.ContainsAny(CharsRequiringQuotes) ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
