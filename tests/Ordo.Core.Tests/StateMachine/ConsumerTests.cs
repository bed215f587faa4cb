namespace Ordo.StateMachine.Tests;

/// <summary>The driver reloads a snapshot after each command, and checks that a rejection changes nothing.</summary>
public sealed class ConsumerTests
{
    private static readonly DeliveryAttempts Failure = new(3, "Timed out.");
    private static readonly CreateConsumerCommand Create = new("t", "c", TopicStart.Oldest);
    private static readonly MoveConsumerCommand Rewind = new("t", "c", TopicStart.Oldest);
    private static readonly ReplayDeadLettersCommand Replay = new("t", "c");
    private static readonly PublishCommand PublishThree = new("t", [new(default), new(default), new(default)]);

    private readonly ReloadingDriver _driver = new();

    public ConsumerTests()
    {
        _driver.Require(PublishThree);
        _driver.Require(Create);
    }

    private ConsumerDescription Consumer => _driver.State.Consumers.Find("t", "c")!;

    private AckId NextAckId => Fetch()[0].AckId;

    private IReadOnlyList<StoredMessage> DeadLetters => _driver.State.Topics.ReadPage("dead", default)!.Messages;

    [Fact]
    public void An_ack_covers_earlier_messages_and_can_be_repeated()
    {
        var fetched = Fetch();
        _driver.Require(Ack(fetched[1].AckId));
        var hash = _driver.State.ComputeHashExcludingApplyProgress();

        Assert.All(fetched.Take(2).SelectMany(delivery => AllReports(delivery.AckId)), report =>
            _driver.Require(report)
        );
        Assert.Equal(new CreatedConsumer(AlreadyExisted: true), _driver.Require(Create));

        Assert.Equal(hash, _driver.State.ComputeHashExcludingApplyProgress());
        AssertPending(3);
    }

    [Fact]
    public void An_unpublished_message_cannot_be_acknowledged() =>
        AssertReportsRejected(NextAckId with { Offset = 4 }, CommandStatus.MessageNotFound);

    [Fact]
    public void A_consumer_needs_a_topic_and_cannot_move_beyond_its_end()
    {
        _driver.Require(Create with { TopicName = "missing" }, CommandStatus.TopicNotFound);
        Assert.Equal(new CreatedConsumer(AlreadyExisted: false), _driver.Require(Create with { ConsumerName = "new" }));

        var beyondEnd = Rewind with { Start = new TopicStart.At(new(0, 5)) };
        Assert.Equal(new NearestOffset(4), _driver.Require(beyondEnd, CommandStatus.OffsetBeyondEnd));
        _driver.Require(Rewind with { Start = new TopicStart.At(new(0, 4)) });
        AssertPending();
    }

    [Fact]
    public void Lag_is_measured_in_messages_and_age()
    {
        Assert.Equal((3, 500), (Consumer.Lag, Consumer.GetLagAgeMs(1500)));
        _driver.Require(Ack(Fetch()[^1].AckId));
        Assert.Equal((0, 0), (Consumer.Lag, Consumer.GetLagAgeMs(1500)));
    }

