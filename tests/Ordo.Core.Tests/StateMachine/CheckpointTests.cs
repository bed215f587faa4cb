using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class CheckpointTests
{
    private const int HeaderSlackBytes = 23; // The quota check assumes the longest header. This makes up the difference.

    private readonly TopicDriver _topics = new();

    [Fact]
    public void Checkpoint_is_visible_only_after_it_is_sealed()
    {
        _topics.Publish("a", "b");
        _topics.Apply(CreatePart(7, 0, "one"));
        _topics.Apply(CreatePart(7, 1, "two"));
        Assert.Null(_topics.State.Topics.FindCheckpoint("t"));

        Assert.Equal(CommandStatus.Ok, Seal(7, partCount: 2, offset: 2));
        Assert.Equal((2, "one+two"), GetLatestCheckpoint());
        Assert.Equal((2, "one+two"), GetLatestCheckpoint(SnapshotHelpers.Load(_topics.State.ToSnapshotBytes())));
    }

    [Fact]
    public void Incomplete_or_superseded_upload_is_rejected()
    {
        _topics.Publish("a");
        Assert.Equal(CommandStatus.CheckpointIncomplete, _topics.ApplyExpectingNoChange(CreatePart(7, 1, "two")));
        _topics.Apply(CreatePart(7, 0, "one"));
        Assert.Equal(CommandStatus.CheckpointIncomplete, _topics.ApplyExpectingNoChange(CreatePart(7, 2, "three")));
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topics.ApplyExpectingNoChange(new SealCheckpointCommand("t", 7, 2, 1))
        );
        _topics.Apply(CreatePart(8, 0, "one"));
        Assert.Equal(CommandStatus.CheckpointIncomplete, _topics.ApplyExpectingNoChange(CreatePart(7, 1, "two")));
        Assert.Equal(
            CommandStatus.CheckpointIncomplete,
            _topics.ApplyExpectingNoChange(new SealCheckpointCommand("t", 7, 1, 1))
        );
        Assert.Equal(CommandStatus.Ok, Seal(8, partCount: 1, offset: 1));
        Assert.Equal(CommandStatus.NotFound, _topics.ApplyExpectingNoChange(new SealCheckpointCommand("u", 8, 1, 1)));
    }

    [Fact]
    public void Checkpoint_offset_must_exist_and_must_not_decrease()
    {
        _topics.Publish("a", "b", "c");
        Assert.Equal(CommandStatus.MessageNotFound, _topics.SaveCheckpoint(4));
        Assert.Equal(CommandStatus.Ok, _topics.SaveCheckpoint(2));
        var bytes = _topics.Description.Bytes;
        Assert.Equal(CommandStatus.Ok, _topics.SaveCheckpoint(2)); // Sent again by somebody who did not see the answer.
        Assert.Equal(CommandStatus.CheckpointOutdated, _topics.SaveCheckpoint(1));
        Assert.Equal(bytes, _topics.Description.Bytes);
        Assert.Equal(CommandStatus.Ok, _topics.SaveCheckpoint(3));
    }

    [Fact]
    public void Rejects_a_checkpoint_that_leaves_a_gap_before_the_first_message()
    {
        _topics.SetRetention(new TopicRetention(MaxMessages: 2));
        _topics.Publish("a", "b", "c", "d");
        Assert.Equal(CommandStatus.MessageNotFound, _topics.SaveCheckpoint(1));
        Assert.Equal(CommandStatus.Ok, _topics.SaveCheckpoint(2));
        Assert.Equal(
            (TopicPageKind.OffsetOutOfRange, 3),
            (_topics.Read(1)!.Kind, _topics.Read(1)!.NextCursor.NextOffset)
        );
    }

    [Fact]
    public void Retention_keeps_messages_after_the_older_of_the_last_two_checkpoints()
    {
        _topics.SetRetention(new TopicRetention(MaxMessages: 1, MaxAgeMs: 1000));
        _topics.Publish("a");
        _topics.SaveCheckpoint(1);
        _topics.Publish("b", "c");
        _topics.Publish("d");
        Assert.Equal("2b 3c 4d", _topics.FormatMessages());
        _topics.SaveCheckpoint(3);
        _topics.Driver.TimeMs += 5000;
        _topics.Driver.NextIds();
        Assert.Equal("2b 3c 4d", _topics.FormatMessages());

        _topics.SaveCheckpoint(4, "new");
        Assert.Equal("4d", _topics.FormatMessages());
        Assert.Equal((4, "new"), GetLatestCheckpoint());
        Assert.Equal((4, 4), (_topics.Read(2)!.CheckpointOffset, _topics.Read(2)!.NextCursor.NextOffset - 1));
    }

    [Fact]
    public void Nothing_is_trimmed_without_retention_or_quota_pressure()
    {
        _topics.Publish("a", "b");
        _topics.SaveCheckpoint(1);
        _topics.SaveCheckpoint(2);
        Assert.Equal("1a 2b", _topics.FormatMessages());
    }

    [Fact]
    public void Full_quota_rejects_writes_without_dropping_retained_messages()
    {
        _topics.Publish("a", "b");
        _topics.QuotaBytes = _topics.State.Topics.Bytes + 28;
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(new PublishCommand("t", [new MessageContent(default)]))
        );
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(new PublishCommand("u", [new MessageContent(default)]))
        );
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(CreatePart(7, 0, "a part that is far too long"))
        );

        _topics.SetRetention(new TopicRetention(MaxMessages: 2));
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(new PublishCommand("t", [new MessageContent(new byte[100])]))
        );
        Assert.Equal("1a 2b", _topics.FormatMessages());
        Assert.Equal((3, 3), (_topics.Publish("c").LastValue, _topics.Description.LastOffset));
        Assert.Equal("2b 3c", _topics.FormatMessages());
    }

    [Fact]
    public void Checkpoint_is_accepted_at_full_quota_and_frees_space()
    {
        _topics.Publish("a", "b", "c");
        _topics.QuotaBytes = _topics.State.Topics.Bytes + 20;
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(new PublishCommand("t", [new MessageContent(default)]))
        );
        Assert.Equal(CommandStatus.Ok, _topics.Apply(CreatePart(7, 0, "all")).Status);
        Assert.Equal(CommandStatus.Ok, Seal(7, partCount: 1, offset: 3));
        Assert.Equal(4, _topics.Publish("d").LastValue);
    }

    [Fact]
    public void Quota_pressure_trims_only_as_many_checkpointed_messages_as_needed()
    {
        _topics.PublishTo("s", key: null, "x");
        _topics.Publish("a", "b", "c", "d");
        _topics.SaveCheckpoint(3);
        _topics.QuotaBytes = _topics.State.Topics.Bytes + HeaderSlackBytes;
        _topics.PublishTo("u", key: null, "y");
        Assert.Equal(
            ("2b 3c 4d", "1x", "1y"),
            (_topics.FormatMessages(), _topics.FormatMessages("s"), _topics.FormatMessages("u"))
        );
        _topics.Publish("e");
        Assert.Equal("3c 4d 5e", _topics.FormatMessages());
        Assert.Equal(CommandStatus.MessageQuotaExceeded, _topics.Publish(new string('f', 20)).Status);
        Assert.Equal("4d 5e", _topics.FormatMessages());
    }

    [Fact]
    public void Message_trimmed_by_retention_is_not_counted_twice_as_freed_space()
    {
        _topics.SetRetention(new TopicRetention(MaxMessages: 4));
        _topics.Publish("a", "b", "c", "d");
        _topics.SaveCheckpoint(4);
        var quota = _topics.QuotaBytes = _topics.State.Topics.Bytes + HeaderSlackBytes;
        _topics.Publish(new string('e', 10));
        Assert.Equal("3c 4d 5eeeeeeeeee", _topics.FormatMessages());
        Assert.InRange(_topics.State.Topics.Bytes, 1, quota);
    }

    [Fact]
    public void New_upload_replaces_the_pending_upload_only_if_it_fits()
    {
        _topics.Publish("a");
        _topics.Apply(CreatePart(7, 0, "one"));
        _topics.QuotaBytes = _topics.State.Topics.Bytes;
        Assert.Equal(
            CommandStatus.MessageQuotaExceeded,
            _topics.ApplyExpectingNoChange(CreatePart(8, 0, new string('4', 40)))
        );
        Assert.Equal(CommandStatus.Ok, _topics.Apply(CreatePart(8, 0, "two")).Status);
        Assert.Equal(CommandStatus.Ok, Seal(8, partCount: 1, offset: 1));
    }

    private static CheckpointPartCommand CreatePart(ulong uploadId, int partIndex, string content) =>
        new("t", uploadId, partIndex, Encoding.ASCII.GetBytes(content));

    private CommandStatus Seal(ulong uploadId, int partCount, long offset) =>
        _topics.Apply(new SealCheckpointCommand("t", uploadId, partCount, offset)).Status;

    private (long Offset, string Parts) GetLatestCheckpoint(OrdoState? state = null)
    {
        var checkpoint = (state ?? _topics.State).Topics.FindCheckpoint("t")!;
        return (
            checkpoint.Offset,
            string.Join('+', checkpoint.Parts.Select(part => Encoding.ASCII.GetString(part.Span)))
        );
    }
}
