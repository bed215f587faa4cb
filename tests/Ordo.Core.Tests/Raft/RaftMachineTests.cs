using Ordo.Primitives;

namespace Ordo.Raft.Tests;

/// <summary>
/// Tests cases that the trace scripts cannot produce, such as invalid messages and broken invariants.
/// </summary>
public sealed class RaftMachineTests
{
    private static readonly MemberId LocalMemberId = new(1);
    private static readonly MemberId Member2Id = new(2);
    private static readonly MemberId Member3Id = new(3);
    private static readonly Instant StartTime = new(0);

    [Fact]
    public void Conflict_with_a_compacted_entry_violates_an_invariant()
    {
        var machine = CreateFollowerWithCommitIndex(commit: 4, 1, 1, 1, 1);
        machine.EndStep(diskIdle: true);
        machine.CompactLog(new LogIndex(4));
        Assert.Null(machine.TermAt(new LogIndex(2)));

        var request = CreateAppendRequest(2, prevIndex: 1, prevTerm: 1, commit: 0, CreateEntry(2, 2));
        Assert.Throws<RaftInvariantException>(() => machine.Receive(Member2Id, request, StartTime));
    }

    [Fact]
    public void Large_entries_are_applied_in_separate_steps()
    {
        var options = CreateOptions(LocalMemberId, Member2Id, Member3Id);
        var command = new byte[options.MaxAppliedBytesPerStep];
        RaftEntry[] entries = [CreateEntry(1, 1) with { Command = command }, CreateEntry(2, 1)];
        var recovered = new RaftRecoveredState(new Term(1), MemberId.None, default, default, entries, new LogIndex(2));
        var machine = new RaftMachine(options, recovered, seed: 1, StartTime);

        foreach (var entry in entries)
        {
            Assert.Equal(StartTime, machine.NextTickAt);
            Assert.Equal([entry], machine.EndStep(diskIdle: true).CommittedEntries);
            machine.ClearEffects();
        }
    }

    [Fact]
    public void Commit_index_does_not_pass_the_last_entry_of_the_request()
    {
        // Entries 3 and 4 are not known to match this leader's log, so the follower must not commit them (Raft paper,
        // figure 2, AppendEntries receiver rule 5).
        var machine = CreateFollowerWithEntryTerms(1, 1, 1, 1);

        machine.Receive(
            Member2Id,
            new AppendRequest(new Term(2), new LogIndex(1), new Term(1), new LogIndex(4), new[] { CreateEntry(2, 1) }),
            StartTime
        );

        Assert.Equal(new LogIndex(2), machine.CommitIndex);
        Assert.Equal(new LogIndex(4), machine.LastIndex);
    }

    [Fact]
    public void Ignores_a_message_from_itself()
    {
        var machine = CreateFollowerWithEntryTerms(1);

        machine.Receive(LocalMemberId, new Heartbeat(new Term(5), default, 1), StartTime);

        Assert.Equal(new Term(1), machine.Term);
        Assert.Empty(machine.EndStep(diskIdle: true).MessagesToSend);
    }

    [Fact]
    public void TimeoutNow_is_accepted_only_from_the_leader()
    {
        var machine = CreateFollowerWithEntryTerms(1);
        machine.Receive(Member2Id, new Heartbeat(new Term(2), default, 1), StartTime);

        machine.Receive(Member3Id, new TimeoutNow(new Term(2)), StartTime);
        Assert.Equal(RaftRole.Follower, machine.Role);
        machine.Receive(Member2Id, new TimeoutNow(new Term(2)), StartTime);
        Assert.Equal(RaftRole.Candidate, machine.Role);
    }

    [Fact]
    public void Single_voter_starts_an_election_immediately()
    {
        var machine = new RaftMachine(
            CreateOptions(LocalMemberId),
            new RaftRecoveredState(new Term(3), MemberId.None, default, default, default, default),
            seed: 1,
            StartTime
        );
        Assert.Equal(StartTime, machine.NextTickAt);
        machine.Tick(StartTime);
        Assert.Equal((RaftRole.Candidate, new Term(4)), (machine.Role, machine.Term));
        // The candidate counts its own vote only after it has flushed the vote to disk.
        machine.OnPersisted(machine.EndStep(diskIdle: true).BatchToPersist!.PersistId);
        Assert.Equal(RaftRole.Leader, machine.Role);
    }

    [Fact]
    public void Two_leaders_in_one_term_stop_the_member()
    {
        var machine = CreateFollowerWithEntryTerms(1);
        machine.Receive(Member2Id, new Heartbeat(new Term(2), default, 1), StartTime);

        Assert.Throws<RaftInvariantException>(() =>
            machine.Receive(Member3Id, new Heartbeat(new Term(2), default, 1), StartTime)
        );
    }

