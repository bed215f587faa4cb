using System.Text;

namespace Ordo.StateMachine.Tests;

public sealed class CheckpointTests
{
    private const int Spare = 23; // The quota check assumes the longest header. This makes up the difference.

    private readonly TopicDriver _topics = new();

    [Fact]
    public void A_checkpoint_comes_in_parts_and_is_there_once_it_is_sealed()
    {
        _topics.Publish("a", "b");
        _topics.Apply(Part(7, 0, "one"));
        _topics.Apply(Part(7, 1, "two"));
        Assert.Null(_topics.State.Topics.FindCheckpoint("t"));

        Assert.Equal(CommandStatus.Ok, Seal(7, parts: 2, offset: 2));
        Assert.Equal((2, "one+two"), Newest());
        Assert.Equal((2, "one+two"), Newest(Images.Restore(_topics.State.Image())));
    }

    [Fact]
    public void A_checkpoint_that_lacks_a_part_is_lost_and_so_is_one_behind_which_another_began()
    {
        _topics.Publish("a");
        Assert.Equal(CommandStatus.CheckpointLost, _topics.Refused(Part(7, 1, "two")));
        _topics.Apply(Part(7, 0, "one"));
        Assert.Equal(CommandStatus.CheckpointLost, _topics.Refused(Part(7, 2, "three")));
        Assert.Equal(CommandStatus.CheckpointLost, _topics.Refused(new SealCheckpointCommand("t", 7, 2, 1)));
        _topics.Apply(Part(8, 0, "one"));
        Assert.Equal(CommandStatus.CheckpointLost, _topics.Refused(Part(7, 1, "two")));
        Assert.Equal(CommandStatus.CheckpointLost, _topics.Refused(new SealCheckpointCommand("t", 7, 1, 1)));
        Assert.Equal(CommandStatus.Ok, Seal(8, parts: 1, offset: 1));
        Assert.Equal(CommandStatus.NotFound, _topics.Refused(new SealCheckpointCommand("u", 8, 1, 1)));
    }

    [Fact]
    public void A_checkpoint_stands_for_messages_that_there_are_and_for_more_than_the_last_one()
    {
        _topics.Publish("a", "b", "c");
        Assert.Equal(CommandStatus.NoMessage, _topics.Checkpoint(4));
        Assert.Equal(CommandStatus.Ok, _topics.Checkpoint(2));
        var bytes = _topics.View.Bytes;
        Assert.Equal(CommandStatus.Ok, _topics.Checkpoint(2)); // Sent again by somebody who did not see the answer.
        Assert.Equal(CommandStatus.CheckpointOld, _topics.Checkpoint(1));
        Assert.Equal(bytes, _topics.View.Bytes);
        Assert.Equal(CommandStatus.Ok, _topics.Checkpoint(3));
    }

    [Fact]
    public void A_checkpoint_with_a_gap_to_the_first_message_is_none()
    {
        _topics.Limit(new TopicLimits(MaxMessages: 2));
        _topics.Publish("a", "b", "c", "d");
        Assert.Equal(CommandStatus.NoMessage, _topics.Checkpoint(1));
        Assert.Equal(CommandStatus.Ok, _topics.Checkpoint(2));
        Assert.Equal((TopicPageKind.HistoryGone, 3), (_topics.Read(1)!.Kind, _topics.Read(1)!.Next.Next));
    }

    [Fact]
    public void The_last_two_stay_and_the_messages_behind_the_older_one_whatever_the_limits_say()
    {
        _topics.Limit(new TopicLimits(MaxMessages: 1, MaxAgeMs: 1000));
        _topics.Publish("a");
        _topics.Checkpoint(1);
        _topics.Publish("b", "c");
        _topics.Publish("d");
        Assert.Equal("2b 3c 4d", _topics.Messages());
        _topics.Checkpoint(3);
        _topics.Driver.TimeMs += 5000;
        _topics.Driver.Next();
        Assert.Equal("2b 3c 4d", _topics.Messages());

        _topics.Checkpoint(4, "new");
        Assert.Equal("4d", _topics.Messages());
        Assert.Equal((4, "new"), Newest());
        Assert.Equal((4, 4), (_topics.Read(2)!.Checkpoint, _topics.Read(2)!.Next.Next - 1));
    }

    [Fact]
    public void Without_a_limit_and_with_room_nothing_goes()
    {
        _topics.Publish("a", "b");
        _topics.Checkpoint(1);
        _topics.Checkpoint(2);
        Assert.Equal("1a 2b", _topics.Messages());
    }

