using Google.Protobuf;
using Ordo.Classics.Raft;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>Server 0 of three, with the test in the place of the other two.</summary>
public sealed class NodeMachineTests
{
    private readonly List<string> _lines = [];
    private readonly List<string> _warnings = [];
    private readonly NodeMachine _server;
    private Instant _now;

    public NodeMachineTests()
    {
        var config = RaftConfig.Parse(["0 127.0.0.1 5000", "1 127.0.0.1 5001", "2 127.0.0.1 5002"], "config.conf");
        _server = new NodeMachine(config, config.MemberOf(0), _lines.Add, _warnings.Add, (ulong)TestSeed.Get(), _now);
    }

    [Fact]
    public void A_new_leader_appends_no_entry_if_its_log_is_committed()
    {
        Assert.True(Append(term: 1, previous: (0, 0), commit: 1, Set(1, 1, "a")));

        Assert.Empty(WinElection());
    }

    [Fact]
    public void A_new_leader_commits_earlier_entries_with_a_no_op_in_the_foreign_layout()
    {
        Assert.True(Append(term: 4, previous: (0, 0), commit: 0, Set(1, 4, "a")));

        var noOp = Assert.Single(WinElection());

        // Field 1 is index 2, field 2 is term 5, and field 3 holds two empty strings.
        Assert.Equal("0802" + "1005" + "1A00" + "1A00", Convert.ToHexString(noOp.ToByteArray()));
        Assert.Equal(["a"], _server.Values.Keys);
    }

    [Fact]
    public void A_candidate_that_times_out_is_a_follower_for_one_timeout_and_ignores_late_votes()
    {
        Tick();
        var request = _server.TakeCalls()[0];
        Tick();
        var lostAt = _now;
        Assert.Equal(["Votes received", "I am a follower. Term: 1"], _lines.TakeLast(2));

        _server.Receive(request.To, request.Read(new RequestVoteResponse { Term = 1, Result = true }), _now);
        Assert.True(_server.Leader.IsNone);
        Assert.Empty(_server.TakeCalls());

        Tick();
        Assert.InRange((_now - lostAt).TotalMilliseconds, 150, 300);
        Assert.Equal(["The leader is dead", "I am a candidate. Term: 2", "Voted for node 0"], _lines.TakeLast(3));
    }

    [Theory]
    [InlineData(1, 0)] // An entry in another field layout.
    [InlineData(2, 1)] // It does not follow the previous index.
    [InlineData(1, 2)] // Its term is later than the leader's.
    public void An_invalid_entry_is_rejected_but_counts_as_a_heartbeat(int index, int term)
    {
        Assert.False(Append(term: 1, previous: (0, 0), commit: 1, Set(index, term, "a")));

        Assert.Empty(_server.Values);
        Assert.False(_server.Leader.IsNone);
    }

    [Fact]
    public void A_leader_cannot_replace_a_committed_entry_or_stop_the_server()
    {
        Assert.True(Append(term: 1, previous: (0, 0), commit: 1, Set(1, 1, "a")));

        Assert.False(Append(term: 2, previous: (1, 2), commit: 2, Set(2, 2, "c")));
        Assert.False(Append(term: 2, previous: (0, 0), commit: 2, Set(1, 2, "b"), Set(2, 2, "c")));

        Assert.Equal(["a"], _server.Values.Keys);
        Assert.Equal("I am a follower. Term: 2", _lines[^1]);
        Assert.Contains("leader 1 conflicts", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, 1)]
    [InlineData(0, 1)]
    [InlineData(1, int.MaxValue)]
    [InlineData(1, int.MinValue)]
    public void A_request_with_an_absurd_sender_or_term_changes_nothing(int sender, int term)
    {
        Assert.False(
            _server.Answer(new RequestVoteRequest { CandidateId = sender, CandidateTerm = term }, _now).Result
        );
        Assert.False(_server.Answer(new AppendEntriesRequest { LeaderId = sender, LeaderTerm = term }, _now).Success);

        Assert.Equal(["I am a follower. Term: 0"], _lines);
    }

    private static Entry Set(int index, int term, string key) =>
        new()
        {
            Index = index,
            Term = term,
            Command = { key, "value" },
        };

    private bool Append(int term, (int Index, int Term) previous, int commit, params Entry[] entries)
    {
        var request = new AppendEntriesRequest
        {
            LeaderTerm = term,
            LeaderId = 1,
            PrevLogIndex = previous.Index,
            PrevLogTerm = previous.Term,
            LeaderCommit = commit,
            Entries = { entries },
        };
        return _server.Answer(request, _now).Success;
    }

    private void Tick()
    {
        _now = _server.NextTimer;
        _server.Tick(_now);
    }

    /// <summary>Elects the server, acknowledges its first request to one follower, and returns those entries.</summary>
    private List<Entry> WinElection()
    {
        Tick();
        var vote = _server.TakeCalls()[0];
        _server.Receive(vote.To, vote.Read(new RequestVoteResponse { Term = _server.Term, Result = true }), _now);
        var append = _server.TakeCalls()[0];
        var accepted = new AppendEntriesResponse { Term = _server.Term, Success = true };
        _server.Receive(append.To, append.Read(accepted), _now);
        return [.. ((AppendEntriesRequest)append.Request).Entries];
    }
}
