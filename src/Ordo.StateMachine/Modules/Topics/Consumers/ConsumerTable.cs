using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The part of the topics module that handles consumers. Each topic holds the records of its own.</summary>
/// <remarks>
/// A consumer has a cursor in its topic. During a replay, it has a second cursor in its dead-letter topic, which is
/// read first. A replay therefore copies nothing, and other consumers do not notice it.
/// </remarks>
internal sealed class ConsumerTable(ModuleServices services, TopicTable topics) : IConsumersView
{
    private delegate CommandResult Handler<in TCommand>(
        TCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    );

    public void Register(ModuleRegistry registry)
    {
        registry.AddCommand(CreateConsumerCommand.Definition, Create);
        AddConsumerCommand(registry, MoveConsumerCommand.Definition, Move);
        AddConsumerCommand(registry, DeleteConsumerCommand.Definition, Delete);
        AddConsumerCommand(registry, ReplayDeadLettersCommand.Definition, Replay);
        AddConsumerCommand(registry, AcknowledgeCommand.Definition, Acknowledge);
        AddConsumerCommand(registry, RecordAttemptsCommand.Definition, RecordAttempts);
        AddConsumerCommand(registry, DeadLetterCommand.Definition, DeadLetter);
        registry.AddResults(CreatedConsumer.Definition);
        registry.AddView<IConsumersView>(this);
    }

    public ConsumerDescription? Find(string topicName, string name) =>
        FindConsumer(topicName, name) is var (topic, consumer) ? Describe(topic, consumer) : null;

    public IEnumerable<ConsumerDescription> EnumerateAfter(string topicName, string after) =>
        topics.FindTopic(topicName) is { } topic ? DescribeAfter(topic, after) : [];

    public IEnumerable<ConsumerDescription> EnumerateAll(string topicName = "", string after = "") =>
        topics
            .All.Where(topic => topic.Consumers.Count > 0 && string.CompareOrdinal(topic.Row.Name, topicName) >= 0)
            .SelectMany(topic => DescribeAfter(topic, topic.Row.Name == topicName ? after : ""));

    public ConsumerPage? Fetch(
        string topicName,
        string name,
        AckId? after = null,
        int limit = TopicRules.MaxPageMessages
    )
    {
        if (FindConsumer(topicName, name) is not var (topic, consumer))
        {
            return null;
        }

        var description = Describe(topic, consumer);

        // A reader that is paging through the consumer's own topic would lose its place if a replay interrupted it.
        var isPagingOwnTopic = after?.Epoch == consumer.Cursor.Epoch;
        if (!isPagingOwnTopic && FindNextReplayOffset(consumer.Replay, after) is { } offset)
        {
            // The limit does not apply yet, because some of these messages may belong to other consumers.
            var replay = consumer.Replay!;
            var remaining = int.CreateSaturating(replay.GetPageEnd(offset) - offset);
            var deadLetters = topics.ReadPage(replay.Topic.Name, new TopicCursor(replay.Topic.Id, offset), remaining);
            return new ConsumerPage(description, replay.Cursor.Epoch, deadLetters, IsReplay: true);
        }

        var cursor = new TopicCursor(topic.Row.Id, GetNextOffset(consumer.Cursor, after));
        var page = topics.ReadPage(topicName, cursor, limit);
        return new ConsumerPage(description, consumer.Cursor.Epoch, page, IsReplay: false);
    }

    /// <summary>Invalidates the ack IDs of the old cluster, whose offsets may now belong to other messages.</summary>
    /// <param name="restoredTopics">For each topic of the backup, the same topic with its new ID.</param>
    public void OnRestore(IReadOnlyDictionary<TopicReference, TopicReference> restoredTopics, CommandContext context)
    {
        foreach (var topic in topics.All)
        {
            foreach (var consumer in topic.Consumers.Values.ToArray())
            {
                var restored = consumer with { Cursor = consumer.Cursor.AfterRestore(context) };
                if (consumer.DeadLetters is { } backlog && restoredTopics.TryGetValue(backlog.Topic, out var target))
                {
                    restored = restored with { DeadLetters = backlog with { Topic = target } };
                }

                if (consumer.Replay is { } replay && restoredTopics.TryGetValue(replay.Topic, out var source))
                {
                    restored = restored with
                    {
                        Replay = replay with { Topic = source, Cursor = replay.Cursor.AfterRestore(context) },
                    };
                }

                Store(topic, restored);
            }
        }
    }

