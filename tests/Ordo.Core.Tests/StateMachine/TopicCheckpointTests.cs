using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class TopicCheckpointTests
{
    // How many bytes the quota check overestimates per message. The check assumes the longest possible message header,
    // but the headers in these tests are shorter.
    private const int MessageHeaderSlackBytes = 23;

    private readonly TopicDriver _topicDriver = new();

    public TopicCheckpointTests() => _topicDriver.SetRetention(new TopicRetention(RequireCheckpoint: true));

    [Fact]
    public void Ordinary_topic_rejects_checkpoints()
    {
        _topicDriver.Publish("a");
        var part = CreateCheckpointPartCommand(7, 0, "one");
        _topicDriver.Apply(part);
        _topicDriver.SetRetention(default);

        Assert.Equal(CommandStatus.CheckpointsDisabled, _topicDriver.ApplyExpectingNoChange(part));
        Assert.Equal(CommandStatus.CheckpointIncomplete, SealCheckpoint(7, partCount: 1, offset: 1));
    }

    [Fact]
    public void Checkpoint_that_is_no_longer_required_neither_causes_nor_prevents_trimming()
    {
        _topicDriver.Publish("a", "b", "c", "d");
        _topicDriver.SaveCheckpoint(2);
        _topicDriver.SetRetention(default);
        _topicDriver.LimitFreeBytes(MessageHeaderSlackBytes);
        Assert.Equal(QuotaResource.Messages, _topicDriver.Publish("e").ExhaustedResource);
        Assert.Equal("1a 2b 3c 4d", _topicDriver.FormatRetainedMessages());

        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 2));
        Assert.Equal((2, "state"), GetLatestCheckpoint());

        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 1));
        Assert.Equal("4d", _topicDriver.FormatRetainedMessages());
        Assert.Null(_topicDriver.State.Topics.FindCheckpoint("t"));
    }

    [Fact]
    public void An_oversized_checkpoint_is_not_a_quota_error()
    {
        var data = new byte[TopicRules.MaxCheckpointPartBytes];
        var maxParts = TopicRules.MaxCheckpointBytes / data.Length;
        for (var part = 0; part <= maxParts; part++)
        {
            Assert.Equal(
                part < maxParts ? CommandStatus.Ok : CommandStatus.CheckpointTooLarge,
                _topicDriver.Apply(new CheckpointPartCommand("t", UploadId: 1, part, data)).Status
            );
        }
    }

    [Fact]
    public void Checkpoint_is_visible_only_after_it_is_sealed()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.Apply(CreateCheckpointPartCommand(7, 0, "one"));
        _topicDriver.Apply(CreateCheckpointPartCommand(7, 1, "two"));
        Assert.Null(_topicDriver.State.Topics.FindCheckpoint("t"));

        Assert.Equal(CommandStatus.Ok, SealCheckpoint(7, partCount: 2, offset: 2));
        Assert.Equal((2, "one+two"), GetLatestCheckpoint());
        Assert.Equal((2, "one+two"), GetLatestCheckpoint(_topicDriver.State.Reload()));
    }

    [Fact]
    public void Incomplete_or_superseded_upload_is_rejected()
    {
        _topicDriver.Publish("a");
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topicDriver.ApplyExpectingNoChange(CreateCheckpointPartCommand(7, 1, "two"))
        );
        _topicDriver.Apply(CreateCheckpointPartCommand(7, 0, "one"));
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topicDriver.ApplyExpectingNoChange(CreateCheckpointPartCommand(7, 2, "three"))
        );
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topicDriver.ApplyExpectingNoChange(new SealCheckpointCommand("t", 7, 2, 1))
        );
        _topicDriver.Apply(CreateCheckpointPartCommand(8, 0, "one"));
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topicDriver.ApplyExpectingNoChange(CreateCheckpointPartCommand(7, 1, "two"))
        );
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topicDriver.ApplyExpectingNoChange(new SealCheckpointCommand("t", 7, 1, 1))
        );
        Assert.Equal(CommandStatus.Ok, SealCheckpoint(8, partCount: 1, offset: 1));
        Assert.Equal(
            CommandStatus.TopicNotFound,
            _topicDriver.ApplyExpectingNoChange(new SealCheckpointCommand("u", 8, 1, 1))
        );
    }

    [Fact]
    public void Checkpoint_offset_must_exist_and_must_not_decrease()
    {
        _topicDriver.Publish("a", "b", "c");
        Assert.Equal(CommandStatus.MessageNotFound, _topicDriver.SaveCheckpoint(4));
        Assert.Equal(CommandStatus.Ok, _topicDriver.SaveCheckpoint(2));
        var bytes = _topicDriver.TopicDescription.SizeBytes;
        Assert.Equal(CommandStatus.Ok, _topicDriver.SaveCheckpoint(2)); // A client retries after a lost response.
        Assert.Equal(CommandStatus.CheckpointOutdated, _topicDriver.SaveCheckpoint(1));
        Assert.Equal(bytes, _topicDriver.TopicDescription.SizeBytes);
        Assert.Equal(CommandStatus.Ok, _topicDriver.SaveCheckpoint(3));
    }

    [Fact]
    public void Rejects_a_checkpoint_that_leaves_a_gap_before_the_first_message()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 2));
        _topicDriver.Publish("a", "b", "c", "d");
        Assert.Equal(CommandStatus.MessageNotFound, _topicDriver.SaveCheckpoint(1));
        Assert.Equal(CommandStatus.Ok, _topicDriver.SaveCheckpoint(2));
        Assert.Equal(
            (TopicPageKind.OffsetOutOfRange, 3),
            (_topicDriver.ReadPage(1)!.Kind, _topicDriver.ReadPage(1)!.NextCursor.NextOffset)
        );
    }

    [Fact]
    public void Retention_keeps_messages_after_the_older_of_the_last_two_checkpoints()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 1, MaxAgeMs: 1000));
        _topicDriver.Publish("a");
        _topicDriver.SaveCheckpoint(1);
        _topicDriver.Publish("b", "c");
        _topicDriver.Publish("d");
        Assert.Equal("2b 3c 4d", _topicDriver.FormatRetainedMessages());
        _topicDriver.SaveCheckpoint(3);
        _topicDriver.StateMachineDriver.ClusterTimeMs += 5000;
        _topicDriver.StateMachineDriver.NextIds();
        Assert.Equal("2b 3c 4d", _topicDriver.FormatRetainedMessages());

        _topicDriver.SaveCheckpoint(4, "new");
        Assert.Equal("4d", _topicDriver.FormatRetainedMessages());
        Assert.Equal((4, "new"), GetLatestCheckpoint());
        Assert.Equal(
            (4, 4),
            (_topicDriver.ReadPage(2)!.CheckpointOffset, _topicDriver.ReadPage(2)!.NextCursor.NextOffset - 1)
        );
    }

    [Fact]
    public void Nothing_is_trimmed_without_retention_or_quota_pressure()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.SaveCheckpoint(1);
        _topicDriver.SaveCheckpoint(2);
        Assert.Equal("1a 2b", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Full_quota_rejects_writes_without_dropping_retained_messages()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.LimitFreeBytes(28);
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(new PublishCommand("t", [new MessageContent(default)]))
                .ExhaustedResource
        );
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(new PublishCommand("u", [new MessageContent(default)]))
                .ExhaustedResource
        );
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(CreateCheckpointPartCommand(7, 0, new string('x', 500)))
                .ExhaustedResource
        );

        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 2));
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(new PublishCommand("t", [new MessageContent(new byte[100])]))
                .ExhaustedResource
        );
        Assert.Equal("1a 2b", _topicDriver.FormatRetainedMessages());
        Assert.Equal((3, 3), (_topicDriver.Publish("c").Offsets.LastOffset, _topicDriver.TopicDescription.LastOffset));
        Assert.Equal("2b 3c", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Checkpoint_is_accepted_at_full_quota_and_frees_space()
    {
        _topicDriver.Publish("a", "b", new string('c', 100));
        _topicDriver.LimitFreeBytes(20);
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(new PublishCommand("t", [new MessageContent(default)]))
                .ExhaustedResource
        );
        Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(CreateCheckpointPartCommand(7, 0, "all")).Status);
        Assert.Equal(CommandStatus.Ok, SealCheckpoint(7, partCount: 1, offset: 3));
        Assert.Equal(4, _topicDriver.Publish("d").Offsets.LastOffset);
    }

    [Fact]
    public void Quota_pressure_trims_only_as_many_checkpointed_messages_as_needed()
    {
        _topicDriver.PublishTo("s", key: null, "x");
        _topicDriver.Apply(new CreateTopicCommand("u", default));
        _topicDriver.Publish("a", "b", "c", "d");
        _topicDriver.SaveCheckpoint(3);
        _topicDriver.LimitFreeBytes(MessageHeaderSlackBytes);
        _topicDriver.PublishTo("u", key: null, "y");
        Assert.Equal(
            ("2b 3c 4d", "1x", "1y"),
            (
                _topicDriver.FormatRetainedMessages(),
                _topicDriver.FormatRetainedMessages("s"),
                _topicDriver.FormatRetainedMessages("u")
            )
        );
        _topicDriver.Publish("e");
        Assert.Equal("3c 4d 5e", _topicDriver.FormatRetainedMessages());
        Assert.Equal(QuotaResource.Messages, _topicDriver.Publish(new string('f', 20)).ExhaustedResource);
        Assert.Equal("4d 5e", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Checkpointed_messages_are_trimmed_for_the_key_and_the_topic_of_a_publish()
    {
        _topicDriver.Publish([.. Enumerable.Repeat(new string('a', 100), 100)]);
        _topicDriver.SaveCheckpoint(100);
        _topicDriver.LimitFreeBytes(0);

        Assert.Equal(CommandStatus.Ok, _topicDriver.PublishTo("t", key: "first", "b").Status);
        Assert.Equal(CommandStatus.Ok, _topicDriver.PublishTo("t", key: "second", "c").Status);
        Assert.Equal(CommandStatus.Ok, _topicDriver.PublishTo("u", key: null, "d").Status);
    }

    [Fact]
    public void Checkpoint_has_a_limited_number_of_parts()
    {
        _topicDriver.Publish("a");
        for (var index = 0; index < TopicRules.MaxCheckpointParts; index++)
        {
            Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(CreateCheckpointPartCommand(7, index, "")).Status);
        }

        var excess = CreateCheckpointPartCommand(7, TopicRules.MaxCheckpointParts, "");
        Assert.Equal(CommandStatus.CheckpointTooLarge, _topicDriver.GetResultExpectingNoChange(excess).Status);
        Assert.Equal(CommandStatus.Ok, SealCheckpoint(7, TopicRules.MaxCheckpointParts, offset: 1));
    }

    [Fact]
    public void Message_trimmed_by_retention_is_not_counted_twice_as_freed_space()
    {
        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 4));
        _topicDriver.Publish("a", "b", "c", "d");
        _topicDriver.SaveCheckpoint(4);
        var quota = _topicDriver.State.Topics.TotalSizeBytes + MessageHeaderSlackBytes;
        _topicDriver.LimitFreeBytes(MessageHeaderSlackBytes);
        _topicDriver.Publish(new string('e', 10));
        Assert.Equal("3c 4d 5eeeeeeeeee", _topicDriver.FormatRetainedMessages());
        Assert.InRange(_topicDriver.State.Topics.TotalSizeBytes, 1, quota);
    }

    [Fact]
    public void New_upload_replaces_the_pending_upload_only_if_it_fits()
    {
        _topicDriver.Publish("a");
        _topicDriver.Apply(CreateCheckpointPartCommand(7, 0, "one"));
        _topicDriver.LimitFreeBytes(0);
        Assert.Equal(
            QuotaResource.Messages,
            _topicDriver
                .GetResultExpectingNoChange(CreateCheckpointPartCommand(8, 0, new string('4', 500)))
                .ExhaustedResource
        );
        Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(CreateCheckpointPartCommand(8, 0, "two")).Status);
        Assert.Equal(CommandStatus.Ok, SealCheckpoint(8, partCount: 1, offset: 1));
    }

    private static CheckpointPartCommand CreateCheckpointPartCommand(ulong uploadId, int partIndex, string content) =>
        new("t", uploadId, partIndex, Encoding.ASCII.GetBytes(content));

    private CommandStatus SealCheckpoint(ulong uploadId, int partCount, long offset) =>
        _topicDriver.Apply(new SealCheckpointCommand("t", uploadId, partCount, offset)).Status;

    private (long Offset, string Parts) GetLatestCheckpoint(OrdoState? state = null)
    {
        var checkpoint = (state ?? _topicDriver.State).Topics.FindCheckpoint("t")!;
        return (
            checkpoint.LastCoveredOffset,
            string.Join('+', checkpoint.Parts.Select(part => Encoding.ASCII.GetString(part.Span)))
        );
    }
}
