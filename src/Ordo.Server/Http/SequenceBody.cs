using System.Buffers;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// The body of a create, such as <c>{"start":1,"format":"INV-{yyyy}-{id:00000}","period":"year"}</c>, and of a change.
/// </summary>
internal static class SequenceBody
{
    private const string Allowed =
        "The body must be a JSON object with at most start, step and keyRetentionMs, each once and a whole number; and for numbers as people print them "
        + "format, period and yearBegins, texts, chronological, true or false, and starts, an object of whole numbers.";

    private const string AllowedInChange =
        "The body must be a JSON object with keyRetentionMs, a whole number, or with format, a text, and nothing else.";
    private const string FormatFirst =
        "Numbers that start again, or that are dated, need a format, such as INV-{yyyy}-{id:00000}.";
    private const string NoSteps = "Numbers with a format go up by 1: leave out step.";

    private static readonly string[] Names =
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
    private static readonly string[] NamesInChange = ["keyRetentionMs", "format"];

    /// <summary>An empty body stands for an empty object.</summary>
    public static bool TryReadCreation(
        string name,
        ReadOnlySequence<byte> json,
        out Command command,
        out Problem problem
    )
    {
        var creation = new Creation(Start: 1, Step: 1);
        var isGood = json.IsEmpty || JsonObject.TryRead(json, Names, TryTake, ref creation);
        command = creation.ToCommand(name);
        return IsAllowed(isGood ? creation.Check() ?? command.Check() : Allowed, out problem);
    }

    public static bool TryReadChange(string name, ReadOnlySequence<byte> json, out Command command, out Problem problem)
    {
        var creation = default(Creation);
        var isGood =
            JsonObject.TryRead(json, NamesInChange, TryTakeChange, ref creation)
            && creation.Format is null != creation.KeyRetentionMs is null;
        command = creation.Format is { } format
            ? new SetFormatCommand(name, format)
            : new SetKeyRetentionCommand(name, creation.KeyRetentionMs ?? 0);
        return IsAllowed(isGood ? command.Check() : AllowedInChange, out problem);
    }

    private static bool IsAllowed(string? wrong, out Problem problem)
    {
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private static bool TryTakeChange(int name, in Utf8JsonReader reader, ref Creation creation) =>
        TryTake(name == 0 ? 2 : 3, reader, ref creation);

    private static bool TryTake(int name, in Utf8JsonReader reader, ref Creation creation)
    {
        var (isWhole, isText) = (JsonObject.TryWhole(reader, out var number), JsonObject.TryText(reader, out var text));
        creation = name switch
        {
            0 => creation with { Start = number },
            1 => creation with { Step = number },
            2 => creation with { KeyRetentionMs = number },
            3 => creation with { Format = text },
            4 => creation with { Period = text },
            5 => creation with { YearBegins = text },
            6 => creation with { IsChronological = reader.TokenType == JsonTokenType.True },
            _ => creation with { Starts = ReadStarts(reader) },
        };
        return name switch
        {
            < 3 => isWhole,
            < 6 => isText,
            6 => reader.TokenType is JsonTokenType.True or JsonTokenType.False,
            _ => creation.Starts is not null,
        };
    }

    private static Dictionary<string, long>? ReadStarts(Utf8JsonReader reader)
    {
        var starts = new Dictionary<string, long>(StringComparer.Ordinal);
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return null;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var period = reader.GetString()!;
            if (!reader.Read() || !JsonObject.TryWhole(reader, out var start) || !starts.TryAdd(period, start))
            {
                return null;
            }
        }

        return starts;
    }

    private record struct Creation(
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
        public readonly string? Check() =>
            Format is null
                ? Period is null && YearBegins is null && !IsChronological && Starts is null
                    ? null
                    : FormatFirst
                : Step != 1
                    ? NoSteps
                    : null;

        public readonly Command ToCommand(string name) =>
            Format is null
                ? new CreateSequenceCommand(name, Start, Step, KeyRetentionMs)
                : new CreateRegisterCommand(
                    name,
                    Format,
                    PeriodRule.Of(Period, YearBegins),
                    IsChronological,
                    Start,
                    KeyRetentionMs,
                    Starts is { Count: > 0 } ? Starts : null
                );
    }
}
