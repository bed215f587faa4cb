using Ordo.Primitives;
using Ordo.Raft;
using static Ordo.Simulation.Tests.Checkers.CheckerTestHelpers;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>Tests the replication checkers with valid and invalid histories.</summary>
public sealed class RaftCheckerTests
{
    [Fact]
    public void Detects_two_leaders_in_one_term()
    {
        var checker = new ElectionSafetyChecker();
        checker.OnBecameLeader(new Term(1), Member1Id, incarnation: 1);
        checker.OnBecameLeader(new Term(1), Member1Id, incarnation: 1);
        checker.OnBecameLeader(new Term(2), Member2Id, incarnation: 1);
        AssertViolation(nameof(ElectionSafetyChecker), () =>
            checker.OnBecameLeader(new Term(2), Member3Id, incarnation: 1)
        );
        AssertViolation(nameof(ElectionSafetyChecker), () =>
            checker.OnBecameLeader(new Term(1), Member1Id, incarnation: 2)
        );
    }

    [Fact]
    public void Detects_votes_for_two_candidates_in_one_term()
    {
        var checker = new ElectionSafetyChecker();
        checker.OnVoted(new Term(1), Member1Id, Member2Id);
        checker.OnVoted(new Term(1), Member1Id, Member2Id);
        checker.OnVoted(new Term(2), Member1Id, Member3Id);
        AssertViolation(nameof(ElectionSafetyChecker), () => checker.OnVoted(new Term(1), Member1Id, Member3Id));
    }

    [Fact]
    public void Detects_a_log_matching_violation()
    {
        var checker = new LogMatchingChecker();
        checker.OnEntryAppended(Member1Id, CreateRaftEntry(2, term: 2), new Term(1));
        checker.OnEntryAppended(Member2Id, CreateRaftEntry(2, term: 2), new Term(1));
        checker.OnEntryAppended(Member2Id, CreateRaftEntry(2, term: 3), new Term(1));
        AssertViolation(nameof(LogMatchingChecker), () =>
            checker.OnEntryAppended(Member3Id, CreateRaftEntry(2, term: 2, content: 1), new Term(1))
        );
        AssertViolation(nameof(LogMatchingChecker), () =>
            checker.OnEntryAppended(Member3Id, CreateRaftEntry(2, term: 2), new Term(2))
        );
    }