    public static bool TryLoad(Topic topic, ref ByteReader fields)
    {
        var consumer = ConsumerState.Read(ref fields);
        var isValid =
            !fields.HasFailed
            && consumer.IsValid
            && consumer.Cursor.NextOffset <= topic.Messages.NextOffset
            && !topic.Consumers.ContainsKey(consumer.Name);
        if (isValid)
        {
            Store(topic, consumer);
        }

        return isValid;
    }

    private static long GetNextOffset(ConsumerCursor cursor, AckId? after) =>
        after is { } last && last.Epoch == cursor.Epoch
            ? Math.Max(cursor.NextOffset, last.Offset + 1)
            : cursor.NextOffset;

    /// <summary>Returns the rejection for a position that a topic does not have, or null.</summary>
    private static CommandResult? CheckPosition(Topic topic, TopicCursor cursor) =>
        topic.ValidateCursor(cursor) switch
        {
            CursorError.TopicIdMismatch => CommandResult.FromStatus(CommandStatus.TopicReplaced),
            CursorError.BeyondEnd => RejectOffset(CommandStatus.OffsetBeyondEnd, topic.Messages.NextOffset),
            CursorError.Trimmed => RejectOffset(CommandStatus.OffsetTrimmed, topic.Messages.FirstOffset),
            _ => null,
        };

    private static CommandResult RejectOffset(CommandStatus status, long nearestOffset) =>
        CommandResult.FromStatus(status, new NearestOffset(nearestOffset));

    /// <summary>Returns null if a message awaits its acknowledgment, and otherwise the result of the command.</summary>
    private static CommandResult? CheckIsPending(AckId ackId, Topic topic, ConsumerState consumer)
    {
        var (cursor, endOffset) =
            consumer.Replay is { } replay && replay.Cursor.Epoch == ackId.Epoch
                ? (replay.Cursor, replay.EndOffset)
                : (consumer.Cursor, topic.Messages.NextOffset);
        if (ackId.Epoch != cursor.Epoch)
        {
            return CommandResult.FromStatus(CommandStatus.ConsumerMoved);
        }

        if (ackId.Offset >= endOffset)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        return ackId.Offset < cursor.NextOffset ? CommandResult.Ok() : null;
    }

    /// <summary>Registers a command that needs an existing consumer.</summary>
    private void AddConsumerCommand<TCommand>(
        ModuleRegistry registry,
        CommandDefinition<TCommand> definition,
        Handler<TCommand> execute
    )
        where TCommand : ConsumerCommand => registry.AddCommand(definition, (command, context) =>
        {
            if (FindConsumer(command.TopicName, command.ConsumerName) is var (topic, consumer))
            {
                return execute(command, topic, consumer, context);
            }

            var hasTopic = topics.Contains(command.TopicName);
            return CommandResult.FromStatus(hasTopic ? CommandStatus.ConsumerNotFound : CommandStatus.TopicNotFound);
        });

    private CommandResult Create(CreateConsumerCommand command, CommandContext context)
    {
        if (topics.FindTopic(command.TopicName) is not { } topic)
        {
            return CommandResult.FromStatus(CommandStatus.TopicNotFound);
        }

        if (topic.Consumers.ContainsKey(command.ConsumerName))
        {
            return CommandResult.Ok(new CreatedConsumer(AlreadyExisted: true));
        }

        // A trimmed offset is accepted. The consumer is then blocked, so that operators learn of the missed messages.
        var start = topic.Resolve(command.Start);
        if (CheckPosition(topic, start) is { Status: not CommandStatus.OffsetTrimmed } invalidStart)
        {
            return invalidStart;
        }

        var footprint = TopicFootprint.ForConsumer(command.ConsumerName.Length);
        if (services.Quotas.CheckQuota(QuotaResource.Consumers, context.User, footprint) is { } exceeded)
        {
            return exceeded;
        }

        var cursor = ConsumerCursor.StartAt(start.NextOffset, context);
        Store(topic, new ConsumerState(command.ConsumerName, context.OwnerUserId, cursor));
        return CommandResult.Ok(new CreatedConsumer(AlreadyExisted: false));
    }

