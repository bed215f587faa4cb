using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>All topics, and what each command does to them. What readers ask stands in the other half.</summary>
public sealed partial class TopicTable : IStateMachineModule
{
    /// <summary>
    /// Checkpoints may exceed the quota by this much. A checkpoint allows messages to be trimmed, so it must still fit
    /// when messages use the whole quota.
    /// </summary>
    private const int CheckpointQuotaOveragePercent = 25;

    private readonly SortedNameMap<Topic> _topics = new();
    private readonly SortedSet<ExpiryQueueEntry> _messageExpiryQueue = []; // Topics whose first message goes by its age, the next one first.
    private readonly SortedSet<string> _trimmableTopicNames = new(StringComparer.Ordinal); // Topics whose first message may go to make room.
    private readonly ByteWriter _scratch = new();
    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys;
    private readonly HashSet<string> _changedTopicNames;

    internal TopicTable(
        IncrementalStateHash contentHash,
        StateLimits limits,
        QuotaTable quotas,
        IdempotencyKeyStore keys,
        HashSet<string> changedTopics
    ) =>
        (_contentHash, _limits, _quotas, _idempotencyKeys, _changedTopicNames) = (
            contentHash,
            limits,
            quotas,
            keys,
            changedTopics
        );

    public int Count => _topics.Count;

    /// <summary>What all topics take, in bytes.</summary>
    public long TotalSizeBytes => _quotas.GetUsage(QuotaResource.Messages).MemoryBytes;

    void IStateMachineModule.RemoveExpired(long timeMs)
    {
        for (
            var remaining = _limits.MaxMessagesExpiredPerCommand;
            remaining > 0 && _messageExpiryQueue.Count > 0 && _messageExpiryQueue.Min.ExpiresAtMs <= timeMs;
            remaining--
        )
        {
            _topics.TryGet(_messageExpiryQueue.Min.ScopeName, out var topic);
            TrimMessages(topic!, 1);
        }
    }

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        var request = TopicCommandFields.Read(command.Kind, ref fields);
        var wallClockMs = command.Header.WallClockMs.GetValueOrDefault();
        if (command.Kind == CommandKind.Publish)
        {
            var digest = request.IdempotencyKey.IsEmpty ? 0 : StoredResponse.ComputeRequestDigest(command.Body);
            return Publish(request, digest, wallClockMs, context);
        }

        if (command.Kind == CommandKind.SetTopic)
        {
            return CreateOrUpdate(request, wallClockMs, context);
        }