    [Fact]
    public void Replacing_a_committed_entry_stops_the_member()
    {
        // A correct leader never sends two entries with the same index, but memory corruption could cause this.
        var machine = CreateFollowerWithEntryTerms(1, 1);
        machine.Receive(Member2Id, CreateAppendRequest(2, prevIndex: 2, prevTerm: 1, commit: 2), StartTime);

        Assert.Throws<RaftInvariantException>(() =>
            machine.Receive(
                Member3Id,
                CreateAppendRequest(
                    3,
                    prevIndex: 0,
                    prevTerm: 0,
                    commit: 2,
                    CreateEntry(1, 1),
                    CreateEntry(2, 1),
                    CreateEntry(2, 3)
                ),
                StartTime
            )
        );
    }

    [Fact]
    public void Persisted_commit_index_survives_a_restart() =>
        Assert.Equal(
            [CreateEntry(1, 1), CreateEntry(2, 1)],
            CreateFollowerWithCommitIndex(commit: 2, 1, 1, 1).EndStep(diskIdle: true).CommittedEntries
        );

    [Theory]
    [InlineData(2, 2)] // The request's previous entry conflicts with a committed entry.
    [InlineData(1, 1)] // The request contains an entry that conflicts with a committed entry.
    public void Leader_that_conflicts_with_a_committed_entry_stops_the_member(long prevIndex, long prevTerm)
    {
        var machine = CreateFollowerWithCommitIndex(commit: 2, 1, 1, 1);

        var request = CreateAppendRequest(3, prevIndex, prevTerm, commit: 0, CreateEntry(prevIndex + 1, 2));
        var failure = Assert.Throws<RaftInvariantException>(() => machine.Receive(Member2Id, request, StartTime));
        Assert.Contains("leader 2 conflicts with committed entry 2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Commit_index_beyond_the_log_stops_the_member()
    {
        var machine = CreateFollowerWithEntryTerms(1);

        Assert.Throws<RaftInvariantException>(() =>
            machine.Receive(Member2Id, new Heartbeat(new Term(2), new LogIndex(7), 1), StartTime)
        ); // A commit index beyond the log means that the member has lost entries that it acknowledged.
    }

    [Fact]
    public void Unexpected_flush_completion_stops_the_member() =>
        Assert.Throws<RaftInvariantException>(() => CreateFollowerWithEntryTerms(1).OnPersisted(1));

    [Fact]
    public void Second_batch_waits_for_the_first_flush_and_an_idle_disk()
    {
        var machine = CreateFollowerWithEntryTerms(1);
        machine.Receive(Member2Id, new Heartbeat(new Term(2), default, 1), StartTime);
        Assert.Null(machine.EndStep(diskIdle: false).BatchToPersist);

        var first = machine.EndStep(diskIdle: true).BatchToPersist;
        Assert.Equal(new Term(2), first!.Term);
        machine.ClearEffects();
        machine.Receive(Member2Id, new Heartbeat(new Term(3), default, 1), StartTime);
        Assert.Null(machine.EndStep(diskIdle: true).BatchToPersist);

        machine.OnPersisted(first.PersistId);
        Assert.Equal(new Term(3), machine.EndStep(diskIdle: true).BatchToPersist!.Term);
    }

    [Fact]
    public void Reply_in_a_new_term_is_sent_only_after_the_term_is_flushed()
    {
        var machine = CreateFollowerWithEntryTerms(1);
        machine.Receive(Member2Id, new Heartbeat(new Term(2), default, 4), StartTime);
        var batch = machine.EndStep(diskIdle: true).BatchToPersist!;
        Assert.Empty(machine.EndStep(diskIdle: false).MessagesToSend);

        machine.OnPersisted(batch.PersistId);

        Assert.Equal(
            [(Member2Id, new HeartbeatReply(new Term(2), 4, default, default))],
            machine.EndStep(diskIdle: true).MessagesToSend
        );
    }

    private static RaftMachine CreateFollowerWithEntryTerms(params long[] terms) =>
        CreateFollowerWithCommitIndex(commit: 0, terms);

    private static RaftMachine CreateFollowerWithCommitIndex(long commit, params long[] terms)
    {
        var entries = terms.Select((term, index) => CreateEntry(index + 1, term)).ToArray();
        return new RaftMachine(
            CreateOptions(LocalMemberId, Member2Id, Member3Id),
            new RaftRecoveredState(new Term(1), MemberId.None, default, default, entries, new LogIndex(commit)),
            seed: 1,
            StartTime
        );
    }

    private static RaftOptions CreateOptions(params MemberId[] voters) =>
        new()
        {
            Self = LocalMemberId,
            Voters = voters,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(300),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(600),
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        };

    private static AppendRequest CreateAppendRequest(
        long term,
        long prevIndex,
        long prevTerm,
        long commit,
        params RaftEntry[] entries
    ) => new(new Term(term), new LogIndex(prevIndex), new Term(prevTerm), new LogIndex(commit), entries);

    private static RaftEntry CreateEntry(long index, long term) =>
        new(new LogIndex(index), new Term(term), EntryKind.Command, default);
}
