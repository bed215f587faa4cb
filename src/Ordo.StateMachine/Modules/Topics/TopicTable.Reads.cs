using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

// This file implements the read operations on topics, and saves and loads their snapshot section.
internal sealed partial class TopicTable
{
    // Limits the bytes that one read returns. The limit is large enough for efficient network writes. It also keeps a
    // stalled reader from holding much memory.
    private const int MaxPageBytes = 256 * 1024;

    private Topic? _lastLoadedTopic;

    public TopicCursor Resolve(string name, TopicStart start) =>
        FindTopic(name)?.Resolve(start) ?? (start as TopicStart.At)?.Cursor ?? default;

    public TopicCursor BindCursorToTopicId(string name, TopicCursor cursor) =>
        cursor.TopicId == 0 && _topics.TryGet(name, out var topic) ? cursor with { TopicId = topic.Row.Id } : cursor;

    public TopicPage? ReadPage(string name, TopicCursor cursor, int limit = TopicRules.MaxPageMessages)
    {
        if (!_topics.TryGet(name, out var topic))
        {
            return new TopicPage(TopicPageKind.TopicNotFound, 0, []);
        }

        var log = topic.Messages;
        cursor = cursor.NextOffset == 0 ? cursor with { NextOffset = log.FirstOffset } : cursor;
        var error = topic.ValidateCursor(cursor);
        if (error != CursorError.None)
        {
            var checkpoint = topic.Checkpoints.Count > 0 ? topic.Checkpoints[^1].LastCoveredOffset : 0;
            return new TopicPage(TopicPageKind.OffsetOutOfRange, topic.Row.Id, [])
            {
                NextCursor = new TopicCursor(topic.Row.Id, Math.Max(checkpoint + 1, log.FirstOffset)),
                CheckpointOffset = checkpoint,
                CursorError = error,
            };
        }

        if (cursor.NextOffset == log.NextOffset)
        {
            return null;
        }

        var messages = new List<StoredMessage>();
        var next = cursor.NextOffset;
        for (
            long bytes = 0;
            next < log.NextOffset
                && messages.Count < Math.Min(limit, TopicRules.MaxPageMessages)
                && bytes < MaxPageBytes;
            next++
        )
        {
            var record = log[next];
            var message = StoredMessage.FromRecord(record, topic.IsSkipped(next));
            messages.Add(message);

            // Headers count again with their overhead, because each of them becomes several objects in the reply.
            bytes += record.Length + MessageHeaders.MeasureEncoded(message.EncodedHeaders.Span).GetValueOrDefault();
        }

        return new TopicPage(TopicPageKind.Messages, topic.Row.Id, messages)
        {
            NextCursor = new TopicCursor(topic.Row.Id, next),
        };
    }

    public TopicCheckpoint? FindCheckpoint(string name, long offset = 0) =>
        _topics.TryGet(name, out var topic)
        && topic.Checkpoints.LastOrDefault(checkpoint => offset == 0 || checkpoint.LastCoveredOffset == offset)
            is { } found
            ? new TopicCheckpoint(topic.Row.Id, found.LastCoveredOffset, new CheckpointPartCollection(found))
            : null;

    public bool Contains(string name) => _topics.TryGet(name, out _);

    public TopicDescription? Find(string name) => _topics.TryGet(name, out var topic) ? Describe(topic) : null;

    public IReadOnlyList<TopicDescription> List(string after, int limit) => [.. EnumerateAfter(after).Take(limit)];

    public IEnumerable<TopicDescription> EnumerateAfter(string after) => _topics.EnumerateAfter(after).Select(Describe);

