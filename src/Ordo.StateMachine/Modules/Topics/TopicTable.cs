using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The module for topics, which are named and totally ordered lists of messages.</summary>
internal sealed partial class TopicTable(ModuleServices services) : StateModule, ITopicsView
{
    private readonly SortedNameMap<Topic> _topics = new();

    /// <summary>
    /// The topics whose oldest message has an expiry time, ordered from the earliest expiry to the latest.
    /// </summary>
    private readonly SortedSet<ExpiryQueueEntry> _messageExpiryQueue = [];

    /// <summary>
    /// The topics whose oldest message may be trimmed to free quota, because a checkpoint already includes the effect
    /// of that message.
    /// </summary>
    private readonly SortedSet<string> _trimmableTopicNames = new(StringComparer.Ordinal);
    private readonly ByteWriter _scratch = new();
    private readonly StateLimits _limits = services.Limits;
    private readonly QuotaTable _quotas = services.Quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys = services.IdempotencyKeys;

    public override string SectionName => "topics";

    public int Count => _topics.Count;

    public long TotalSizeBytes => _quotas.GetUsage(QuotaResource.Messages).MemoryBytes;

    /// <summary>The topics, in the ordinal order of their names.</summary>
    public IEnumerable<Topic> All => _topics.EnumerateAfter("");

    private ConsumerTable Consumers => field ??= new ConsumerTable(services, this);

    public Topic? FindTopic(string name) => _topics.TryGet(name, out var topic) ? topic : null;

    /// <summary>Publishes messages as a part of another command.</summary>
    public CommandResult Publish(PublishCommand command, CommandContext context)
    {
        services.Work.CountBytes(command.PayloadSizeBytes);
        return Publish(Encoding.ASCII.GetBytes(command.TopicName), PublishFields.Of(command), context);
    }

    public override void RemoveExpired(CommandContext context)
    {
        for (
            var remaining = _limits.MaxMessagesExpiredPerCommand;
            remaining > 0
                && _messageExpiryQueue.Count > 0
                && _messageExpiryQueue.Min.ExpiresAtMs <= context.ClusterTimeMs;
            remaining--
        )
        {
            _topics.TryGet(_messageExpiryQueue.Min.TopicName, out var topic);
            TrimMessages(topic!, 1);
        }
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(PublishCommand.Definition, Publish);
        registry.AddCommand(CreateTopicCommand.Definition, CreateOrConfirm);
        registry.AddCommand(UpdateRetentionCommand.Definition, UpdateRetention);
        registry.AddCommand(ExpireTopicKeysCommand.Definition, ExpireKeys);
        registry.AddCommand(DeleteTopicCommand.Definition, Remove);
        registry.AddCommand(TrimTopicCommand.Definition, Trim);
        registry.AddCommand(SkipMessageCommand.Definition, SkipMessage);
        registry.AddCommand(CheckpointPartCommand.Definition, AddCheckpointPart);
        registry.AddCommand(SealCheckpointCommand.Definition, SealCheckpoint);
        registry.AddResults(PublishedOffsets.Definition, NearestOffset.Definition, CreatedTopic.Definition);
        registry.AddView<ITopicsView>(this);
        Consumers.Register(registry);
    }

    /// <summary>
    /// Gives each topic a new ID when the cluster is restored from a backup. Reads then reject older cursors.
    /// </summary>
    public override void OnRestore(CommandContext context)
    {
        // Each new topic ID needs a log position that no command uses. A restore leaves a range of positions unused,
        // just below the restored cluster's first position. Take one position per topic from that range.
        var position = context.LogPosition - (ulong)Count;
        var restoredTopics = new Dictionary<TopicReference, TopicReference>();
        foreach (var topic in All)
        {
            var id = TopicIds.Create(position++, context.WallClockMs);
            restoredTopics.Add(topic.Reference, topic.Reference with { Id = id });
            topic.Update(topic.Row with { Id = id });
        }

        Consumers.OnRestore(restoredTopics, context);
    }

