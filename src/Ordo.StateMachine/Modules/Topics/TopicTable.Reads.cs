using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

// What readers ask, and how topics get into an image and out of it.
public sealed partial class TopicTable
{
    /// <summary>The most messages, and about the most bytes, that one read gives.</summary>
    public const int PageMessages = 1000;

    private const int PageBytes = 256 * 1024; // Enough for one efficient write, and little for a reader that pauses.

    private Topic? _lastLoaded;

    /// <summary>
    /// Ties an offset without a topic ID to the topic that has the name now. A read does this before it waits, so that
    /// it notices if the topic is replaced in the meantime.
    /// </summary>
    public TopicPlace Bind(string name, TopicPlace place) =>
        place.Topic == 0 && _topics.TryGet(name, out var topic) ? place with { Topic = topic.Row.Id } : place;

    /// <summary>Reads from a cursor. Returns null if the cursor is exactly at the end of the topic.</summary>
    public TopicPage? Read(string name, TopicPlace place, int limit = PageMessages)
    {
        if (!_topics.TryGet(name, out var topic))
        {
            return new TopicPage(TopicPageKind.Unknown, 0, []);
        }

        var log = topic.Messages;
        place = place.Next == 0 ? place with { Next = log.First } : place;
        var error = Validate(topic, place);
        if (error != CursorError.None)
        {
            var checkpoint = topic.Checkpoints.Count > 0 ? topic.Checkpoints[^1].Offset : 0;
            return new TopicPage(TopicPageKind.HistoryGone, topic.Row.Id, [])
            {
                Next = new TopicPlace(topic.Row.Id, Math.Max(checkpoint + 1, log.First)),
                Checkpoint = checkpoint,
                Error = error,
            };
        }

        if (place.Next == log.Next)
        {
            return null;
        }

        var messages = new List<StoredMessage>();
        var next = place.Next;
        for (
            long bytes = 0;
            next < log.Next && messages.Count < Math.Min(limit, PageMessages) && bytes < PageBytes;
            next++
        )
        {
            var record = log[next];
            bytes += record.Length;
            messages.Add(StoredMessage.Of(record, topic.Skipped.Contains(next)));
        }

        return new TopicPage(TopicPageKind.Messages, topic.Row.Id, messages)
        {
            Next = new TopicPlace(topic.Row.Id, next),
        };
    }

    /// <summary>The newest checkpoint, or that of an offset; null when there is none.</summary>
    public TopicCheckpoint? FindCheckpoint(string name, long offset = 0) =>
        _topics.TryGet(name, out var topic)
        && topic.Checkpoints.FindLast(each => offset == 0 || each.Offset == offset) is { } found
            ? new TopicCheckpoint(topic.Row.Id, found.Offset, [.. found.Parts])
            : null;

    public TopicView? Find(string name) => _topics.TryGet(name, out var topic) ? Shown(topic) : null;

    /// <summary>
    /// Up to <paramref name="limit"/> topics whose names come after <paramref name="after"/>, in ordinal order.
    /// </summary>
    public IReadOnlyList<TopicView> List(string after, int limit) =>
        [.. _topics.After(after).Take(limit).Select(Shown)];

    private static CursorError Validate(Topic topic, TopicPlace place) =>
        place switch
        {
            _ when place.Topic != 0 && place.Topic != topic.Row.Id => CursorError.OtherTopic,
            _ when place.Next < topic.Messages.First => CursorError.Trimmed,
            _ when place.Next > topic.Messages.Next => CursorError.BeyondEnd,
            _ => CursorError.None,
        };

    private static TopicView Shown(Topic topic) =>
        new(
            topic.Row.Name,
            topic.Row.Id,
            topic.Messages.First,
            topic.Last,
            topic.Bytes,
            topic.Row.Limits,
            topic.Checkpoints.Count > 0 ? topic.Checkpoints[^1].Offset : 0,
            new SortedDictionary<string, long>(
                topic.Readers.ToDictionary(each => each.Key, each => each.Value.Next),
                StringComparer.Ordinal
            )
        );

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        Span<byte> bytes = stackalloc byte[RequestKey.MaxLength];
        if (
            command is not PublishCommand { Key: { } key } publish
            || !_topics.TryGet(publish.Topic, out var topic)
            || topic.Keys is not { } keys
            || !keys.TryFind(bytes[..Encoding.ASCII.GetBytes(key, bytes)], timeMs, out var known)
            || known.Read().Request.Packed != digest
        )
        {
            return false;
        }