    private static TopicDescription Describe(Topic topic) =>
        new(
            topic.Row.Name,
            topic.Row.Id,
            topic.Messages.FirstOffset,
            topic.LastOffset,
            topic.SizeBytes,
            topic.Row.Retention,
            topic.Checkpoints.Count > 0 ? topic.Checkpoints[^1].LastCoveredOffset : 0,
            topic.Consumers.Count
        );

    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not PublishCommand { IdempotencyKey: { } key } publish
            || !_topics.TryGet(publish.TopicName, out var topic)
            || _idempotencyKeys.Find(topic.KeyScope, KeyDigest.Of(key), clusterTimeMs) is not { } keyRecord
            || keyRecord.Fingerprint != PublishFields.Of(publish).ComputeFingerprint()
        )
        {
            return null;
        }

        return CreateReplayedResult(keyRecord, publish.Messages.Count) with
        {
            Replay = ReplaySource.None,
        };
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        foreach (var topic in All)
        {
            parts.Add(new TopicSnapshotPart(topic));
        }
    }

    /// <summary>
    /// Checks the order of snapshot records. Within a topic, records must be sorted by kind. Checkpoints are the
    /// exception. Each one ends with a seal record, which marks it as complete. The parts of the next checkpoint may
    /// follow that record.
    /// </summary>
    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind >= previousKind
        || ((TopicRecordKind)previousKind, (TopicRecordKind)kind)
            is
                (_, TopicRecordKind.Topic)
                or
                (TopicRecordKind.CheckpointSeal, TopicRecordKind.CheckpointPart);

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind == (byte)TopicRecordKind.Topic)
        {
            return TopicRow.Read(ref fields) is var row && !fields.HasFailed && TryLoadTopic(row);
        }

        return _lastLoadedTopic is { } topic
            && (TopicRecordKind)kind switch
            {
                TopicRecordKind.Message => TryLoadMessage(topic, record, ref fields),
                TopicRecordKind.Consumer => ConsumerTable.TryLoad(topic, ref fields),
                TopicRecordKind.SkippedMessage => TryLoadSkippedOffset(topic, ref fields),
                TopicRecordKind.CheckpointPart => TryLoadCheckpointPart(topic, record, ref fields),
                TopicRecordKind.CheckpointSeal => TryLoadCheckpointSeal(
                    topic,
                    fields.ReadUInt64(),
                    (long)fields.ReadUInt64()
                ),
                _ => false,
            };
    }

    private bool TryLoadTopic(TopicRow row)
    {
        var isValid =
            Count < _limits.MaxTopics
            && (_lastLoadedTopic is not { } last || string.CompareOrdinal(last.Row.Name, row.Name) < 0);
        if (isValid)
        {
            _lastLoadedTopic = Add(row);
        }

        return isValid;
    }

    private bool TryLoadMessage(Topic topic, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        fields.ReadBytes(fields.RemainingBytes);
        var offset = StoredMessage.ReadOffsetOrZeroIfInvalid(record);
        var isFirst = topic.Messages.Count == 0;
        if (offset != topic.Messages.NextOffset)
        {
            return false;
        }

        topic.Messages.Add(record);
        if (isFirst)
        {
            UpdateTrimSchedule(topic);
        }

        return true;
    }

    private static bool TryLoadSkippedOffset(Topic topic, ref ByteReader fields)
    {
        var offset = (long)fields.ReadUInt64();
        var owner = fields.RemainingBytes == 0 ? 0 : fields.ReadVarUInt64();
        var isValid =
            !fields.HasFailed
            && offset >= topic.Messages.FirstOffset
            && offset < topic.Messages.NextOffset
            && !topic.IsSkipped(offset);
        if (isValid)
        {
            topic.SkippedMessages.Set(new SkippedMessageRow(offset, owner));
        }

        return isValid;
    }

    private static bool TryLoadCheckpointPart(Topic topic, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        var (uploadId, partIndex) = (fields.ReadUInt64(), fields.ReadUInt32());
        fields.ReadUInt64(); // Skip the ID of the user who uploaded the part.
        fields.ReadBytes(fields.RemainingBytes);
        var isValid =
            !fields.HasFailed
            && partIndex == (topic.UploadingCheckpoint?.PartRecords.Count ?? 0)
            && (topic.UploadingCheckpoint is not { } pendingUpload || pendingUpload.UploadId == uploadId);
        if (isValid)
        {
            topic.AddCheckpointPart(uploadId, record.ToArray());
        }

        return isValid;
    }

    private bool TryLoadCheckpointSeal(Topic topic, ulong uploadId, long offset)
    {
        var isValid =
            topic.UploadingCheckpoint is { } pendingUpload
            && pendingUpload.UploadId == uploadId
            && offset > 0
            && offset <= topic.LastOffset
            && topic.Checkpoints.Count < 2
            && (topic.Checkpoints.Count == 0 || topic.Checkpoints[^1].LastCoveredOffset < offset);
        if (isValid)
        {
            topic.CompleteUpload(offset);
            UpdateTrimSchedule(topic);
        }

        return isValid;
    }
}
