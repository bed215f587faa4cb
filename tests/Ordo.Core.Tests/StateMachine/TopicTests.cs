using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class TopicTests
{
    private readonly TopicDriver _topics = new();

    [Fact]
    public void Offsets_are_1_2_3_in_each_topic_and_a_batch_gets_them_in_a_row()
    {
        Assert.Equal((1, 1), Offsets(_topics.Publish("x")));
        Assert.Equal((2, 4), Offsets(_topics.Publish("a", "b", "c")));
        Assert.Equal((1, 1), Offsets(_topics.PublishTo("other", key: null, "y")));
        Assert.Equal((5, 5), Offsets(_topics.Publish("z")));
        Assert.Equal("1x 2a 3b 4c 5z", _topics.Messages());
    }

    [Fact]
    public void A_message_has_its_type_and_the_clock_of_the_member_that_took_it()
    {
        _topics.Apply(
            new PublishCommand(
                "t",
                [new MessageContent("{}"u8.ToArray(), "application/json"), new MessageContent(default)]
            )
        );
        var messages = _topics.Read(1)!.Messages;
        Assert.Equal(
            [(1, 1000, "application/json", 2), (2, 1000, "", 0)],
            messages.Select(each => (each.Offset, each.TimeMs, each.Type, each.Data.Length))
        );
    }

    [Fact]
    public void A_clock_that_is_wrong_by_any_amount_stops_nothing()
    {
        _topics.Driver.ClockMs = long.MinValue;
        _topics.Publish("a");
        _topics.Driver.ClockMs = long.MaxValue;
        _topics.Publish("b");
        Assert.Equal([0, CommandCodec.MaxTimeMs], _topics.Read(1)!.Messages.Select(each => each.TimeMs));
    }

    [Fact]
    public void Topics_come_with_the_second_feature_level_which_never_falls()
    {
        var driver = new Driver();
        var publish = new PublishCommand("t", [new MessageContent(default)]);
        Assert.Equal(CommandStatus.LevelTooLow, driver.Apply(publish).Status);
        Assert.Equal((0, FeatureLevel.First), (driver.State.Topics.Count, driver.State.Level.Now));

        driver.Apply(new RaiseLevelCommand(FeatureLevel.Topics));
        driver.Apply(new RaiseLevelCommand(FeatureLevel.Topics));
        Assert.Equal(CommandStatus.Ok, driver.Apply(publish).Status);
        Assert.Equal(FeatureLevel.Topics, Images.Restore(driver.State.Image()).Level.Now);
    }

    [Fact]
    public void A_session_asks_for_a_refused_publication_again_under_the_same_number_once_the_level_or_the_room_is_there()
    {
        var driver = new Driver();
        driver.SetTopicQuota(0);
        var request = new SessionPlace(driver.OpenSession(), 1, 1);
        var publish = new PublishCommand("t", [new MessageContent(default)]);
        Assert.Equal(CommandStatus.LevelTooLow, driver.Apply(publish, request).Status);
        driver.Apply(new RaiseLevelCommand(FeatureLevel.Topics));
        Assert.Equal(CommandStatus.MessagesFull, driver.Apply(publish, request).Status);
        driver.SetTopicQuota(1000);
        Assert.Equal(
            (CommandStatus.Ok, false),
            (driver.Apply(publish, request).Status, driver.State.Topics.Count == 0)
        );
        Assert.True(driver.Apply(publish, request).Repeated);
        Assert.Equal(1, driver.State.Topics.Find("t")!.Last);
    }

    [Fact]
    public void A_topic_that_is_missing_is_created_only_if_the_publication_says_so()
    {
        Assert.Equal(
            CommandStatus.NotFound,
            _topics.Apply(new PublishCommand("t", [new MessageContent(default)], CreateIfMissing: false)).Status
        );
        Assert.Null(_topics.State.Topics.Find("t"));
        _topics.Publish("x");
        Assert.Equal(
            2,
            _topics.Apply(new PublishCommand("t", [new MessageContent(default)], CreateIfMissing: false)).First
        );
    }

    [Fact]
    public void The_same_publication_under_the_same_key_gets_the_same_offsets_for_7_days()
    {
        var first = _topics.PublishTo("t", "k", "a", "b");
        _topics.Publish("c");
        Assert.Equal(first with { KeyRepeated = true }, _topics.PublishTo("t", "k", "a", "b"));
        Assert.Equal("1a 2b 3c", _topics.Messages());

        _topics.Driver.TimeMs = first.KeyExpiresMs - 1;
        Assert.True(_topics.PublishTo("t", "k", "a", "b").Repeated);
        _topics.Driver.TimeMs = first.KeyExpiresMs;
        Assert.Equal((4, 5), Offsets(_topics.PublishTo("t", "k", "a", "b")));
    }

    [Fact]
    public void Another_publication_under_the_same_key_is_refused_and_the_keys_of_a_sequence_are_others()
    {
        var first = _topics.PublishTo("t", "k", "a");
        Assert.Equal(
            (CommandStatus.KeyReused, first.KeyExpiresMs),
            (_topics.PublishTo("t", "k", "b").Status, _topics.PublishTo("t", "k", "a", "a").KeyExpiresMs)
        );
        Assert.False(_topics.PublishTo("u", "k", "a").Repeated);
        Assert.False(_topics.Driver.Next("t", key: "k").Repeated);
        Assert.Equal("1a", _topics.Messages());
    }

    [Fact]
    public void What_a_key_got_is_found_in_a_state_that_came_as_a_snapshot()
    {
        var publish = new PublishCommand(
            "t",
            [new MessageContent("a"u8.ToArray()), new MessageContent("b"u8.ToArray())],
            Key: "k"
        );
        var answer = _topics.Apply(publish);
        var state = Images.Restore(_topics.State.Image());

        Assert.True(state.TryFindAnswer(session: null, publish, Principal.System, out var found));
        Assert.Equal(answer, found);
        Assert.False(state.TryFindAnswer(session: null, publish with { Key = "other" }, Principal.System, out _));
        Assert.False(
            state.TryFindAnswer(session: null, publish with { CreateIfMissing = false }, Principal.System, out _)
        );
        Assert.False(state.TryFindAnswer(session: null, publish with { Key = null }, Principal.System, out _));
    }

    [Fact]
    public void A_full_table_of_keys_refuses_a_publication_with_a_new_one()
    {
        var topics = new TopicDriver(new StateLimits { MaxKeys = 1 });
        topics.PublishTo("t", "k", "a");
        Assert.Equal(
            CommandStatus.KeysFull,
            topics.Refused(new PublishCommand("u", [new MessageContent(default)], Key: "l"))
        );
        Assert.Equal(CommandStatus.Ok, topics.Publish("b").Status);
    }

    [Fact]
    public void A_limit_of_messages_lets_the_oldest_go_when_new_ones_come()
    {
        _topics.Limit(new TopicLimits(MaxMessages: 3));
        _topics.Publish("a", "b");
        _topics.Publish("c", "d");
        Assert.Equal("2b 3c 4d", _topics.Messages());
        _topics.Publish("e", "f", "g", "h", "i");
        Assert.Equal("7g 8h 9i", _topics.Messages());
    }

    [Fact]
    public void A_limit_of_bytes_lets_the_oldest_go_and_the_newest_stays_however_long_it_is()
    {
        _topics.Publish("a");
        var one = _topics.View.Bytes;
        _topics.Limit(new TopicLimits(MaxBytes: 2 * one));
        _topics.Publish("b");
        Assert.Equal("1a 2b", _topics.Messages());
        _topics.Publish("c");
        Assert.Equal("2b 3c", _topics.Messages());
        _topics.Publish(new string('d', 100));
        Assert.Equal((4, 4), (_topics.View.First, _topics.View.Last));
    }

    [Fact]
    public void A_limit_of_age_lets_messages_go_with_whatever_command_comes_when_their_time_is_over()
    {
        _topics.Limit(new TopicLimits(MaxAgeMs: 1000));
        _topics.Publish("a");
        _topics.Driver.TimeMs += 500;
        _topics.Publish("b");
        _topics.Driver.TimeMs += 499;
        _topics.Driver.Next();
        Assert.Equal("1a 2b", _topics.Messages());
        _topics.Driver.TimeMs += 1;
        _topics.Driver.Next();
        Assert.Equal("2b", _topics.Messages());

        _topics.Driver.TimeMs += 500;
        _topics.Driver.Next();
        Assert.Equal((3, 2, 0), (_topics.View.First, _topics.View.Last, _topics.View.Bytes));
        Assert.Equal((3, 3), Offsets(_topics.Publish("c")));
    }

    [Fact]
    public void Old_messages_go_a_few_per_command_those_whose_time_was_over_first()
    {
        var topics = new TopicDriver(new StateLimits { MessagesSweptPerCommand = 2 });
        topics.Limit(new TopicLimits(MaxAgeMs: 1000));
        topics.Apply(new SetTopicCommand("u", new TopicLimits(MaxAgeMs: 500)));
        topics.Publish("a", "b", "c");
        topics.PublishTo("u", key: null, "x");
        topics.Driver.TimeMs += 5000;

        topics.Driver.Next();
        Assert.Equal(("2b 3c", ""), (topics.Messages(), topics.Messages("u")));
        topics.Driver.Next();
        Assert.Equal("", topics.Messages());
    }

    [Fact]
    public void Other_limits_let_messages_go_at_once_and_the_same_ones_create_nothing()
    {
        Assert.Equal((CommandStatus.Ok, false), Existed(_topics.Apply(new SetTopicCommand("t", default))));
        _topics.Publish("a", "b", "c");
        Assert.Equal((CommandStatus.Ok, true), Existed(_topics.Apply(new SetTopicCommand("t", default))));
        Assert.Equal(
            (CommandStatus.Differs, true),
            Existed(_topics.Apply(new SetTopicCommand("t", new TopicLimits(2))))
        );
        Assert.Equal("1a 2b 3c", _topics.Messages());
        Assert.Equal(
            (CommandStatus.Ok, true),
            Existed(_topics.Apply(new SetTopicCommand("t", new TopicLimits(2), Change: true)))
        );
        Assert.Equal("2b 3c", _topics.Messages());
        Assert.Equal(CommandStatus.NotFound, _topics.Refused(new SetTopicCommand("u", default, Change: true)));

        static (CommandStatus, bool) Existed(CommandResult result) => (result.Status, result.Existed);
    }

    [Fact]
    public void There_are_at_most_so_many_topics_and_readers_of_one_and_the_old_ones_go_on()
    {
        var topics = new TopicDriver(new StateLimits { MaxTopics = 1 });
        topics.Publish("a");
        topics.Apply(new MoveReaderCommand("t", "r", 1));
        Assert.Equal(CommandStatus.TopicsFull, topics.Refused(new PublishCommand("u", [new MessageContent(default)])));
        Assert.Equal(CommandStatus.TopicsFull, topics.Refused(new SetTopicCommand("u", default)));
        Assert.Equal(CommandStatus.ConsumersFull, topics.Refused(new MoveReaderCommand("t", "s", 1)));
        Assert.Equal(CommandStatus.NoMessage, topics.Refused(new MoveReaderCommand("t", "s", 0)));
        Assert.Equal(CommandStatus.Ok, topics.Publish("b").Status);
        Assert.Equal(CommandStatus.Ok, topics.Apply(new MoveReaderCommand("t", "r", 2)).Status);
    }

    [Fact]
    public void A_reader_keeps_its_place_under_its_name_and_a_late_confirmation_does_not_take_it_back()
    {
        _topics.Publish("a", "b", "c");
        Assert.Equal(3, Moved(3));
        Assert.Equal(3, Moved(2));
        Assert.Equal(2, Moved(2, back: true));
        Assert.Equal(4, Moved(4, back: true));
        Assert.Equal(0, Moved(0));
        Assert.Equal(CommandStatus.NoMessage, _topics.Refused(new MoveReaderCommand("t", "r", 0)));
        Assert.Equal(CommandStatus.NotFound, _topics.Refused(new MoveReaderCommand("u", "r", 1)));

        long Moved(long next, bool back = false)
        {
            Assert.Equal(CommandStatus.Ok, _topics.Apply(new MoveReaderCommand("t", "r", next, back)).Status);
            return _topics.View.Readers.GetValueOrDefault("r");
        }
    }

    [Fact]
    public void A_message_that_is_skipped_says_so_until_it_goes()
    {
        _topics.Publish("a", "b", "c");
        Assert.Equal(CommandStatus.Ok, _topics.Apply(new SkipMessageCommand("t", 2)).Status);
        Assert.Equal(CommandStatus.Ok, _topics.Refused(new SkipMessageCommand("t", 2)));
        Assert.Equal(CommandStatus.NoMessage, _topics.Refused(new SkipMessageCommand("t", 4)));
        Assert.Equal("1a 2b! 3c", _topics.Messages());

        _topics.Limit(new TopicLimits(MaxMessages: 1));
        Assert.Equal(CommandStatus.NoMessage, _topics.Refused(new SkipMessageCommand("t", 2)));
        _topics.State.Capture().Verify();
    }

    [Fact]
    public void A_reader_gets_pages_and_goes_on_where_the_last_one_ended()
    {
        _topics.Publish("a", "b", "c");
        var page = _topics.State.Topics.Read("t", new TopicPlace(0, 1), limit: 2)!;
        Assert.Equal(
            (TopicPageKind.Messages, 2, new TopicPlace(_topics.View.Id, 3)),
            (page.Kind, page.Messages.Count, page.Next)
        );
        page = _topics.State.Topics.Read("t", page.Next, limit: 2)!;
        Assert.Equal((3, 4), (Assert.Single(page.Messages).Offset, page.Next.Next));
        Assert.Null(_topics.State.Topics.Read("t", page.Next));
        Assert.Equal(TopicPageKind.Unknown, _topics.State.Topics.Read("u", new TopicPlace(0, 1))!.Kind);
    }

    [Fact]
    public void A_cursor_beyond_the_end_is_rejected_for_reads_and_acknowledgments()
    {
        _topics.Publish("a", "b");
        Assert.Null(_topics.Read(3));
        var page = _topics.Read(4)!;
        Assert.Equal((TopicPageKind.HistoryGone, CursorError.BeyondEnd, 1), (page.Kind, page.Error, page.Next.Next));
        Assert.Equal(CommandStatus.NoMessage, _topics.Refused(new MoveReaderCommand("t", "r", 4)));
        Assert.Equal(CommandStatus.NoMessage, _topics.Refused(new MoveReaderCommand("t", "r", 4, Back: true)));
        Assert.Equal(CommandStatus.Ok, _topics.Apply(new MoveReaderCommand("t", "r", 3)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_from_before_a_recreation_or_restore_is_rejected_everywhere(bool restores)
    {
        _topics.Publish("a", "b");
        var cursor = _topics.State.Topics.Bind("t", new TopicPlace(0, 3));
        if (restores)
        {
            _topics.State.BeginAnew([1], nowMs: 1_800_000_000_000);
        }
        else
        {
            _topics.Apply(new RemoveTopicCommand("t"));
        }

        var driver = new Driver(_topics.State);
        driver.Apply(new PublishCommand("t", [new(new byte[1]), new(new byte[1]), new(new byte[1])]));
        Assert.Equal(CursorError.OtherTopic, driver.State.Topics.Read("t", cursor)!.Error);
        Assert.Equal(CommandStatus.NotFound, driver.Apply(new MoveReaderCommand("t", "r", 3, Id: cursor.Topic)).Status);
        driver.Apply(new CheckpointPartCommand("t", 9, 0, new byte[5]));
        Assert.Equal(
            CommandStatus.NotFound,
            driver.Apply(new SealCheckpointCommand("t", 9, 1, 2, cursor.Topic)).Status
        );
    }

    [Fact]
    public void A_page_ends_where_it_gets_long_and_has_one_message_at_least()
    {
        _topics.Publish(new string('a', 300_000));
        _topics.Publish(new string('b', 100_000), new string('c', 100_000), new string('d', 100_000), "e");
        Assert.Equal(2, _topics.Read(1)!.Next.Next);
        Assert.Equal(5, _topics.Read(2)!.Next.Next);
        Assert.Equal(6, _topics.Read(5)!.Next.Next);
    }

    [Fact]
    public void Whoever_reads_what_went_is_told_so_and_where_to_go_on()
    {
        _topics.Publish("a", "b", "c");
        _topics.Limit(new TopicLimits(MaxMessages: 2));
        var page = _topics.Read(1)!;
        Assert.Equal((TopicPageKind.HistoryGone, 2, 0), (page.Kind, page.Next.Next, page.Checkpoint));

        _topics.Checkpoint(3);
        page = _topics.Read(1)!;
        Assert.Equal((TopicPageKind.HistoryGone, 4, 3), (page.Kind, page.Next.Next, page.Checkpoint));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_is_rejected_by_another_cluster_with_the_same_history(bool isDeclared)
    {
        var cursor = Bootstrap(clockMs: 1_800_000_000_000).Read("t", new TopicPlace(0, 1))!.Next;
        Assert.InRange(cursor.Topic, 1UL, TopicIds.Max);
        Assert.Equal(TopicPageKind.HistoryGone, Bootstrap(clockMs: 1_800_000_000_001).Read("t", cursor)!.Kind);

        TopicTable Bootstrap(long clockMs)
        {
            var driver = new Driver { ClockMs = clockMs };
            driver.Apply(new RaiseLevelCommand(2));
            if (isDeclared)
            {
                driver.Apply(new SetTopicCommand("t", default));
            }

            driver.Apply(new PublishCommand("t", [new MessageContent("a"u8.ToArray())]));
            return Images.Restore(driver.State.Image()).Topics;
        }
    }

    [Fact]
    public void A_topic_that_is_created_again_is_another_one_for_its_readers_its_keys_and_its_offsets()
    {
        _topics.PublishTo("t", "k", "a", "b");
        _topics.Apply(new MoveReaderCommand("t", "r", 2));
        _topics.Apply(new SkipMessageCommand("t", 1));
        _topics.Checkpoint(1);
        _topics.Apply(new CheckpointPartCommand("t", 9, 0, new byte[5]));
        var place = new TopicPlace(_topics.View.Id, 2);
        Assert.Equal(CommandStatus.Ok, _topics.Apply(new RemoveTopicCommand("t")).Status);
        Assert.Equal((0, 0, 0), (_topics.State.Topics.Count, _topics.State.Topics.Bytes, _topics.State.KeyCount));
        Assert.Equal(CommandStatus.NotFound, _topics.Refused(new RemoveTopicCommand("t")));

        Assert.Equal((1, 3), Offsets(_topics.PublishTo("t", "k", "x", "y", "z")));
        var page = _topics.State.Topics.Read("t", place)!;
        Assert.Equal((TopicPageKind.HistoryGone, new TopicPlace(_topics.View.Id, 1)), (page.Kind, page.Next));
        Assert.NotEqual(place.Topic, _topics.View.Id);
        Assert.Empty(_topics.View.Readers);
        Assert.Equal("1x 2y 3z", _topics.Messages());
    }

    [Fact]
    public void A_removed_topic_leaves_nothing_behind()
    {
        _topics.Limit(new TopicLimits(MaxAgeMs: 1000));
        var before = _topics.State.Held();
        for (var round = 0; round < 2; round++)
        {
            _topics.Apply(new SetTopicCommand("u", new TopicLimits(MaxAgeMs: 10)));
            _topics.PublishTo("u", "k", "a", "b");
            _topics.Apply(new RemoveTopicCommand("u"));
            Assert.Equal(before, _topics.State.Held());
            _topics.Driver.TimeMs += 5000;
        }
    }

    [Fact]
    public void No_refusal_changes_what_is_held_but_that_covered_messages_go()
    {
        foreach (var seed in TestSeed.Range(10))
        {
            var traffic = new TopicTraffic(seed);
            var topics = new TopicDriver(Traffic.Limits);
            for (var step = 0; step < 1000; step++)
            {
                topics.Driver.ClockMs = traffic.ClockMs();
                var (before, bytes, command) = (topics.State.Held(), topics.State.Topics.Bytes, traffic.Command());
                var result = topics.Apply(command);
                traffic.Saw(command, result);
                var isRefused = result.Status is not (CommandStatus.Ok or CommandStatus.CheckpointOld);
                var hasMadeRoom =
                    result.Status == CommandStatus.MessagesFull
                    && topics.State.Topics.Bytes < bytes
                    && topics.State.Topics.List("", 100).Any(view => view.Checkpoint > 0);
                Assert.True(
                    !isRefused || hasMadeRoom || before == topics.State.Held(),
                    $"seed {seed}, step {step}: {command} gave {result.Status}"
                );
            }
        }
    }

    private static (long, long) Offsets(CommandResult result)
    {
        Assert.Equal((CommandStatus.Ok, false), (result.Status, result.Repeated));
        return (result.First, result.Last);
    }
}

/// <summary>A state at the level of topics, and short words for what is done to the topic <c>t</c>.</summary>
internal sealed class TopicDriver
{
    private ulong _upload;

    public TopicDriver(StateLimits? limits = null)
    {
        Driver = new Driver(limits ?? StateLimits.Standard);
        Apply(new RaiseLevelCommand(FeatureLevel.Topics));
    }

    public Driver Driver { get; }

    public OrdoState State => Driver.State;

    public TopicView View => State.Topics.Find("t")!;

    public long Room
    {
        set => Driver.SetTopicQuota(value);
    }

    public CommandResult Apply(Command command) => Driver.Apply(command);

    /// <summary>Applies what must change nothing, and gives its status.</summary>
    public CommandStatus Refused(Command command)
    {
        var before = State.Held();
        var status = Apply(command).Status;
        Assert.Equal(before, State.Held());
        return status;
    }

    public CommandResult Publish(params string[] messages) => PublishTo("t", key: null, messages);

    public CommandResult PublishTo(string topic, string? key, params string[] messages) =>
        Apply(
            new PublishCommand(
                topic,
                [.. messages.Select(each => new MessageContent(Encoding.ASCII.GetBytes(each)))],
                Key: key
            )
        );

    public void Limit(TopicLimits limits)
    {
        if (State.Topics.Find("t") is null)
        {
            Apply(new SetTopicCommand("t", default));
        }

        Apply(new SetTopicCommand("t", limits, Change: true));
    }

    /// <summary>Uploads a checkpoint in its parts and seals it.</summary>
    public CommandStatus Checkpoint(long offset, params string[] parts)
    {
        _upload++;
        parts = parts is [] ? ["state"] : parts;
        foreach (var (at, part) in parts.Index())
        {
            Assert.Equal(
                CommandStatus.Ok,
                Apply(new CheckpointPartCommand("t", _upload, at, Encoding.ASCII.GetBytes(part))).Status
            );
        }

        return Apply(new SealCheckpointCommand("t", _upload, parts.Length, offset)).Status;
    }

    public TopicPage? Read(long from) => State.Topics.Read("t", new TopicPlace(0, from));

    /// <summary>All messages that are kept, each behind its offset.</summary>
    public string Messages(string topic = "t") =>
        string.Join(
            ' ',
            (State.Topics.Read(topic, new TopicPlace(0, State.Topics.Find(topic)!.First))?.Messages ?? []).Select(
                each => $"{each.Offset}{Encoding.ASCII.GetString(each.Data.Span)}{(each.Skipped ? "!" : "")}"
            )
        );
}
