using System.Buffers;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Limits of a topic, <c>{"maxMessages":9,"maxBytes":0,"maxAgeMs":0,"onlyCovered":false}</c>; and a place.
/// </summary>
internal static class TopicBody
{
    private const string Allowed =
        "The body must be a JSON object with at most maxMessages, maxBytes and maxAgeMs, whole numbers, and onlyCovered, true or false, each once.";
    private const string AllowedInPlace =
        "The body must be a JSON object with next, a cursor or an offset, and nothing else.";

    private static readonly string[] Names = ["maxMessages", "maxBytes", "maxAgeMs", "onlyCovered"];
    private static readonly string[] NamesInPlace = ["next"];

    /// <summary>An empty body stands for an empty object.</summary>
    public static bool TryReadCreation(
        string name,
        ReadOnlySequence<byte> json,
        out SetTopicCommand command,
        out Problem problem
    ) => TryRead(new SetTopicCommand(name, default), json, out command, out problem);

    /// <summary>Reads other limits; what is left out stays as it is.</summary>
    public static BodyReader<SetTopicCommand> Change(TopicLimits limits) =>
        (string name, ReadOnlySequence<byte> json, out SetTopicCommand command, out Problem problem) =>
            TryRead(new SetTopicCommand(name, limits, Change: true), json, out command, out problem);

    public static BodyReader<MoveReaderCommand> PlaceOf(string reader) =>
        (string name, ReadOnlySequence<byte> json, out MoveReaderCommand command, out Problem problem) =>
        {
            TopicPlace? next = null;
            var isGood = JsonObject.TryRead(json, NamesInPlace, TryParseNext, ref next) && next.HasValue;
            command = new MoveReaderCommand(name, reader, next?.Next ?? 0, Back: true, next?.Topic ?? 0);
            return IsAllowed(
                isGood ? TopicRules.CheckOffset(command.Next) ?? command.Check() : AllowedInPlace,
                out problem
            );
        };

    private static bool TryRead(
        SetTopicCommand with,
        ReadOnlySequence<byte> json,
        out SetTopicCommand command,
        out Problem problem
    )
    {
        command = with;
        var isGood = json.IsEmpty || JsonObject.TryRead(json, Names, TryTake, ref command);
        return IsAllowed(isGood ? command.Check() : Allowed, out problem);
    }

    private static bool TryParseNext(int name, in Utf8JsonReader reader, ref TopicPlace? next)
    {
        if (JsonObject.TryWhole(reader, out var offset))
        {
            next = new TopicPlace(0, offset);
        }
        else if (JsonObject.TryText(reader, out var text) && TopicCursor.TryParse(text, out var cursor))
        {
            next = cursor;
        }

        return next.HasValue;
    }

    private static bool IsAllowed(string? wrong, out Problem problem)
    {
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private static bool TryTake(int name, in Utf8JsonReader reader, ref SetTopicCommand command)
    {
        if (name == 3)
        {
            command = command with
            {
                Limits = command.Limits with { OnlyCovered = reader.TokenType == JsonTokenType.True },
            };
            return reader.TokenType is JsonTokenType.True or JsonTokenType.False;
        }

        var isWhole = JsonObject.TryWhole(reader, out var number);
        command = command with
        {
            Limits = name switch
            {
                0 => command.Limits with { MaxMessages = number },
                1 => command.Limits with { MaxBytes = number },
                _ => command.Limits with { MaxAgeMs = number },
            },
        };
        return isWhole;
    }
}
