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
            return new TopicPage(TopicPageKind.OffsetOutOfRange, topic.Row.Id, [])
            {
                NextCursor = new TopicCursor(topic.Row.Id, log.FirstOffset),
                CursorError = error,
            };
        }

        if (cursor.NextOffset == log.NextOffset)
        {
            return null;
        }

        var messages = new List<StoredMessage>();
        long bytes = 0;
        foreach (var item in log.Read(cursor.NextOffset, Math.Min(limit, TopicRules.MaxPageMessages)))
        {
            var message = StoredMessage.Of(item);
            messages.Add(message);

            // Headers count again with their overhead, because each of them becomes several objects in the reply.
            bytes += item.Value.Length + MessageHeaders.MeasureEncoded(message.EncodedHeaders.Span).GetValueOrDefault();
            if (bytes >= MaxPageBytes)
            {
                break;
            }
        }

        return new TopicPage(TopicPageKind.Messages, topic.Row.Id, messages)
        {
            NextCursor = new TopicCursor(topic.Row.Id, cursor.NextOffset + messages.Count),
        };
    }

    public bool Contains(string name) => _topics.TryGet(name, out _);

    public TopicDescription? Find(string name) => _topics.TryGet(name, out var topic) ? Describe(topic) : null;

    public IReadOnlyList<TopicDescription> List(string after, int limit) => [.. EnumerateAfter(after).Take(limit)];

    public IEnumerable<TopicDescription> EnumerateAfter(string after) =>
        _topics.EnumerateAfter(after).Where(static topic => !topic.Row.IsAuditLog).Select(Describe);

    private static TopicDescription Describe(Topic topic) =>
        new(
            topic.Row.Name,
            topic.Row.Id,
            topic.Messages.FirstOffset,
            topic.LastOffset,
            topic.Messages.SizeBytes,
            topic.Row.Retention,
            topic.Consumers.Count,
            topic.Row.KeyRetentionMs
        );

    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not PublishCommand { IdempotencyKey: { } key } publish
            || !_topics.TryGet(publish.TopicName, out var topic)
            || _idempotencyKeys.Find(topic.KeyScope, KeyDigest.Of(key), clusterTimeMs) is not { } keyRecord
            || !PublishFields.Of(publish).IsRetry(keyRecord, services)
        )
        {
            return null;
        }

        return CreateStoredResult(keyRecord, publish.Messages.Count);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        foreach (var topic in All)
        {
            parts.Add(new TopicSnapshotPart(topic));
        }
    }

    /// <summary>Within a topic, records are sorted by kind. Its one message log comes first.</summary>
    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        (TopicRecordKind)kind switch
        {
            TopicRecordKind.Topic => true,
            TopicRecordKind.MessageLog => previousKind == (byte)TopicRecordKind.Topic,
            _ => kind >= previousKind,
        };

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        if (kind == (byte)TopicRecordKind.Topic)
        {
            return TopicRow.Read(ref fields) is var row && !fields.HasFailed && TryLoadTopic(row);
        }

        return _lastLoadedTopic is { } topic
            && (TopicRecordKind)kind switch
            {
                TopicRecordKind.MessageLog => TryLoadMessageLog(topic, MessageLogRow.Read(ref fields)),
                TopicRecordKind.Consumer => ConsumerTable.TryLoad(topic, ref fields),
                _ => false,
            };
    }

    public override void FinishLoading()
    {
        foreach (var topic in All)
        {
            ScheduleExpiry(topic);
        }
    }

    private bool TryLoadTopic(TopicRow row)
    {
        var isValid =
            (Count < _limits.MaxTopics || row.IsAuditLog)
            && (_lastLoadedTopic is not { } last || string.CompareOrdinal(last.Row.Name, row.Name) < 0);
        if (isValid)
        {
            _lastLoadedTopic = Add(row);
        }

        return isValid;
    }

    private static bool TryLoadMessageLog(Topic topic, MessageLogRow row)
    {
        topic.Messages.Update(row);
        return row.IsValid;
    }
}