    private CommandResult Move(MoveConsumerCommand command, Topic topic, ConsumerState consumer, CommandContext context)
    {
        var start = topic.Resolve(command.Start);
        if (CheckPosition(topic, start) is { } rejection)
        {
            return rejection;
        }

        var cursor = ConsumerCursor.StartAt(start.NextOffset, context);
        Store(topic, consumer with { Cursor = cursor, Attempts = DeliveryAttempts.None });
        context.Emit(new ConsumerChanged(topic.Row.Name));
        return CommandResult.Ok();
    }

    private CommandResult Delete(
        DeleteConsumerCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    )
    {
        topic.Consumers.Remove(consumer.Name);
        context.Emit(new ConsumerChanged(topic.Row.Name));
        return CommandResult.Ok();
    }

    private CommandResult Acknowledge(
        AcknowledgeCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    )
    {
        if (CheckIsPending(command.AckId, topic, consumer) is { } result)
        {
            return result;
        }

        Store(topic, consumer.AdvancePast(command.AckId));
        return CommandResult.Ok();
    }

    private CommandResult RecordAttempts(
        RecordAttemptsCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    )
    {
        if (CheckIsPending(command.AckId, topic, consumer) is { } result)
        {
            return result;
        }

        // The record describes the next message to be fetched. That is another one if a replay has begun since.
        if (IsNext(command.AckId, consumer))
        {
            Store(topic, consumer with { Attempts = command.Attempts, AttemptedMessage = command.AckId });
        }

        return CommandResult.Ok();
    }

    private CommandResult DeadLetter(
        DeadLetterCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    )
    {
        if (CheckIsPending(command.AckId, topic, consumer) is { } result)
        {
            return result;
        }

        if (FindDelivery(command.AckId, topic, consumer) is not { } delivery)
        {
            return CommandResult.FromStatus(CommandStatus.MessageNotFound);
        }

        if (services.HasFeatureLevel(FeatureLevel.Second) && HasBacklogOutside(command.DeadLetterTopic, consumer))
        {
            return CommandResult.FromStatus(CommandStatus.OtherDeadLetterTopic);
        }

        var publish = new PublishCommand(command.DeadLetterTopic, [DeadLetterHeaders.AddTo(delivery, command)]);
        if (topics.Publish(publish, context) is { Status: not CommandStatus.Ok } rejection)
        {
            return rejection;
        }

        var target = topics.FindTopic(command.DeadLetterTopic)!;
        var backlog =
            consumer.DeadLetters is { Count: > 0 } earlier && earlier.Topic == target.Reference
                ? earlier with
                {
                    Count = earlier.Count + 1,
                }
                : new DeadLetterBacklog(target.Reference, target.LastOffset, Count: 1);
        Store(topic, consumer.AdvancePast(command.AckId) with { DeadLetters = backlog });
        return CommandResult.Ok();
    }

