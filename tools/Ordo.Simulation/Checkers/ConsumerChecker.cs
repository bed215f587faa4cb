using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Derives from the commands what each consumer must receive next, and checks the state against that. No
/// acknowledgment undoes a move. A failed message becomes exactly one dead letter, and a replay delivers exactly the
/// consumer's own dead letters, as the original messages. A replay from an offset leaves the earlier ones for later.
/// </summary>
/// <remarks>The checker does not interpret epochs. It compares when a message was fetched with the last move.</remarks>
internal sealed class ConsumerChecker(TopicOffsetChecker offsets, SimulationCounters counters)
{
    /// <summary>All consumers share this topic, and nothing trims it.</summary>
    public const string DeadLetterTopic = "dead-letters";

    /// <summary>How many messages of a page a consumer processes.</summary>
    public const int MaxDeliveries = 20;

    private readonly Dictionary<AckId, (ulong Position, bool IsReplay)> _lastFetches = [];
    private readonly Dictionary<(string Topic, string Name), Consumer> _consumers = [];

    /// <summary>A replay from an offset also delivers the letters of a deleted consumer with the same name.</summary>
    private readonly List<((string Topic, string Name) Owner, DeadLetter Letter)> _deadLetters = [];
    private long _deadLetterCount;

    /// <param name="position">The position of the state that the client has read.</param>
    public void OnFetched(AckId ackId, ulong position, bool isReplay) => _lastFetches[ackId] = (position, isReplay);

    public void OnCommandApplied(CommandExecution execution, IStateView state)
    {
        if (execution.Envelope.Command is not ConsumerCommand command)
        {
            return;
        }

        counters.AcknowledgmentsAfterMove += execution.Result.Status == CommandStatus.ConsumerMoved ? 1 : 0;
        if (execution.Result.Status == CommandStatus.Ok)
        {
            Update(command, execution, state);
        }

        var storedCount = state.Topics.Find(DeadLetterTopic)?.LastOffset ?? 0;
        Require(storedCount == _deadLetterCount, $"{storedCount} dead letters exist instead of {_deadLetterCount}");
        foreach (var ((topic, name), consumer) in _consumers)
        {
            if (state.Topics.Find(topic)?.Id == consumer.TopicId)
            {
                CheckNextPage(state.Consumers.Fetch(topic, name), consumer);
            }
        }
    }

    /// <summary>Checks that the messages or replayed dead letters of a page are what the clients published.</summary>
    public void CheckContents(ConsumerPage page)
    {
        foreach (var (message, topicId, _) in page.SelectDeliveries(MaxDeliveries).Deliveries)
        {
            Require(
                TopicOffsetChecker.DecodeMessageText(message.Data) == offsets.FindMessage(topicId, message.Offset),
                $"{page.Consumer.Name} receives the wrong content at offset {message.Offset}"
            );
            TopicReadChecker.CheckHeaders(message);
        }
    }

    private static void Require(bool condition, string description)
    {
        if (!condition)
        {
            throw new InvariantViolationException(nameof(ConsumerChecker), description);
        }
    }

    private void Update(ConsumerCommand command, CommandExecution execution, IStateView state)
    {
        var topic = state.Topics.Find(command.TopicName)!;
        var key = (command.TopicName, command.ConsumerName);
        switch (command)
        {
            case CreateConsumerCommand create when _consumers.GetValueOrDefault(key)?.TopicId != topic.Id:
                _consumers[key] = new Consumer(topic.Id);
                _consumers[key].MoveTo(create.Start, topic, execution.Position);
                break;
            case MoveConsumerCommand move:
                _consumers[key].MoveTo(move.Start, topic, execution.Position);
                break;
            case DeleteConsumerCommand:
                _consumers.Remove(key);
                break;
            case ReplayDeadLettersCommand { FromOffset: { } from }:
                var letters = _deadLetters.Where(item => item.Owner == key).Select(item => item.Letter);
                _consumers[key]
                    .ReplayFrom(from, letters, keepsEarlier: state.ClusterFeatureLevel >= FeatureLevel.Second);
                break;
            case ReplayDeadLettersCommand:
                counters.DeadLettersReplayed += _consumers[key].Failed.Count;
                _consumers[key].ReplayedCount = _consumers[key].Failed.Count;
                _consumers[key].Replaying.AddRange(_consumers[key].Failed);
                _consumers[key].Failed.Clear();
                break;
            case DeliveryCommand delivery and not RecordAttemptsCommand:
                Acknowledge(delivery, _consumers[key]);
                break;
        }
    }

