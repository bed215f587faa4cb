using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>The headers that say where a dead letter comes from and why it failed.</summary>
/// <remarks>
/// Clients cannot publish these headers. A replay therefore delivers only true copies of the consumer's own messages,
/// even if others can write to the dead-letter topic.
/// </remarks>
public static class DeadLetterHeaders
{
    internal const string Prefix = "ordo-dead-letter-";

    private const string Topic = Prefix + "topic";
    private const string TopicId = Prefix + "topic-id";
    private const string Offset = Prefix + "offset";
    private const string PublishedAt = Prefix + "published-at";
    private const string Consumer = Prefix + "consumer";
    private const string Attempts = Prefix + "attempts";
    private const string Error = Prefix + "error";

    /// <summary>
    /// Keeps the headers of a message that is already a dead letter when it fails. Older ones are dropped.
    /// </summary>
    private const string PreviousPrefix = Prefix + "previous-";

    /// <summary>Removes the text of each error unless the reader may see the errors of its consumer.</summary>
    /// <param name="maySee">Takes the names of a topic and its consumer.</param>
    public static void HideErrors(Dictionary<string, string> headers, Func<string, string, bool> maySee)
    {
        Hide(Error, Topic, Consumer);
        Hide(PreviousPrefix + "error", PreviousPrefix + "topic", PreviousPrefix + "consumer");

        void Hide(string error, string topic, string consumer)
        {
            if (
                headers.ContainsKey(error)
                && !maySee(headers.GetValueOrDefault(topic, ""), headers.GetValueOrDefault(consumer, ""))
            )
            {
                headers.Remove(error);
            }
        }
    }

    internal static bool IsReserved(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Creates the dead letter for a delivered message.</summary>
    internal static MessageContent AddTo(Delivery delivery, DeadLetterCommand command)
    {
        var message = delivery.Message;
        var headers = ReplacePrefix(
            message.DecodeHeaders().Where(header => !IsPrevious(header.Key)),
            Prefix,
            PreviousPrefix
        );
        headers[Topic] = command.TopicName;
        headers[TopicId] = Format((long)delivery.TopicId);
        headers[Offset] = Format(message.Offset);
        headers[PublishedAt] = TimestampFormat.Format(message.PublishedAtMs);
        headers[Consumer] = command.ConsumerName;
        headers[Attempts] = Format(command.Attempts.Count);
        headers[Error] = command.Attempts.Error;
        return new MessageContent(message.Data, message.ContentType, headers);
    }

    /// <summary>
    /// Turns a dead letter back into the message that failed, so that a handler derives the same idempotency keys from
    /// it. Returns null if the message is not a dead letter of this consumer.
    /// </summary>
    internal static Delivery? RemoveFrom(Delivery deadLetter, string topic, string consumer)
    {
        var headers = deadLetter.Message.DecodeHeaders();
        if (headers.GetValueOrDefault(Topic) != topic || headers.GetValueOrDefault(Consumer) != consumer)
        {
            return null;
        }

        var remaining = headers.Where(header => !IsReserved(header.Key) || IsPrevious(header.Key));
        var original = deadLetter.Message with
        {
            Offset = Parse(Offset),
            PublishedAtMs = TimestampFormat.Parse(headers.GetValueOrDefault(PublishedAt)) ?? 0,
            EncodedHeaders = MessageHeaders.Encode(ReplacePrefix(remaining, PreviousPrefix, Prefix)),
        };
        return new Delivery(original, (ulong)Parse(TopicId), deadLetter.AckId);

        long Parse(string name) =>
            long.TryParse(headers.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    private static bool IsPrevious(string name) => name.StartsWith(PreviousPrefix, StringComparison.Ordinal);

    private static Dictionary<string, string> ReplacePrefix(
        IEnumerable<KeyValuePair<string, string>> headers,
        string from,
        string to
    ) =>
        headers.ToDictionary(
            header =>
                header.Key.StartsWith(from, StringComparison.Ordinal) ? to + header.Key[from.Length..] : header.Key,
            header => header.Value
        );

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);
}
