using Ordo.Primitives;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Labs.Raft;

/// <summary>Tests each rule of the document on server 0 of four.</summary>
public sealed class RaftNodeTests
{
    private readonly RaftNode _node = new(0, [0, 1, 2, 3], new SeededRandom(1));
    private readonly Effects<RaftMessage> _effects = new();
    private readonly TimeSpan _firstTimeout;
    private Instant _now;

    public RaftNodeTests()
    {
        _node.Start(_now, _effects);
        _firstTimeout = RemainingTime;
    }

    private TimeSpan RemainingTime => _node.NextTickAt - _now;

    [Fact]
    public void Starts_as_a_follower_in_term_0() => AssertPrinted("I am a follower. Term: 0");

    [Fact]
    public void Timeouts_range_from_150_to_300_ms()
    {
        List<double> timeouts = [];
        for (var seed = 0UL; seed < 1000; seed++)
        {
            var node = new RaftNode(0, [0], new SeededRandom(seed));
            node.Start(_now, _effects);
            timeouts.Add((node.NextTickAt - _now).TotalMilliseconds);
        }

        Assert.InRange(timeouts.Min(), 150, 152);
        Assert.InRange(timeouts.Max(), 298, 300);
    }

    [Fact]
    public void Heartbeat_restarts_the_same_timeout()
    {
        for (var count = 0; count < 3; count++)
        {
            Assert.Equal(new AppendEntriesResult(1, true), Call(new AppendEntries(1, 1)));
            Assert.Equal(_firstTimeout, RemainingTime);
        }
    }

    [Fact]
    public void Follower_votes_once_in_each_term()
    {
        Assert.Equal(new RequestVoteResult(1, true), Call(new RequestVote(1, 1)));
        AssertPrinted("Voted for node 1", "I am a follower. Term: 1");
        Assert.Equal(new RequestVoteResult(1, false), Call(new RequestVote(1, 2)));
        Assert.Equal(new RequestVoteResult(2, true), Call(new RequestVote(2, 2)));
    }

    [Fact]
    public void Vote_does_not_restart_the_timer()
    {
        var deadline = _node.NextTickAt;
        Call(new RequestVote(1, 1));
        Assert.Equal(deadline, _node.NextTickAt);
    }

    [Fact]
    public void Requests_of_an_earlier_term_are_rejected()
    {
        Call(new AppendEntries(2, 1));
        var deadline = _node.NextTickAt;
        Assert.Equal(new RequestVoteResult(2, false), Call(new RequestVote(1, 2)));
        Assert.Equal(new AppendEntriesResult(2, false), Call(new AppendEntries(1, 2)));
        Assert.Equal(deadline, _node.NextTickAt);
        Assert.Equal(1, _node.LeaderId);
    }

    [Fact]
    public void Expired_timer_starts_an_election()
    {
        ExpireTimer();
        AssertPrinted("The leader is dead", "I am a candidate. Term: 1", "Voted for node 0");
        AssertSentToOthers(new RequestVote(1, 0));
        Assert.Equal(_firstTimeout, RemainingTime);
    }

    [Fact]
    public void Candidate_needs_a_majority_of_all_servers()
    {
        ExpireTimer();
        Receive(1, new RequestVoteResult(1, true));
        Receive(1, new RequestVoteResult(1, true));
        Receive(2, new RequestVoteResult(0, true));
        Receive(2, new RequestVoteResult(1, false));
        Assert.Equal(RaftState.Candidate, _node.State);

        Receive(3, new RequestVoteResult(1, true));
        AssertPrinted("Votes received", "I am a leader. Term: 1");
    }

    [Fact]
    public void Late_vote_does_not_count()
    {
        ExpireTimer();
        Receive(1, new RequestVoteResult(1, true));
        _now = _node.NextTickAt;
        Receive(2, new RequestVoteResult(1, true));
        Assert.NotEqual(RaftState.Leader, _node.State);
    }

