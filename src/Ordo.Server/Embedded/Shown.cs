using Ordo.Client;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>What the state holds, in the words of the client library.</summary>
internal static class Shown
{
    public static SequenceInfo Of(in SequenceView sequence) =>
        new(
            sequence.Name,
            sequence.Start,
            sequence.Step,
            sequence.Last,
            TimeSpan.FromMilliseconds(sequence.KeyRetentionMs)
        );

    public static SequenceInfo Of(string name, in CommandResult result) =>
        new(name, result.Start, result.Step, result.Last, TimeSpan.FromMilliseconds(result.KeyRetentionMs));

    public static IdRange Ids(in CommandResult result) =>
        new(result.First, result.Last, result.Step)
        {
            Repeated = result.KeyRepeated,
            KeyExpires = result.KeyExpiresMs == 0 ? null : Instant(result.KeyExpiresMs),
            Date = result.Form?.Date,
            Texts = result.Form is { } form ? [.. form.TextsOf(result.First, result.Last)] : [],
        };

    public static IdRange Ids(in KeyInfo key) =>
        Ids(
            new CommandResult
            {
                First = key.First,
                Last = key.Last,
                Step = key.Step,
                KeyRepeated = true,
                KeyExpiresMs = key.ExpiresMs,
                Form = key.Form,
            }
        );

    /// <summary>A key that would expire after the year 9999 says the end of it.</summary>
    private static DateTimeOffset Instant(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, CommandCodec.MaxTimeMs));

    public static TopicInfo Of(TopicView topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.First,
            topic.Last,
            topic.Bytes,
            Of(topic.Limits),
            topic.Checkpoint,
            topic.Readers
        );

    /// <summary>Throws what a reader is told who cannot go on.</summary>
    public static void ThrowUnlessMessages(TopicPage page, string topic)
    {
        if (page.Kind == TopicPageKind.Unknown)
        {
            throw new OrdoRefusedException(OrdoRefusal.UnknownTopic, CommandProblem.UnknownTopic(topic).Detail);
        }

        if (page.Kind == TopicPageKind.HistoryGone)
        {
            throw new OrdoHistoryGoneException(
                page.Checkpoint,
                new Client.TopicPlace(page.Next.Next, page.Topic),
                CommandProblem.HistoryGone(page, topic).Detail
            );
        }
    }

    public static ReadOnlyMemory<byte> Whole(IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        var bytes = new byte[parts.Sum(static part => part.Length)];
        var at = 0;
        foreach (var part in parts)
        {
            part.CopyTo(bytes.AsMemory(at));
            at += part.Length;
        }

        return bytes;
    }

    private static Client.TopicLimits Of(StateMachine.TopicLimits limits) =>
        new(
            limits.MaxMessages == 0 ? null : limits.MaxMessages,
            limits.MaxBytes == 0 ? null : limits.MaxBytes,
            limits.MaxAgeMs == 0 ? null : TimeSpan.FromMilliseconds(limits.MaxAgeMs),
            limits.OnlyCovered
        );
}
