using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>All topics, and what each command does to them. What readers ask stands in the other half.</summary>
public sealed partial class TopicTable : IStateFeature
{
    private readonly Names<Topic> _topics = new();
    private readonly SortedSet<Due> _aging = []; // Topics whose first message goes by its age, the next one first.
    private readonly SortedSet<string> _covered = new(StringComparer.Ordinal); // Topics whose first message may go to make room.
    private readonly ByteWriter _scratch = new();
    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly KeyStore _keys;
    private readonly HashSet<string> _changed;

    internal TopicTable(ContentHash content, StateLimits limits, KeyStore keys, HashSet<string> changed) =>
        (_content, _limits, _keys, _changed) = (content, limits, keys, changed);

    public int Count => _topics.Count;

    /// <summary>What all topics take, in bytes.</summary>
    public long Bytes { get; private set; }

    void IStateFeature.Sweep(long timeMs)
    {
        for (
            var left = _limits.MessagesSweptPerCommand;
            left > 0 && _aging.Count > 0 && _aging.Min.TimeMs <= timeMs;
            left--
        )
        {
            _topics.TryGet(_aging.Min.Name, out var topic);
            LetGo(topic!, 1);
        }
    }

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var request = TopicRequest.Read(command.Kind, ref fields);
        var taken = command.Head.Taken.GetValueOrDefault();
        if (command.Kind == CommandKind.Publish)
        {
            return Publish(request, request.Key.IsEmpty ? 0 : Answer.DigestOf(command.Body), taken, now);
        }

        if (command.Kind == CommandKind.SetTopic)
        {
            return Set(request, now);
        }