    /// <summary>
    /// Finds a topic by name. If the topic is missing or has the wrong ID, returns false and provides the error in
    /// <paramref name="rejection"/>.
    /// </summary>
    /// <param name="topicId">The ID that the topic must have, or 0 for any.</param>
    private bool TryFindTopic(
        string name,
        ulong topicId,
        [NotNullWhen(true)] out Topic? topic,
        out CommandResult rejection
    )
    {
        rejection = CommandResult.FromStatus(topicId == 0 ? CommandStatus.TopicNotFound : CommandStatus.TopicReplaced);
        return _topics.TryGet(name, out topic) && (topicId == 0 || topicId == topic.Row.Id);
    }

    private CommandResult Publish(in EncodedCommand command, CommandContext context)
    {
        var reader = new ByteReader(command.Fields);
        return Publish(command.TargetName, PublishFields.Read(ref reader), context);
    }

    /// <summary>
    /// Appends messages to a topic, or returns the stored result if the idempotency key was used before.
    /// </summary>
    private CommandResult Publish(ReadOnlySpan<byte> name, in PublishFields request, CommandContext context)
    {
        var fingerprint = request.IdempotencyKey.IsEmpty ? 0 : request.ComputeFingerprint();
        var topic = _topics.Find(name);
        var key = request.IdempotencyKeyDigest;
        if (topic is not null && _idempotencyKeys.Find(topic.KeyScope, key, context.ClusterTimeMs) is { } keyRecord)
        {
            return keyRecord.Fingerprint == fingerprint
                ? CreateReplayedResult(keyRecord, request.MessageCount)
                : new ReusedIdempotencyKey(keyRecord.ExpiresAtMs).ToResult();
        }

        if (topic is null && !request.CreateIfMissing)
        {
            return CommandResult.FromStatus(CommandStatus.TopicNotFound);
        }

        // The order of the checks matters. The idempotency key comes first, so that a retry succeeds even though its
        // first attempt advanced the offset. The expected offset comes next. The quota comes last, because that check
        // can trim messages.
        var first = topic?.Messages.NextOffset ?? 1;
        if (request.ExpectedOffset is { } expected && expected != first)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetMismatch, new NearestOffset(first));
        }

        var keyUsage = key is null ? default : IdempotencyKeyStore.UsagePerKey;
        var topicUsage = topic is null ? TopicFootprint.ForTopic(name.Length) : default;

        // The memory is checked last, together with the messages, because trimming frees it.
        var quotaResult = _quotas.CheckQuota(QuotaResource.Keys, context.User, keyUsage with { MemoryBytes = 0 })
            ?? _quotas.CheckQuota(QuotaResource.Topics, context.User, topicUsage with { MemoryBytes = 0 })
            ?? FreeSpaceForPublish(topic, request, keyUsage.Plus(topicUsage).MemoryBytes, context);
        if (quotaResult is { } rejection)
        {
            return rejection;
        }

        topic ??= AddNewTopic(Encoding.ASCII.GetString(name), retention: default, context);
        AppendMessages(topic, request, context);
        var excess = CountMessagesExceedingRetention(topic, 0, 0, context.ClusterTimeMs);
        if (excess > 0 || topic.Messages.Count == request.MessageCount)
        {
            // If the topic was empty, call TrimMessages even when there is nothing to trim. That method also schedules
            // the expiry of the oldest message.
            TrimMessages(topic, excess);
        }

        var keyExpiresAtMs = key is null ? 0 : StoreIdempotencyKey(topic, key.Value, request, fingerprint, context);
        context.Emit(new MessagesPublished(topic.Row.Name, first, request.MessageCount));
        return CommandResult.Ok(new PublishedOffsets(first, topic.LastOffset, keyExpiresAtMs));
    }

    private CommandResult? CheckTopicQuota(int nameLength, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Topics, context.User, TopicFootprint.ForTopic(nameLength));

    private void AppendMessages(Topic topic, in PublishFields request, CommandContext context)
    {
        var reader = new ByteReader(request.Payload);
        for (var remaining = request.MessageCount; remaining > 0; remaining--)
        {
            _scratch.Clear();
            StoredMessage.WriteRecord(
                _scratch,
                topic.Messages.NextOffset,
                context.WallClockMs,
                context.ClusterTimeMs,
                context.OwnerUserId,
                MessageFields.Read(ref reader)
            );
            topic.Messages.Add(_scratch.WrittenSpan, StoredMessage.GetCharge(context.OwnerUserId, _scratch.Length));
        }
    }

    /// <summary>
    /// Creates a topic, checks that the existing one has the requested retention, or changes the retention. A change
    /// can trim messages at once.
    /// </summary>
    private CommandResult CreateOrConfirm(CreateTopicCommand request, CommandContext context)
    {
        var name = request.TopicName;
        if (!_topics.TryGet(name, out var topic))
        {
            return Create(name, request.Retention, context);
        }

        var (existing, requested) = (topic.Row.Retention, request.Retention);
        var mismatch = SettingMismatch.Find(ResourceSetting.MaxMessages, existing.MaxMessages, requested.MaxMessages)
            ?? SettingMismatch.Find(ResourceSetting.MaxBytes, existing.MaxBytes, requested.MaxBytes)
            ?? SettingMismatch.Find(ResourceSetting.MaxAgeMs, existing.MaxAgeMs, requested.MaxAgeMs)
            ?? SettingMismatch.Find(
                ResourceSetting.RequireCheckpoint,
                existing.RequireCheckpoint,
                requested.RequireCheckpoint
            );
        return mismatch?.ToResult() ?? CommandResult.Ok(new CreatedTopic(AlreadyExisted: true));
    }

    private CommandResult UpdateRetention(UpdateRetentionCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, topicId: 0, out var topic, out var notFound))
        {
            return notFound;
        }

        topic.Update(topic.Row with { Retention = request.ApplyTo(topic.Row.Retention) });
        if (!topic.Row.Retention.RequireCheckpoint)
        {
            topic.DiscardUpload();
        }

        TrimMessages(topic, CountMessagesExceedingRetention(topic, 0, 0, context.ClusterTimeMs));
        return CommandResult.Ok();
    }

    private CommandResult Create(string name, TopicRetention retention, CommandContext context)
    {
        if (CheckTopicQuota(name.Length, context) is { } rejection)
        {
            return rejection;
        }

        AddNewTopic(name, retention, context);
        return CommandResult.Ok(new CreatedTopic(AlreadyExisted: false));
    }

    private CommandResult ExpireKeys(ExpireTopicKeysCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, topicId: 0, out var topic, out var notFound))
        {
            return notFound;
        }

        services.History.Delete(topic.KeyScope);
        return CommandResult.Ok();
    }

    private CommandResult Remove(DeleteTopicCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, topicId: 0, out var topic, out var notFound))
        {
            return notFound;
        }

        services.History.Delete(topic.KeyScope);
        _trimmableTopicNames.Remove(topic.Row.Name);
        if (topic.NextMessageExpiry is { } expiry)
        {
            _messageExpiryQueue.Remove(expiry);
        }

        _topics.Remove(topic.Row.Name);
        context.Emit(new TopicRemoved(topic.Row.Name));
        return CommandResult.Ok();
    }

    private CommandResult Trim(TrimTopicCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, request.TopicId, out var topic, out var notFound))
        {
            return notFound;
        }

        var messages = topic.Messages;
        if (request.BeforeOffset > messages.NextOffset)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetBeyondEnd, new NearestOffset(messages.NextOffset));
        }

        // A replica rebuilds its state from a checkpoint and all later messages, so those messages must not be trimmed.
        var lastOffsetToTrim = Math.Min(request.BeforeOffset - 1, topic.MaxTrimmableOffset);
        TrimMessages(topic, (int)Math.Max(0, lastOffsetToTrim - messages.FirstOffset + 1));
        return CommandResult.Ok();
    }

    private CommandResult SkipMessage(SkipMessageCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, request.TopicId, out var topic, out var notFound))
        {
            return notFound;
        }

        var offset = request.Offset;
        if (offset < topic.Messages.FirstOffset || offset >= topic.Messages.NextOffset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        if (topic.IsSkipped(offset))
        {
            return CommandResult.Ok();
        }

        if (topic.Checkpoints.Count > 0 && offset <= topic.Checkpoints[^1].LastCoveredOffset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageAlreadyApplied);
        }

        if (_quotas.CheckQuota(QuotaResource.Consumers, context.User, TopicFootprint.PerSkippedMessage) is { } exceeded)
        {
            return exceeded;
        }

        topic.SkippedMessages.Set(new SkippedMessageRow(offset, context.OwnerUserId));
        context.Emit(new MessageSkipped(topic.Row.Name, offset));
        return CommandResult.Ok();
    }

    private CommandResult AddCheckpointPart(CheckpointPartCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, topicId: 0, out var topic, out var notFound))
        {
            return notFound;
        }

        // A checkpoint decides which messages are trimmed, so a writer must not be able to add one to just any topic.
        if (!topic.Row.Retention.RequireCheckpoint)
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointsDisabled);
        }

        var pendingUpload = request.PartIndex == 0 ? null : topic.UploadingCheckpoint;
        if (
            request.PartIndex > 0
            && (pendingUpload?.UploadId != request.UploadId || pendingUpload.PartRecords.Count != request.PartIndex)
        )
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointIncomplete);
        }

        long bytes = Checkpoint.PartHeaderBytes + request.Data.Length;
        if (
            request.PartIndex >= TopicRules.MaxCheckpointParts
            || (pendingUpload?.SizeBytes ?? 0) + bytes
                > TopicRules.MaxCheckpointBytes + TopicRules.MaxCheckpointPartBytes
        )
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointTooLarge);
        }

        bytes += TopicFootprint.PerCheckpointPart.MemoryBytes;
        if (pendingUpload is null && topic.UploadingCheckpoint is { } abandoned)
        {
            // Part 0 starts a new checkpoint upload and discards the unfinished one. Count this user's discarded parts
            // as free space.
            services.Work.CountScan(abandoned.PartRecords.Count);
            bytes -= abandoned
                .PartRecords.Where(part => Checkpoint.ReadOwnerUserId(part) == context.OwnerUserId)
                .Sum(part => part.Length + TopicFootprint.PerCheckpointPart.MemoryBytes);
        }

        // First try to free space by trimming messages whose effect a checkpoint already includes. If the part still
        // does not fit, check it again with the higher priority of checkpoints.
        if (
            TrimToFitQuota(topic, bytes, bytes, context) is not null
            && _quotas.CheckQuota(
                QuotaResource.Messages,
                context.User,
                TopicFootprint.ForMessages(bytes),
                QuotaPriority.Checkpoint
            )
                is { } rejection
        )
        {
            return rejection;
        }

        if (pendingUpload is null)
        {
            topic.DiscardUpload();
        }

        var record = Checkpoint.CreatePartRecord(
            _scratch,
            request.UploadId,
            request.PartIndex,
            context.OwnerUserId,
            request.Data.Span
        );
        topic.AddCheckpointPart(request.UploadId, record);
        return CommandResult.Ok();
    }

    private CommandResult SealCheckpoint(SealCheckpointCommand request, CommandContext context)
    {
        if (!TryFindTopic(request.TopicName, request.TopicId, out var topic, out var notFound))
        {
            return notFound;
        }

        if (
            topic.UploadingCheckpoint is not { } upload
            || upload.UploadId != request.UploadId
            || upload.PartRecords.Count != request.PartCount
        )
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointIncomplete);
        }

        if (request.LastCoveredOffset > topic.LastOffset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        if (topic.Checkpoints.Count > 0 && request.LastCoveredOffset <= topic.Checkpoints[^1].LastCoveredOffset)
        {
            topic.DiscardUpload();
            return request.LastCoveredOffset == topic.Checkpoints[^1].LastCoveredOffset
                ? CommandResult.Ok() // The same checkpoint was sent again.
                : CommandResult.FromStatus(CommandStatus.CheckpointOutdated);
        }

        if (request.LastCoveredOffset < topic.Messages.FirstOffset - 1)
        {
            // Reject the checkpoint. A replica that loads it needs all later messages, but some are already trimmed.
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        topic.CompleteUpload(request.LastCoveredOffset);

        TrimMessages(topic, CountMessagesExceedingRetention(topic, 0, 0, context.ClusterTimeMs));
        return CommandResult.Ok();
    }

    /// <summary>
    /// Counts the oldest messages that the retention limits would trim once the new messages are added. The limits on
    /// count and size never trim the newest message.
    /// </summary>
    private static int CountMessagesExceedingRetention(Topic topic, int added, long addedBytes, long timeMs) =>
        topic.Row.Retention is { MaxMessages: 0, MaxBytes: 0, MaxAgeMs: 0 }
            ? 0
            : topic.Messages.CountFirstWhile(CreateRetentionTest(topic, added, addedBytes, timeMs));

    /// <summary>Creates a test of whether a message must be trimmed. The oldest message has index 0.</summary>
    private static Func<int, bool> CreateRetentionTest(Topic topic, int added, long addedBytes, long timeMs) =>
        index =>
        {
            var (log, retention) = (topic.Messages, topic.Row.Retention);
            var offset = log.FirstOffset + index;
            var remaining = log.Count - index + added;
            var exceedsCount = retention.MaxMessages > 0 && remaining > retention.MaxMessages;
            var exceedsSize =
                retention.MaxBytes > 0
                && remaining > 1
                && log.SizeBytes - log.GetSizeOfFirst(index) + addedBytes > retention.MaxBytes;
            var exceedsAge =
                retention.MaxAgeMs > 0
                && StoredMessage.ReadClusterTimeMs(log[offset].Span) + retention.MaxAgeMs <= timeMs;
            return offset <= topic.MaxTrimmableOffset && (exceedsCount || exceedsSize || exceedsAge);
        };

    /// <summary>
    /// Checks that new messages fit the quota. Old messages that retention would trim after this publish count as free
    /// space.
    /// </summary>
    /// <param name="otherBytes">The memory for a new key and a new topic. Trimming makes space for these too.</param>
    /// <returns>The result that rejects the command, or null if the messages fit.</returns>
    private CommandResult? FreeSpaceForPublish(
        Topic? topic,
        in PublishFields request,
        long otherBytes,
        CommandContext context
    )
    {
        var bytes = otherBytes + request.Payload.Length + (request.MessageCount * StoredMessage.MaxPrefixBytes);
        if (topic is null)
        {
            return TrimToFitQuota(topic, bytes, bytes, context);
        }

        var excess = CountMessagesExceedingRetention(
            topic,
            request.MessageCount,
            request.Payload.Length,
            context.ClusterTimeMs
        );
        if (topic.IsCheckpointed)
        {
            // A checkpoint already includes the effect of these messages, so trimming them is safe even if the command
            // is then rejected.
            TrimMessages(topic, excess);
            return TrimToFitQuota(topic, bytes, bytes, context);
        }

        if (_quotas.CheckQuota(QuotaResource.Messages, context.User, TopicFootprint.ForMessages(bytes)) is null)
        {
            return null;
        }

        // For the user's own limit, subtract only the trimmed messages that this user owns. Trimming the messages of
        // other users frees only the cluster's quota.
        var ownBytes = bytes - CountOwnedBytesInOldestMessages(context.OwnerUserId, topic, excess);
        return TrimToFitQuota(topic, ownBytes, bytes - topic.Messages.GetSizeOfFirst(excess), context);
    }

    /// <summary>
    /// Examines the oldest <paramref name="messageCount"/> messages of a topic, and returns the total size of those
    /// that belong to <paramref name="owner"/>.
    /// </summary>
    private static long CountOwnedBytesInOldestMessages(ulong owner, Topic topic, int messageCount) =>
        topic
            .Messages.SummarizeFirst(messageCount)
            .Where(summary => summary.Charge.OwnerUserId == owner)
            .Sum(static summary => summary.Charge.Usage.MemoryBytes);

    /// <summary>
    /// Frees memory for new data by trimming old messages whose effect a checkpoint already includes.
    /// </summary>
    /// <remarks>
    /// If the cluster's quota is exceeded, the given topic is trimmed before other topics. If the user's own limit is
    /// exceeded, only that user's messages in the given topic are trimmed.
    /// </remarks>
    /// <param name="ownBytes">How much the user's data will grow.</param>
    /// <param name="bytes">How much the cluster's data will grow.</param>
    /// <returns>The result that rejects the command, or null if the bytes fit.</returns>
    private CommandResult? TrimToFitQuota(Topic? topic, long ownBytes, long bytes, CommandContext context)
    {
        var (ownGrowth, clusterGrowth) = (TopicFootprint.ForMessages(ownBytes), TopicFootprint.ForMessages(bytes));
        while (_quotas.CheckGrowth(QuotaResource.Messages, context.User, ownGrowth, clusterGrowth) is { } rejection)
        {
            var isUserQuota = rejection.GetPayload<ExceededQuota>().Scope == QuotaScope.User;
            var freeBytes =
                _quotas.Memory.GetMaxBytes(QuotaResource.Messages, context.User)
                - _quotas.Memory.GetUsedBytes(context.User);

            // A user's share stays 0 while the others exceed a lowered budget, so it does not show how much is missing.
            var bytesOverBudget = _quotas.Memory.UsedBytes + bytes - _quotas.Memory.Bytes;
            var missingBytes = isUserQuota ? ownBytes - freeBytes : Math.Max(bytes - freeBytes, bytesOverBudget);
            if (missingBytes > TotalSizeBytes)
            {
                return rejection; // Even trimming all messages would not help.
            }

            var isTrimmable = topic is not null && _trimmableTopicNames.Contains(topic.Row.Name);
            if (
                isTrimmable
                && (!isUserQuota || CountOwnedBytesInOldestMessages(context.OwnerUserId, topic!, messageCount: 1) > 0)
            )
            {
                TrimMessages(topic!, CountMessagesToFreeQuota(topic!, missingBytes, isUserQuota ? context.User : null));
            }
            else if (!isUserQuota && _trimmableTopicNames.Min is { } name && _topics.TryGet(name, out var other))
            {
                TrimMessages(other, CountMessagesToFreeQuota(other, missingBytes, user: null));
            }
            else
            {
                return rejection;
            }
        }

        return null;
    }

    /// <summary>
    /// Counts the oldest messages that together have at least <paramref name="bytes"/> bytes. The count ends early at a
    /// message that must stay.
    /// </summary>
    /// <param name="user">The user whose limit is exceeded, or null for the cluster's quota.</param>
    private static int CountMessagesToFreeQuota(Topic topic, long bytes, AccessUser? user)
    {
        var log = topic.Messages;
        var count = log.CountFirstWhile(index =>
            log.FirstOffset + index <= topic.MaxTrimmableOffset && log.GetSizeOfFirst(index) < bytes
        );
        return MayTrim(count) ? count : log.CountFirstWhile(index => MayTrim(index + 1));

        bool MayTrim(int messageCount) =>
            user is null
            || CountOwnedBytesInOldestMessages(user.Id, topic, messageCount) == log.GetSizeOfFirst(messageCount);
    }

    private void TrimMessages(Topic topic, int count)
    {
        if (count > 0)
        {
            topic.RemoveOldestMessages(count);
        }

        UpdateTrimSchedule(topic);
    }

    /// <summary>
    /// Records when the oldest message of a topic expires, and whether it may be trimmed to free quota.
    /// </summary>
    private void UpdateTrimSchedule(Topic topic)
    {
        var (log, maxAgeMs) = (topic.Messages, topic.Row.Retention.MaxAgeMs);
        var canTrim = log.Count > 0 && log.FirstOffset <= topic.MaxTrimmableOffset;
        if (canTrim && topic.IsCheckpointed)
        {
            _trimmableTopicNames.Add(topic.Row.Name);
        }
        else
        {
            _trimmableTopicNames.Remove(topic.Row.Name);
        }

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

    private Topic AddNewTopic(string name, TopicRetention retention, CommandContext context)
    {
        var id = TopicIds.Create(context.LogPosition, context.WallClockMs);
        context.Emit(new TopicCreated(name));
        return Add(new TopicRow(name, id, FirstRetainedOffset: 1, retention, context.OwnerUserId));
    }

    private Topic Add(TopicRow row)
    {
        var topic = new Topic(services.Tracker, row);
        _topics.Add(row.Name, topic);
        return topic;
    }

    /// <summary>Stores the key of the messages that were just appended, and returns its expiry time.</summary>
    private long StoreIdempotencyKey(
        Topic topic,
        KeyDigest key,
        in PublishFields request,
        ulong fingerprint,
        CommandContext context
    )
    {
        var retentionMs = IdempotencyKeyRules.DefaultRetentionMs;
        var first = topic.Messages.NextOffset - request.MessageCount;
        return _idempotencyKeys.Add(topic.KeyScope, key, fingerprint, first, retentionMs, context);
    }

    private static CommandResult CreateReplayedResult(IdempotencyRecord keyRecord, int count)
    {
        return CommandResult.Ok(
            new PublishedOffsets(keyRecord.First, keyRecord.First + count - 1, keyRecord.ExpiresAtMs)
        ) with
        {
            Replay = ReplaySource.IdempotencyKey,
        };
    }
}