        if (
            _topics.Find(request.TopicName) is not { } topic
            || (request.TopicId != 0 && request.TopicId != topic.Row.Id)
        )
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        return command.Kind switch
        {
            CommandKind.RemoveTopic => CommandResult.FromStatus(Remove(topic)),
            CommandKind.SetConsumerOffset => SetConsumerOffset(topic, request, context),
            CommandKind.SkipMessage => CommandResult.FromStatus(SkipMessage(topic, request.MessageOffset)),
            CommandKind.CheckpointPart => AddCheckpointPart(topic, request, context),
            _ => CommandResult.FromStatus(SealCheckpoint(topic, request, context.ClusterTimeMs)),
        };
    }

    /// <summary>
    /// Gives each topic a new ID, so that cursors from before a restore are rejected.
    /// </summary>
    /// <param name="position">The first of as many unused log positions as there are topics.</param>
    /// <param name="wallClockMs">The time of the restore, in Unix milliseconds.</param>
    internal void RegenerateTopicIds(ulong position, long wallClockMs)
    {
        foreach (var topic in _topics.EnumerateAfter(""))
        {
            _contentHash.ReplaceRecordAndUpdateHash(
                ref topic.Row,
                topic.Row with
                {
                    Id = TopicIds.Create(position++, wallClockMs),
                }
            );
        }
    }

    /// <summary>Appends messages, or tells what the key got before. Refusals come first.</summary>
    private CommandResult Publish(in TopicCommandFields request, ulong digest, long wallClockMs, CommandContext context)
    {
        var topic = _topics.Find(request.TopicName);
        if (
            topic?.IdempotencyKeys is { } keys
            && !request.IdempotencyKey.IsEmpty
            && keys.TryFind(request.IdempotencyKey, context.ClusterTimeMs, out var keyRecord)
        )
        {
            return keyRecord.ReadFields().Request.PackedValue == digest
                ? CreateReplayedResult(keyRecord, request.ItemCountOrPartIndex)
                : CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused) with
                {
                    IdempotencyKeyExpiresAtMs = keyRecord.ExpiresAtMs,
                };
        }

        if (topic is null && !request.CommandSpecificFlag)
        {
            return CommandResult.FromStatus(CommandStatus.NotFound);
        }

        var quotaResult = _idempotencyKeys.CheckQuota(request.IdempotencyKey, context)
            ?? (topic is null ? CheckTopicQuota(request.TopicName.Length, context) : null)
            ?? TrimAndCheckQuotaForPublish(topic, request, context);
        if (quotaResult is { } rejection)
        {
            return rejection;
        }

        topic ??= AddNewTopic(Encoding.ASCII.GetString(request.TopicName), retention: default, wallClockMs, context);
        var first = topic.Messages.NextOffset;
        AppendMessages(topic, request, wallClockMs, context);
        var excess = CountMessagesExceedingRetention(topic, 0, 0, context.ClusterTimeMs).Messages;
        if (excess > 0 || topic.Messages.Count == request.ItemCountOrPartIndex)
        {
            TrimMessages(topic, excess); // Otherwise the first message is the one that it was.
        }

        return new CommandResult
        {
            Status = CommandStatus.Ok,
            FirstIdOrOffset = first,
            LastIdOrOffset = topic.LastOffset,
            SequenceStep = 1,
            IdempotencyKeyExpiresAtMs = StoreIdempotencyKey(topic, request.IdempotencyKey, digest, first, context),
        };
    }

    private CommandResult? CheckTopicQuota(int nameLength, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Topics, context.User, MemoryFootprint.ForTopic(nameLength));

    private void AppendMessages(Topic topic, in TopicCommandFields request, long wallClockMs, CommandContext context)
    {
        var reader = new ByteReader(request.Payload);
        var bytesBefore = topic.Messages.SizeBytes;
        for (var remaining = request.ItemCountOrPartIndex; remaining > 0; remaining--)
        {
            TopicCommandFields.ReadMessage(ref reader, out var type, out var data);
            _scratch.Clear();
            StoredMessage.WriteRecord(
                _scratch,
                topic.Messages.NextOffset,
                wallClockMs,
                context.ClusterTimeMs,
                context.OwnerUserId,
                type,
                data
            );
            AddToContentHash(topic, IncrementalStateHash.ComputeRecordHash(_scratch.WrittenSpan, topic.HashSeed));
            topic.Messages.Add(_scratch.WrittenSpan);
        }

        ChargeMessageQuota(topic, context.OwnerUserId, topic.Messages.SizeBytes - bytesBefore);
        _changedTopicNames.Add(topic.Row.Name);
    }

    /// <summary>
    /// Creates a topic, finds it created just so, or gives it other limits, which may let messages go at once.
    /// </summary>
    private CommandResult CreateOrUpdate(in TopicCommandFields request, long wallClockMs, CommandContext context)
    {
        var name = Encoding.ASCII.GetString(request.TopicName);
        if (request.CommandSpecificFlag && !context.HasAdminPermissionOn(name))
        {
            return CommandResult.FromStatus(CommandStatus.Forbidden);
        }

        if (_topics.Find(request.TopicName) is not { } topic)
        {
            return request.CommandSpecificFlag
                ? CommandResult.FromStatus(CommandStatus.NotFound)
                : Create(name, request.Retention, wallClockMs, context);
        }

        if (!request.CommandSpecificFlag)
        {
            return CommandResult.FromStatus(
                topic.Row.Retention == request.Retention ? CommandStatus.Ok : CommandStatus.ConfigurationMismatch
            ) with
            {
                AlreadyExisted = true,
            };
        }

        _contentHash.ReplaceRecordAndUpdateHash(ref topic.Row, topic.Row with { Retention = request.Retention });
        TrimMessages(topic, CountMessagesExceedingRetention(topic, 0, 0, context.ClusterTimeMs).Messages);
        return CommandResult.FromStatus(CommandStatus.Ok) with { AlreadyExisted = true };
    }

    private CommandResult Create(string name, TopicRetention retention, long wallClockMs, CommandContext context)
    {
        // The write permission is enough for the topic of a replica. That topic trims only what a checkpoint covers,
        // and a writer can already create topics by publishing, and save checkpoints.
        if (!retention.RequireCheckpoint && !context.HasAdminPermissionOn(name))
        {
            return CommandResult.FromStatus(CommandStatus.Forbidden);
        }

        if (CheckTopicQuota(name.Length, context) is { } rejection)
        {
            return rejection;
        }

        AddNewTopic(name, retention, wallClockMs, context);
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private CommandStatus Remove(Topic topic)
    {
        if (topic.IdempotencyKeys is { } keys)
        {
            _idempotencyKeys.RemoveTable(keys);
        }

        _contentHash.Remove(topic.Row);
        _contentHash.Remove(topic.RecordHashSum);
        _quotas.SubtractUsage(
            QuotaResource.Topics,
            topic.Row.OwnerUserId,
            MemoryFootprint.ForTopic(topic.Row.Name.Length)
        );
        foreach (var checkpoint in topic.Checkpoints.Append(topic.UploadingCheckpoint).OfType<Checkpoint>())
        {
            RefundCheckpointQuota(topic, checkpoint);
        }

        foreach (var (owner, bytes) in topic.SizeBytesByOwnerUserId)
        {
            _quotas.SubtractUsage(QuotaResource.Messages, owner, MemoryFootprint.ForMessages(bytes));
        }

        foreach (var (name, consumer) in topic.Consumers)
        {
            _quotas.SubtractUsage(
                QuotaResource.Consumers,
                consumer.OwnerUserId,
                MemoryFootprint.ForConsumer(name.Length)
            );
        }

        _trimmableTopicNames.Remove(topic.Row.Name);
        if (topic.NextMessageExpiry is { } expiry)
        {
            _messageExpiryQueue.Remove(expiry);
        }

        _topics.Remove(topic.Row.Name);
        _changedTopicNames.Add(topic.Row.Name);
        return CommandStatus.Ok;
    }

    /// <summary>Creates a consumer, moves its cursor, or removes it if the offset is 0.</summary>
    private CommandResult SetConsumerOffset(Topic topic, in TopicCommandFields request, CommandContext context)
    {
        if (request.MessageOffset > topic.Messages.NextOffset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound); // The consumer would skip messages that are not published yet.
        }

        var name = Encoding.ASCII.GetString(request.ConsumerName);
        if (!topic.Consumers.TryGetValue(name, out var consumer))
        {
            if (request.MessageOffset == 0)
            {
                return CommandResult.FromStatus(CommandStatus.MessageNotFound);
            }

            if (
                _quotas.CheckQuota(QuotaResource.Consumers, context.User, MemoryFootprint.ForConsumer(name.Length)) is
                { } rejection
            )
            {
                return rejection;
            }

            AddConsumer(topic, name, new ConsumerState(request.MessageOffset, context.OwnerUserId));
            return CommandResult.FromStatus(CommandStatus.Ok);
        }

        if (!request.CommandSpecificFlag && request.MessageOffset <= consumer.NextOffset && request.MessageOffset > 0)
        {
            return CommandResult.FromStatus(CommandStatus.Ok); // An acknowledgment that arrived late.
        }

        topic.Consumers.Remove(name);
        RemoveFromContentHash(topic, ComputeRecordHash(topic, name, consumer));
        _quotas.SubtractUsage(QuotaResource.Consumers, consumer.OwnerUserId, MemoryFootprint.ForConsumer(name.Length));
        if (request.MessageOffset > 0)
        {
            AddConsumer(topic, name, consumer with { NextOffset = request.MessageOffset });
        }

        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private void AddConsumer(Topic topic, string name, ConsumerState consumer)
    {
        topic.Consumers.Add(name, consumer);
        AddToContentHash(topic, ComputeRecordHash(topic, name, consumer));
        _quotas.AddUsage(QuotaResource.Consumers, consumer.OwnerUserId, MemoryFootprint.ForConsumer(name.Length));
    }

    private CommandStatus SkipMessage(Topic topic, long offset)
    {
        if (offset < topic.Messages.FirstOffset || offset >= topic.Messages.NextOffset)
        {
            return CommandStatus.MessageNotFound;
        }

        if (topic.Checkpoints.Count > 0 && offset <= topic.Checkpoints[^1].LastCoveredOffset)
        {
            return topic.SkippedOffsets.Contains(offset) ? CommandStatus.Ok : CommandStatus.CheckpointOutdated; // A replica has applied it.
        }

        if (topic.SkippedOffsets.Add(offset))
        {
            AddToContentHash(topic, ComputeRecordHash(topic, offset));
            _changedTopicNames.Add(topic.Row.Name);
        }

        return CommandStatus.Ok;
    }

    private CommandResult AddCheckpointPart(Topic topic, in TopicCommandFields request, CommandContext context)
    {
        var pendingUpload = request.ItemCountOrPartIndex == 0 ? null : topic.UploadingCheckpoint;
        if (
            request.ItemCountOrPartIndex > 0
            && (
                pendingUpload?.UploadId != request.CheckpointUploadId
                || pendingUpload.PartRecords.Count != request.ItemCountOrPartIndex
            )
        )
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointIncomplete);
        }

        long bytes = Checkpoint.PartHeaderBytes + request.Payload.Length;
        if ((pendingUpload?.SizeBytes ?? 0) + bytes > TopicRules.MaxCheckpointBytes + TopicRules.MaxCheckpointPartBytes)
        {
            return CommandResult.FromStatus(CommandStatus.MessageQuotaExceeded);
        }

        if (
            _quotas.CheckQuota(
                QuotaResource.Topics,
                context.User,
                MemoryFootprint.PerCheckpointPart,
                CheckpointQuotaOveragePercent
            ) is
            { } tooManyParts
        )
        {
            return tooManyParts;
        }

        if (pendingUpload is null && topic.UploadingCheckpoint is { } abandoned)
        {
            // Part 0 replaces the unfinished upload, which frees the parts that this user sent.
            bytes -= abandoned
                .PartRecords.Where(part => Checkpoint.ReadOwnerUserId(part) == context.OwnerUserId)
                .Sum(part => part.Length);
        }

        // Trimming covered messages comes first. Only what still does not fit may exceed the quota.
        if (
            TrimToFitQuota(topic, bytes, context) is not null
            && _quotas.CheckQuota(
                QuotaResource.Messages,
                context.User,
                MemoryFootprint.ForMessages(bytes),
                CheckpointQuotaOveragePercent
            )
                is { } rejection
        )
        {
            return rejection;
        }

        if (pendingUpload is null)
        {
            DiscardPendingCheckpoint(topic);
        }

        var record = Checkpoint.CreatePartRecord(
            _scratch,
            request.CheckpointUploadId,
            request.ItemCountOrPartIndex,
            context.OwnerUserId,
            request.Payload
        );
        AddCheckpointPart(topic, request.CheckpointUploadId, record);
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private void AddCheckpointPart(Topic topic, ulong uploadId, byte[] record)
    {
        topic.UploadingCheckpoint ??= new Checkpoint(uploadId, LastCoveredOffset: 0);
        AddToContentHash(topic, topic.UploadingCheckpoint.AddPart(record, topic.HashSeed));
        ChargeMessageQuota(topic, Checkpoint.ReadOwnerUserId(record), record.Length);
        _quotas.AddUsage(QuotaResource.Topics, Checkpoint.ReadOwnerUserId(record), MemoryFootprint.PerCheckpointPart);
    }

    private CommandStatus SealCheckpoint(Topic topic, in TopicCommandFields request, long timeMs)
    {
        if (
            topic.UploadingCheckpoint is not { } upload
            || upload.UploadId != request.CheckpointUploadId
            || upload.PartRecords.Count != request.ItemCountOrPartIndex
        )
        {
            return CommandStatus.CheckpointIncomplete;
        }

        if (request.MessageOffset > topic.LastOffset)
        {
            return CommandStatus.MessageNotFound;
        }

        if (topic.Checkpoints.Count > 0 && request.MessageOffset <= topic.Checkpoints[^1].LastCoveredOffset)
        {
            DiscardPendingCheckpoint(topic);
            return request.MessageOffset == topic.Checkpoints[^1].LastCoveredOffset
                ? CommandStatus.Ok
                : CommandStatus.CheckpointOutdated; // The same one, sent again.
        }

        if (request.MessageOffset < topic.Messages.FirstOffset - 1)
        {
            return CommandStatus.MessageNotFound; // Whoever started from it would miss the messages that went behind it.
        }

        SealCheckpoint(topic, upload, request.MessageOffset);
        if (topic.Checkpoints.Count > 2)
        {
            var oldest = topic.Checkpoints[0];
            topic.Checkpoints.RemoveAt(0);
            RemoveFromContentHash(topic, oldest.PartHashSum + ComputeRecordHash(topic, oldest));
            RefundCheckpointQuota(topic, oldest);
        }

        TrimMessages(topic, CountMessagesExceedingRetention(topic, 0, 0, timeMs).Messages);
        return CommandStatus.Ok;
    }

    private void SealCheckpoint(Topic topic, Checkpoint upload, long offset)
    {
        var @sealed = upload with { LastCoveredOffset = offset };
        topic.Checkpoints.Add(@sealed);
        topic.UploadingCheckpoint = null;
        AddToContentHash(topic, ComputeRecordHash(topic, @sealed));
    }

    private void DiscardPendingCheckpoint(Topic topic)
    {
        if (topic.UploadingCheckpoint is { } upload)
        {
            RemoveFromContentHash(topic, upload.PartHashSum);
            RefundCheckpointQuota(topic, upload);
            topic.UploadingCheckpoint = null;
        }
    }

    /// <summary>
    /// How many of the first messages the topic's limits let go when so much is added; the newest one stays.
    /// </summary>
    private static (int Messages, long TotalSizeBytes) CountMessagesExceedingRetention(
        Topic topic,
        int added,
        long addedBytes,
        long timeMs
    )
    {
        var (log, retention) = (topic.Messages, topic.Row.Retention);
        if (retention is { MaxMessages: 0, MaxBytes: 0, MaxAgeMs: 0 })
        {
            return default;
        }

        var (count, bytes) = (0, 0L);
        while (count < log.Count && log.FirstOffset + count <= topic.MaxTrimmableOffset)
        {
            var record = log[log.FirstOffset + count].Span;
            var remaining = log.Count - count + added;
            var exceedsRetention =
                remaining > 1
                && (
                    (retention.MaxMessages > 0 && remaining > retention.MaxMessages)
                    || (retention.MaxBytes > 0 && log.SizeBytes - bytes + addedBytes > retention.MaxBytes)
                );
            if (
                !exceedsRetention
                && (retention.MaxAgeMs == 0 || StoredMessage.ReadClusterTimeMs(record) + retention.MaxAgeMs > timeMs)
            )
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
    private CommandResult? TrimAndCheckQuotaForPublish(
        Topic? topic,
        in TopicCommandFields request,
        CommandContext context
    )
    {
        long bytes = request.Payload.Length + (request.ItemCountOrPartIndex * StoredMessage.MaxHeaderBytes);
        if (topic is null)
        {
            return TrimToFitQuota(topic, bytes, context);
        }

        var (excess, freed) = CountMessagesExceedingRetention(
            topic,
            request.ItemCountOrPartIndex,
            request.Payload.Length,
            context.ClusterTimeMs
        );
        if (topic.Checkpoints.Count > 0)
        {
            TrimMessages(topic, excess); // A checkpoint covers them, so they may be trimmed even if the command is rejected.
            return TrimToFitQuota(topic, bytes, context);
        }

        // Trimming another user's messages frees the cluster's quota, but not this user's share.
        var ownBytes = bytes - CountOwnedBytesInOldestMessages(context.OwnerUserId, topic, excess);
        if (
            _quotas.CheckUserQuota(QuotaResource.Messages, context.User, MemoryFootprint.ForMessages(ownBytes)) is
            { } rejection
        )
        {
            return rejection;
        }

        return TrimToFitQuota(topic, bytes - freed, context with { User = null });
    }

    /// <summary>Returns the bytes that an owner has among the oldest messages of a topic.</summary>
    private static long CountOwnedBytesInOldestMessages(ulong owner, Topic topic, int messageCount)
    {
        long bytes = 0;
        for (var offset = topic.Messages.FirstOffset; offset < topic.Messages.FirstOffset + messageCount; offset++)
        {
            var record = topic.Messages[offset].Span;
            bytes += StoredMessage.ReadOwnerUserId(record) == owner ? record.Length : 0;
        }

        return bytes;
    }

    /// <summary>Trims messages that a checkpoint covers until more bytes fit the quota.</summary>
    /// <remarks>
    /// This topic is trimmed first. For a user's share, only that user's own messages in this topic are trimmed.
    /// </remarks>
    /// <returns>The result that rejects the command, or null if the bytes fit.</returns>
    private CommandResult? TrimToFitQuota(Topic? topic, long bytes, CommandContext context)
    {
        while (
            _quotas.CheckQuota(QuotaResource.Messages, context.User, MemoryFootprint.ForMessages(bytes))
                is { } rejection
        )
        {
            var isTrimmable = topic is not null && _trimmableTopicNames.Contains(topic.Row.Name);
            if (
                isTrimmable
                && (
                    !rejection.IsUserQuotaExceeded
                    || CountOwnedBytesInOldestMessages(context.OwnerUserId, topic!, messageCount: 1) > 0
                )
            )
            {
                TrimMessages(topic!, 1);
            }
            else if (
                !rejection.IsUserQuotaExceeded
                && _trimmableTopicNames.Min is { } name
                && _topics.TryGet(name, out var other)
            )
            {
                TrimMessages(other, 1);
            }
            else
            {
                return rejection;
            }
        }

        return null;
    }

    /// <summary>Accounts for messages or checkpoint parts that were added, or removed if negative.</summary>
    private void ChargeMessageQuota(Topic topic, ulong owner, long bytes)
    {
        _quotas.AddUsage(QuotaResource.Messages, owner, MemoryFootprint.ForMessages(bytes));
        if ((CollectionsMarshal.GetValueRefOrAddDefault(topic.SizeBytesByOwnerUserId, owner, out _) += bytes) == 0)
        {
            topic.SizeBytesByOwnerUserId.Remove(owner);
        }
    }

    private void RefundCheckpointQuota(Topic topic, Checkpoint checkpoint)
    {
        foreach (var part in checkpoint.PartRecords)
        {
            ChargeMessageQuota(topic, Checkpoint.ReadOwnerUserId(part), -part.Length);
            _quotas.SubtractUsage(
                QuotaResource.Topics,
                Checkpoint.ReadOwnerUserId(part),
                MemoryFootprint.PerCheckpointPart
            );
        }
    }

    private void TrimMessages(Topic topic, int count)
    {
        var log = topic.Messages;
        for (var remaining = count; remaining > 0; remaining--)
        {
            var record = log[log.FirstOffset].Span;
            RemoveFromContentHash(topic, IncrementalStateHash.ComputeRecordHash(record, topic.HashSeed));
            ChargeMessageQuota(topic, StoredMessage.ReadOwnerUserId(record), -record.Length);
            if (topic.SkippedOffsets.Remove(log.FirstOffset))
            {
                RemoveFromContentHash(topic, ComputeRecordHash(topic, log.FirstOffset));
            }

            log.RemoveFirst();
        }

        if (count > 0)
        {
            _contentHash.ReplaceRecordAndUpdateHash(
                ref topic.Row,
                topic.Row with
                {
                    FirstRetainedOffset = log.FirstOffset,
                }
            );
        }

        UpdateTrimSchedule(topic);
    }

    /// <summary>
    /// Notes when the first message of a topic goes by its age, if one does, and whether it may go to make room.
    /// </summary>
    private void UpdateTrimSchedule(Topic topic)
    {
        var (log, maxAgeMs) = (topic.Messages, topic.Row.Retention.MaxAgeMs);
        var canTrim = log.Count > 0 && log.FirstOffset <= topic.MaxTrimmableOffset;
        _ =
            canTrim && topic.Checkpoints.Count > 0
                ? _trimmableTopicNames.Add(topic.Row.Name)
                : _trimmableTopicNames.Remove(topic.Row.Name);
        ExpiryQueueEntry? expiry =
            canTrim && maxAgeMs > 0
                ? new ExpiryQueueEntry(
                    StoredMessage.ReadClusterTimeMs(log[log.FirstOffset].Span) + maxAgeMs,
                    topic.Row.Name
                )
                : null;
        if (expiry == topic.NextMessageExpiry)
        {
            return;
        }

        if (topic.NextMessageExpiry is { } previous)
        {
            _messageExpiryQueue.Remove(previous);
        }

        if (expiry is { } next)
        {
            _messageExpiryQueue.Add(next);
        }

        topic.NextMessageExpiry = expiry;
    }

    private Topic AddNewTopic(string name, TopicRetention retention, long wallClockMs, CommandContext context) =>
        Add(
            new TopicRow(
                name,
                TopicIds.Create(context.LogPosition, wallClockMs),
                FirstRetainedOffset: 1,
                retention,
                context.OwnerUserId
            )
        );

    private Topic Add(TopicRow row)
    {
        var topic = new Topic(row);
        _topics.Add(row.Name, topic);
        _contentHash.Add(row);
        _quotas.AddUsage(QuotaResource.Topics, row.OwnerUserId, MemoryFootprint.ForTopic(row.Name.Length));
        topic.Messages.SetFirstOffset(row.FirstRetainedOffset);
        _changedTopicNames.Add(row.Name);
        return topic;
    }

    private void AddToContentHash(Topic topic, ulong hashSum)
    {
        _contentHash.Add(hashSum);
        topic.RecordHashSum += hashSum;
    }

    private void RemoveFromContentHash(Topic topic, ulong hashSum)
    {
        _contentHash.Remove(hashSum);
        topic.RecordHashSum -= hashSum;
    }

    /// <summary>Keeps a key for as long as sequences do by default; 0 when there is none.</summary>
    private long StoreIdempotencyKey(
        Topic topic,
        ReadOnlySpan<byte> key,
        ulong digest,
        long first,
        CommandContext context
    )
    {
        if (key.IsEmpty)
        {
            return 0;
        }

        var expiresAtMs = context.ClusterTimeMs + IdempotencyKeyRules.DefaultRetentionMs;
        _idempotencyKeys.Add(
            topic.GetOrCreateIdempotencyKeys(),
            IdempotencyRecord.Create(
                _scratch,
                RecordKind.TopicIdempotencyKey,
                key,
                new RequestFingerprint(digest),
                first,
                expiresAtMs,
                context.OwnerUserId
            )
        );
        return expiresAtMs;
    }

    private static CommandResult CreateReplayedResult(IdempotencyRecord keyRecord, int count)
    {
        var (_, first, expiresAtMs) = keyRecord.ReadFields();
        return new CommandResult
        {
            Status = CommandStatus.Ok,
            FirstIdOrOffset = first,
            LastIdOrOffset = first + count - 1,
            SequenceStep = 1,
            IdempotencyKeyExpiresAtMs = expiresAtMs,
            IsReplayedByIdempotencyKey = true,
        };
    }

    private ulong ComputeRecordHash(Topic topic, string name, ConsumerState consumer)
    {
        TopicsSnapshotSection.WriteConsumer(_scratch, name, consumer);
        return IncrementalStateHash.ComputeRecordHash(_scratch.WrittenSpan, topic.HashSeed);
    }

    private ulong ComputeRecordHash(Topic topic, long skipped)
    {
        TopicsSnapshotSection.WriteSkippedOffset(_scratch, skipped);
        return IncrementalStateHash.ComputeRecordHash(_scratch.WrittenSpan, topic.HashSeed);
    }

    private ulong ComputeRecordHash(Topic topic, Checkpoint checkpoint)
    {
        TopicsSnapshotSection.WriteCheckpointSeal(_scratch, checkpoint);
        return IncrementalStateHash.ComputeRecordHash(_scratch.WrittenSpan, topic.HashSeed);
    }
}