        return _topics.Find(request.Name) is not { } topic || (request.Id != 0 && request.Id != topic.Row.Id)
            ? CommandResult.Of(CommandStatus.NotFound)
            : CommandResult.Of(
                command.Kind switch
                {
                    CommandKind.RemoveTopic => Remove(topic),
                    CommandKind.MoveReader => Move(topic, request),
                    CommandKind.SkipMessage => Skip(topic, request.Offset),
                    CommandKind.CheckpointPart => AddPart(topic, request, taken.TopicRoom),
                    _ => Seal(topic, request, now.TimeMs),
                }
            );
    }

    /// <summary>
    /// Gives each topic another id, from this one on: who followed it before a restore hears that its history is gone.
    /// </summary>
    internal void Renew(ulong id)
    {
        foreach (var topic in _topics.After(""))
        {
            _content.Replace(ref topic.Row, topic.Row with { Id = id++ });
        }
    }

    /// <summary>Appends messages, or tells what the key got before. Refusals come first.</summary>
    private CommandResult Publish(in TopicRequest request, ulong digest, Taken taken, Moment now)
    {
        var topic = _topics.Find(request.Name);
        if (topic?.Keys is { } keys && !request.Key.IsEmpty && keys.TryFind(request.Key, now.TimeMs, out var known))
        {
            return known.Read().Request.Packed == digest
                ? GivenBefore(known, request.Count)
                : CommandResult.Of(CommandStatus.KeyReused) with
                {
                    KeyExpiresMs = known.ExpiresMs,
                };
        }

        if (topic is null && !request.Flag)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        if (!request.Key.IsEmpty && _keys.IsFull)
        {
            return CommandResult.Of(CommandStatus.KeysFull);
        }

        if ((topic is null && Count >= _limits.MaxTopics) || !MakeRoom(topic, request, taken.TopicRoom, now.TimeMs))
        {
            return CommandResult.Of(CommandStatus.TopicsFull);
        }

        topic ??= Add(new TopicRow(Encoding.ASCII.GetString(request.Name), now.Position, First: 1, default));
        var first = topic.Messages.Next;
        Append(topic, request, taken.ClockMs, now.TimeMs);
        var excess = Excess(topic, 0, 0, now.TimeMs).Messages;
        if (excess > 0 || topic.Messages.Count == request.Count)
        {
            LetGo(topic, excess); // Otherwise the first message is the one that it was.
        }

        return new CommandResult
        {
            Status = CommandStatus.Ok,
            First = first,
            Last = topic.Last,
            Step = 1,
            KeyExpiresMs = Keep(topic, request.Key, digest, first, now.TimeMs),
        };
    }

    private void Append(Topic topic, in TopicRequest request, long clockMs, long timeMs)
    {
        var reader = new ByteReader(request.Content);
        var before = topic.Messages.Bytes;
        for (var left = request.Count; left > 0; left--)
        {
            TopicRequest.ReadMessage(ref reader, out var type, out var data);
            _scratch.Clear();
            StoredMessage.Write(_scratch, topic.Messages.Next, clockMs, timeMs, type, data);
            Add(topic, ContentHash.Of(_scratch.Written, topic.Seed));
            topic.Messages.Add(_scratch.Written);
        }

        Bytes += topic.Messages.Bytes - before;
        _changed.Add(topic.Row.Name);
    }

    /// <summary>
    /// Creates a topic, finds it created just so, or gives it other limits, which may let messages go at once.
    /// </summary>
    private CommandResult Set(in TopicRequest request, Moment now)
    {
        if (_topics.Find(request.Name) is not { } topic)
        {
            if (request.Flag || Count >= _limits.MaxTopics)
            {
                return CommandResult.Of(request.Flag ? CommandStatus.NotFound : CommandStatus.TopicsFull);
            }

            Add(new TopicRow(Encoding.ASCII.GetString(request.Name), now.Position, First: 1, request.Limits));
            return CommandResult.Of(CommandStatus.Ok);
        }

        if (!request.Flag)
        {
            return CommandResult.Of(topic.Row.Limits == request.Limits ? CommandStatus.Ok : CommandStatus.Differs) with
            {
                Existed = true,
            };
        }

        _content.Replace(ref topic.Row, topic.Row with { Limits = request.Limits });
        LetGo(topic, Excess(topic, 0, 0, now.TimeMs).Messages);
        return CommandResult.Of(CommandStatus.Ok) with { Existed = true };
    }

    private CommandStatus Remove(Topic topic)
    {
        if (topic.Keys is { } keys)
        {
            _keys.Drop(keys);
        }

        _content.Remove(topic.Row);
        _content.Remove(topic.Content);
        Bytes -= topic.Bytes;
        _covered.Remove(topic.Row.Name);
        if (topic.Due is { } due)
        {
            _aging.Remove(due);
        }

        _topics.Remove(topic.Row.Name);
        _changed.Add(topic.Row.Name);
        return CommandStatus.Ok;
    }

    private CommandStatus Move(Topic topic, in TopicRequest request)
    {
        if (request.Offset > topic.Messages.Next)
        {
            return CommandStatus.NoMessage; // The consumer would skip messages that are not published yet.
        }

        var name = Encoding.ASCII.GetString(request.Reader);
        var isKnown = topic.Readers.TryGetValue(name, out var next);
        if (
            !isKnown && (request.Offset == 0 || _topics.All.Sum(static each => each.Readers.Count) >= _limits.MaxTopics)
        )
        {
            return request.Offset == 0 ? CommandStatus.NoMessage : CommandStatus.TopicsFull;
        }

        if (isKnown && !request.Flag && request.Offset <= next && request.Offset > 0)
        {
            return CommandStatus.Ok; // A confirmation that came late.
        }

        if (isKnown)
        {
            topic.Readers.Remove(name);
            Remove(topic, HashOf(topic, name, next));
        }

        if (request.Offset > 0)
        {
            topic.Readers.Add(name, request.Offset);
            Add(topic, HashOf(topic, name, request.Offset));
        }

        return CommandStatus.Ok;
    }

    private CommandStatus Skip(Topic topic, long offset)
    {
        if (offset < topic.Messages.First || offset >= topic.Messages.Next)
        {
            return CommandStatus.NoMessage;
        }

        if (topic.Checkpoints.Count > 0 && offset <= topic.Checkpoints[^1].Offset)
        {
            return topic.Skipped.Contains(offset) ? CommandStatus.Ok : CommandStatus.CheckpointOld; // A replica has applied it.
        }

        if (topic.Skipped.Add(offset))
        {
            Add(topic, HashOf(topic, offset));
            _changed.Add(topic.Row.Name);
        }

        return CommandStatus.Ok;
    }

    private CommandStatus AddPart(Topic topic, in TopicRequest request, long room)
    {
        var coming = request.Count == 0 ? null : topic.Upload;
        if (request.Count > 0 && (coming?.Upload != request.Upload || coming.Records.Count != request.Count))
        {
            return CommandStatus.CheckpointLost;
        }

        var bytes = Checkpoint.HeadBytes + request.Content.Length;
        var freed = coming is null && topic.Upload is { } before ? before.Bytes : 0;
        var reserve = room / 4; // For checkpoints alone: one lets messages go, and must find room when they have taken all of it.
        if (
            (coming?.Bytes ?? 0) + bytes > TopicRules.MaxCheckpointBytes + TopicRules.MaxPartBytes
            || !(MakeRoom(topic, bytes - freed, room) || MakeRoom(topic, bytes - freed, room + reserve))
        )
        {
            return CommandStatus.TopicsFull;
        }

        if (coming is null)
        {
            DropUpload(topic);
        }

        AddPart(topic, request.Upload, Checkpoint.RecordOf(_scratch, request.Upload, request.Count, request.Content));
        return CommandStatus.Ok;
    }

    private void AddPart(Topic topic, ulong upload, byte[] record)
    {
        topic.Upload ??= new Checkpoint(upload, Offset: 0);
        Add(topic, topic.Upload.Add(record, topic.Seed));
        Bytes += record.Length;
    }

    private CommandStatus Seal(Topic topic, in TopicRequest request, long timeMs)
    {
        if (topic.Upload is not { } upload || upload.Upload != request.Upload || upload.Records.Count != request.Count)
        {
            return CommandStatus.CheckpointLost;
        }

        if (request.Offset > topic.Last)
        {
            return CommandStatus.NoMessage;
        }

        if (topic.Checkpoints.Count > 0 && request.Offset <= topic.Checkpoints[^1].Offset)
        {
            DropUpload(topic);
            return request.Offset == topic.Checkpoints[^1].Offset ? CommandStatus.Ok : CommandStatus.CheckpointOld; // The same one, sent again.
        }

        if (request.Offset < topic.Messages.First - 1)
        {
            return CommandStatus.NoMessage; // Whoever started from it would miss the messages that went behind it.
        }

        Seal(topic, upload, request.Offset);
        if (topic.Checkpoints.Count > 2)
        {
            var oldest = topic.Checkpoints[0];
            topic.Checkpoints.RemoveAt(0);
            Remove(topic, oldest.Content + HashOf(topic, oldest));
            Bytes -= oldest.Bytes;
        }

        LetGo(topic, Excess(topic, 0, 0, timeMs).Messages);
        return CommandStatus.Ok;
    }

    private void Seal(Topic topic, Checkpoint upload, long offset)
    {
        var @sealed = upload with { Offset = offset };
        topic.Checkpoints.Add(@sealed);
        topic.Upload = null;
        Add(topic, HashOf(topic, @sealed));
    }

    private void DropUpload(Topic topic)
    {
        if (topic.Upload is { } upload)
        {
            Remove(topic, upload.Content);
            Bytes -= upload.Bytes;
            topic.Upload = null;
        }
    }

    /// <summary>
    /// How many of the first messages the topic's limits let go when so much is added; the newest one stays.
    /// </summary>
    private static (int Messages, long Bytes) Excess(Topic topic, int added, long addedBytes, long timeMs)
    {
        var (log, limits) = (topic.Messages, topic.Row.Limits);
        if (limits is { MaxMessages: 0, MaxBytes: 0, MaxAgeMs: 0 })
        {
            return default;
        }

        var (count, bytes) = (0, 0L);
        while (count < log.Count && log.First + count <= topic.MayGoUpTo)
        {
            var record = log[log.First + count].Span;
            var left = log.Count - count + added;
            var isTooMuch =
                left > 1
                && (
                    (limits.MaxMessages > 0 && left > limits.MaxMessages)
                    || (limits.MaxBytes > 0 && log.Bytes - bytes + addedBytes > limits.MaxBytes)
                );
            if (!isTooMuch && (limits.MaxAgeMs == 0 || StoredMessage.TimeOf(record) + limits.MaxAgeMs > timeMs))
            {
                break;
            }

            bytes += record.Length;
            count++;
        }

        return (count, bytes);
    }

    /// <summary>Sees that there is room for a publication. What the limits let go for it counts as gone.</summary>
    private bool MakeRoom(Topic? topic, in TopicRequest request, long room, long timeMs)
    {
        var (messages, freed) = topic is null ? default : Excess(topic, request.Count, request.Content.Length, timeMs);
        if (topic?.Checkpoints.Count > 0)
        {
            LetGo(topic, messages); // A checkpoint covers them, so that they may go even if there is no room then.
            freed = 0;
        }

        return MakeRoom(topic, request.Content.Length + (request.Count * StoredMessage.MaxHeadBytes) - freed, room);
    }

    /// <summary>
    /// Sees that there is room for more bytes. For it messages go that a checkpoint covers, those of this topic first.
    /// </summary>
    private bool MakeRoom(Topic? topic, long bytes, long room)
    {
        while (Bytes + bytes > room && _covered.Min is { } first)
        {
            _topics.TryGet(
                topic is not null && _covered.Contains(topic.Row.Name) ? topic.Row.Name : first,
                out var next
            );
            LetGo(next!, 1);
        }

        return Bytes + bytes <= room;
    }

    private void LetGo(Topic topic, int count)
    {
        var log = topic.Messages;
        for (var left = count; left > 0; left--)
        {
            var record = log[log.First].Span;
            Remove(topic, ContentHash.Of(record, topic.Seed));
            Bytes -= record.Length;
            if (topic.Skipped.Remove(log.First))
            {
                Remove(topic, HashOf(topic, log.First));
            }

            log.RemoveFirst();
        }

        if (count > 0)
        {
            _content.Replace(ref topic.Row, topic.Row with { First = log.First });
        }

        Schedule(topic);
    }

    /// <summary>
    /// Notes when the first message of a topic goes by its age, if one does, and whether it may go to make room.
    /// </summary>
    private void Schedule(Topic topic)
    {
        var (log, maxAgeMs) = (topic.Messages, topic.Row.Limits.MaxAgeMs);
        var mayGo = log.Count > 0 && log.First <= topic.MayGoUpTo;
        _ = mayGo && topic.Checkpoints.Count > 0 ? _covered.Add(topic.Row.Name) : _covered.Remove(topic.Row.Name);
        Due? due =
            mayGo && maxAgeMs > 0
                ? new Due(StoredMessage.TimeOf(log[log.First].Span) + maxAgeMs, topic.Row.Name)
                : null;
        if (due == topic.Due)
        {
            return;
        }

        if (topic.Due is { } before)
        {
            _aging.Remove(before);
        }

        if (due is { } next)
        {
            _aging.Add(next);
        }

        topic.Due = due;
    }

    private Topic Add(TopicRow row)
    {
        var topic = new Topic(row);
        _topics.Add(row.Name, topic);
        _content.Add(row);
        topic.Messages.StartAt(row.First);
        _changed.Add(row.Name);
        return topic;
    }

    private void Add(Topic topic, ulong hashes)
    {
        _content.Add(hashes);
        topic.Content += hashes;
    }

    private void Remove(Topic topic, ulong hashes)
    {
        _content.Remove(hashes);
        topic.Content -= hashes;
    }

    /// <summary>Keeps a key for as long as sequences do by default; 0 when there is none.</summary>
    private long Keep(Topic topic, ReadOnlySpan<byte> key, ulong digest, long first, long timeMs)
    {
        if (key.IsEmpty)
        {
            return 0;
        }

        var expiresMs = timeMs + RequestKey.DefaultRetentionMs;
        _keys.Add(
            topic.KeysForWriting(),
            KeyRecord.Create(_scratch, RecordKind.TopicKey, key, new KeyedRequest(digest), first, expiresMs)
        );
        return expiresMs;
    }

    private static CommandResult GivenBefore(KeyRecord known, int count)
    {
        var (_, first, expiresMs) = known.Read();
        return new CommandResult
        {
            Status = CommandStatus.Ok,
            First = first,
            Last = first + count - 1,
            Step = 1,
            KeyExpiresMs = expiresMs,
            KeyRepeated = true,
        };
    }

    private ulong HashOf(Topic topic, string reader, long next)
    {
        TopicsImage.WriteReader(_scratch, reader, next);
        return ContentHash.Of(_scratch.Written, topic.Seed);
    }

    private ulong HashOf(Topic topic, long skipped)
    {
        TopicsImage.WriteSkipped(_scratch, skipped);
        return ContentHash.Of(_scratch.Written, topic.Seed);
    }

    private ulong HashOf(Topic topic, Checkpoint checkpoint)
    {
        TopicsImage.WriteSeal(_scratch, checkpoint);
        return ContentHash.Of(_scratch.Written, topic.Seed);
    }
}
