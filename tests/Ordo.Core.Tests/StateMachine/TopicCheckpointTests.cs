using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class TopicCheckpointTests
{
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
        Assert.Equal("1a 2b 3c 4d", _topicDriver.FormatRetainedMessages());

        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 2));
        Assert.Equal((2, "state"), GetLatestCheckpoint());

        _topicDriver.SetRetention(new TopicRetention(MaxMessages: 1));
        Assert.Equal("4d", _topicDriver.FormatRetainedMessages());
        Assert.Null(_topicDriver.State.Topics.ReadCheckpointPart("t"));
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
        Assert.Null(_topicDriver.State.Topics.ReadCheckpointPart("t"));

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
    public void Nothing_is_trimmed_without_retention()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.SaveCheckpoint(1);
        _topicDriver.SaveCheckpoint(2);
        Assert.Equal("1a 2b", _topicDriver.FormatRetainedMessages());
    }

    [Fact]
    public void Full_disk_budget_rejects_writes_without_dropping_messages()
    {
        _topicDriver.Publish("a", "b");
        _topicDriver.SaveCheckpoint(2);
        _topicDriver.StateMachineDriver.SetDiskBudget(0);
        var publish = new PublishCommand("t", [new MessageContent(default)], IdempotencyKey: "k");
        Command[] writes = [publish, publish with { TopicName = "u" }, CreateCheckpointPartCommand(7, 0, "")];

        Assert.All(writes, write =>
            Assert.Equal(QuotaResource.Messages, _topicDriver.GetResultExpectingNoChange(write).ExhaustedResource)
        );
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
    public void Only_existing_parts_of_the_last_two_checkpoints_can_be_read()
    {
        _topicDriver.Publish("a", "b", "c");
        _topicDriver.SaveCheckpoint(1);
        _topicDriver.SaveCheckpoint(2, "one", "two");
        _topicDriver.SaveCheckpoint(3);
        _topicDriver.State.CompactHistory();
        var topics = _topicDriver.State.Topics;

        Assert.Equal("two"u8, topics.ReadCheckpointPart("t", offset: 2, index: 1)!.Data.Span);
        Assert.Null(topics.ReadCheckpointPart("t", offset: 2, index: 2));
        Assert.Null(topics.ReadCheckpointPart("t", offset: 2, index: -1));
        Assert.Null(topics.ReadCheckpointPart("t", offset: 1));
    }

    [Fact]
    public void New_upload_can_use_the_space_of_the_pending_upload()
    {
        _topicDriver.Publish("a");
        _topicDriver.Apply(CreateCheckpointPartCommand(7, 0, "one"));
        _topicDriver.StateMachineDriver.LimitFreeBytes(QuotaResource.Messages, 0);
        Assert.Equal(CommandStatus.Ok, _topicDriver.Apply(CreateCheckpointPartCommand(8, 0, "two")).Status);
        Assert.Equal(CommandStatus.Ok, SealCheckpoint(8, partCount: 1, offset: 1));
    }

    private static CheckpointPartCommand CreateCheckpointPartCommand(ulong uploadId, int partIndex, string content) =>
        new("t", uploadId, partIndex, Encoding.ASCII.GetBytes(content));

    private CommandStatus SealCheckpoint(ulong uploadId, int partCount, long offset) =>
        _topicDriver.Apply(new SealCheckpointCommand("t", uploadId, partCount, offset)).Status;

    private (long Offset, string Parts) GetLatestCheckpoint(OrdoState? state = null)
    {
        var topics = (state ?? _topicDriver.State).Topics;
        var parts = topics.ReadCheckpointParts("t").Select(part => Encoding.ASCII.GetString(part));
        return (topics.ReadCheckpointPart("t")!.LastCoveredOffset, string.Join('+', parts));
    }
}
