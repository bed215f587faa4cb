using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Implements topics for <see cref="ReferenceStateModel"/>. It uses plain lists and recomputes every size.
/// </summary>
internal sealed class ReferenceTopicTableModel(StateLimits limits, ReferenceKeyMemoryModel keys)
{
    private const int BytesPerBucket = ReferenceKeyMemoryModel.BytesPerBucket;
    private const int BytesPerSkippedMessage = 128;

    private readonly SortedDictionary<string, ModelTopic> _topics = new(StringComparer.Ordinal);

    private long _budgetBytes = MemoryBudget.DefaultBytes;

    public (QuotaResource Resource, long Bytes)[] BytesByResource =>
        [
            (QuotaResource.Keys, keys.SizeBytes),
            (QuotaResource.Topics, _topics.Keys.Sum(GetTopicBytes)),
            (QuotaResource.Consumers, ConsumerRecordSizes.Sum()),
            (QuotaResource.Messages, BytesPerBucket * _topics.Values.Sum(topic => topic.BucketCount)),
        ];

    private long UsedBytes => BytesByResource.Sum(usage => usage.Bytes);

    /// <summary>The size of each consumer and of each skipped message.</summary>
    private IEnumerable<long> ConsumerRecordSizes =>
        _topics.Values.SelectMany(topic =>
            topic
                .NextOffsetByConsumer.Keys.Select(GetConsumerBytes)
                .Concat(topic.Messages.Where(message => message.IsSkipped).Select(_ => (long)BytesPerSkippedMessage))
        );

    /// <summary>The last 30 percent of the budget.</summary>
    private long Reserve => _budgetBytes - (_budgetBytes * 70 / 100);

    /// <summary>Topics may use a third of the reserve.</summary>
    private long TopicLimit => _budgetBytes - Reserve + (Reserve / 3);

    /// <summary>Checkpoints may use two thirds of the reserve.</summary>
    private long CheckpointLimit => _budgetBytes - Reserve + (Reserve * 2 / 3);

    /// <summary>Formats all topic state that is visible to clients.</summary>
    public override string ToString() =>
        string.Concat(
            _topics.Select(entry =>
                FormatTopic(
                    entry.Key,
                    entry.Value.Id,
                    entry.Value.FirstOffset,
                    entry.Value.LastOffset,
                    entry.Value.SizeBytes,
                    entry.Value.Retention,
                    entry.Value.NextOffsetByConsumer,
                    entry.Value.Messages,
                    entry.Value.Checkpoints.Count > 0 ? entry.Value.Checkpoints[^1] : new ModelCheckpoint(0, 0, [])
                )
            )
        );

    /// <summary>Formats the real topics in the same way as the model, for comparison.</summary>
    public static string FormatActualTopics(ITopicsView topics, IConsumersView consumers) =>
        string.Concat(
            topics
                .List("", 100)
                .Select(description =>
                {
                    var messages = topics
                        .ReadPage(description.Name, new TopicCursor(description.Id, description.FirstRetainedOffset))
                        ?.Messages
                        ?? [];
                    var checkpoint = topics.ReadCheckpointPart(description.Name);
                    Assert.Equal(description.CheckpointOffset, checkpoint?.LastCoveredOffset ?? 0);
                    return FormatTopic(
                        description.Name,
                        description.Id,
                        description.FirstRetainedOffset,
                        description.LastOffset,
                        description.SizeBytes,
                        description.Retention,
                        consumers
                            .EnumerateAfter(description.Name, "")
                            .ToDictionary(consumer => consumer.Name, consumer => consumer.NextOffset),
                        messages.Select(message => new ModelMessage(
                            message.Offset,
                            message.PublishedAtMs,
                            0,
                            message.ContentType,
                            message.Data.ToArray()
                        )
                        {
                            IsSkipped = message.IsSkippedByReplicas,
                        }),
                        new ModelCheckpoint(
                            0,
                            description.CheckpointOffset,
                            [.. topics.ReadCheckpointParts(description.Name)]
                        )
                    );
                })
        );

    public void RemoveExpiredKeysAndMessages(long timeMs)
    {
        foreach (var topic in _topics.Values)
        {
            foreach (
                var (key, _) in topic
                    .ResponsesByIdempotencyKey.Where(stored => stored.Value.Response.Offsets.KeyExpiresAtMs <= timeMs)
                    .ToList()
            )
            {
                topic.ResponsesByIdempotencyKey.Remove(key);
            }
        }

        for (var remaining = limits.MaxTopicsExpiredPerCommand; remaining > 0; remaining--)
        {
            _topics
                .Values.Where(topic => topic.ExpiryMs <= timeMs)
                .MinBy(topic => topic.ExpiryMs)
                ?.TrimMessages(timeMs);
        }
    }

