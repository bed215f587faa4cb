using System.Buffers;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// The body of a create, such as <c>{"start":1,"format":"INV-{yyyy}-{id:00000}","period":"year"}</c>, and of a change.
/// </summary>
internal static class SequenceBodyParser
{
    private const string InvalidCreateBodyMessage =
        "The body must be a JSON object with at most start, step and keyRetentionMs, each once and a whole number; and for numbers as people print them "
        + "format, period and yearBegins, texts, chronological, true or false, and starts, an object of whole numbers.";

    private const string InvalidUpdateBodyMessage =
        "The body must be a JSON object with keyRetentionMs, a whole number, or with format, a text, and nothing else.";
    private const string FormatRequiredMessage =
        "Numbers that start again, or that are dated, need a format, such as INV-{yyyy}-{id:00000}.";
    private const string StepNotAllowedMessage = "Numbers with a format go up by 1: leave out step.";

    private static readonly string[] CreatePropertyNames =
    [
        "start",
        "step",
        "keyRetentionMs",
        "format",
        "period",
        "yearBegins",
        "chronological",
        "starts",
    ];
    private static readonly string[] UpdatePropertyNames = ["keyRetentionMs", "format"];

    /// <summary>An empty body stands for an empty object.</summary>
    public static bool TryReadCreateBody(
        string name,
        ReadOnlySequence<byte> json,
        out Command command,
        out HttpProblem problem
    )
    {
        var body = new SequenceRequestBody(Start: 1, Step: 1);
        var isValid = json.IsEmpty || JsonObjectReader.TryRead(json, CreatePropertyNames, TryReadProperty, ref body);
        command = body.ToCommand(name);
        return IsValidOrCreateProblem(
            isValid ? body.Validate() ?? command.Validate() : InvalidCreateBodyMessage,
            out problem
        );
    }

    public static bool TryReadUpdateBody(
        string name,
        ReadOnlySequence<byte> json,
        out Command command,
        out HttpProblem problem
    )
    {
        var body = default(SequenceRequestBody);
        var isValid =
            JsonObjectReader.TryRead(json, UpdatePropertyNames, TryReadUpdateProperty, ref body)
            && body.Format is null != body.KeyRetentionMs is null;
        command = body.Format is { } format
            ? new SetFormatCommand(name, format)
            : new SetKeyRetentionCommand(name, body.KeyRetentionMs ?? 0);
        return IsValidOrCreateProblem(isValid ? command.Validate() : InvalidUpdateBodyMessage, out problem);
    }

    private static bool IsValidOrCreateProblem(string? error, out HttpProblem problem)
    {
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private static bool TryReadUpdateProperty(int index, in Utf8JsonReader reader, ref SequenceRequestBody body) =>
        TryReadProperty(index == 0 ? 2 : 3, reader, ref body);

    private static bool TryReadProperty(int index, in Utf8JsonReader reader, ref SequenceRequestBody body)
    {
        var (isInteger, isText) = (
            JsonObjectReader.TryReadInteger(reader, out var number),
            JsonObjectReader.TryReadString(reader, out var text)
        );
        body = index switch
        {
            0 => body with { Start = number },
            1 => body with { Step = number },
            2 => body with { KeyRetentionMs = number },
            3 => body with { Format = text },
            4 => body with { Period = text },
            5 => body with { YearBegins = text },
            6 => body with { IsChronological = reader.TokenType == JsonTokenType.True },
            _ => body with { Starts = ReadPeriodStartNumbers(reader) },
        };
        return index switch
        {
            < 3 => isInteger,
            < 6 => isText,
            6 => reader.TokenType is JsonTokenType.True or JsonTokenType.False,
            _ => body.Starts is not null,
        };
    }

    private static Dictionary<string, long>? ReadPeriodStartNumbers(Utf8JsonReader reader)
    {
        var starts = new Dictionary<string, long>(StringComparer.Ordinal);
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return null;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var period = reader.GetString()!;
            if (
                !reader.Read()
                || !JsonObjectReader.TryReadInteger(reader, out var start)
                || !starts.TryAdd(period, start)
            )
            {
                return null;
            }
        }

        return starts;
    }

    private record struct SequenceRequestBody(
        long Start,
        long Step,
        long? KeyRetentionMs = null,
        string? Format = null,
        string? Period = null,
        string? YearBegins = null,
        bool IsChronological = false,
        Dictionary<string, long>? Starts = null
    )
    {
        public readonly string? Validate() =>
            Format is null
                ? Period is null && YearBegins is null && !IsChronological && Starts is null
                    ? null
                    : FormatRequiredMessage
                : Step != 1
                    ? StepNotAllowedMessage
                    : null;

        public readonly Command ToCommand(string name) =>
            Format is null
                ? new CreateSequenceCommand(name, Start, Step, KeyRetentionMs)
                : new CreateRegisterCommand(
                    name,
                    Format,
                    PeriodRule.Parse(Period, YearBegins),
                    IsChronological,
                    Start,
                    KeyRetentionMs,
                    Starts is { Count: > 0 } ? Starts : null
                );
    }
}
