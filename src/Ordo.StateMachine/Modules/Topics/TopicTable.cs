using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>All topics, and what each command does to them. What readers ask stands in the other half.</summary>
public sealed partial class TopicTable : IStateFeature
{
    /// <summary>
    /// Checkpoints may exceed the quota by this much. A checkpoint allows messages to be trimmed, so it must still fit
    /// when messages use the whole quota.
    /// </summary>
    private const int CheckpointExtraPercent = 25;

    private readonly Names<Topic> _topics = new();
    private readonly SortedSet<Due> _aging = []; // Topics whose first message goes by its age, the next one first.
    private readonly SortedSet<string> _covered = new(StringComparer.Ordinal); // Topics whose first message may go to make room.
    private readonly ByteWriter _scratch = new();
    private readonly ContentHash _content;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly KeyStore _keys;
    private readonly HashSet<string> _changed;

    internal TopicTable(
        ContentHash content,
        StateLimits limits,
        QuotaTable quotas,
        KeyStore keys,
        HashSet<string> changed
    ) => (_content, _limits, _quotas, _keys, _changed) = (content, limits, quotas, keys, changed);

    public int Count => _topics.Count;

    /// <summary>What all topics take, in bytes.</summary>
    public long Bytes => _quotas.UsageOf(Resource.Messages).Bytes;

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
        var clockMs = command.Head.ClockMs.GetValueOrDefault();
        if (command.Kind == CommandKind.Publish)
        {
            var digest = request.Key.IsEmpty ? 0 : Answer.DigestOf(command.Body);
            return Publish(request, digest, clockMs, now);
        }

        if (command.Kind == CommandKind.SetTopic)
        {
            return Set(request, clockMs, now);
        }

