using Google.Protobuf;
using Ordo.Classics.Raft;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Tests server 0 of a three-server Raft cluster. The test itself sends the messages of the other two servers.
/// </summary>
public sealed class RaftLabNodeTests
{
    private readonly List<string> _outputLines = [];
    private readonly List<string> _warnings = [];
    private readonly RaftLabNode _node;
    private Instant _now;

    public RaftLabNodeTests()
    {
        var config = RaftClusterConfig.Parse(
            ["0 127.0.0.1 5000", "1 127.0.0.1 5001", "2 127.0.0.1 5002"],
            "config.conf"
        );
        _node = new RaftLabNode(
            config,
            config.FindMemberId(0),
            _outputLines.Add,
            _warnings.Add,
            (ulong)TestSeed.Get(),
            _now
        );
    }

    [Fact]
    public void New_leader_appends_no_entry_if_its_log_is_committed()
    {
        Assert.True(SendAppendEntries(term: 1, previous: (0, 0), commit: 1, CreateLogEntry(1, 1, "a")));

        Assert.Empty(WinElectionAndGetSentEntries());
    }

    [Fact]
    public void New_leader_commits_earlier_entries_with_a_no_op_in_the_legacy_layout()
    {
        Assert.True(SendAppendEntries(term: 4, previous: (0, 0), commit: 0, CreateLogEntry(1, 4, "a")));

        var noOp = Assert.Single(WinElectionAndGetSentEntries());

        // Protobuf field 1 holds the log index, 2. Field 2 holds the term, 5. Field 3 holds two empty strings.
        Assert.Equal("0802" + "1005" + "1A00" + "1A00", Convert.ToHexString(noOp.ToByteArray()));
        Assert.Equal(["a"], _node.KeyValueStore.Keys);
    }

    [Fact]
    public void Timed_out_candidate_steps_down_for_one_timeout_and_ignores_late_votes()
    {
        AdvanceToNextTick();
        var request = _node.DrainOutgoingCalls()[0];
        AdvanceToNextTick();
        var lostAt = _now;
        Assert.Equal(["Votes received", "I am a follower. Term: 1"], _outputLines.TakeLast(2));

        _node.Receive(
            request.To,
            request.ConvertResponseToRaftMessage(new RequestVoteResponse { Term = 1, Result = true }),
            _now
        );
        Assert.True(_node.LeaderId.IsNone);
        Assert.Empty(_node.DrainOutgoingCalls());

        AdvanceToNextTick();
        Assert.InRange((_now - lostAt).TotalMilliseconds, 150, 300);
        Assert.Equal(["The leader is dead", "I am a candidate. Term: 2", "Voted for node 0"], _outputLines.TakeLast(3));
    }

    [Theory]
    [InlineData(1, 0)] // The entry's term is 0, as can happen if the sender uses different protobuf fields.
    [InlineData(2, 1)] // The entry's index leaves a gap after the previous index.
    [InlineData(1, 2)] // The entry's term is later than the leader's term.
    public void Invalid_entry_is_rejected_but_counts_as_a_heartbeat(int index, int term)
    {
        Assert.False(SendAppendEntries(term: 1, previous: (0, 0), commit: 1, CreateLogEntry(index, term, "a")));

        Assert.Empty(_node.KeyValueStore);
        Assert.False(_node.LeaderId.IsNone);
    }

    [Fact]
    public void Rejects_an_append_that_conflicts_with_a_committed_entry()
    {
        Assert.True(SendAppendEntries(term: 1, previous: (0, 0), commit: 1, CreateLogEntry(1, 1, "a")));

        Assert.False(SendAppendEntries(term: 2, previous: (1, 2), commit: 2, CreateLogEntry(2, 2, "c")));
        Assert.False(
            SendAppendEntries(
                term: 2,
                previous: (0, 0),
                commit: 2,
                CreateLogEntry(1, 2, "b"),
                CreateLogEntry(2, 2, "c")
            )
        );

        Assert.Equal(["a"], _node.KeyValueStore.Keys);
        Assert.Equal("I am a follower. Term: 2", _outputLines[^1]);
        Assert.Contains("leader 1 conflicts", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, 1)]
    [InlineData(0, 1)]
    [InlineData(1, int.MaxValue)]
    [InlineData(1, int.MinValue)]
    public void Request_with_an_invalid_sender_or_term_has_no_effect(int sender, int term)
    {
        Assert.False(
            _node.HandleRequestVote(new RequestVoteRequest { CandidateId = sender, CandidateTerm = term }, _now).Result
        );
        Assert.False(
            _node.HandleAppendEntries(new AppendEntriesRequest { LeaderId = sender, LeaderTerm = term }, _now).Success
        );

        Assert.Equal(["I am a follower. Term: 0"], _outputLines);
    }

    private static Entry CreateLogEntry(int index, int term, string key) =>
        new()
        {
            Index = index,
            Term = term,
            Command = { key, "value" },
        };

    private bool SendAppendEntries(int term, (int Index, int Term) previous, int commit, params Entry[] entries)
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
        return _node.HandleAppendEntries(request, _now).Success;
    }

    private void AdvanceToNextTick()
    {
        _now = _node.NextTickAt;
        _node.Tick(_now);
    }

    /// <summary>
    /// Makes the server win an election, and acknowledges its first AppendEntries request on behalf of one follower.
    /// Returns the entries in that request.
    /// </summary>
    private List<Entry> WinElectionAndGetSentEntries()
    {
        AdvanceToNextTick();
        var vote = _node.DrainOutgoingCalls()[0];
        _node.Receive(
            vote.To,
            vote.ConvertResponseToRaftMessage(new RequestVoteResponse { Term = _node.Term, Result = true }),
            _now
        );
        var append = _node.DrainOutgoingCalls()[0];
        var accepted = new AppendEntriesResponse { Term = _node.Term, Success = true };
        _node.Receive(append.To, append.ConvertResponseToRaftMessage(accepted), _now);
        return [.. ((AppendEntriesRequest)append.GrpcRequest).Entries];
    }
}