    [Fact]
    public void Detects_conflicting_or_skipped_applied_entries()
    {
        var safety = new StateMachineSafetyChecker();
        Assert.True(safety.OnEntryApplied(Member1Id, CreateRaftEntry(1, term: 1)));
        Assert.False(safety.OnEntryApplied(Member2Id, CreateRaftEntry(1, term: 1)));
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnEntryApplied(Member3Id, CreateRaftEntry(1, term: 2))
        );
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnEntryApplied(Member3Id, CreateRaftEntry(1, term: 1, content: 1))
        );
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnEntryApplied(Member1Id, CreateRaftEntry(3, term: 1))
        );
    }

    [Fact]
    public void Detects_a_leader_that_lacks_a_committed_entry()
    {
        var safety = new StateMachineSafetyChecker();
        safety.OnEntryApplied(Member1Id, CreateRaftEntry(1, term: 1));
        safety.OnBecameLeader(Member2Id, new Term(2), snapshotIndex: default, _ => new Term(1));
        safety.OnBecameLeader(Member2Id, new Term(2), snapshotIndex: new LogIndex(1), _ => null);
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnBecameLeader(Member3Id, new Term(3), snapshotIndex: default, _ => null)
        );
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnBecameLeader(Member3Id, new Term(3), snapshotIndex: default, _ => new Term(2))
        );
    }

    [Fact]
    public void A_leader_elected_by_a_delayed_vote_needs_only_the_entries_of_earlier_terms()
    {
        var safety = new StateMachineSafetyChecker();
        safety.OnEntryApplied(Member1Id, CreateRaftEntry(1, term: 1));
        safety.OnBecameLeader(Member3Id, new Term(5), snapshotIndex: default, TermInFirstLog);
        safety.OnEntryApplied(Member3Id, CreateRaftEntry(2, term: 5));

        safety.OnBecameLeader(Member2Id, new Term(3), snapshotIndex: default, TermInFirstLog);
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnBecameLeader(Member1Id, new Term(4), snapshotIndex: default, _ => null)
        );
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            safety.OnBecameLeader(Member2Id, new Term(6), snapshotIndex: default, TermInFirstLog)
        );

        static Term? TermInFirstLog(LogIndex index) => index.Value == 1 ? new Term(1) : null;
    }

    [Fact]
    public void Detects_a_leader_that_commits_up_to_an_entry_of_an_earlier_term()
    {
        StateMachineSafetyChecker.OnLeaderCommitted(Member1Id, new Term(4), new LogIndex(3), entryTerm: new Term(4));
        AssertViolation(nameof(StateMachineSafetyChecker), () =>
            StateMachineSafetyChecker.OnLeaderCommitted(Member1Id, new Term(4), new LogIndex(2), entryTerm: new Term(2))
        );
    }

    [Fact]
    public void Detects_a_commit_that_is_not_flushed_on_a_quorum()
    {
        var durability = new DurabilityChecker();
        durability.OnEntriesFlushed(Member1Id, default, [CreateRaftEntry(1, term: 1), CreateRaftEntry(2, term: 1)]);
        AssertViolation(nameof(DurabilityChecker), () =>
            durability.OnCommitted(Member1Id, new LogIndex(1), new Term(1), [new Membership(ThreeMemberIds)])
        );
        durability.OnEntriesFlushed(Member2Id, default, [CreateRaftEntry(1, term: 1)]);
        durability.OnCommitted(Member1Id, new LogIndex(1), new Term(1), [new Membership(ThreeMemberIds)]);
        durability.OnEntriesFlushed(Member2Id, default, [CreateRaftEntry(1, term: 2)]);
        AssertViolation(nameof(DurabilityChecker), () =>
            durability.OnCommitted(Member1Id, new LogIndex(1), new Term(1), [new Membership(ThreeMemberIds)])
        );
        durability.OnSnapshotInstalled(Member3Id, new LogIndex(2));
        durability.OnCommitted(Member1Id, new LogIndex(2), new Term(1), [new Membership(ThreeMemberIds)]);
    }

    [Fact]
    public void Detects_a_multi_voter_change_and_a_returning_removed_generation()
    {
        var checker = new MembershipChangeChecker(ThreeMemberIds);
        AssertViolation(nameof(MembershipChangeChecker), () =>
            checker.OnCommitted(Member1Id, CreateConfigurationEntry(Member1Id))
        );
        checker.OnCommitted(Member1Id, CreateConfigurationEntry(Member1Id, Member2Id));
        checker.OnCommitted(Member1Id, CreateConfigurationEntry(Member1Id, Member2Id, new MemberId(3, Generation: 1)));
        AssertViolation(nameof(MembershipChangeChecker), () =>
            checker.OnCommitted(Member1Id, CreateConfigurationEntry(Member1Id, Member2Id, Member3Id))
        );

        static RaftEntry CreateConfigurationEntry(params MemberId[] voters)
        {
            var command = new ByteWriter();
            new Membership(voters).Write(command);
            return new RaftEntry(new LogIndex(1), new Term(1), EntryKind.ConfigurationChange, command.ToArray());
        }
    }

    [Fact]
    public void Detects_a_restart_that_loses_a_flushed_committed_entry()
    {
        var safety = new StateMachineSafetyChecker();
        safety.OnEntryApplied(Member1Id, CreateRaftEntry(1, term: 1));
        var durability = new DurabilityChecker();
        RaftEntry[] log = [CreateRaftEntry(1, term: 1), CreateRaftEntry(2, term: 1)];
        durability.OnEntriesFlushed(Member1Id, default, log);
        durability.OnMemberRecovered(Member1Id, default, log.AsSpan(0, 1), safety);
        AssertViolation(nameof(DurabilityChecker), () => durability.OnMemberRecovered(Member1Id, default, [], safety));
        durability.OnEntriesFlushed(Member2Id, default, log);
        durability.OnMemberRecovered(Member2Id, new LogIndex(1), [], safety);
    }

    [Fact]
    public void Detects_different_state_hashes_at_the_same_position()
    {
        var checker = new StateConsistencyChecker();
        checker.AddReferenceHash(new(1, 1));
        checker.AddReferenceHash(new(2, 2));
        checker.CheckHash(Member1Id, position: 1, new(2, 2));
        AssertViolation(nameof(StateConsistencyChecker), () => checker.CheckHash(Member2Id, position: 1, new(2, 3)));
        AssertViolation(nameof(StateConsistencyChecker), () => checker.CheckHash(Member2Id, position: 2, new(2, 2)));
    }

    [Fact]
    public void Detects_a_cluster_that_does_not_converge()
    {
        var checker = new LivenessChecker();
        LogIndex?[] equalIndexes = [new LogIndex(7), new LogIndex(7)];
        checker.CheckConverged(unfinishedClients: 0, equalIndexes);
        AssertViolation(nameof(LivenessChecker), () => checker.CheckConverged(unfinishedClients: 1, equalIndexes));
        AssertViolation(nameof(LivenessChecker), () =>
            checker.CheckConverged(unfinishedClients: 0, [new LogIndex(7), new LogIndex(6)])
        );
        AssertViolation(nameof(LivenessChecker), () =>
            checker.CheckConverged(unfinishedClients: 0, [new LogIndex(7), null])
        );
        AssertViolation(nameof(LivenessChecker), () => checker.CheckConverged(unfinishedClients: 0, [null, null]));
    }
}