        if (_topics.Find(request.Name) is not { } topic || (request.Id != 0 && request.Id != topic.Row.Id))
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        return command.Kind switch
        {
            CommandKind.RemoveTopic => CommandResult.Of(Remove(topic)),
            CommandKind.MoveReader => Move(topic, request, now),
            CommandKind.SkipMessage => CommandResult.Of(Skip(topic, request.Offset)),
            CommandKind.CheckpointPart => AddPart(topic, request, now),
            _ => CommandResult.Of(Seal(topic, request, now.TimeMs)),
        };
    }

    /// <summary>
    /// Gives each topic a new ID, so that cursors from before a restore are rejected.
    /// </summary>
    /// <param name="position">The first of as many unused log positions as there are topics.</param>
    /// <param name="clockMs">The time of the restore, in Unix milliseconds.</param>
    internal void Renew(ulong position, long clockMs)
    {
        foreach (var topic in _topics.After(""))
        {
            _content.Replace(ref topic.Row, topic.Row with { Id = TopicIds.Of(position++, clockMs) });
        }
    }

    /// <summary>Appends messages, or tells what the key got before. Refusals come first.</summary>
    private CommandResult Publish(in TopicRequest request, ulong digest, long clockMs, Moment now)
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

        var full = _keys.CheckQuota(request.Key, now)
            ?? (topic is null ? CheckTopicQuota(request.Name.Length, now) : null)
            ?? ReserveForMessages(topic, request, now);
        if (full is { } rejection)
        {
            return rejection;
        }

        topic ??= AddNew(Encoding.ASCII.GetString(request.Name), limits: default, clockMs, now);
        var first = topic.Messages.Next;
        Append(topic, request, clockMs, now);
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
            KeyExpiresMs = Keep(topic, request.Key, digest, first, now),
        };
    }

    private CommandResult? CheckTopicQuota(int nameLength, Moment now) =>
        _quotas.Check(Resource.Topics, now.User, Footprint.Topic(nameLength));

    private void Append(Topic topic, in TopicRequest request, long clockMs, Moment now)
    {
        var reader = new ByteReader(request.Content);
        var before = topic.Messages.Bytes;
        for (var left = request.Count; left > 0; left--)
        {
            TopicRequest.ReadMessage(ref reader, out var type, out var data);
            _scratch.Clear();
            StoredMessage.Write(_scratch, topic.Messages.Next, clockMs, now.TimeMs, now.Owner, type, data);
            Add(topic, ContentHash.Of(_scratch.Written, topic.Seed));
            topic.Messages.Add(_scratch.Written);
        }

        AddBytes(topic, now.Owner, topic.Messages.Bytes - before);
        _changed.Add(topic.Row.Name);
    }

    /// <summary>
    /// Creates a topic, finds it created just so, or gives it other limits, which may let messages go at once.
    /// </summary>
    private CommandResult Set(in TopicRequest request, long clockMs, Moment now)
    {
        var name = Encoding.ASCII.GetString(request.Name);
        if (request.Flag && !now.IsAdminOf(name))
        {
            return CommandResult.Of(CommandStatus.Forbidden);
        }

        if (_topics.Find(request.Name) is not { } topic)
        {
            return request.Flag ? CommandResult.Of(CommandStatus.NotFound) : Create(name, request.Limits, clockMs, now);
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

    private CommandResult Create(string name, TopicLimits limits, long clockMs, Moment now)
    {
        // The write permission is enough for the topic of a replica. That topic trims only what a checkpoint covers,
        // and a writer can already create topics by publishing, and save checkpoints.
        if (!limits.OnlyCovered && !now.IsAdminOf(name))
        {
            return CommandResult.Of(CommandStatus.Forbidden);
        }

        if (CheckTopicQuota(name.Length, now) is { } full)
        {
            return full;
        }

        AddNew(name, limits, clockMs, now);
        return CommandResult.Of(CommandStatus.Ok);
    }

    private CommandStatus Remove(Topic topic)
    {
        if (topic.Keys is { } keys)
        {
            _keys.Drop(keys);
        }

        _content.Remove(topic.Row);
        _content.Remove(topic.Content);
        _quotas.Refund(Resource.Topics, topic.Row.Owner, Footprint.Topic(topic.Row.Name.Length));
        foreach (var checkpoint in topic.Checkpoints.Append(topic.Upload).OfType<Checkpoint>())
        {
            Refund(topic, checkpoint);
        }

        foreach (var (owner, bytes) in topic.BytesByOwner)
        {
            _quotas.Refund(Resource.Messages, owner, Footprint.Messages(bytes));
        }

        foreach (var (name, consumer) in topic.Readers)
        {
            _quotas.Refund(Resource.Consumers, consumer.Owner, Footprint.Consumer(name.Length));
        }

        _covered.Remove(topic.Row.Name);
        if (topic.Due is { } due)
        {
            _aging.Remove(due);
        }

        _topics.Remove(topic.Row.Name);
        _changed.Add(topic.Row.Name);
        return CommandStatus.Ok;
    }

    /// <summary>Creates a consumer, moves its cursor, or removes it if the offset is 0.</summary>
    private CommandResult Move(Topic topic, in TopicRequest request, Moment now)
    {
        if (request.Offset > topic.Messages.Next)
        {
            return CommandResult.Of(CommandStatus.NoMessage); // The consumer would skip messages that are not published yet.
        }

        var name = Encoding.ASCII.GetString(request.Reader);
        if (!topic.Readers.TryGetValue(name, out var consumer))
        {
            if (request.Offset == 0)
            {
                return CommandResult.Of(CommandStatus.NoMessage);
            }

            if (_quotas.Check(Resource.Consumers, now.User, Footprint.Consumer(name.Length)) is { } full)
            {
                return full;
            }

            AddConsumer(topic, name, new Consumer(request.Offset, now.Owner));
            return CommandResult.Of(CommandStatus.Ok);
        }

        if (!request.Flag && request.Offset <= consumer.Next && request.Offset > 0)
        {
            return CommandResult.Of(CommandStatus.Ok); // An acknowledgment that arrived late.
        }

        topic.Readers.Remove(name);
        Remove(topic, HashOf(topic, name, consumer));
        _quotas.Refund(Resource.Consumers, consumer.Owner, Footprint.Consumer(name.Length));
        if (request.Offset > 0)
        {
            AddConsumer(topic, name, consumer with { Next = request.Offset });
        }

        return CommandResult.Of(CommandStatus.Ok);
    }

    private void AddConsumer(Topic topic, string name, Consumer consumer)
    {
        topic.Readers.Add(name, consumer);
        Add(topic, HashOf(topic, name, consumer));
        _quotas.Charge(Resource.Consumers, consumer.Owner, Footprint.Consumer(name.Length));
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

    private CommandResult AddPart(Topic topic, in TopicRequest request, Moment now)
    {
        var coming = request.Count == 0 ? null : topic.Upload;
        if (request.Count > 0 && (coming?.Upload != request.Upload || coming.Records.Count != request.Count))
        {
            return CommandResult.Of(CommandStatus.CheckpointLost);
        }

        long bytes = Checkpoint.HeadBytes + request.Content.Length;
        if ((coming?.Bytes ?? 0) + bytes > TopicRules.MaxCheckpointBytes + TopicRules.MaxPartBytes)
        {
            return CommandResult.Of(CommandStatus.MessagesFull);
        }

        if (
            _quotas.Check(Resource.Topics, now.User, Footprint.CheckpointPart, CheckpointExtraPercent) is
            { } tooManyParts
        )
        {
            return tooManyParts;
        }

        if (coming is null && topic.Upload is { } abandoned)
        {
            // Part 0 replaces the unfinished upload, which frees the parts that this user sent.
            bytes -= abandoned.Records.Where(part => Checkpoint.OwnerOf(part) == now.Owner).Sum(part => part.Length);
        }

        // Trimming covered messages comes first. Only what still does not fit may exceed the quota.
        if (
            Reserve(topic, bytes, now) is not null
            && _quotas.Check(Resource.Messages, now.User, Footprint.Messages(bytes), CheckpointExtraPercent) is { } full
        )
        {
            return full;
        }

        if (coming is null)
        {
            DropUpload(topic);
        }

        var record = Checkpoint.RecordOf(_scratch, request.Upload, request.Count, now.Owner, request.Content);
        AddPart(topic, request.Upload, record);
        return CommandResult.Of(CommandStatus.Ok);
    }

    private void AddPart(Topic topic, ulong upload, byte[] record)
    {
        topic.Upload ??= new Checkpoint(upload, Offset: 0);
        Add(topic, topic.Upload.Add(record, topic.Seed));
        AddBytes(topic, Checkpoint.OwnerOf(record), record.Length);
        _quotas.Charge(Resource.Topics, Checkpoint.OwnerOf(record), Footprint.CheckpointPart);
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
            Refund(topic, oldest);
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
            Refund(topic, upload);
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

    /// <summary>Checks that new messages fit the quota. What retention would trim for them counts as free.</summary>
    /// <returns>The result that rejects the command, or null if the messages fit.</returns>
    private CommandResult? ReserveForMessages(Topic? topic, in TopicRequest request, Moment now)
    {
        long bytes = request.Content.Length + (request.Count * StoredMessage.MaxHeadBytes);
        if (topic is null)
        {
            return Reserve(topic, bytes, now);
        }

        var (excess, freed) = Excess(topic, request.Count, request.Content.Length, now.TimeMs);
        if (topic.Checkpoints.Count > 0)
        {
            LetGo(topic, excess); // A checkpoint covers them, so they may be trimmed even if the command is rejected.
            return Reserve(topic, bytes, now);
        }

        // Trimming another user's messages frees the cluster's quota, but not this user's share.
        var ownBytes = bytes - BytesOwnedBy(now.Owner, topic, excess);
        if (_quotas.CheckUser(Resource.Messages, now.User, Footprint.Messages(ownBytes)) is { } full)
        {
            return full;
        }

        return Reserve(topic, bytes - freed, now with { User = null });
    }

    /// <summary>Returns the bytes that an owner has among the oldest messages of a topic.</summary>
    private static long BytesOwnedBy(ulong owner, Topic topic, int messageCount)
    {
        long bytes = 0;
        for (var offset = topic.Messages.First; offset < topic.Messages.First + messageCount; offset++)
        {
            var record = topic.Messages[offset].Span;
            bytes += StoredMessage.OwnerOf(record) == owner ? record.Length : 0;
        }

        return bytes;
    }

    /// <summary>Trims messages that a checkpoint covers until more bytes fit the quota.</summary>
    /// <remarks>
    /// This topic is trimmed first. For a user's share, only that user's own messages in this topic are trimmed.
    /// </remarks>
    /// <returns>The result that rejects the command, or null if the bytes fit.</returns>
    private CommandResult? Reserve(Topic? topic, long bytes, Moment now)
    {
        while (_quotas.Check(Resource.Messages, now.User, Footprint.Messages(bytes)) is { } full)
        {
            var isCovered = topic is not null && _covered.Contains(topic.Row.Name);
            if (isCovered && (!full.IsUserQuota || BytesOwnedBy(now.Owner, topic!, messageCount: 1) > 0))
            {
                LetGo(topic!, 1);
            }
            else if (!full.IsUserQuota && _covered.Min is { } name && _topics.TryGet(name, out var other))
            {
                LetGo(other, 1);
            }
            else
            {
                return full;
            }
        }

        return null;
    }

    /// <summary>Accounts for messages or checkpoint parts that were added, or removed if negative.</summary>
    private void AddBytes(Topic topic, ulong owner, long bytes)
    {
        _quotas.Charge(Resource.Messages, owner, Footprint.Messages(bytes));
        if ((CollectionsMarshal.GetValueRefOrAddDefault(topic.BytesByOwner, owner, out _) += bytes) == 0)
        {
            topic.BytesByOwner.Remove(owner);
        }
    }

    private void Refund(Topic topic, Checkpoint checkpoint)
    {
        foreach (var part in checkpoint.Records)
        {
            AddBytes(topic, Checkpoint.OwnerOf(part), -part.Length);
            _quotas.Refund(Resource.Topics, Checkpoint.OwnerOf(part), Footprint.CheckpointPart);
        }
    }

    private void LetGo(Topic topic, int count)
    {
        var log = topic.Messages;
        for (var left = count; left > 0; left--)
        {
            var record = log[log.First].Span;
            Remove(topic, ContentHash.Of(record, topic.Seed));
            AddBytes(topic, StoredMessage.OwnerOf(record), -record.Length);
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

    private Topic AddNew(string name, TopicLimits limits, long clockMs, Moment now) =>
        Add(new TopicRow(name, TopicIds.Of(now.Position, clockMs), First: 1, limits, now.Owner));

    private Topic Add(TopicRow row)
    {
        var topic = new Topic(row);
        _topics.Add(row.Name, topic);
        _content.Add(row);
        _quotas.Charge(Resource.Topics, row.Owner, Footprint.Topic(row.Name.Length));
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
    private long Keep(Topic topic, ReadOnlySpan<byte> key, ulong digest, long first, Moment now)
    {
        if (key.IsEmpty)
        {
            return 0;
        }

        var expiresMs = now.TimeMs + RequestKey.DefaultRetentionMs;
        _keys.Add(
            topic.KeysForWriting(),
            KeyRecord.Create(_scratch, RecordKind.TopicKey, key, new KeyedRequest(digest), first, expiresMs, now.Owner)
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

    private ulong HashOf(Topic topic, string name, Consumer consumer)
    {
        TopicsImage.WriteReader(_scratch, name, consumer);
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