    public CommandResult Execute(Command command, long wallClockMs, CommandContext context)
    {
        switch (command)
        {
            case PublishCommand publish:
                return Publish(publish, wallClockMs, context);
            case SetBudgetsCommand set:
                _budgetBytes = set.OnlyIfLower && set.MemoryBytes > _budgetBytes ? _budgetBytes : set.MemoryBytes;
                return CommandResult.FromStatus(CommandStatus.Ok);
            case CreateTopicCommand create:
                return CreateTopic(create, wallClockMs, context);
            case UpdateRetentionCommand update:
                return ExecuteOnTopic(update.TopicName, topic => topic.UpdateRetention(update, context.ClusterTimeMs));
            case DeleteTopicCommand remove:
                keys.RemoveScope($"/{remove.TopicName}");
                return CommandResult.FromStatus(
                    _topics.Remove(remove.TopicName) ? CommandStatus.Ok : CommandStatus.TopicNotFound
                );
            case CreateConsumerCommand create:
                return ExecuteOnTopic(create.TopicName, topic => CreateConsumer(topic, create));
            case MoveConsumerCommand move:
                return ExecuteOnTopic(move.TopicName, topic => topic.MoveConsumer(move));
            case DeleteConsumerCommand delete:
                return ExecuteOnTopic(delete.TopicName, topic => topic.DeleteConsumer(delete.ConsumerName));
            case TrimTopicCommand trim:
                return ExecuteOnTopic(trim.TopicName, topic => topic.TrimBefore(trim.BeforeOffset));
            case SkipMessageCommand skip:
                return ExecuteOnTopic(skip.TopicName, topic => SkipMessage(topic, skip.Offset));
            case CheckpointPartCommand part:
                return ExecuteOnTopic(part.TopicName, topic => AddCheckpointPart(topic, part));
            default:
                var seal = (SealCheckpointCommand)command;
                return ExecuteOnTopic(seal.TopicName, topic =>
                    CommandResult.FromStatus(topic.SealCheckpoint(seal, context.ClusterTimeMs))
                );
        }
    }

