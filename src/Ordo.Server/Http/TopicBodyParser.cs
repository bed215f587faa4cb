using System.Buffers;
using System.Text.Json;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Limits of a topic, <c>{"maxMessages":9,"maxBytes":0,"maxAgeMs":0,"onlyCovered":false}</c>; and a place.
/// </summary>
internal static class TopicBodyParser
{
    private const string InvalidRetentionBodyMessage =
        "The body must be a JSON object with at most maxMessages, maxBytes and maxAgeMs, whole numbers, and onlyCovered, true or false, each once.";
    private const string InvalidConsumerBodyMessage =
        "The body must be a JSON object with next, a cursor or an offset, and nothing else.";

    private static readonly string[] RetentionPropertyNames = ["maxMessages", "maxBytes", "maxAgeMs", "onlyCovered"];
    private static readonly string[] ConsumerOffsetPropertyNames = ["next"];

    /// <summary>An empty body stands for an empty object.</summary>
    public static bool TryReadCreateBody(
        string name,
        ReadOnlySequence<byte> json,
        out SetTopicCommand command,
        out HttpProblem problem
    ) => TryReadRetention(new SetTopicCommand(name, default), json, out command, out problem);

    /// <summary>Reads other limits; what is left out stays as it is.</summary>
    public static CommandBodyParser<SetTopicCommand> CreateUpdateParser(TopicRetention retention) =>
        (string name, ReadOnlySequence<byte> json, out SetTopicCommand command, out HttpProblem problem) =>
            TryReadRetention(new SetTopicCommand(name, retention, IsUpdate: true), json, out command, out problem);

    public static CommandBodyParser<SetConsumerOffsetCommand> CreateConsumerOffsetParser(string consumer) =>
        (string name, ReadOnlySequence<byte> json, out SetConsumerOffsetCommand command, out HttpProblem problem) =>
        {
            TopicCursor? next = null;
            var isValid =
                JsonObjectReader.TryRead(json, ConsumerOffsetPropertyNames, TryReadNextCursorProperty, ref next)
                && next.HasValue;
            command = new SetConsumerOffsetCommand(
                name,
                consumer,
                next?.NextOffset ?? 0,
                AllowRewind: true,
                next?.TopicId ?? 0
            );
            return IsValidOrCreateProblem(
                isValid
                    ? TopicRules.ValidateOffset(command.NextOffset) ?? command.Validate()
                    : InvalidConsumerBodyMessage,
                out problem
            );
        };

    private static bool TryReadRetention(
        SetTopicCommand defaults,
        ReadOnlySequence<byte> json,
        out SetTopicCommand command,
        out HttpProblem problem
    )
    {
        command = defaults;
        var isValid =
            json.IsEmpty
            || JsonObjectReader.TryRead(json, RetentionPropertyNames, TryReadRetentionProperty, ref command);
        return IsValidOrCreateProblem(isValid ? command.Validate() : InvalidRetentionBodyMessage, out problem);
    }

    private static bool TryReadNextCursorProperty(int index, in Utf8JsonReader reader, ref TopicCursor? next)
    {
        if (JsonObjectReader.TryReadInteger(reader, out var offset))
        {
            next = new TopicCursor(0, offset);
        }
        else if (
            JsonObjectReader.TryReadString(reader, out var text) && TopicCursorFormat.TryParse(text, out var cursor)
        )
        {
            next = cursor;
        }

        return next.HasValue;
    }

    private static bool IsValidOrCreateProblem(string? error, out HttpProblem problem)
    {
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private static bool TryReadRetentionProperty(int index, in Utf8JsonReader reader, ref SetTopicCommand command)
    {
        if (index == 3)
        {
            command = command with
            {
                Retention = command.Retention with { RequireCheckpoint = reader.TokenType == JsonTokenType.True },
            };
            return reader.TokenType is JsonTokenType.True or JsonTokenType.False;
        }

        var isInteger = JsonObjectReader.TryReadInteger(reader, out var number);
        command = command with
        {
            Retention = index switch
            {
                0 => command.Retention with { MaxMessages = number },
                1 => command.Retention with { MaxBytes = number },
                _ => command.Retention with { MaxAgeMs = number },
            },
        };
        return isInteger;
    }
}