    [Fact]
    public void A_move_invalidates_ack_IDs_and_attempts()
    {
        var stale = NextAckId;
        _driver.Require(RecordFailure(stale));
        _driver.Require(Rewind);

        AssertReportsRejected(stale, CommandStatus.ConsumerMoved);
        Assert.Equal(DeliveryAttempts.None, Consumer.Attempts);
        Assert.Equal(3, Fetch(after: stale).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Recreating_a_consumer_invalidates_ack_IDs(bool removesTopic)
    {
        var stale = NextAckId;
        _driver.Require(removesTopic ? new DeleteTopicCommand("t") : new DeleteConsumerCommand("t", "c"));
        AssertReportsRejected(stale, removesTopic ? CommandStatus.TopicNotFound : CommandStatus.ConsumerNotFound);

        _driver.Require(PublishThree);
        _driver.Require(Create);
        AssertReportsRejected(stale, CommandStatus.ConsumerMoved);
    }

    [Fact]
    public void A_restore_invalidates_ack_IDs_but_keeps_the_position_replay_and_dead_letters()
    {
        FailNext(2);
        var staleInTopic = NextAckId;
        _driver.Require(Replay);
        FailNext();
        var (staleInReplay, before) = (NextAckId, Consumer);

        _driver.BackUpAndRestore();

        Assert.Equal(before with { TopicId = Consumer.TopicId }, Consumer);
        AssertReportsRejected(staleInTopic, CommandStatus.ConsumerMoved);
        AssertReportsRejected(staleInReplay, CommandStatus.ConsumerMoved);
        AssertPending(2);
        _driver.Require(Ack(NextAckId));
        AssertPending(3);
        _driver.Require(Replay);
        AssertPending(1);
    }

    [Fact]
    public void Trimmed_messages_block_a_consumer_until_it_is_moved()
    {
        var (ackId, trimmedStart) = (NextAckId, new TopicStart.At(new(0, 1)));
        _driver.Require(new TrimTopicCommand("t", 3));
        _driver.Require(new CreateConsumerCommand("t", "late", trimmedStart));

        Assert.Equal([2, 2], _driver.State.Consumers.EnumerateAll().Select(consumer => consumer.TrimmedCount));
        Assert.Equal(CursorError.Trimmed, _driver.State.Consumers.Fetch("t", "c")!.Page!.CursorError);
        _driver.Require(DeadLetter(ackId), CommandStatus.MessageNotFound);
        Assert.Equal(
            new NearestOffset(3),
            _driver.Require(Rewind with { Start = trimmedStart }, CommandStatus.OffsetTrimmed)
        );
        _driver.Require(Rewind);
        AssertPending(3);
    }

    [Fact]
    public void Attempts_describe_only_the_next_message()
    {
        _driver.Require(RecordFailure(Fetch()[1].AckId));
        Assert.Equal(DeliveryAttempts.None, Consumer.Attempts);
        _driver.Require(RecordFailure(NextAckId));
        Assert.Equal(Failure, Consumer.Attempts);
        FailNext();
        Assert.Equal(DeliveryAttempts.None, Consumer.Attempts);

        var beforeReplay = RecordFailure(NextAckId);
        _driver.Require(Replay);
        _driver.Require(beforeReplay);
        Assert.Equal(DeliveryAttempts.None, Consumer.Attempts);
    }

    [Fact]
    public void An_error_can_be_truncated_within_a_surrogate_pair()
    {
        var attempts = DeliveryAttempts.WithTruncatedError(1, string.Concat(Enumerable.Repeat("\U0001F600", 200)));
        _driver.Require(RecordFailure(NextAckId) with { Attempts = attempts });
        Assert.EndsWith("…", Consumer.Attempts.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_dead_letter_is_stored_once_with_its_origin_and_error()
    {
        var command = DeadLetter(Fetch()[1].AckId);
        _driver.Require(command);
        _driver.Require(command);

        var headers = Assert.Single(DeadLetters).DecodeHeaders();
        string[] names = ["topic", "offset", "consumer", "attempts", "error"];
        Assert.Equal(["t", "2", "c", "3", Failure.Error], names.Select(name => headers[$"ordo-dead-letter-{name}"]));
        Assert.Equal((3, "dead", 1), (Consumer.NextOffset, Consumer.DeadLetterTopic, Consumer.DeadLetterCount));
    }

    [Fact]
    public void The_largest_message_is_dead_lettered_and_replayed_unchanged()
    {
        var value = new string('x', MessageHeaders.MaxBytes - MessageHeaders.OverheadBytes - 1);
        var headers = new Dictionary<string, string> { ["h"] = value };
        var attempts = new DeliveryAttempts(int.MaxValue, new string('€', DeliveryAttempts.MaxErrorLength));
        _driver.SetWallClock(1_798_761_599_123);
        _driver.Require(new PublishCommand("t", [new(new byte[TopicRules.MaxMessageBytes], "a/b", headers)]));
        var original = Fetch()[^1];

        _driver.Require(DeadLetter(original.AckId) with { Attempts = attempts });
        AssertPending();
        _driver.Require(Replay);

        var (message, topicId, _) = Assert.Single(Fetch());
        Assert.Equal((original.TopicId, 4, "a/b"), (topicId, message.Offset, message.ContentType));
        Assert.Equal(headers, message.DecodeHeaders());
        Assert.Equal(original.Message.PublishedAtMs, message.PublishedAtMs);
        Assert.Equal(
            "2026-12-31T23:59:59.123Z",
            Assert.Single(DeadLetters).DecodeHeaders()["ordo-dead-letter-published-at"]
        );
        Assert.True(original.Message.Data.Span.SequenceEqual(message.Data.Span));
    }

    [Fact]
    public void A_full_quota_rejects_dead_letters_but_not_other_progress()
    {
        FailNext();
        _driver.Require(new SetBudgetsCommand(0));

        _driver.Require(DeadLetter(NextAckId), CommandStatus.QuotaExceeded);
        _driver.Require(Replay);
        _driver.Require(DeadLetter(NextAckId) with { DeadLetterTopic = "new" }, CommandStatus.QuotaExceeded);
        _driver.Require(RecordFailure(NextAckId));
        _driver.Require(Ack(NextAckId));
        AssertPending(2, 3);
    }

    [Theory]
    [InlineData("t", "other")]
    [InlineData("other", "c")]
    public void A_replay_from_a_shared_topic_involves_no_other_consumer(string topic, string name)
    {
        _driver.Require(PublishThree with { TopicName = topic });
        _driver.Require(new CreateConsumerCommand(topic, name, TopicStart.Oldest));
        for (var round = 0; round < 2; round++)
        {
            FailNext();
            _driver.Require(new DeadLetterCommand(topic, name, Fetch(topic, name)[0].AckId, Failure, "dead"));
        }

        _driver.Require(PublishThree with { TopicName = "dead" });
        _driver.Require(Replay);
        AssertPending(1, 2);
        Assert.Equal(3, Fetch(topic, name)[0].Message.Offset);
        _driver.Require(DeadLetter(NextAckId with { Offset = 2 }), CommandStatus.MessageNotFound);

        _driver.Require(Ack(Fetch()[^1].AckId));
        var (deliveries, rest) = _driver.State.Consumers.Fetch("t", "c")!.SelectDeliveries(limit: 1);
        Assert.Empty(deliveries);
        _driver.Require(Ack(rest!.Value));
        Assert.Equal((false, 3), (Consumer.IsReplaying, Consumer.NextOffset));
    }

    [Fact]
    public void A_message_that_fails_again_waits_for_the_next_replay()
    {
        _driver.Require(Replay, CommandStatus.NoDeadLetters);
        FailNext(2);
        _driver.Require(Replay);
        FailNext();
        _driver.Require(Replay, CommandStatus.ReplayInProgress);
        AssertPending(2);

        var lastAck = Ack(NextAckId);
        _driver.Require(lastAck);
        _driver.Require(lastAck);
        AssertPending(3);

        _driver.Require(Replay);
        AssertPending(1);
        Assert.Equal(DeadLetters[0].DecodeHeaders(), DeadLetters[2].DecodeHeaders());
    }

    [Fact]
    public void Trimmed_dead_letters_are_reported_before_and_during_a_replay()
    {
        FailNext(3);
        _driver.Require(new TrimTopicCommand("dead", 2));
        Assert.Equal(new NearestOffset(2), _driver.Require(Replay, CommandStatus.OffsetTrimmed));
        _driver.Require(Replay with { FromOffset = 2 });
        AssertPending(2, 3);

        _driver.Require(new TrimTopicCommand("dead", 3));
        Assert.True(Consumer is { IsReplaying: false, DeadLetterCount: 3 });
        Assert.Equal(new NearestOffset(3), _driver.Require(Replay, CommandStatus.OffsetTrimmed));
        _driver.Require(Replay with { FromOffset = 3 });
        AssertPending(3);
        _driver.Require(Ack(NextAckId));
        Assert.Equal(0, Consumer.DeadLetterCount);
    }

    [Fact]
    public void A_replay_from_an_offset_leaves_the_earlier_dead_letters_for_the_next_replay()
    {
        FailNext(3);
        _driver.Require(Replay with { FromOffset = 2 });
        Assert.Equal(3, Consumer.DeadLetterCount);
        AssertPending(2, 3);
        _driver.Require(Ack(NextAckId));
        FailNext();
        Assert.Equal(2, Consumer.DeadLetterCount);
        Assert.Equal(
            new NearestOffset(4),
            _driver.Require(Replay with { FromOffset = 5 }, CommandStatus.EarlierDeadLetters)
        );

        _driver.Require(Replay);

        foreach (var offset in new long[] { 1, 3 })
        {
            AssertPending(offset);
            _driver.Require(Ack(NextAckId));
        }

        Assert.True(Consumer is { IsReplaying: false, DeadLetterCount: 0 });
    }

    [Fact]
    public void A_replay_from_an_offset_keeps_the_rest_of_the_replay_that_it_replaces()
    {
        FailNext(2);
        _driver.Require(PublishThree with { TopicName = "dead" });
        FailNext();
        _driver.Require(Replay);
        _driver.Require(Ack(NextAckId));

        _driver.Require(Replay with { FromOffset = 6 });

        AssertPending(3);
        _driver.Require(Ack(NextAckId));
        Assert.Equal(1, Consumer.DeadLetterCount);
        _driver.Require(Replay);
        AssertPending(2);
        _driver.Require(Ack(_driver.State.Consumers.Fetch("t", "c")!.SelectDeliveries(limit: 100).AckId!.Value));
        Assert.True(Consumer is { IsReplaying: false, DeadLetterCount: 0 });
    }

    [Fact]
    public void A_replay_from_an_offset_keeps_its_old_meaning_at_feature_level_1()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial));
        driver.Apply(PublishThree);
        driver.Apply(Create);
        driver.Apply(DeadLetter(driver.State.Consumers.Fetch("t", "c")!.SelectDeliveries(limit: 1).AckId!.Value));

        Assert.Equal(CommandStatus.Ok, driver.Apply(Replay with { FromOffset = 2 }).Status);

        Assert.Equal(0, driver.State.Consumers.Find("t", "c")!.DeadLetterCount);
    }

    [Theory]
    [InlineData("replay")]
    [InlineData("trim")]
    [InlineData("delete")]
    public void Another_dead_letter_topic_is_rejected_while_the_first_has_a_backlog(string remedy)
    {
        FailNext();
        _driver.Require(DeadLetter(NextAckId) with { DeadLetterTopic = "new" }, CommandStatus.OtherDeadLetterTopic);

        Command command = remedy switch
        {
            "replay" => Replay,
            "trim" => new TrimTopicCommand("dead", 2),
            _ => new DeleteTopicCommand("dead"),
        };
        _driver.Require(command);

        _driver.Require(DeadLetter(NextAckId) with { DeadLetterTopic = "new" });
        Assert.Equal(("new", 1), (Consumer.DeadLetterTopic, Consumer.DeadLetterCount));
    }

    [Fact]
    public void Another_dead_letter_topic_replaces_the_backlog_at_feature_level_1()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial));
        driver.Apply(PublishThree);
        driver.Apply(Create);
        var deliveries = driver.State.Consumers.Fetch("t", "c")!.SelectDeliveries(limit: 2).Deliveries;
        driver.Apply(DeadLetter(deliveries[0].AckId));

        driver.Apply(DeadLetter(deliveries[1].AckId) with { DeadLetterTopic = "new" });

        Assert.True(driver.State.Consumers.Find("t", "c") is { DeadLetterTopic: "new", DeadLetterCount: 1 });
    }

    [Fact]
    public void A_dead_letter_that_fails_in_another_consumer_is_replayed_with_its_own_headers()
    {
        FailNext();
        _driver.Require(Create with { TopicName = "dead" });
        var first = Assert.Single(Fetch("dead"));
        _driver.Require(new DeadLetterCommand("dead", "c", first.AckId, Failure, "twice-dead"));

        _driver.Require(Replay with { TopicName = "dead" });

        Assert.Equal(first.Message.DecodeHeaders(), Assert.Single(Fetch("dead")).Message.DecodeHeaders());
    }

    [Fact]
    public void Removing_the_dead_letter_topic_ends_a_replay_even_if_the_topic_is_recreated()
    {
        FailNext(2);
        _driver.Require(Replay);
        FailNext();
        var replayed = NextAckId;

        _driver.Require(new DeleteTopicCommand("dead"));
        _driver.Require(PublishThree with { TopicName = "dead" });

        Assert.True(Consumer is { IsReplaying: false, DeadLetterTopic: null, DeadLetterCount: 0 });
        _driver.Require(Replay, CommandStatus.NoDeadLetters);
        _driver.Require(DeadLetter(replayed), CommandStatus.MessageNotFound);
        _driver.Require(Ack(replayed));
        AssertPending(3);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void The_attempts_of_a_discarded_dead_letter_do_not_count_for_the_next_message(long trimBefore)
    {
        FailNext(2);
        _driver.Require(Replay);
        _driver.Require(RecordFailure(NextAckId));

        _driver.Require(new TrimTopicCommand("dead", trimBefore));

        Assert.Equal(DeliveryAttempts.None, Consumer.Attempts);
        _driver.Require(RecordFailure(NextAckId));
        Assert.Equal(Failure, Consumer.Attempts);
    }

    private static AcknowledgeCommand Ack(AckId ackId) => new("t", "c", ackId);

    private static RecordAttemptsCommand RecordFailure(AckId ackId) => new("t", "c", ackId, Failure);

    private static DeadLetterCommand DeadLetter(AckId ackId) => new("t", "c", ackId, Failure, "dead");

    private static Command[] AllReports(AckId ackId) => [Ack(ackId), RecordFailure(ackId), DeadLetter(ackId)];

    private IReadOnlyList<Delivery> Fetch(string topic = "t", string name = "c", AckId? after = null) =>
        _driver.State.Consumers.Fetch(topic, name, after)!.SelectDeliveries(limit: 100).Deliveries;

    private void FailNext(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            _driver.Require(DeadLetter(NextAckId));
        }
    }

    private void AssertPending(params long[] offsets) =>
        Assert.Equal(offsets, Fetch().Select(delivery => delivery.Message.Offset));

    private void AssertReportsRejected(AckId ackId, CommandStatus status) =>
        Assert.All(AllReports(ackId), report => _driver.Require(report, status));
}