    [Fact]
    public void Failed_election_chooses_a_new_timeout()
    {
        ExpireTimer();
        ExpireTimer();
        AssertPrinted("Votes received", "I am a follower. Term: 1");
        Assert.NotEqual(_firstTimeout, RemainingTime);
        Assert.Equal(new RequestVoteResult(1, false), Call(new RequestVote(1, 1)));
    }

    [Fact]
    public void Defeated_candidate_waits_for_its_timer()
    {
        ExpireTimer();
        var deadline = _node.NextTickAt;
        Assert.Equal(new AppendEntriesResult(1, true), Call(new AppendEntries(1, 1)));
        Assert.Equal((RaftState.Candidate, deadline), (_node.State, _node.NextTickAt));
        Assert.Equal(1, _node.LeaderId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Greater_term_in_any_message_makes_a_follower(bool isLeader)
    {
        ServerMessage[] messages =
        [
            new RequestVote(10, 1),
            new RequestVoteResult(20, false),
            new AppendEntries(30, 1),
            new AppendEntriesResult(40, false),
        ];
        foreach (var message in messages)
        {
            ExpireTimer();
            if (isLeader)
            {
                GrantMajority();
            }

            Receive(1, message);
            Assert.Equal((RaftState.Follower, message.Term, _firstTimeout), (_node.State, _node.Term, RemainingTime));
        }
    }

    [Fact]
    public void Leader_sends_heartbeats_every_50_ms()
    {
        ExpireTimer();
        GrantMajority();
        for (var count = 0; count < 10; count++)
        {
            AssertSentToOthers(new AppendEntries(1, 0));
            Assert.Equal(TimeSpan.FromMilliseconds(50), RemainingTime);
            ExpireTimer();
        }
    }

    [Fact]
    public void Second_leader_of_a_term_steps_down()
    {
        ExpireTimer();
        GrantMajority();
        Call(new AppendEntries(1, 3));
        AssertPrinted("I am a follower. Term: 1");
    }

    [Fact]
    public void GetLeader_names_the_leader_or_the_vote()
    {
        Assert.Null(GetLeaderId());
        Call(new RequestVote(1, 1));
        Assert.Equal(1, GetLeaderId());
        Call(new AppendEntries(1, 2));
        Assert.Equal(2, GetLeaderId());
        ExpireTimer();
        Assert.Null(GetLeaderId());
        GrantMajority();
        Assert.Equal(0, GetLeaderId());
    }

    [Fact]
    public void Suspend_stops_the_timer_and_all_calls()
    {
        var period = TimeSpan.FromSeconds(10);
        var deadline = _node.NextTickAt;
        Assert.IsType<SuspendResult>(Call(new Suspend(period)));

        RaftMessage[] requests = [new RequestVote(1, 1), new AppendEntries(1, 1), new GetLeader(), new Suspend(period)];
        Assert.All(requests, request => Assert.IsType<Unavailable>(Call(request)));
        Assert.Equal((0L, deadline + period), (_node.Term, _node.NextTickAt));

        _now += period;
        Assert.Null(GetLeaderId());
    }

    private void ExpireTimer()
    {
        _effects.Clear();
        _now = _node.NextTickAt;
        _node.Tick(_now, _effects);
    }

    private void GrantMajority()
    {
        Receive(1, new RequestVoteResult(_node.Term, true));
        Receive(2, new RequestVoteResult(_node.Term, true));
    }

    private void Receive(int from, RaftMessage message)
    {
        _effects.Clear();
        _now += TimeSpan.FromMilliseconds(1);
        _node.Receive(Address.ForNode(from), message, _now, _effects);
    }

    private RaftMessage Call(RaftMessage request)
    {
        Receive(1, request);
        return Assert.Single(_effects.OutgoingMessages).Message;
    }

    private int? GetLeaderId() => Assert.IsType<GetLeaderResult>(Call(new GetLeader())).LeaderId;

    private void AssertPrinted(params string[] lines) => Assert.Equal(lines, _effects.ConsoleLines);

    private void AssertSentToOthers(RaftMessage message) =>
        Assert.Equal(Enumerable.Range(1, 3).Select(id => (Address.ForNode(id), message)), _effects.OutgoingMessages);
}