    private static string FormatTopic(
        string name,
        ulong id,
        long firstOffset,
        long lastOffset,
        long bytes,
        TopicRetention retention,
        IReadOnlyDictionary<string, long> consumers,
        IEnumerable<ModelMessage> messages,
        ModelCheckpoint checkpoint
    ) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{name} {id} {firstOffset}..{lastOffset} {bytes} B {retention} consumers {string.Join(' ', consumers)} "
        )
        + string.Join(
            ' ',
            messages.Select(message =>
                $"{message.Offset}@{message.WallClockMs}:{message.ContentType}:{Convert.ToHexString(message.Data)}{(message.IsSkipped ? "!" : "")}"
            )
        )
        + $" checkpoint {checkpoint.Offset} {string.Join('+', checkpoint.Parts.Select(Convert.ToHexString))}\n";

    private static long GetTopicBytes(string name) => 1536 + (6 * name.Length);

    private static long GetConsumerBytes(string name) => 1024 + (2 * name.Length);

    private CommandResult RejectAsFull(QuotaResource resource) =>
        new ExceededQuota(
            resource,
            QuotaScope.Cluster,
            BytesByResource.MaxBy(usage => usage.Bytes).Resource
        ).ToResult();

    /// <summary>Returns a rejection unless one more record fits beside the existing ones.</summary>
    private CommandResult? CheckQuota(QuotaResource resource, int existingCount, long bytes)
    {
        if (existingCount >= limits.MaxTopics)
        {
            return new ExceededQuota(resource, QuotaScope.Cluster).ToResult();
        }

        return UsedBytes + bytes > TopicLimit ? RejectAsFull(resource) : null;
    }

    private CommandResult SkipMessage(ModelTopic topic, long offset)
    {
        if (topic.Messages.Find(candidate => candidate.Offset == offset) is not { } message)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        if (message.IsSkipped)
        {
            return CommandResult.Ok();
        }

        if (topic.Checkpoints.Count > 0 && offset <= topic.Checkpoints[^1].Offset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageAlreadyApplied);
        }

        var rejection = CheckQuota(QuotaResource.Consumers, ConsumerRecordSizes.Count(), BytesPerSkippedMessage);
        message.IsSkipped = rejection is null;
        return rejection ?? CommandResult.Ok();
    }

    private CommandResult ExecuteOnTopic(string name, Func<ModelTopic, CommandResult> execute) =>
        _topics.TryGetValue(name, out var topic)
            ? execute(topic)
            : CommandResult.FromStatus(CommandStatus.TopicNotFound);

    private CommandResult Publish(PublishCommand publish, long wallClockMs, CommandContext context)
    {
        _topics.TryGetValue(publish.TopicName, out var topic);
        if (
            publish.IdempotencyKey is not null
            && topic is not null
            && topic.ResponsesByIdempotencyKey.TryGetValue(publish.IdempotencyKey, out var stored)
        )
        {
            return stored.Request.HasSameEncodedBodyAs(publish with { ExpectedOffset = stored.Request.ExpectedOffset })
                ? stored.Response with
                {
                    Replay = ReplaySource.IdempotencyKey,
                }
                : new ReusedIdempotencyKey(stored.Response.Offsets.KeyExpiresAtMs).ToResult();
        }

        if (topic is null && !publish.CreateIfMissing)
        {
            return CommandResult.FromStatus(CommandStatus.TopicNotFound);
        }

        var nextOffset = (topic?.LastOffset ?? 0) + 1;
        if ((publish.ExpectedOffset ?? nextOffset) != nextOffset)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetMismatch, new NearestOffset(nextOffset));
        }

        var topicBytes = topic is null ? GetTopicBytes(publish.TopicName) : 0;
        if (topic is null && CheckQuota(QuotaResource.Topics, _topics.Count, topicBytes) is { } rejection)
        {
            return rejection;
        }

        var keyBytes = publish.IdempotencyKey is null ? 0 : ReferenceKeyMemoryModel.BytesPerKey + BytesPerBucket;
        if (UsedBytes + topicBytes + keyBytes + BytesPerBucket > TopicLimit)
        {
            return RejectAsFull(QuotaResource.Messages);
        }

        topic ??= _topics[publish.TopicName] = new ModelTopic
        {
            Id = TopicIds.Create(context.LogPosition, wallClockMs),
        };
        var expiresAtMs = publish.IdempotencyKey is null ? 0 : context.ClusterTimeMs + (7 * StateMachineDriver.DayMs);
        var response = CommandResult.Ok(
            new PublishedOffsets(nextOffset, topic.LastOffset + publish.Messages.Count, expiresAtMs)
        );
        topic.Append(
            limits.MinSegmentBytes,
            publish.Messages.Select(message => new ModelMessage(
                ++topic.LastOffset,
                wallClockMs,
                context.ClusterTimeMs,
                message.ContentType,
                message.Data.ToArray()
            ))
        );
        topic.TrimMessages(timeMs: null);
        if (publish.IdempotencyKey is not null)
        {
            keys.Add($"/{publish.TopicName}", context.ClusterTimeMs, 7 * StateMachineDriver.DayMs);
            topic.ResponsesByIdempotencyKey[publish.IdempotencyKey] = (publish, response);
        }

        return response;
    }

    private CommandResult CreateTopic(CreateTopicCommand create, long wallClockMs, CommandContext context)
    {
        if (!_topics.TryGetValue(create.TopicName, out var topic))
        {
            if (CheckQuota(QuotaResource.Topics, _topics.Count, GetTopicBytes(create.TopicName)) is { } rejection)
            {
                return rejection;
            }

            _topics[create.TopicName] = new ModelTopic
            {
                Id = TopicIds.Create(context.LogPosition, wallClockMs),
                Retention = create.Retention,
            };
            return CommandResult.Ok(new CreatedTopic(AlreadyExisted: false));
        }

        var (existing, requested) = (topic.Retention, create.Retention);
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

    private CommandResult CreateConsumer(ModelTopic topic, CreateConsumerCommand create)
    {
        if (topic.NextOffsetByConsumer.ContainsKey(create.ConsumerName))
        {
            return CommandResult.Ok(new CreatedConsumer(AlreadyExisted: true));
        }

        var offset = topic.Resolve(create.Start);
        if (offset > topic.LastOffset + 1)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetBeyondEnd, new NearestOffset(topic.LastOffset + 1));
        }

        var bytes = GetConsumerBytes(create.ConsumerName);
        if (CheckQuota(QuotaResource.Consumers, ConsumerRecordSizes.Count(), bytes) is { } full)
        {
            return full;
        }

        topic.NextOffsetByConsumer[create.ConsumerName] = offset;
        return CommandResult.Ok(new CreatedConsumer(AlreadyExisted: false));
    }

    private CommandResult AddCheckpointPart(ModelTopic topic, CheckpointPartCommand part)
    {
        if (!topic.Retention.RequireCheckpoint)
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointsDisabled);
        }

        var isFirstPart = part.PartIndex == 0;
        if (
            !isFirstPart
            && (
                topic.PendingCheckpoint?.UploadId != part.UploadId
                || topic.PendingCheckpoint.Parts.Count != part.PartIndex
            )
        )
        {
            return CommandResult.FromStatus(CommandStatus.CheckpointIncomplete);
        }

        topic.PendingCheckpoint = isFirstPart ? null : topic.PendingCheckpoint;
        if (UsedBytes + BytesPerBucket > CheckpointLimit)
        {
            return RejectAsFull(QuotaResource.Messages);
        }

        topic.PendingCheckpoint ??= new ModelCheckpoint(part.UploadId, 0, []);
        topic.PendingCheckpoint.Parts.Add(part.Data.ToArray());
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private sealed class ModelTopic
    {
        private readonly List<List<ModelMessage>> _segments = [];

        public required ulong Id { get; init; }

        public TopicRetention Retention { get; set; }

        public long LastOffset { get; set; }

        public List<ModelMessage> Messages { get; } = [];

        public SortedDictionary<string, long> NextOffsetByConsumer { get; } = new(StringComparer.Ordinal);

        public List<ModelCheckpoint> Checkpoints
        {
            get
            {
                field.RemoveAll(checkpoint => checkpoint.Offset < FirstOffset - 1);
                return field;
            }
        } = [];

        public bool IsCheckpointed => Retention.RequireCheckpoint && Checkpoints.Count > 0;

        public ModelCheckpoint? PendingCheckpoint { get; set; }

        public Dictionary<string, (PublishCommand Request, CommandResult Response)> ResponsesByIdempotencyKey { get; } =
        [];

        public long FirstOffset => Messages.Count > 0 ? Messages[0].Offset : LastOffset + 1;

        public long SizeBytes =>
            MessageBytes + Checkpoints.Sum(item => item.SizeBytes) + (PendingCheckpoint?.SizeBytes ?? 0);

        public int BucketCount =>
            _segments.Count(segment => segment[^1].Offset >= FirstOffset)
            + Checkpoints.Count
            + (PendingCheckpoint is null ? 0 : 1);

        public long? ExpiryMs =>
            Retention.MaxAgeMs > 0 && CanTrimFirstMessage
                ? Messages[0].ClusterTimeMs + (Retention.MaxAgeMs * 101 / 100)
                : null;

        private long MessageBytes => Messages.Sum(message => message.SizeBytes);

        private bool CanTrimFirstMessage => Messages.Count > 0 && CanTrimMessage(Messages[0]);

        public void Append(int minSegmentBytes, IEnumerable<ModelMessage> messages)
        {
            var segmentBytes = Math.Max(minSegmentBytes, MessageBytes / 8);
            if (Messages.Count == 0 || _segments[^1].Sum(message => message.SizeBytes) >= segmentBytes)
            {
                _segments.Add([]);
            }

            foreach (var message in messages)
            {
                Messages.Add(message);
                _segments[^1].Add(message);
            }
        }

        public void TrimMessages(long? timeMs)
        {
            var (maxMessages, maxBytes, maxAgeMs, _) = Retention;
            TrimWhile(() => maxMessages > 0 && Messages.Count > maxMessages);
            TrimWhile(() => maxAgeMs > 0 && Messages[0].ClusterTimeMs + maxAgeMs <= timeMs);
            if (maxBytes > 0 && MessageBytes > maxBytes)
            {
                TrimWhile(() => Messages.Count > 1 && MessageBytes > maxBytes - (maxBytes / 100));
            }
        }

        public CommandResult UpdateRetention(UpdateRetentionCommand update, long timeMs)
        {
            Retention = new TopicRetention(
                update.MaxMessages ?? Retention.MaxMessages,
                update.MaxBytes ?? Retention.MaxBytes,
                update.MaxAgeMs ?? Retention.MaxAgeMs,
                update.RequireCheckpoint ?? Retention.RequireCheckpoint
            );
            PendingCheckpoint = Retention.RequireCheckpoint ? PendingCheckpoint : null;
            TrimMessages(timeMs);
            return CommandResult.Ok();
        }

        public long Resolve(TopicStart start) =>
            start is TopicStart.Last last
                ? Math.Max(FirstOffset, LastOffset + 1 - last.Count)
                : ((TopicStart.At)start).Cursor.NextOffset;

        public CommandResult MoveConsumer(MoveConsumerCommand move)
        {
            if (!NextOffsetByConsumer.ContainsKey(move.ConsumerName))
            {
                return CommandResult.FromStatus(CommandStatus.ConsumerNotFound);
            }

            var offset = Resolve(move.Start);
            var nearest = Math.Clamp(offset, FirstOffset, LastOffset + 1);
            if (offset != nearest)
            {
                var status = offset < nearest ? CommandStatus.OffsetTrimmed : CommandStatus.OffsetBeyondEnd;
                return CommandResult.FromStatus(status, new NearestOffset(nearest));
            }

            NextOffsetByConsumer[move.ConsumerName] = offset;
            return CommandResult.Ok();
        }

        public CommandResult DeleteConsumer(string name) =>
            CommandResult.FromStatus(
                NextOffsetByConsumer.Remove(name) ? CommandStatus.Ok : CommandStatus.ConsumerNotFound
            );

        public CommandResult TrimBefore(long offset)
        {
            if (offset > LastOffset + 1)
            {
                return CommandResult.FromStatus(CommandStatus.OffsetBeyondEnd, new NearestOffset(LastOffset + 1));
            }

            Messages.RemoveAll(message => message.Offset < offset && CanTrimMessage(message));
            return CommandResult.FromStatus(CommandStatus.Ok);
        }

        public CommandStatus SealCheckpoint(SealCheckpointCommand seal, long timeMs)
        {
            if (
                PendingCheckpoint is null
                || PendingCheckpoint.UploadId != seal.UploadId
                || PendingCheckpoint.Parts.Count != seal.PartCount
            )
            {
                return CommandStatus.CheckpointIncomplete;
            }

            if (seal.LastCoveredOffset > LastOffset)
            {
                return CommandStatus.MessageNotFound;
            }

            if (Checkpoints.Count > 0 && seal.LastCoveredOffset <= Checkpoints[^1].Offset)
            {
                PendingCheckpoint = null;
                return seal.LastCoveredOffset == Checkpoints[^1].Offset
                    ? CommandStatus.Ok
                    : CommandStatus.CheckpointOutdated;
            }

            if (seal.LastCoveredOffset + 1 < FirstOffset)
            {
                return CommandStatus.MessageNotFound;
            }

            Checkpoints.Add(PendingCheckpoint with { Offset = seal.LastCoveredOffset });
            PendingCheckpoint = null;
            Checkpoints.RemoveRange(0, Math.Max(0, Checkpoints.Count - 2));
            TrimMessages(timeMs);
            return CommandStatus.Ok;
        }

        private bool CanTrimMessage(ModelMessage message) =>
            IsCheckpointed ? message.Offset <= Checkpoints[0].Offset : !Retention.RequireCheckpoint;

        private void TrimWhile(Func<bool> exceedsLimit)
        {
            while (CanTrimFirstMessage && exceedsLimit())
            {
                Messages.RemoveAt(0);
            }
        }
    }

    private sealed record ModelMessage(
        long Offset,
        long WallClockMs,
        long ClusterTimeMs,
        string ContentType,
        byte[] Data
    )
    {
        public bool IsSkipped { get; set; }

        public long SizeBytes => 48 + ContentType.Length + Data.Length;
    }

    private sealed record ModelCheckpoint(ulong UploadId, long Offset, List<byte[]> Parts)
    {
        public long SizeBytes => Parts.Sum(part => part.Length);
    }
}

internal static class CommandExtensions
{
    /// <summary>Compares two commands by their encoding, because record equality compares lists by reference.</summary>
    public static bool HasSameEncodedBodyAs(this Command command, Command other) =>
        EncodeBody(command).AsSpan().SequenceEqual(EncodeBody(other));

    private static byte[] EncodeBody(Command command)
    {
        var writer = new ByteWriter();
        command.WriteTo(writer);
        return writer.ToArray();
    }
}
