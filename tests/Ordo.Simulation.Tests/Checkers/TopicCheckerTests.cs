using System.Text;
using Ordo.StateMachine;
using static Ordo.Simulation.Tests.Checkers.Samples;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>The checkers of topics: a good history passes, a bad one does not.</summary>
public sealed class TopicCheckerTests
{
    private static readonly CommandResult Ok = CommandResult.Of(CommandStatus.Ok);

    [Fact]
    public void A_gap_of_offsets_or_a_message_that_takes_effect_twice_is_seen()
    {
        var offsets = new OffsetsInOrder();
        offsets.Executed(Executed(1, Publish("a", "b"), 1, 2));
        Breaks(nameof(OffsetsInOrder), () => offsets.Executed(Executed(2, Publish("c"), 4, 4)));
        Breaks(nameof(OffsetsInOrder), () => offsets.Executed(Executed(2, Publish("a"), 3, 3)));
        offsets.Executed(Executed(3, new RemoveTopicCommand("t"), result: Ok));
        offsets.Executed(Executed(4, Publish("d"), 1, 1));
        Assert.Equal(("b", "d", null), (offsets.At(1, 2), offsets.At(4, 1), offsets.At(4, 2)));
    }

    [Fact]
    public void Offsets_that_a_message_did_not_get_are_seen()
    {
        var offsets = new OffsetsInOrder();
        offsets.Executed(Executed(1, Publish("a"), 1, 1));
        Assert.Equal(1ul, offsets.Told(Publish("a"), Gave(1, 1)).Position);
        Breaks(nameof(OffsetsInOrder), () => offsets.Told(Publish("a"), Gave(2, 2)));
        Breaks(nameof(OffsetsInOrder), () => offsets.Told(Publish("b"), Gave(1, 1)));
    }

    [Fact]
    public void A_message_that_a_reader_misses_or_that_is_another_one_is_seen()
    {
        var offsets = new OffsetsInOrder();
        offsets.Executed(Executed(1, Publish("a", "b"), 1, 2));
        var pages = new SameMessages(offsets);
        pages.Seen(new TopicPlace(0, 1), Page(1, "a", "b"));
        pages.Ended(new TopicPlace(1, 3));
        Breaks(nameof(SameMessages), () => pages.Seen(new TopicPlace(1, 1), Page(2, "b")));
        Breaks(nameof(SameMessages), () => pages.Seen(new TopicPlace(1, 1), Page(1, "b")));
        Breaks(nameof(SameMessages), () => pages.Ended(new TopicPlace(1, 2)));
    }

    [Fact]
    public void Messages_that_go_without_a_limit_or_without_the_older_checkpoint_are_seen()
    {
        var history = new HistoryKept();
        history.Executed(Executed(1, Publish("a"), 1, 1), Topic(first: 1));
        Breaks(nameof(HistoryKept), () => history.Executed(Executed(2, Publish("b"), 2, 2), Topic(first: 2)));
        history.Executed(Executed(2, new SealCheckpointCommand("t", 7, 1, 3), result: Ok), Topic(first: 1));
        history.Executed(Executed(3, new SealCheckpointCommand("t", 8, 1, 6), result: Ok), Topic(first: 4));
        Breaks(nameof(HistoryKept), () => history.Executed(Executed(4, Publish("c"), 9, 9), Topic(first: 5)));
    }

    [Fact]
    public void A_history_that_is_said_to_be_gone_and_is_not_is_seen()
    {
        var gone = new TopicPage(TopicPageKind.HistoryGone, 1, []) { Next = new TopicPlace(1, 4), Checkpoint = 3 };
        HistoryKept.ToldGone(new TopicPlace(1, 1), gone, Topic(first: 2));
        Breaks(nameof(HistoryKept), () => HistoryKept.ToldGone(new TopicPlace(1, 2), gone, Topic(first: 2)));
        Breaks(nameof(HistoryKept), () =>
            HistoryKept.ToldGone(new TopicPlace(1, 1), gone with { Checkpoint = 2 }, Topic(first: 2))
        );
    }

    [Fact]
    public void A_replica_that_missed_or_doubled_a_message_is_seen()
    {
        var offsets = new OffsetsInOrder();
        offsets.Executed(Executed(1, Publish("a", "!", "b"), 1, 3));
        var replicas = new EqualReplicas(offsets);
        var (a, b) = (Replica.Apply(0, "a"), Replica.Apply(Replica.Apply(0, "a"), "b"));
        replicas.At(1, 3, b);
        replicas.At(1, 2, a);
        Breaks(nameof(EqualReplicas), () => replicas.At(1, 3, a));
        Breaks(nameof(EqualReplicas), () => replicas.At(1, 3, Replica.Apply(b, "b")));
        Breaks(nameof(EqualReplicas), () => replicas.At(1, 4, b));
    }

    [Fact]
    public void A_level_that_rises_before_all_members_know_it_is_seen()
    {
        var level = new LevelKnown();
        level.Runs(M2, 1);
        Breaks(nameof(LevelKnown), () => level.Executed(Executed(1, new RaiseLevelCommand(2), result: Ok), [M2]));
        level.Runs(M2, 2);
        level.Executed(Executed(1, new RaiseLevelCommand(2), result: Ok), [M2]);
        Assert.Equal(2, level.Now);
    }

    private static PublishCommand Publish(params string[] messages) =>
        new("t", [.. messages.Select(message => new MessageContent(Encoding.ASCII.GetBytes(message)))]);

    private static TopicView Topic(long first) => new("t", 1, first, 9, 0, default, 0, new Dictionary<string, long>());

    private static TopicPage Page(long first, params string[] messages) =>
        new(
            TopicPageKind.Messages,
            1,
            [
                .. messages.Select(
                    (message, place) =>
                        new StoredMessage(first + place, 0, "", Encoding.ASCII.GetBytes(message), Skipped: false)
                ),
            ]
        )
        {
            Next = new TopicPlace(1, first + messages.Length),
        };
}
