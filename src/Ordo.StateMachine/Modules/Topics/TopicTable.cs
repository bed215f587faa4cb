using System;
using System.Collections.Generic;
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
    private readonly ByteWriter _scratch = new();
    private readonly StateLimits _limits = services.Limits;
    private readonly QuotaTable _quotas = services.Quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys = services.IdempotencyKeys;

    public override string SectionName => "topics";

    public int Count => _topics.Count - (Contains(AuditRules.TopicName) ? 1 : 0);

    public long TotalSizeBytes => _quotas.GetUsage(QuotaResource.Messages).DiskBytes;

    public long? NextExpiryAtMs => _messageExpiryQueue.Count > 0 ? _messageExpiryQueue.Min.ExpiresAtMs : null;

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

    /// <summary>Appends messages without any check.</summary>
    public void Append(Topic topic, in PublishFields request, CommandContext context)
    {
        context.Emit(new MessagesPublished(topic.Row.Name, topic.Messages.NextOffset, request.MessageCount));
        topic.Messages.Append(request, _scratch, context);
        ApplyRetention(topic, timeMs: null);
    }

    public Topic GetOrCreateAuditTopic(CommandContext context) =>
        FindTopic(AuditRules.TopicName)
        ?? AddNewTopic(new(AuditRules.TopicName, new TopicRetention(MaxAgeMs: AuditRules.MinRetentionMs)), context);

    public override void RemoveExpired(CommandContext context)
    {
        var remaining = _limits.MaxTopicsExpiredPerCommand;
        while (remaining-- > 0 && NextExpiryAtMs <= context.ClusterTimeMs)
        {
            ApplyRetention(FindTopic(_messageExpiryQueue.Min.TopicName)!, context.ClusterTimeMs);
        }
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(PublishCommand.Definition, Publish);
        registry.AddCommand(CreateTopicCommand.Definition, CreateOrConfirm);
        AddTopicCommand(registry, UpdateRetentionCommand.Definition, UpdateRetention);
        AddTopicCommand(registry, ExpireTopicKeysCommand.Definition, ExpireKeys);
        AddTopicCommand(registry, DeleteTopicCommand.Definition, Remove);
        AddTopicCommand(registry, TrimTopicCommand.Definition, Trim);
        registry.AddResults(
            PublishedOffsets.Definition,
            NearestOffset.Definition,
            CreatedTopic.Definition,
            SettingMismatch.Definition
        );
        registry.AddView<ITopicsView>(this);
        Consumers.Register(registry);
    }

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command is TopicCommand topicCommand ? TopicAudit.Describe(topicCommand) : null;

    /// <remarks>
    /// A trim is unlimited only if it frees a whole segment. If a user trimmed one message at a time, each record would
    /// be larger than what the trim frees.
    /// </remarks>
    public override AuditLimit GetAuditLimit(Command command) =>
        command switch
        {
            DeleteTopicCommand or ExpireTopicKeysCommand => AuditLimit.Unlimited,
            TrimTopicCommand trim when FindTopic(trim.TopicName)?.Messages.FreesSegment(trim.BeforeOffset) == true =>
                AuditLimit.Unlimited,
            _ => AuditLimit.Early,
        };

    /// <summary>
    /// Gives each topic a new ID when the cluster is restored from a backup. Reads then reject older cursors.
    /// </summary>
    public override void OnRestore(CommandContext context, long backupTimeMs)
    {
        // Each new topic ID needs a log position that no command uses. A restore leaves a range of positions unused,
        // just below the restored cluster's first position. Take one position per topic from that range.
        var position = context.LogPosition - (ulong)_topics.Count;
        var restoredTopics = new Dictionary<TopicReference, TopicReference>();
        foreach (var topic in All)
        {
            var id = TopicIds.Create(position++, context.WallClockMs);
            restoredTopics.Add(topic.Reference, topic.Reference with { Id = id });
            topic.Update(topic.Row with { Id = id });
        }

        Consumers.OnRestore(restoredTopics, context);
    }

    /// <summary>Registers a command that needs an existing topic.</summary>
    private void AddTopicCommand<TCommand>(
        ModuleRegistry registry,
        CommandDefinition<TCommand> definition,
        Func<TCommand, Topic, CommandContext, CommandResult> execute
    )
        where TCommand : TopicCommand =>
        registry.AddCommand(definition, (command, context) =>
            FindTopic(command.TopicName) is { } topic
                ? execute(command, topic, context)
                : CommandResult.FromStatus(CommandStatus.TopicNotFound)
        );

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
        var topic = _topics.Find(name);
        var key = request.IdempotencyKeyDigest;
        if (topic is not null && _idempotencyKeys.Find(topic.KeyScope, key, context.ClusterTimeMs) is { } keyRecord)
        {
            return request.IsRetry(keyRecord, services)
                ? CreateStoredResult(keyRecord, request.MessageCount) with
                {
                    Replay = ReplaySource.IdempotencyKey,
                }
                : new ReusedIdempotencyKey(keyRecord.ExpiresAtMs).ToResult();
        }

        if (topic is null && !request.CreateIfMissing)
        {
            return CommandResult.FromStatus(CommandStatus.TopicNotFound);
        }

        // The key was checked first, so that a retry succeeds even though its first attempt advanced the offset.
        var first = topic?.Messages.NextOffset ?? 1;
        if (request.ExpectedOffset is { } expected && expected != first)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetMismatch, new NearestOffset(first));
        }

        if (
            CheckPublishQuota(topic is null ? TopicFootprint.ForTopic(name.Length) : default, request, context) is
            { } rejection
        )
        {
            return rejection;
        }

        topic ??= AddNewTopic(new CreateTopicCommand(Encoding.ASCII.GetString(name), Retention: default), context);
        Append(topic, request, context);

        var fingerprint = key is null ? 0 : request.ComputeFingerprint(services);
        var keyRetentionEndsAtMs = key is null
            ? 0
            : _idempotencyKeys.Add(topic.KeyScope, [key.Value], fingerprint, first, topic.Row.KeyRetentionMs, context);
        return CommandResult.Ok(new PublishedOffsets(first, topic.LastOffset, keyRetentionEndsAtMs));
    }

    /// <summary>Checks that the messages fit together with their key and a new topic.</summary>
    private CommandResult? CheckPublishQuota(QuotaUsage newTopic, in PublishFields request, CommandContext context)
    {
        var key = request.IdempotencyKey.IsEmpty ? default : IdempotencyKeyStore.UsagePerKey;
        var total = MessageLog.GetUsage(request).Plus(key).Plus(newTopic);
        return _quotas.CheckQuota(QuotaResource.Topics, context.User, newTopic)
            ?? _quotas.CheckQuota(QuotaResource.Messages, context.User, total);
    }

    /// <summary>Creates a topic, or checks that the existing one has the requested settings.</summary>
    private CommandResult CreateOrConfirm(CreateTopicCommand request, CommandContext context)
    {
        if (!_topics.TryGet(request.TopicName, out var topic))
        {
            return Create(request, context);
        }

        var (existing, requested) = (topic.Row.Retention, request.Retention);
        var mismatch = SettingMismatch.Find(ResourceSetting.MaxMessages, existing.MaxMessages, requested.MaxMessages)
            ?? SettingMismatch.Find(ResourceSetting.MaxBytes, existing.MaxBytes, requested.MaxBytes)
            ?? SettingMismatch.Find(ResourceSetting.MaxAgeMs, existing.MaxAgeMs, requested.MaxAgeMs)
            ?? SettingMismatch.Find(
                ResourceSetting.KeyRetentionMs,
                topic.Row.KeyRetentionMs,
                request.KeyRetentionMs ?? topic.Row.KeyRetentionMs
            );
        return mismatch?.ToResult() ?? CommandResult.Ok(new CreatedTopic(AlreadyExisted: true));
    }

    private CommandResult UpdateRetention(UpdateRetentionCommand request, Topic topic, CommandContext context)
    {
        var updated = topic.Row with
        {
            Retention = request.ApplyTo(topic.Row.Retention),
            KeyRetentionMs = request.KeyRetentionMs ?? topic.Row.KeyRetentionMs,
        };
        if (updated == topic.Row)
        {
            return CommandResult.Ok(hasChanged: false);
        }

        topic.Update(updated);
        ApplyRetention(topic, context.ClusterTimeMs);
        return CommandResult.Ok();
    }

    private CommandResult Create(CreateTopicCommand request, CommandContext context)
    {
        var usage = TopicFootprint.ForTopic(request.TopicName.Length);
        if (_quotas.CheckQuota(QuotaResource.Topics, context.User, usage) is { } rejection)
        {
            return rejection;
        }

        AddNewTopic(request, context);
        return CommandResult.Ok(new CreatedTopic(AlreadyExisted: false));
    }

    private CommandResult ExpireKeys(ExpireTopicKeysCommand request, Topic topic, CommandContext context) =>
        CommandResult.Ok(hasChanged: services.History.Delete(topic.KeyScope));

    private CommandResult Remove(DeleteTopicCommand request, Topic topic, CommandContext context)
    {
        if (topic.NextMessageExpiry is { } expiry)
        {
            _messageExpiryQueue.Remove(expiry);
        }

        _topics.Remove(topic.Row.Name);
        context.Emit(new TopicRemoved(topic.Row.Name));
        return CommandResult.Ok();
    }

    private CommandResult Trim(TrimTopicCommand request, Topic topic, CommandContext context)
    {
        if (request.TopicId != 0 && request.TopicId != topic.Row.Id)
        {
            return CommandResult.FromStatus(CommandStatus.TopicReplaced);
        }

        var messages = topic.Messages;
        if (request.BeforeOffset > messages.NextOffset)
        {
            return CommandResult.FromStatus(CommandStatus.OffsetBeyondEnd, new NearestOffset(messages.NextOffset));
        }

        if (request.BeforeOffset <= messages.FirstOffset)
        {
            return CommandResult.Ok(hasChanged: false);
        }

        messages.TrimBefore(request.BeforeOffset);
        ScheduleExpiry(topic);
        return CommandResult.Ok();
    }

    /// <inheritdoc cref="Topic.ApplyRetention"/>
    private void ApplyRetention(Topic topic, long? timeMs)
    {
        topic.ApplyRetention(timeMs);
        ScheduleExpiry(topic);
    }

    /// <summary>Records when the oldest message of a topic expires.</summary>
    private void ScheduleExpiry(Topic topic)
    {
        var maxAgeMs = topic.Row.Retention.MaxAgeMs;
        ExpiryQueueEntry? expiry =
            maxAgeMs > 0 && topic.Messages.Count > 0
                ? new ExpiryQueueEntry(topic.Messages.GetExpiryMs(maxAgeMs), topic.Row.Name)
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

    private Topic AddNewTopic(CreateTopicCommand request, CommandContext context)
    {
        var id = TopicIds.Create(context.LogPosition, context.WallClockMs);
        var keyRetentionMs = request.KeyRetentionMs ?? IdempotencyKeyRules.DefaultRetentionMs;
        context.Emit(new TopicCreated(request.TopicName));
        return Add(new TopicRow(request.TopicName, id, keyRetentionMs, request.Retention, context.OwnerUserId));
    }

    private Topic Add(TopicRow row)
    {
        var topic = new Topic(services, row);
        _topics.Add(row.Name, topic);
        return topic;
    }

    private static CommandResult CreateStoredResult(IdempotencyRecord keyRecord, int count) =>
        CommandResult.Ok(new PublishedOffsets(keyRecord.First, keyRecord.First + count - 1, keyRecord.ExpiresAtMs));
}
