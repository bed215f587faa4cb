using Ordo.Client;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>What the state holds, in the words of the client library.</summary>
internal static class ClientModelMapper
{
    public static SequenceInfo ToSequenceInfo(in SequenceState sequence) =>
        new(
            sequence.Name,
            sequence.StartId,
            sequence.Step,
            sequence.LastId,
            TimeSpan.FromMilliseconds(sequence.IdempotencyKeyRetentionMs)
        );

    public static SequenceInfo ToSequenceInfo(string name, in CommandResult result) =>
        new(
            name,
            result.SequenceStart,
            result.SequenceStep,
            result.LastIdOrOffset,
            TimeSpan.FromMilliseconds(result.IdempotencyKeyRetentionMs)
        );

    public static IdRange ToIdRange(in CommandResult result) =>
        new(result.FirstIdOrOffset, result.LastIdOrOffset, result.SequenceStep)
        {
            IsReplayed = result.IsReplayedByIdempotencyKey,
            KeyExpiresAt =
                result.IdempotencyKeyExpiresAtMs == 0 ? null : ToDateTimeOffset(result.IdempotencyKeyExpiresAtMs),
            DocumentDate = result.NumberTemplate?.DocumentDate,
            FormattedNumbers = result.NumberTemplate is { } form
                ? [.. form.FormatRange(result.FirstIdOrOffset, result.LastIdOrOffset)]
                : [],
        };

    public static IdRange ToIdRange(in IdempotencyKeyInfo key) =>
        ToIdRange(
            new CommandResult
            {
                FirstIdOrOffset = key.FirstId,
                LastIdOrOffset = key.LastId,
                SequenceStep = key.SequenceStep,
                IsReplayedByIdempotencyKey = true,
                IdempotencyKeyExpiresAtMs = key.ExpiresAtMs,
                NumberTemplate = key.NumberTemplate,
            }
        );

    /// <summary>A key that would expire after the year 9999 says the end of it.</summary>
    private static DateTimeOffset ToDateTimeOffset(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, CommandCodec.MaxUnixTimeMs));

    public static TopicInfo ToTopicInfo(TopicDescription topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.FirstRetainedOffset,
            topic.LastOffset,
            topic.SizeBytes,
            ToClientRetention(topic.Retention),
            topic.CheckpointOffset,
            topic.NextOffsetByConsumer
        );

    /// <summary>Throws what a reader is told who cannot go on.</summary>
    public static void ThrowIfReadFailed(TopicPage page, string topic)
    {
        if (page.Kind == TopicPageKind.TopicNotFound)
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.TopicNotFound,
                CommandProblemFactory.UnknownTopic(topic).Detail
            );
        }

        if (page.Kind == TopicPageKind.OffsetOutOfRange)
        {
            throw new OrdoOffsetOutOfRangeException(
                page.CheckpointOffset,
                new Client.TopicCursor(page.NextCursor.NextOffset, page.TopicId),
                CommandProblemFactory.OffsetOutOfRange(page, topic).Detail
            );
        }
    }

    public static ReadOnlyMemory<byte> ConcatenateCheckpointParts(IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        var bytes = new byte[parts.Sum(static part => part.Length)];
        var position = 0;
        foreach (var part in parts)
        {
            part.CopyTo(bytes.AsMemory(position));
            position += part.Length;
        }

        return bytes;
    }

    private static Client.TopicRetention ToClientRetention(StateMachine.TopicRetention retention) =>
        new(
            retention.MaxMessages == 0 ? null : retention.MaxMessages,
            retention.MaxBytes == 0 ? null : retention.MaxBytes,
            retention.MaxAgeMs == 0 ? null : TimeSpan.FromMilliseconds(retention.MaxAgeMs),
            retention.RequireCheckpoint
        );
}
