using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class MemberTests
{
    private static readonly NextCommand Next = new("orders");
    private static readonly PublishCommand Publish = new(
        "news",
        [new MessageContent("hello"u8.ToArray(), "text/plain")]
    );

    [Fact]
    public void Ids_follow_each_other_whichever_member_is_asked()
    {
        var trio = Elected();
        var callers = new List<Caller>();
        for (var i = 0; i < 30; i++)
        {
            callers.Add(trio.Submit(new MemberId((i % 3) + 1), Next));
            trio.RunUntil(() => callers[^1].Result is not null);
        }

        Assert.Equal(
            Enumerable.Range(1, 30).Select(i => (long)i),
            callers.Select(caller => caller.Result!.Value.First)
        );
        Assert.All([1, 2, 3], id => Assert.InRange(trio[new MemberId(id)].View().IdsGiven, 28, 30));
    }

    [Fact]
    public void Commands_of_one_turn_share_one_record_of_the_log()
    {
        var trio = Elected();
        var callers = Enumerable.Range(0, 100).Select(_ => trio.Submit(trio.Leader, Next)).ToList();
        trio.RunUntil(() => callers.All(caller => caller.Result is not null));
        Assert.Equal(
            Enumerable.Range(1, 100).Select(i => (long)i),
            callers.Select(caller => caller.Result!.Value.First)
        );
    }

    [Fact]
    public void Without_a_leader_a_command_waits_and_is_refused_as_not_done_at_its_deadline()
    {
        var trio = new Trio();
        trio.CutOff.UnionWith([new(1), new(2), new(3)]);
        var caller = trio.Submit(new MemberId(1), Next, deadlineMs: 700);
        trio.RunUntil(() => caller.Failure is not null);
        Assert.Equal(FailureKind.NotDone, caller.Failure!.Value.Kind);
    }

    [Fact]
    public void A_command_that_left_is_unknown_at_its_deadline_and_still_takes_effect_once()
    {
        var trio = Elected();
        var leader = trio.Leader;
        trio.CutOff.Add(leader);
        var caller = trio.Submit(leader, Next, deadlineMs: 100);
        trio.RunUntil(() => caller.Failure is not null);
        Assert.Equal(FailureKind.Unknown, caller.Failure!.Value.Kind);
        trio.RunUntil(() => !trio.Leader.IsNone);
        trio.CutOff.Clear();
        var next = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => next.Result is not null);
        trio.RunFor(1500);
        var last = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => last.Result is not null);
        Assert.Equal(3, last.Result!.Value.First);
    }

    [Fact]
    public void A_forwarded_command_survives_the_leader_and_is_applied_once()
    {
        var trio = Elected();
        var old = trio.Leader;
        var follower = trio.Follower;
        trio.Stuck.Add(old);
        var caller = trio.Submit(follower, Next);
        trio.RunFor(20);
        trio.Kill(old);
        trio.Post(new MemberId(1), new LinkDownInput(old));
        trio.Post(new MemberId(2), new LinkDownInput(old));
        trio.Post(new MemberId(3), new LinkDownInput(old));
        trio.RunUntil(() => caller.Result is not null);
        Assert.Equal(1, caller.Result!.Value.First);
        var second = trio.Submit(follower, Next);
        trio.RunUntil(() => second.Result is not null);
        Assert.Equal(2, second.Result!.Value.First);
    }

    [Fact]
    public void A_killed_member_comes_back_with_everything_and_numbers_its_commands_anew()
    {
        var trio = Elected();
        var victim = trio.Leader;
        var before = trio.Submit(victim, Next);
        trio.RunUntil(() => before.Result is not null);
        var boot = trio[victim].Boot;
        trio.Kill(victim);
        trio.RunUntil(() => !trio.Leader.IsNone);
        trio.Start(victim);
        Assert.True(trio[victim].Boot > boot);
        var after = trio.Submit(victim, Next);
        trio.RunUntil(() => after.Result is not null);
        Assert.Equal(2, after.Result!.Value.First);
    }

    [Fact]
    public void A_linearizable_read_sees_what_was_acknowledged_and_a_leader_alone_answers_none()
    {
        var trio = Elected();
        var write = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => write.Result is not null);
        var read = trio.Read(trio.Follower, local: false);
        trio.RunUntil(() => read.PositionRead is not null);
        Assert.Equal(1UL, read.PositionRead);

        var alone = trio.Leader;
        trio.CutOff.Add(alone);
        var stale = trio.Read(alone, local: false, deadlineMs: 500);
        trio.RunUntil(() => stale.Failure is not null);
        Assert.Null(stale.PositionRead);
        var local = trio.Read(alone, local: true);
        trio.RunUntil(() => local.PositionRead is not null);
    }

    [Fact]
    public void A_member_far_behind_gets_a_snapshot_and_answers_keyed_commands_from_it()
    {
        var trio = Elected(snapshotEveryBytes: 4096);
        var behind = trio.Follower;
        trio.CutOff.Add(behind);
        trio.RunFor(1500); // By now the leader keeps nothing for it any more.
        var keyed = trio.Submit(trio.Leader, new NextCommand("orders", Key: "k1"));
        trio.RunUntil(() => keyed.Result is not null);
        for (var i = 0; i < 300; i++)
        {
            var filler = trio.Submit(trio.Leader, Next);
            trio.RunUntil(() => filler.Result is not null);
        }

        Assert.InRange(trio[trio.Leader].Order.BaseIndex.Value, 100, 400);
        trio.CutOff.Clear();
        trio.RunUntil(() => trio[behind].State.Position == trio[trio.Leader].State.Position);
        Assert.Equal(trio[trio.Leader].State.Hash, trio[behind].State.Hash);
        var again = trio.Submit(behind, new NextCommand("orders", Key: "k1"));
        trio.RunUntil(() => again.Result is not null);
        Assert.Equal(keyed.Result!.Value.First, again.Result!.Value.First);
        Assert.True(again.Result!.Value.Repeated);
    }

    [Fact]
    public void A_late_answer_to_a_read_of_an_earlier_life_passes_no_read_of_this_one()
    {
        var trio = Elected();
        var (leader, reader) = (trio.Leader, trio.Follower);
        trio.Holds = message => message is ReadIndexReply;
        trio.Read(reader, local: false);
        trio.RunUntil(() => trio.Held.Count > 0);
        var late = trio.Held[0];
        trio.Kill(reader);
        trio.Start(reader);
        trio.RunUntil(() => trio[reader].Order.Leader == leader);

        var read = trio.Read(reader, local: false);
        trio.RunUntil(() => trio.Held.Count > 1);
        trio.Post(reader, new PeerInput(leader, late));
        trio.RunFor(50);
        Assert.Null(read.PositionRead);
        trio.Holds = _ => false;
        trio.RunUntil(() => read.PositionRead is not null);
    }

    [Fact]
    public void A_member_with_a_full_disk_refuses_as_not_done_and_gives_leadership_away()
    {
        var trio = Elected();
        var full = trio.Leader;
        trio.Post(full, new DiskRoomInput(HasRoom: false));
        var refused = trio.Submit(full, Next);
        trio.RunUntil(() => refused.Failure is not null);
        Assert.Equal(FailureKind.NotDone, refused.Failure!.Value.Kind);
        trio.RunUntil(() => !trio.Leader.IsNone && trio.Leader != full);
        var served = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => served.Result is not null);
    }

    [Fact]
    public void A_forwarded_command_that_cannot_be_applied_never_reaches_the_log()
    {
        var trio = Elected();
        var before = trio[trio.Leader].Order.LastIndex;
        trio.Post(trio.Leader, new PeerInput(trio.Follower, new ForwardedCommands(99, 1, [new byte[] { 1, 2, 3 }])));
        trio.RunFor(100);
        Assert.Equal(before, trio[trio.Leader].Order.LastIndex);
        var served = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => served.Result is not null);
    }

    [Fact]
    public void A_stopped_member_leaves_nobody_without_an_answer()
    {
        var trio = new Trio();
        trio.CutOff.UnionWith([new(1), new(2), new(3)]);
        trio.Submit(new MemberId(1), Next);
        trio.Read(new MemberId(1), local: false);
        trio.RunFor(5);
        var left = trio[new MemberId(1)].Abandon();
        Assert.Equal(FailureKind.NotDone, Assert.Single(left.CommandFailures).Failure.Kind);
        Assert.Single(left.ReadFailures);
    }

    [Fact]
    public void A_message_is_refused_as_not_done_until_all_members_know_topics()
    {
        var trio = Elected();
        var (publisher, others) = (trio.Follower, OthersOf(trio.Follower));
        var last = trio[trio.Leader].Order.LastIndex;
        AssertRefused($"Member {others[0]} was not seen since this one has started.");
        TellLevel(trio, publisher, FeatureLevel.Known, others[0]);
        TellLevel(trio, publisher, FeatureLevel.First, others[1]);
        AssertRefused($"Member {others[1]} runs a version that knows no topics.");
        Assert.Equal(last, trio[trio.Leader].Order.LastIndex);

        TellLevel(trio, publisher, FeatureLevel.Known, others[1]); // It was updated, and has greeted again.
        var published = trio.Submit(publisher, Publish);
        trio.RunUntil(() => published.Result is not null);
        Assert.Equal(1, published.Result!.Value.First);

        void AssertRefused(string reason)
        {
            var refused = trio.Submit(publisher, Publish);
            trio.RunUntil(() => refused.Failure is not null);
            Assert.Equal(FailureKind.NotDone, refused.Failure!.Value.Kind);
            Assert.StartsWith(reason, refused.Failure!.Value.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_level_is_raised_once_for_many_messages_and_is_in_a_snapshot_at_once()
    {
        var trio = Elected();
        var publisher = trio.Follower;
        TellLevel(trio, publisher, FeatureLevel.Known, OthersOf(publisher));
        var published = Enumerable.Range(0, 100).Select(_ => trio.Submit(publisher, Publish)).ToList();
        trio.RunUntil(() => published.All(caller => caller.Result is not null));
        Assert.Equal(
            Enumerable.Range(1, 100).Select(i => (long)i),
            published.Select(caller => caller.Result!.Value.First)
        );
        Assert.Equal(101UL, trio[publisher].State.Position);

        trio.Kill(publisher);
        trio.Start(publisher);
        Assert.Equal(FeatureLevel.Topics, trio[publisher].State.Level.Now);
    }

    [Fact]
    public void A_member_where_nobody_asks_has_a_message_as_soon_as_it_is_ordered()
    {
        var trio = Elected();
        TellLevel(trio, trio.Leader, FeatureLevel.Known, OthersOf(trio.Leader));
        for (var message = 1; message <= 3; message++)
        {
            var published = trio.Submit(trio.Leader, Publish);
            trio.RunUntil(() => published.Result is not null);
            var began = trio.Now;
            trio.RunUntil(() => OthersOf(trio.Leader).All(id => trio[id].State.Topics.Find("news")?.Last == message));
            Assert.InRange(trio.Now - began, 0, 2000); // No heartbeat has to come first.
        }
    }

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void One_clock_that_is_wrong_by_a_year_ends_no_key(int days)
    {
        var trio = Elected();
        var keyed = trio.Submit(trio.Leader, new NextCommand("orders", Key: "order-1"));
        trio.RunUntil(() => keyed.Result is not null);
        foreach (var wrong in new[] { trio.Follower, trio.Leader })
        {
            trio.Kill(wrong);
            trio.WrongBy.Clear();
            trio.WrongBy[wrong] = TimeSpan.FromDays(days);
            trio.RunUntil(() => !trio.Leader.IsNone);
            trio.Start(wrong);
            var through = trio.Submit(wrong, Next);
            trio.RunUntil(() => through.Result is not null);
            trio.RunFor(600); // By now it has heard the leader.
        }

        var again = trio.Submit(trio.Follower, new NextCommand("orders", Key: "order-1"));
        trio.RunUntil(() => again.Result is not null);
        Assert.Equal((1, true), (again.Result!.Value.First, again.Result!.Value.Repeated));
        Assert.InRange(trio[trio.Leader].State.TimeMs - Trio.Today, 0, trio.Now / 1000); // Nor does the cluster's time stand still.
        Assert.InRange(AgeOf(trio) - Trio.Today, (trio.Now / 1000) - 5000, trio.Now / 1000);
    }

    [Fact]
    public void After_a_stop_of_all_members_keys_are_as_much_older_as_a_majority_of_clocks_says()
    {
        var trio = Elected();
        var keyed = trio.Submit(trio.Leader, new NextCommand("orders", Key: "order-1"));
        trio.RunUntil(() => keyed.Result is not null);
        var before = trio[trio.Leader].State.TimeMs;
        trio.RunFor(2000); // Everybody has noted how old the cluster is.
        StopForDays(trio, 0.5, 0.5, 400);
        Assert.InRange(TimeSpan.FromMilliseconds(AgeOf(trio) - before).TotalDays, 0.5, 0.501);
        StopForDays(trio, -300, -300, -300); // All clocks are set back: the cluster gets older from where it was.
        Assert.InRange(TimeSpan.FromMilliseconds(AgeOf(trio) - before).TotalDays, 0.5, 0.501);
        trio.RunFor(60_000);
        Assert.InRange(
            TimeSpan.FromMilliseconds(AgeOf(trio) - before).TotalSeconds,
            (0.5 * 86_400) + 55,
            (0.5 * 86_400) + 90
        );
    }

    private static MemberId[] OthersOf(MemberId member) =>
        [.. Enumerable.Range(1, 3).Select(id => new MemberId(id)).Where(id => id != member)];

    /// <summary>Members have greeted another one, and told it what they know.</summary>
    private static void TellLevel(Trio trio, MemberId to, int level, params MemberId[] members) =>
        Array.ForEach(members, member =>
            trio.Post(
                to,
                new GreetedInput(new Hello(member, to, trio.Roster[member.Value]!.Mark, trio.Roster, Level: level))
            )
        );

    /// <summary>All members stop, and start again when their clocks show so many days more.</summary>
    private static void StopForDays(Trio trio, params double[] days)
    {
        for (var place = 0; place < days.Length; place++)
        {
            var member = new MemberId(place + 1);
            trio.Kill(member);
            trio.WrongBy[member] = trio.WrongBy.GetValueOrDefault(member) + TimeSpan.FromDays(days[place]);
        }

        foreach (var member in Enumerable.Range(1, days.Length))
        {
            trio.Start(new MemberId(member));
        }

        trio.RunUntil(() => !trio.Leader.IsNone);
    }

    private static long AgeOf(Trio trio)
    {
        var command = trio.Submit(trio.Leader, Next);
        trio.RunUntil(() => command.Result is not null);
        return trio[trio.Leader].State.TimeMs;
    }

    private static Trio Elected(long snapshotEveryBytes = 16 * 1024 * 1024)
    {
        var trio = new Trio(snapshotEveryBytes);
        trio.RunUntil(() => !trio.Leader.IsNone && trio[trio.Leader].Order.CommitIndex.Value > 0);
        return trio;
    }
}
