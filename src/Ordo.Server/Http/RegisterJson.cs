using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>Registers and their numbers as answers show them.</summary>
internal static class RegisterJson
{
    /// <summary>The first line of a table with commas (RFC 4180).</summary>
    public const string Columns = "number,period,id,date,time,key,voided,reason\n";

    private static readonly SearchValues<char> Quotes = SearchValues.Create(",;\t\"\n\r");

    public static void Write(Utf8JsonWriter writer, RegisterView register)
    {
        writer.WriteString("format", register.Formats[^1].Format);
        writer.WriteString("period", register.Rule.KindText);
        writer.WriteString("yearBegins", register.Rule.YearBeginsText);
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
            writer.WriteNumber("start", period.Start);
            writer.WriteNumber("last", period.Last);
            writer.WriteString("lastText", period.LastText);
            writer.WriteNumber("keptFrom", period.KeptFrom);
            writer.WriteNumber("voids", period.Voids);
            writer.WriteString("closed", period.ClosedMs == 0 ? null : UnixTime.ToText(period.ClosedMs));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    public static void Write(Utf8JsonWriter writer, NumberView number)
    {
        writer.WriteStartObject();
        writer.WriteString("number", number.Text);
        writer.WriteString("period", number.Period);
        writer.WriteNumber("id", number.Id);
        writer.WriteString("date", Date(number));
        writer.WriteString("time", Time(number.TimeMs));
        writer.WriteString("key", number.Key.Length == 0 ? null : number.Key);
        writer.WriteString("voided", number.Reason is null ? null : Time(number.VoidedMs));
        writer.WriteString("reason", number.Reason);
        writer.WriteEndObject();
    }

    public static string Line(NumberView number) =>
        string.Join(
            ',',
            new[]
            {
                number.Text,
                number.Period,
                number.Id.ToString(CultureInfo.InvariantCulture),
                Date(number),
                Time(number.TimeMs),
                number.Key,
                number.Reason is null ? null : Time(number.VoidedMs),
                number.Reason,
            }.Select(text => Cell(SpreadsheetText.Escape(text ?? "")))
        ) + "\n";

    private static string? Date(NumberView number) => number.Date?.ToString("O", CultureInfo.InvariantCulture);

    private static string? Time(long unixMs) => unixMs == 0 ? null : UnixTime.ToText(unixMs);

    private static string Cell(string text) =>
        !text.ContainsAny(Quotes) ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
