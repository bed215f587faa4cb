using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class TopicTests
{
    private readonly TopicDriver _topicDriver = new();

    [Fact]
    public void Offsets_are_consecutive_per_topic_and_within_a_batch()
    {
        Assert.Equal((1, 1), AssertOkAndGetOffsetRange(_topicDriver.Publish("x")));
        Assert.Equal((2, 4), AssertOkAndGetOffsetRange(_topicDriver.Publish("a", "b", "c")));
        Assert.Equal((1, 1), AssertOkAndGetOffsetRange(_topicDriver.PublishTo("other", key: null, "y")));
        Assert.Equal((5, 5), AssertOkAndGetOffsetRange(_topicDriver.Publish("z")));
        Assert.Equal("1x 2a 3b 4c 5z", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Message_keeps_its_content_type_and_receive_time()
    {
        _topicDriver.Apply(
            new PublishCommand(
                "t",
                [new MessageContent("{}"u8.ToArray(), "application/json"), new MessageContent(default)]
            )
        );
        var messages = _topicDriver.ReadPage(1)!.Messages;
        Assert.Equal(
            [(1, 1000, "application/json", 2), (2, 1000, "", 0)],
            messages.Select(message =>
                (message.Offset, message.PublishedAtMs, message.ContentType, message.Data.Length)
            )
        );
        Assert.Equal(48 + "application/json{}".Length + 48, _topicDriver.TopicDescription.SizeBytes);
    }

    [Fact]
    public void A_retention_update_changes_only_the_given_limits()
    {
        var current = new TopicRetention(MaxMessages: 1, MaxBytes: 2, MaxAgeMs: 3);

        Assert.Equal(
            current with
            {
                MaxMessages = 9,
            },
            new UpdateRetentionCommand("t", MaxMessages: 9).ApplyTo(current)
        );
        Assert.Equal(current with { MaxBytes = 9 }, new UpdateRetentionCommand("t", MaxBytes: 9).ApplyTo(current));
        Assert.Equal(current with { MaxAgeMs = 9 }, new UpdateRetentionCommand("t", MaxAgeMs: 9).ApplyTo(current));
    }

    [Fact]
    public void Out_of_range_wall_clock_is_clamped()
    {
        _topicDriver.StateMachineDriver.WallClockMs = long.MinValue;
        _topicDriver.Publish("a");
        _topicDriver.StateMachineDriver.WallClockMs = long.MaxValue;
        _topicDriver.Publish("b");
        Assert.Equal(
            [0, CommandCodec.MaxUnixTimeMs],
            _topicDriver.ReadPage(1)!.Messages.Select(message => message.PublishedAtMs)
        );
    }

    [Fact]
    public void Publish_at_another_offset_than_expected_is_rejected_and_changes_nothing()
    {
        var publish = new PublishCommand("t", [new MessageContent(default)], IdempotencyKey: "k", ExpectedOffset: 2);
        Assert.Equal(Mismatch(nextOffset: 1), _topicDriver.GetResultExpectingNoChange(publish));
        _topicDriver.Publish("a");
        Assert.Equal(
            Mismatch(nextOffset: 2),
            _topicDriver.GetResultExpectingNoChange(publish with { ExpectedOffset = 1 })
        );
        Assert.Equal((2, 2), AssertOkAndGetOffsetRange(_topicDriver.Apply(publish)));

        static CommandResult Mismatch(long nextOffset) =>
            CommandResult.FromStatus(CommandStatus.OffsetMismatch, new NearestOffset(nextOffset));
    }

    [Theory]
    [InlineData(1L)]
    [InlineData(9L)]
    [InlineData(null)]
    public void Retry_with_the_same_key_returns_the_stored_result_whatever_offset_it_expects(long? expectedOffset)
    {
        var publish = new PublishCommand("t", [new MessageContent(default)], IdempotencyKey: "k", ExpectedOffset: 1);
        var first = _topicDriver.Apply(publish);
        Assert.Equal(
            first with
            {
                Replay = ReplaySource.IdempotencyKey,
            },
            _topicDriver.Apply(publish with { ExpectedOffset = expectedOffset })
        );
    }

    [Fact]
    public void Publish_rejected_for_quota_can_be_retried_with_the_same_number()
    {
        var driver = new StateMachineDriver();
        driver.SetBudget(0);
        var request = new SessionRequestId(driver.OpenSession(), 1, 1);
        var publish = new PublishCommand("t", [new MessageContent(default)]);
        Assert.Equal(QuotaResource.Topics, driver.Apply(publish, request).ExhaustedResource);
        driver.SetBudget(10_000);
        Assert.Equal(
            (CommandStatus.Ok, false),
            (driver.Apply(publish, request).Status, driver.State.Topics.Count == 0)
        );
        Assert.True(driver.Apply(publish, request).IsReplayed);
        Assert.Equal(1, driver.State.Topics.Find("t")!.LastOffset);
    }

    [Fact]
    public void Publish_needs_space_for_its_key_and_for_a_new_topic()
    {
        var publish = new PublishCommand("t", [new MessageContent(default)]);
        var budget = FindSmallestBudget(publish);

        Assert.Equal(FindSmallestBudget(new CreateTopicCommand("t", default), publish), budget);
        Assert.True(FindSmallestBudget(publish with { IdempotencyKey = "k" }) > budget);

        static int FindSmallestBudget(params Command[] commands) =>
            Enumerable
                .Sequence(0, 20_000, step: 100)
                .First(bytes =>
                {
                    var driver = new StateMachineDriver();
                    driver.SetBudget(bytes);
                    return commands.All(command => driver.Apply(command).Status == CommandStatus.Ok);
                });
    }

    [Fact]
    public void Missing_topic_is_created_only_on_request()
    {
        Assert.Equal(
            CommandStatus.TopicNotFound,
            _topicDriver.Apply(new PublishCommand("t", [new MessageContent(default)], CreateIfMissing: false)).Status
        );
        Assert.Null(_topicDriver.State.Topics.Find("t"));
        _topicDriver.Publish("x");
        Assert.Equal(
            2,
            _topicDriver
                .Apply(new PublishCommand("t", [new MessageContent(default)], CreateIfMissing: false))
                .Offsets.FirstOffset
        );
    }

    [Fact]
    public void Retry_with_the_same_key_returns_the_same_offsets_for_7_days()
    {
        var first = _topicDriver.PublishTo("t", "k", "a", "b");
        _topicDriver.Publish("c");
        Assert.Equal(first with { Replay = ReplaySource.IdempotencyKey }, _topicDriver.PublishTo("t", "k", "a", "b"));
        Assert.Equal("1a 2b 3c", _topicDriver.FormatRetainedMessages());

        _topicDriver.StateMachineDriver.ClusterTimeMs = first.Offsets.KeyRetentionEndsAtMs - 1;
        Assert.True(_topicDriver.PublishTo("t", "k", "a", "b").IsReplayed);
        _topicDriver.StateMachineDriver.ClusterTimeMs = first.Offsets.KeyRetentionEndsAtMs;
        Assert.Equal((4, 5), AssertOkAndGetOffsetRange(_topicDriver.PublishTo("t", "k", "a", "b")));
    }

    [Fact]
    public void Key_is_scoped_to_its_topic_and_rejects_a_different_publish()
    {
        var first = _topicDriver.PublishTo("t", "k", "a");
        Assert.Equal(
            (CommandStatus.IdempotencyKeyReused, first.Offsets.KeyRetentionEndsAtMs),
            (
                _topicDriver.PublishTo("t", "k", "b").Status,
                _topicDriver.PublishTo("t", "k", "a", "a").GetPayload<ReusedIdempotencyKey>().ExpiresAtMs
            )
        );
        Assert.False(_topicDriver.PublishTo("u", "k", "a").IsReplayed);
        Assert.False(_topicDriver.StateMachineDriver.NextIds("t", key: "k").IsReplayed);
        Assert.Equal("1a", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Result_of_a_key_is_found_in_a_snapshot()
    {
        var publish = new PublishCommand(
            "t",
            [new MessageContent("a"u8.ToArray()), new MessageContent("b"u8.ToArray())],
            IdempotencyKey: "k"
        );
        var result = _topicDriver.Apply(publish);
        var state = _topicDriver.State.Reload();

        Assert.True(state.TryFindStoredResult(sessionRequestId: null, publish, Principal.System, out var found));
        Assert.Equal(result, found);
        Assert.False(
            state.TryFindStoredResult(
                sessionRequestId: null,
                publish with
                {
                    IdempotencyKey = "other",
                },
                Principal.System,
                out _
            )
        );
        Assert.False(
            state.TryFindStoredResult(
                sessionRequestId: null,
                publish with
                {
                    Messages = [publish.Messages[0]],
                },
                Principal.System,
                out _
            )
        );
        Assert.False(
            state.TryFindStoredResult(
                sessionRequestId: null,
                publish with
                {
                    IdempotencyKey = null,
                },
                Principal.System,
                out _
            )
        );
    }

    [Fact]
    public void Key_retention_applies_to_later_keys_and_is_confirmed_only_if_given()
    {
        var create = new CreateTopicCommand("t", default, KeyRetentionMs: 5000);
        _topicDriver.Apply(create);
        _topicDriver.PublishTo("t", "long", "a");
        _topicDriver.Apply(new UpdateRetentionCommand("t", KeyRetentionMs: 1000));
        _topicDriver.SetRetention(default);
        _topicDriver.PublishTo("t", "short", "b");
        Assert.Equal(CommandStatus.ConfigurationMismatch, _topicDriver.ApplyExpectingNoChange(create));
        Assert.Equal(CommandStatus.Ok, _topicDriver.ApplyExpectingNoChange(create with { KeyRetentionMs = null }));
        Assert.Equal(1000, _topicDriver.State.Reload().Topics.Find("t")!.KeyRetentionMs);

        _topicDriver.StateMachineDriver.ClusterTimeMs += 4999;
        Assert.False(_topicDriver.PublishTo("t", "short", "b").IsReplayed);
        Assert.True(_topicDriver.PublishTo("t", "long", "a").IsReplayed);
        _topicDriver.StateMachineDriver.ClusterTimeMs++;
        Assert.False(_topicDriver.PublishTo("t", "long", "a").IsReplayed);
    }

    [Fact]
    public void Count_retention_trims_the_oldest_messages()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 3));
        _topicDriver.Publish("a", "b");
        _topicDriver.Publish("c", "d");
        Assert.Equal("2b 3c 4d", _topicDriver.FormatRetainedMessages());
        _topicDriver.Publish("e", "f", "g", "h", "i");
        Assert.Equal("7g 8h 9i", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Size_retention_trims_the_oldest_messages_but_keeps_the_newest()
    {
        _topicDriver.Publish("a");
        var messageBytes = _topicDriver.TopicDescription.SizeBytes;
        _topicDriver.SetRetention(new TopicRetention(MaxBytes: 2 * messageBytes));
        _topicDriver.Publish("b");
        Assert.Equal("1a 2b", _topicDriver.FormatRetainedMessages());
        _topicDriver.Publish("c");
        Assert.Equal("2b 3c", _topicDriver.FormatRetainedMessages());
        _topicDriver.Publish(new string('d', 100));
        Assert.Equal(
            (4, 4),
            (_topicDriver.TopicDescription.FirstRetainedOffset, _topicDriver.TopicDescription.LastOffset)
        );
    }

    [Fact]
    public void Age_retention_trims_on_any_command_at_most_one_percent_late()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxAgeMs: 1000));
        _topicDriver.Publish("a");
        _topicDriver.StateMachineDriver.ClusterTimeMs += 500;
        _topicDriver.Publish("b");
        _topicDriver.StateMachineDriver.ClusterTimeMs += 509;
        _topicDriver.StateMachineDriver.NextIds();
        Assert.Equal("1a 2b", _topicDriver.FormatRetainedMessages());
        _topicDriver.StateMachineDriver.ClusterTimeMs += 1;
        _topicDriver.StateMachineDriver.NextIds();
        Assert.Equal("2b", _topicDriver.FormatRetainedMessages());

        _topicDriver.StateMachineDriver.ClusterTimeMs += 500;
        _topicDriver.StateMachineDriver.NextIds();
        Assert.Equal(
            (3, 2, 0),
            (
                _topicDriver.TopicDescription.FirstRetainedOffset,
                _topicDriver.TopicDescription.LastOffset,
                _topicDriver.TopicDescription.SizeBytes
            )
        );
        Assert.Equal((3, 3), AssertOkAndGetOffsetRange(_topicDriver.Publish("c")));
    }

    [Fact]
    public void New_age_limit_trims_immediately()
    {
        _topicDriver.Publish("a");
        _topicDriver.StateMachineDriver.ClusterTimeMs += 1000;
        _topicDriver.Publish("b");
        _topicDriver.SetRetention(new TopicRetention(MaxAgeMs: 1000));
        Assert.Equal("2b", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Trim_only_moves_forward_and_at_most_to_the_end()
    {
        _topicDriver.Publish("a", "b", "c");
        _topicDriver.Apply(new TrimTopicCommand("t", 3));
        Assert.Equal(CommandStatus.Ok, _topicDriver.ApplyExpectingNoChange(new TrimTopicCommand("t", 2)));
        Assert.Equal(
            CommandResult.FromStatus(CommandStatus.OffsetBeyondEnd, new NearestOffset(4)),
            _topicDriver.GetResultExpectingNoChange(new TrimTopicCommand("t", 5))
        );
        Assert.Equal("3c", _topicDriver.FormatRetainedMessages());
        _topicDriver.Apply(new TrimTopicCommand("t", 4));
        Assert.Equal("", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Expired_messages_are_trimmed_incrementally_in_expiry_order()
    {
        var topics = new TopicDriver(new StateLimits { MaxTopicsExpiredPerCommand = 1 });
        topics.SetRetention(new TopicRetention(MaxAgeMs: 1000));
        topics.Apply(new CreateTopicCommand("u", new TopicRetention(MaxAgeMs: 500)));
        topics.Publish("a", "b", "c");
        topics.PublishTo("u", key: null, "x");
        topics.StateMachineDriver.ClusterTimeMs += 5000;

        topics.StateMachineDriver.NextIds();
        Assert.Equal(("1a 2b 3c", ""), (topics.FormatRetainedMessages(), topics.FormatRetainedMessages("u")));
        topics.StateMachineDriver.NextIds();
        Assert.Equal("", topics.FormatRetainedMessages());
    }

    [Fact]
    public void Retention_changes_only_by_update_and_trims_immediately()
    {
        Assert.Equal((CommandStatus.Ok, false), GetOutcome(_topicDriver.Apply(new CreateTopicCommand("t", default))));
        _topicDriver.Publish("a", "b", "c");
        Assert.Equal((CommandStatus.Ok, true), GetOutcome(_topicDriver.Apply(new CreateTopicCommand("t", default))));
        Assert.Equal(
            CommandStatus.ConfigurationMismatch,
            _topicDriver.Apply(new CreateTopicCommand("t", new TopicRetention(2))).Status
        );
        Assert.Equal("1a 2b 3c", _topicDriver.FormatRetainedMessages());
        Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(new UpdateRetentionCommand("t", MaxMessages: 2)).Status);
        Assert.Equal("2b 3c", _topicDriver.FormatRetainedMessages());
        Assert.Equal(
            CommandStatus.TopicNotFound,
            _topicDriver.ApplyExpectingNoChange(new UpdateRetentionCommand("u", MaxMessages: 2))
        );

        static (CommandStatus, bool) GetOutcome(CommandResult result) =>
            (result.Status, result.GetPayload<CreatedTopic>().AlreadyExisted);
    }

    [Fact]
    public void Topic_and_consumer_limits_reject_new_ones_but_not_existing_ones()
    {
        var topics = new TopicDriver(new StateLimits { MaxTopics = 1 });
        topics.Publish("a");
        topics.Apply(new CreateConsumerCommand("t", "r", TopicStart.Oldest));
        Assert.Equal(
            QuotaResource.Topics,
            topics.GetResultExpectingNoChange(new PublishCommand("u", [new MessageContent(default)])).ExhaustedResource
        );
        Assert.Equal(
            QuotaResource.Topics,
            topics.GetResultExpectingNoChange(new CreateTopicCommand("u", default)).ExhaustedResource
        );
        Assert.Equal(
            QuotaResource.Consumers,
            topics.GetResultExpectingNoChange(new CreateConsumerCommand("t", "s", TopicStart.Oldest)).ExhaustedResource
        );
        Assert.Equal(
            CommandStatus.ConsumerNotFound,
            topics.ApplyExpectingNoChange(new DeleteConsumerCommand("t", "s"))
        );
        Assert.Equal(CommandStatus.Ok, topics.Publish("b").Status);
        Assert.Equal(CommandStatus.Ok, topics.Apply(new CreateConsumerCommand("t", "r", TopicStart.Oldest)).Status);
    }

    [Fact]
    public void Full_disk_budget_rejects_writes_without_dropping_messages()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.StateMachineDriver.SetDiskBudget(0);
        var publish = new PublishCommand("t", [new MessageContent(default)], IdempotencyKey: "k");
        Command[] writes = [publish, publish with { TopicName = "u" }];

        Assert.All(writes, write =>
            Assert.Equal(QuotaResource.Messages, _topicDriver.GetResultExpectingNoChange(write).ExhaustedResource)
        );
    }

    [Fact]
    public void Next_page_continues_where_the_previous_one_ended()
    {
        _topicDriver.Publish("a", "b", "c");
        var page = _topicDriver.State.Topics.ReadPage("t", new TopicCursor(0, 1), limit: 2)!;
        Assert.Equal(
            (TopicPageKind.Messages, 2, new TopicCursor(_topicDriver.TopicDescription.Id, 3)),
            (page.Kind, page.Messages.Count, page.NextCursor)
        );
        page = _topicDriver.State.Topics.ReadPage("t", page.NextCursor, limit: 2)!;
        Assert.Equal((3, 4), (Assert.Single(page.Messages).Offset, page.NextCursor.NextOffset));
        Assert.Null(_topicDriver.State.Topics.ReadPage("t", page.NextCursor));
        Assert.Equal(TopicPageKind.TopicNotFound, _topicDriver.State.Topics.ReadPage("u", new TopicCursor(0, 1))!.Kind);
    }

    [Fact]
    public void A_cursor_beyond_the_end_is_rejected_for_reads_and_consumers()
    {
        _topicDriver.Publish("a", "b");
        Assert.Null(_topicDriver.ReadPage(3));
        var page = _topicDriver.ReadPage(4)!;
        Assert.Equal(
            (TopicPageKind.OffsetOutOfRange, CursorError.BeyondEnd, 1),
            (page.Kind, page.CursorError, page.NextCursor.NextOffset)
        );
        Assert.Equal(
            CommandStatus.OffsetBeyondEnd,
            _topicDriver.ApplyExpectingNoChange(new CreateConsumerCommand("t", "r", new TopicStart.At(new(0, 4))))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_from_before_a_recreation_or_restore_is_rejected_everywhere(bool restores)
    {
        _topicDriver.Publish("a", "b");
        var cursor = _topicDriver.State.Topics.BindCursorToTopicId("t", new TopicCursor(0, 3));
        if (restores)
        {
            _topicDriver.State.PrepareForRestoredCluster([1], nowMs: 1_800_000_000_000);
        }
        else
        {
            _topicDriver.Apply(new DeleteTopicCommand("t"));
        }

        var driver = new StateMachineDriver(_topicDriver.State);
        driver.Apply(new PublishCommand("t", [new(new byte[1]), new(new byte[1]), new(new byte[1])]));
        Assert.Equal(CursorError.TopicIdMismatch, driver.State.Topics.ReadPage("t", cursor)!.CursorError);
        Assert.Equal(
            CommandStatus.TopicReplaced,
            driver.Apply(new CreateConsumerCommand("t", "r", new TopicStart.At(cursor))).Status
        );
        Assert.Equal(CommandStatus.TopicReplaced, driver.Apply(new TrimTopicCommand("t", 1, cursor.TopicId)).Status);
    }

    [Fact]
    public void Page_is_limited_in_size_but_has_at_least_one_message()
    {
        _topicDriver.Publish(new string('a', 300_000));
        _topicDriver.Publish(new string('b', 100_000), new string('c', 100_000), new string('d', 100_000), "e");
        Assert.Equal(2, _topicDriver.ReadPage(1)!.NextCursor.NextOffset);
        Assert.Equal(5, _topicDriver.ReadPage(2)!.NextCursor.NextOffset);
        Assert.Equal(6, _topicDriver.ReadPage(5)!.NextCursor.NextOffset);
    }

    [Fact]
    public void Reading_a_trimmed_offset_reports_where_to_resume()
    {
        _topicDriver.Publish("a", "b", "c");
        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 2));
        var page = _topicDriver.ReadPage(1)!;
        Assert.Equal((TopicPageKind.OffsetOutOfRange, 2), (page.Kind, page.NextCursor.NextOffset));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_is_rejected_by_another_cluster_with_the_same_history(bool isDeclared)
    {
        var cursor = CreateCluster(wallClockMs: 1_800_000_000_000).ReadPage("t", new TopicCursor(0, 1))!.NextCursor;
        Assert.InRange(cursor.TopicId, 1UL, TopicIds.Max);
        Assert.Equal(
            TopicPageKind.OffsetOutOfRange,
            CreateCluster(wallClockMs: 1_800_000_000_001).ReadPage("t", cursor)!.Kind
        );

        ITopicsView CreateCluster(long wallClockMs)
        {
            var driver = new StateMachineDriver { WallClockMs = wallClockMs };

            if (isDeclared)
            {
                driver.Apply(new CreateTopicCommand("t", default));
            }

            driver.Apply(new PublishCommand("t", [new MessageContent("a"u8.ToArray())]));
            return driver.State.Reload().Topics;
        }
    }

    [Fact]
    public void Recreated_topic_has_a_new_ID_and_no_old_consumers_keys_or_offsets()
    {
        _topicDriver.PublishTo("t", "k", "a", "b");
        _topicDriver.Apply(new CreateConsumerCommand("t", "r", TopicStart.Oldest));
        _topicDriver.Publish("c", "d");
        _topicDriver.State.CompactHistory();
        var cursor = new TopicCursor(_topicDriver.TopicDescription.Id, 2);
        Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(new DeleteTopicCommand("t")).Status);
        Assert.Equal(
            (0, 0, 0),
            (
                _topicDriver.State.Topics.Count,
                _topicDriver.State.Topics.TotalSizeBytes,
                _topicDriver.State.HistoryCounts.ExpiringKeys
            )
        );
        Assert.Equal(CommandStatus.TopicNotFound, _topicDriver.ApplyExpectingNoChange(new DeleteTopicCommand("t")));

        Assert.Equal((1, 3), AssertOkAndGetOffsetRange(_topicDriver.PublishTo("t", "k", "x", "y", "z")));
        var page = _topicDriver.State.Topics.ReadPage("t", cursor)!;
        Assert.Equal(
            (TopicPageKind.OffsetOutOfRange, new TopicCursor(_topicDriver.TopicDescription.Id, 1)),
            (page.Kind, page.NextCursor)
        );
        Assert.NotEqual(cursor.TopicId, _topicDriver.TopicDescription.Id);
        Assert.Equal(0, _topicDriver.TopicDescription.ConsumerCount);
        Assert.Equal("1x 2y 3z", _topicDriver.FormatRetainedMessages());
        _topicDriver.State.VerifyHistory();
    }

    [Fact]
    public void Removed_topic_leaves_no_state()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxAgeMs: 1000));
        var bytesBefore = _topicDriver.State.ToSnapshotBytes().Length;
        for (var round = 0; round < 2; round++)
        {
            _topicDriver.Apply(new CreateTopicCommand("u", new TopicRetention(MaxAgeMs: 10)));
            _topicDriver.PublishTo("u", key: null, "a", "b");
            _topicDriver.Apply(new DeleteTopicCommand("u"));
            Assert.Equal(bytesBefore, _topicDriver.State.ToSnapshotBytes().Length);
            _topicDriver.StateMachineDriver.ClusterTimeMs += 5000;
        }
    }

    [Fact]
    public void Rejected_command_changes_nothing()
    {
        foreach (var seed in TestSeed.GetSeeds(10))
        {
            var topics = new TopicDriver(new StateLimits { MinSegmentBytes = 300 });
            topics.StateMachineDriver.SetBudget(8000);
            var workload = new RandomWorkload(topics.StateMachineDriver, seed)
            {
                Filter = command => command is TopicCommand or SetBudgetsCommand,
            };
            for (var step = 0; step < 1000; step++)
            {
                var hashBefore = topics.State.ComputeHashExcludingApplyProgress();
                var command = workload.Generate().Command;
                var result = topics.Apply(command);
                var isRejected = result.Status != CommandStatus.Ok;
                Assert.True(
                    !isRejected || hashBefore == topics.State.ComputeHashExcludingApplyProgress(),
                    $"seed {seed}, step {step}: {command} gave {result.Status}"
                );
            }
        }
    }

    private static (long, long) AssertOkAndGetOffsetRange(CommandResult result)
    {
        Assert.Equal((CommandStatus.Ok, false), (result.Status, result.IsReplayed));
        return (result.Offsets.FirstOffset, result.Offsets.LastOffset);
    }
}