    [Fact]
    public void A_full_room_refuses_and_loses_nothing_that_no_limit_lets_go()
    {
        _topics.Publish("a", "b");
        _topics.Room = _topics.State.Topics.Bytes + 28;
        Assert.Equal(
            CommandStatus.MessagesFull,
            _topics.Refused(new PublishCommand("t", [new MessageContent(default)]))
        );
        Assert.Equal(
            CommandStatus.MessagesFull,
            _topics.Refused(new PublishCommand("u", [new MessageContent(default)]))
        );
        Assert.Equal(CommandStatus.MessagesFull, _topics.Refused(Part(7, 0, "a part that is far too long")));

        _topics.Limit(new TopicLimits(MaxMessages: 2));
        Assert.Equal(
            CommandStatus.MessagesFull,
            _topics.Refused(new PublishCommand("t", [new MessageContent(new byte[100])]))
        );
        Assert.Equal("1a 2b", _topics.Messages());
        Assert.Equal((3, 3), (_topics.Publish("c").Last, _topics.View.Last));
        Assert.Equal("2b 3c", _topics.Messages());
    }

    [Fact]
    public void A_checkpoint_finds_room_when_messages_have_taken_all_of_it_and_makes_some_for_them()
    {
        _topics.Publish("a", "b", "c");
        _topics.Room = _topics.State.Topics.Bytes + 20;
        Assert.Equal(
            CommandStatus.MessagesFull,
            _topics.Refused(new PublishCommand("t", [new MessageContent(default)]))
        );
        Assert.Equal(CommandStatus.Ok, _topics.Apply(Part(7, 0, "all")).Status);
        Assert.Equal(CommandStatus.Ok, Seal(7, parts: 1, offset: 3));
        Assert.Equal(4, _topics.Publish("d").Last);
    }

    [Fact]
    public void Where_room_is_needed_covered_messages_go_first_and_only_as_many_as_it_takes()
    {
        _topics.PublishTo("s", key: null, "x");
        _topics.Publish("a", "b", "c", "d");
        _topics.Checkpoint(3);
        _topics.Room = _topics.State.Topics.Bytes + Spare;
        _topics.PublishTo("u", key: null, "y");
        Assert.Equal(("2b 3c 4d", "1x", "1y"), (_topics.Messages(), _topics.Messages("s"), _topics.Messages("u")));
        _topics.Publish("e");
        Assert.Equal("3c 4d 5e", _topics.Messages());
        Assert.Equal(CommandStatus.MessagesFull, _topics.Publish(new string('f', 20)).Status);
        Assert.Equal("4d 5e", _topics.Messages());
    }

    [Fact]
    public void A_message_that_a_limit_lets_go_is_not_counted_again_when_room_is_made()
    {
        _topics.Limit(new TopicLimits(MaxMessages: 4));
        _topics.Publish("a", "b", "c", "d");
        _topics.Checkpoint(4);
        var room = _topics.Room = _topics.State.Topics.Bytes + Spare;
        _topics.Publish(new string('e', 10));
        Assert.Equal("3c 4d 5eeeeeeeeee", _topics.Messages());
        Assert.InRange(_topics.State.Topics.Bytes, 1, room);
    }

    [Fact]
    public void A_first_part_that_is_refused_leaves_the_parts_that_came_before_and_one_that_fits_takes_their_room()
    {
        _topics.Publish("a");
        _topics.Apply(Part(7, 0, "one"));
        _topics.Room = _topics.State.Topics.Bytes;
        Assert.Equal(CommandStatus.MessagesFull, _topics.Refused(Part(8, 0, new string('4', 40))));
        Assert.Equal(CommandStatus.Ok, _topics.Apply(Part(8, 0, "two")).Status);
        Assert.Equal(CommandStatus.Ok, Seal(8, parts: 1, offset: 1));
    }

    private static CheckpointPartCommand Part(ulong upload, int part, string bytes) =>
        new("t", upload, part, Encoding.ASCII.GetBytes(bytes));

    private CommandStatus Seal(ulong upload, int parts, long offset) =>
        _topics.Apply(new SealCheckpointCommand("t", upload, parts, offset)).Status;

    private (long Offset, string Parts) Newest(OrdoState? state = null)
    {
        var checkpoint = (state ?? _topics.State).Topics.FindCheckpoint("t")!;
        return (
            checkpoint.Offset,
            string.Join('+', checkpoint.Parts.Select(part => Encoding.ASCII.GetString(part.Span)))
        );
    }
}