    private CommandResult Replay(
        ReplayDeadLettersCommand command,
        Topic topic,
        ConsumerState consumer,
        CommandContext context
    )
    {
        var backlog = consumer.DeadLetters;
        var count = CountDeadLetters(consumer);
        if (FindTopic(backlog?.Topic) is not { } source || (command.FromOffset is null && count == 0))
        {
            return CommandResult.FromStatus(CommandStatus.NoDeadLetters);
        }

        if (command.FromOffset is null && FindUnfinishedReplay(consumer) is not null)
        {
            return IsReplaying(consumer)
                ? CommandResult.Transient(CommandStatus.ReplayInProgress)
                : RejectOffset(CommandStatus.OffsetTrimmed, source.Messages.FirstOffset);
        }

        var from = command.FromOffset ?? backlog!.FirstOffset;
        if (CheckPosition(source, new TopicCursor(source.Row.Id, from)) is { } rejection)
        {
            return rejection;
        }

        var remaining = backlog! with { Count = 0, Gap = null };
        if (command.FromOffset is not null && services.HasFeatureLevel(FeatureLevel.Second))
        {
            if (IsReplaying(consumer) && consumer.Replay!.Topic != source.Reference)
            {
                return CommandResult.Transient(CommandStatus.ReplayInProgress);
            }

            // A backlog has at most one gap, so the dead letters that stay in it must be in one span.
            var earlier = FindPendingSpans(consumer, source, before: from);
            if (earlier is [_, var second, ..])
            {
                return RejectOffset(CommandStatus.EarlierDeadLetters, second.Start);
            }

            if (earlier is [var span])
            {
                var gap = new OffsetSpan(span.End, source.Messages.NextOffset);
                var earlierCount = CountDeadLettersIn(span, source, command, total: count);
                remaining = new DeadLetterBacklog(source.Reference, span.Start, earlierCount)
                {
                    Gap = gap.Length > 0 ? gap : null,
                };
            }
        }

        var cursor = ConsumerCursor.StartAt(from, context);
        var replayCount = Math.Max(0, count - remaining.Count);
        var replaying = consumer with
        {
            Replay = new DeadLetterReplay(source.Reference, cursor, source.Messages.NextOffset, replayCount)
            {
                Gap = command.FromOffset is null ? backlog.Gap : null,
            },
            DeadLetters = remaining,
            Attempts = DeliveryAttempts.None,
        };
        Store(topic, replaying);
        context.Emit(new ConsumerChanged(topic.Row.Name));
        return CommandResult.Ok();
    }

    /// <summary>Returns the retained spans before an offset that await a replay, in order and not adjacent.</summary>
    private List<OffsetSpan> FindPendingSpans(ConsumerState consumer, Topic source, long before)
    {
        List<OffsetSpan> pending = [];
        if (FindUnfinishedReplay(consumer) is { } replay && replay.Topic == source.Reference)
        {
            pending.AddRange(new OffsetSpan(replay.Cursor.NextOffset, replay.EndOffset).Without(replay.Gap));
        }

        if (consumer.DeadLetters is { Count: > 0 } backlog)
        {
            pending.AddRange(new OffsetSpan(backlog.FirstOffset, source.Messages.NextOffset).Without(backlog.Gap));
        }

        List<OffsetSpan> merged = [];
        var clipped = pending.Select(span => span.Clip(source.Messages.FirstOffset, before));
        foreach (var span in clipped.Where(span => span.Length > 0).OrderBy(span => span.Start))
        {
            if (merged is [.., var last] && last.End == span.Start)
            {
                merged[^1] = last with { End = span.End };
            }
            else
            {
                merged.Add(span);
            }
        }

        return merged;
    }

    /// <summary>Counts a consumer's dead letters in a span of a topic that other consumers may share.</summary>
    /// <remarks>
    /// A command may read only one page. The rest of the span counts as the consumer's own, as far as its total allows.
    /// </remarks>
    private long CountDeadLettersIn(OffsetSpan span, Topic source, ConsumerCommand command, long total)
    {
        var cursor = new TopicCursor(source.Row.Id, span.Start);
        var messages = topics.ReadPage(source.Row.Name, cursor, int.CreateSaturating(span.Length))!.Messages;
        var count = messages.Count(message =>
            DeadLetterHeaders.RemoveFrom(new(message, source.Row.Id, default), command.TopicName, command.ConsumerName)
                is not null
        );
        var unread = span.Length - messages.Count;
        return unread == 0 ? count : count + Math.Clamp(total - count, 1, unread);
    }

    private (Topic Topic, ConsumerState Consumer)? FindConsumer(string topicName, string name) =>
        topics.FindTopic(topicName) is { } topic && topic.Consumers.TryGetValue(name, out var consumer)
            ? (topic, consumer)
            : null;

    private Topic? FindTopic(TopicReference? reference) =>
        reference is var (name, id) && topics.FindTopic(name) is { } topic && topic.Row.Id == id ? topic : null;