        result = GivenBefore(known, publish.Messages.Count) with { KeyRepeated = false };
        return true;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        if (Count > 0)
        {
            parts.Add(new TopicsImage([.. _topics.After("").Select(TopicsImage.Row.Of)]));
        }
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        if (kind == RecordKind.Topic)
        {
            return TopicRow.Read(ref fields) is var row && !fields.Failed && TryLoad(row);
        }

        return kind < RecordKind.Topic || _lastLoaded is not { } topic
            ? null
            : kind switch
            {
                RecordKind.Message => TryLoadMessage(topic, record, ref fields),
                RecordKind.TopicKey => TryLoadKey(topic, record, ref fields),
                RecordKind.TopicReader => TryLoadReader(topic, ref fields),
                RecordKind.SkippedMessage => TryLoadSkipped(topic, (long)fields.UInt64()),
                RecordKind.CheckpointPart => TryLoadPart(topic, record, ref fields),
                RecordKind.CheckpointSeal => TryLoadSeal(topic, fields.UInt64(), (long)fields.UInt64()),
                _ => null,
            };
    }

    private bool TryLoad(TopicRow row)
    {
        var fits =
            Count < _limits.MaxTopics
            && (_lastLoaded is not { } last || string.CompareOrdinal(last.Row.Name, row.Name) < 0);
        if (fits)
        {
            _lastLoaded = Add(row);
        }

        return fits;
    }

    private bool TryLoadMessage(Topic topic, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        fields.Raw(fields.Remaining);
        var offset = StoredMessage.CheckedOffset(record);
        var isFirst = topic.Messages.Count == 0;
        if (offset != topic.Messages.Next)
        {
            return false;
        }

        Add(topic, ContentHash.Of(record, topic.Seed));
        topic.Messages.Add(record);
        AddBytes(topic, StoredMessage.OwnerOf(record), record.Length);
        if (isFirst)
        {
            Schedule(topic);
        }

        return true;
    }

    private bool TryLoadKey(Topic topic, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        fields.Raw(fields.Remaining);
        var fits =
            KeyRecord.TryRead(record, out var key)
            && !_keys.IsFull
            && (topic.Keys is not { Count: > 0 } keys || keys.LastExpiryMs <= key.ExpiresMs);
        if (fits)
        {
            _keys.Add(topic.KeysForWriting(), key);
        }

        return fits;
    }

    private bool TryLoadReader(Topic topic, ref ByteReader fields)
    {
        var name = fields.Text();
        var consumer = new Consumer((long)fields.UInt64(), fields.Var());
        var fits =
            !fields.Failed
            && TopicRules.CheckReader(name) is null
            && consumer.Next > 0
            && !topic.Readers.ContainsKey(name);
        if (fits)
        {
            AddConsumer(topic, name, consumer);
        }

        return fits;
    }

    private bool TryLoadSkipped(Topic topic, long offset)
    {
        var fits = offset >= topic.Messages.First && offset < topic.Messages.Next && topic.Skipped.Add(offset);
        if (fits)
        {
            Add(topic, HashOf(topic, offset));
        }

        return fits;
    }

    private bool TryLoadPart(Topic topic, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        var (upload, part) = (fields.UInt64(), fields.UInt32());
        fields.UInt64(); // The owner.
        fields.Raw(fields.Remaining);
        var fits =
            !fields.Failed
            && part == (topic.Upload?.Records.Count ?? 0)
            && (topic.Upload is not { } coming || coming.Upload == upload);
        if (fits)
        {
            AddPart(topic, upload, record.ToArray());
        }

        return fits;
    }

    private bool TryLoadSeal(Topic topic, ulong upload, long offset)
    {
        var fits =
            topic.Upload is { } coming
            && coming.Upload == upload
            && offset > 0
            && offset <= topic.Last
            && topic.Checkpoints.Count < 2
            && (topic.Checkpoints.Count == 0 || topic.Checkpoints[^1].Offset < offset);
        if (fits)
        {
            Seal(topic, topic.Upload!, offset);
            Schedule(topic);
        }

        return fits;
    }
}
