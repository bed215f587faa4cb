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
internal static class DeadLetterHeaders
{
    public const string Prefix = "ordo-dead-letter-";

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

    private const string TimeOfDayFormat = "HH:mm:ss.fff'Z'";

    private static readonly DateOnly UnixEpoch = new(1970, 1, 1);

    public static bool IsReserved(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Creates the dead letter for a delivered message.</summary>
    public static MessageContent AddTo(Delivery delivery, DeadLetterCommand command)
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
        headers[PublishedAt] = FormatTime(message.PublishedAtMs);
        headers[Consumer] = command.ConsumerName;
        headers[Attempts] = Format(command.Attempts.Count);
        headers[Error] = command.Attempts.Error;
        return new MessageContent(message.Data, message.ContentType, headers);
    }

    /// <summary>
    /// Turns a dead letter back into the message that failed, so that a handler derives the same idempotency keys from
    /// it. Returns null if the message is not a dead letter of this consumer.
    /// </summary>
    public static Delivery? RemoveFrom(Delivery deadLetter, string topic, string consumer)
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
            PublishedAtMs = ParseTime(headers.GetValueOrDefault(PublishedAt)),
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

    /// <summary>Formats a time as in RFC 3339. The state machine may not use the types that can read a clock.</summary>
    private static string FormatTime(long unixMs)
    {
        var (days, ms) = Math.DivRem(Math.Clamp(unixMs, 0, CommandCodec.MaxUnixTimeMs), TimeSpan.MillisecondsPerDay);
        var date = UnixEpoch.AddDays((int)days).ToString("O", CultureInfo.InvariantCulture);
        var time = new TimeOnly(ms * TimeSpan.TicksPerMillisecond);
        return date + "T" + time.ToString(TimeOfDayFormat, CultureInfo.InvariantCulture);
    }

    private static long ParseTime(string? text)
    {
        var culture = CultureInfo.InvariantCulture;
        if (
            text?.Split('T') is not [var dateText, var timeText]
            || !DateOnly.TryParseExact(dateText, "O", culture, DateTimeStyles.None, out var date)
            || !TimeOnly.TryParseExact(timeText, TimeOfDayFormat, culture, DateTimeStyles.None, out var time)
        )
        {
            return 0;
        }

        var days = date.DayNumber - UnixEpoch.DayNumber;
        return (days * TimeSpan.MillisecondsPerDay) + (time.Ticks / TimeSpan.TicksPerMillisecond);
    }

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);
}