    /// <summary>Returns the pending message with an ack ID, or null if it is no longer stored.</summary>
    private Delivery? FindDelivery(AckId ackId, Topic topic, ConsumerState consumer)
    {
        var isReplay = ackId.Epoch != consumer.Cursor.Epoch;
        var source = isReplay ? consumer.Replay!.Topic : topic.Reference;
        if (
            topics.ReadPage(source.Name, new TopicCursor(source.Id, ackId.Offset), limit: 1)
            is not { Messages: [var message] }
        )
        {
            return null;
        }

        var delivery = new Delivery(message, source.Id, ackId);
        return isReplay ? DeadLetterHeaders.RemoveFrom(delivery, topic.Row.Name, consumer.Name) : delivery;
    }

    /// <remarks>In a replay, dead letters of other consumers can lie between the cursor and the next message.</remarks>
    private bool IsNext(AckId ackId, ConsumerState consumer) =>
        FindNextReplayOffset(consumer.Replay, after: null) is { } offset
            ? ackId.Epoch == consumer.Replay!.Cursor.Epoch && ackId.Offset >= offset
            : ackId == new AckId(consumer.Cursor.Epoch, consumer.Cursor.NextOffset);

    /// <summary>
    /// Dead letters count until their replay has finished, so that an alert does not end before that.
    /// </summary>
    private long CountDeadLetters(ConsumerState consumer)
    {
        var waiting = FindTopic(consumer.DeadLetters?.Topic) is null ? 0 : consumer.DeadLetters!.Count;
        return waiting + (FindUnfinishedReplay(consumer)?.Count ?? 0);
    }

    /// <remarks>A running replay does not count, so that a message that fails again can go to the new topic.</remarks>
    private bool HasBacklogOutside(string topicName, ConsumerState consumer) =>
        consumer.DeadLetters is { Count: > 0 } backlog
        && backlog.Topic.Name != topicName
        && FindTopic(backlog.Topic) is { } source
        && source.Messages.FirstOffset < source.Messages.NextOffset;

    private DeadLetterReplay? FindUnfinishedReplay(ConsumerState consumer) =>
        consumer.Replay is { } replay
        && replay.SkipGap(replay.Cursor.NextOffset) < replay.EndOffset
        && FindTopic(replay.Topic) is not null
            ? replay
            : null;

    private bool IsReplaying(ConsumerState consumer) => FindNextReplayOffset(consumer.Replay, after: null) is not null;

    /// <summary>Returns where a replay continues in the dead-letter topic, or null if it cannot continue.</summary>
    /// <remarks>
    /// If its next message was trimmed, the replay stays unfinished until an operator restarts it. The consumer
    /// meanwhile continues with its own topic.
    /// </remarks>
    private long? FindNextReplayOffset(DeadLetterReplay? replay, AckId? after)
    {
        if (replay is null || FindTopic(replay.Topic) is not { } source)
        {
            return null;
        }

        var offset = replay.SkipGap(GetNextOffset(replay.Cursor, after));
        return offset >= source.Messages.FirstOffset && offset < replay.EndOffset ? offset : null;
    }

    private IEnumerable<ConsumerDescription> DescribeAfter(Topic topic, string after) =>
        topic
            .Consumers.Values.SkipWhile(consumer => string.CompareOrdinal(consumer.Name, after) <= 0)
            .Select(consumer => Describe(topic, consumer));

    private ConsumerDescription Describe(Topic topic, ConsumerState consumer)
    {
        var nextOffset = consumer.Cursor.NextOffset;
        var firstPending = Math.Max(nextOffset, topic.Messages.FirstOffset);
        var backlog = FindTopic(consumer.DeadLetters?.Topic) is null ? null : consumer.DeadLetters;
        return new ConsumerDescription(
            topic.Row.Name,
            topic.Row.Id,
            consumer.Name,
            nextOffset,
            Lag: topic.Messages.NextOffset - nextOffset,
            TrimmedCount: firstPending - nextOffset,
            OldestPendingMs: firstPending <= topic.LastOffset
                ? topic.Messages.ReadPrefix(firstPending).PublishedAtMs
                : null,
            IsNext(consumer.AttemptedMessage, consumer) ? consumer.Attempts : DeliveryAttempts.None,
            backlog?.Topic.Name,
            CountDeadLetters(consumer),
            IsReplaying(consumer)
        );
    }

    private static void Store(Topic topic, ConsumerState consumer) => topic.Consumers.Set(consumer.Name, consumer);
}