/// <summary>Wraps a state with helpers for topic commands. The helpers use the topic <c>t</c> by default.</summary>
internal sealed class TopicDriver
{
    public TopicDriver(StateLimits? limits = null)
    {
        StateMachineDriver = new StateMachineDriver(limits ?? StateLimits.Default);
    }

    public StateMachineDriver StateMachineDriver { get; }

    public OrdoState State => StateMachineDriver.State;

    public TopicDescription TopicDescription => State.Topics.Find("t")!;

    public CommandResult Apply(Command command) => StateMachineDriver.Apply(command);

    /// <summary>Applies a command, asserts that it changed no data, and returns its status.</summary>
    public CommandStatus ApplyExpectingNoChange(Command command) => GetResultExpectingNoChange(command).Status;

    public CommandResult GetResultExpectingNoChange(Command command)
    {
        var hashBefore = State.ComputeHashExcludingApplyProgress();
        var result = Apply(command);
        Assert.Equal(hashBefore, State.ComputeHashExcludingApplyProgress());
        return result;
    }

    public CommandResult Publish(params string[] messages) => PublishTo("t", key: null, messages);

    public CommandResult PublishTo(string topic, string? key, params string[] messages) =>
        Apply(
            new PublishCommand(
                topic,
                [.. messages.Select(message => new MessageContent(Encoding.ASCII.GetBytes(message)))],
                IdempotencyKey: key
            )
        );

    public void SetRetention(TopicRetention retention)
    {
        if (State.Topics.Find("t") is null)
        {
            Apply(new CreateTopicCommand("t", default));
        }

        var (maxMessages, maxBytes, maxAgeMs) = retention;
        Apply(new UpdateRetentionCommand("t", maxMessages, maxBytes, maxAgeMs));
    }

    public TopicPage? ReadPage(long offset) => State.Topics.ReadPage("t", new TopicCursor(0, offset));

    /// <summary>Formats each retained message as its offset and its text.</summary>
    public string FormatRetainedMessages(string topic = "t") =>
        string.Join(
            ' ',
            (
                State
                    .Topics.ReadPage(topic, new TopicCursor(0, State.Topics.Find(topic)!.FirstRetainedOffset))
                    ?.Messages
                ?? []
            ).Select(message => $"{message.Offset}{Encoding.ASCII.GetString(message.Data.Span)}")
        );
}