    private void Acknowledge(DeliveryCommand command, Consumer consumer)
    {
        var (fetchedAt, isReplay) = _lastFetches[command.AckId];
        var offset = command.AckId.Offset;
        long? pendingOffset;
        if (isReplay)
        {
            pendingOffset = consumer.Replaying.Find(letter => letter.Offset == offset)?.OriginalOffset;
            consumer.Replaying.RemoveAll(letter => letter.Offset <= offset);
        }
        else
        {
            Require(fetchedAt >= consumer.MovedAt, $"{command} succeeded, but the consumer was moved after the fetch");
            pendingOffset = offset >= consumer.NextOffset ? offset : null;
            consumer.NextOffset = Math.Max(consumer.NextOffset, offset + 1);
        }

        if (command is DeadLetterCommand && pendingOffset is { } original)
        {
            var letter = new DeadLetter(++_deadLetterCount, original);
            consumer.Failed.Add(letter);
            _deadLetters.Add(((command.TopicName, command.ConsumerName), letter));
        }
    }

    private void CheckNextPage(ConsumerPage? page, Consumer consumer)
    {
        var count = consumer.Failed.Count + (page?.IsReplay == true ? consumer.ReplayedCount : 0);
        var hasCount = consumer.HasExactCount
            ? page?.Consumer.DeadLetterCount == count
            : page?.Consumer.DeadLetterCount >= Math.Min(consumer.Failed.Count, 1);
        Require(
            page?.Consumer.NextOffset == consumer.NextOffset && hasCount,
            $"expected offset {consumer.NextOffset} and {count} dead letters, not {page?.Consumer}"
        );
        Require(page!.IsReplay || consumer.Replaying.Count == 0, $"the replay of {page.Consumer} has ended early");

        var (deliveries, ackId) = page.SelectDeliveries(limit: 10);
        var expected = page.IsReplay
            ? consumer.Replaying.Where(letter => letter.Offset <= ackId?.Offset).Select(letter => letter.OriginalOffset)
            : deliveries.Select((_, index) => consumer.NextOffset + index);
        var actual = deliveries.Select(delivery => delivery.Message.Offset).ToList();
        Require(actual.SequenceEqual(expected), $"{page.Consumer} receives the offsets [{string.Join(", ", actual)}]");
        CheckContents(page);
    }

    private sealed record DeadLetter(long Offset, long OriginalOffset);

    private sealed class Consumer(ulong topicId)
    {
        public ulong TopicId => topicId;

        public long NextOffset { get; set; }

        /// <summary>The position at which the consumer was created or last moved.</summary>
        public ulong MovedAt { get; private set; }

        public List<DeadLetter> Failed { get; } = [];

        /// <summary>How many dead letters the latest replay began with.</summary>
        public int ReplayedCount { get; set; }

        public List<DeadLetter> Replaying { get; } = [];

        /// <summary>After a replay from an offset, the count must only show that dead letters are waiting.</summary>
        public bool HasExactCount { get; private set; } = true;

        public void ReplayFrom(long offset, IEnumerable<DeadLetter> allLetters, bool keepsEarlier)
        {
            var earlier = Failed.Concat(Replaying).Where(letter => keepsEarlier && letter.Offset < offset).ToList();
            Failed.Clear();
            Failed.AddRange(earlier.OrderBy(letter => letter.Offset));
            Replaying.Clear();
            Replaying.AddRange(allLetters.Where(letter => letter.Offset >= offset));
            HasExactCount = false;
        }

        public void MoveTo(TopicStart start, TopicDescription topic, ulong position)
        {
            NextOffset = start is TopicStart.At at
                ? at.Cursor.NextOffset
                : Math.Max(topic.FirstRetainedOffset, topic.LastOffset + 1 - ((TopicStart.Last)start).Count);
            MovedAt = position;
        }
    }
}
