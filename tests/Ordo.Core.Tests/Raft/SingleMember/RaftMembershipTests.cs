using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests which voters a member counts after changes, restarts, truncations and snapshots.</summary>
public sealed class RaftMembershipTests
{
    [Fact]
    public void Replacing_a_voter_in_one_change_is_rejected()
    {
        var leader = CreateLeader().Machine;

        Assert.False(leader.TryProposeMembershipChange(MemberId.None, CreateChange(2, [1, 2, 4]).Command));
        Assert.True(leader.TryProposeMembershipChange(MemberId.None, CreateChange(2, [1, 2]).Command));
    }

    [Fact]
    public void Invalid_memberships_are_rejected()
    {
        Assert.Throws<ArgumentException>(() => CreateMembership());
        Assert.Throws<ArgumentException>(() => CreateMembership(1, 2, 2));
        Assert.Throws<RaftInvariantException>(() => Membership.Read(CreateChange(1, [1, 2]).Command.Span[..^1]));
    }

    [Fact]
    public void Restart_takes_the_voters_from_the_snapshot_and_then_from_the_log()
    {
        var snapshot = RaftRecoveredState.Empty with { Membership = CreateMembership(1, 2, 3, 4) };
        var snapshotAndLog = snapshot with { Entries = new[] { CreateChange(1, [1, 2, 3, 4, 5]) } };

        Assert.Equal(4, new RaftDriver(snapshot).Machine.Voters.Count);
        Assert.Equal(5, new RaftDriver(snapshotAndLog).Machine.Voters.Count);
    }

    [Fact]
    public void Truncation_reverts_only_the_truncated_change()
    {
        var follower = CreateFollower(CreateChange(1, [1, 2, 3, 4]), CreateChange(2, [1, 2, 3, 4, 5]));
        RaftEntry[] conflicting = [CreateEntry(2, term: 2)];

        follower.Receive(3, new AppendRequest(new Term(2), new LogIndex(1), new Term(1), default, conflicting));

        Assert.Equal(4, follower.Machine.Voters.Count);
    }

    [Theory]
    [InlineData(1, 1, 4)] // The snapshot matches the log, so the change after it stays.
    [InlineData(1, 2, 2)] // The snapshot conflicts with the log, so the change after it is discarded.
    [InlineData(2, 2, 2)] // The snapshot ends at the index of the change.
    [InlineData(3, 2, 2)] // The snapshot ends after the change.
    public void Snapshot_sets_the_voters_unless_a_later_change_stays_in_the_log(long index, long term, int voterCount)
    {
        var follower = CreateFollower(CreateEntry(1), CreateChange(2, [1, 2, 3, 4])).Machine;

        Assert.True(follower.TryInstallSnapshot(new LogIndex(index), new Term(term), CreateMembership(1, 2)));

        Assert.Equal(voterCount, follower.Voters.Count);
    }

    [Theory]
    [InlineData(0, RaftRole.PreCandidate)]
    [InlineData(1, RaftRole.Follower)]
    public void Removed_member_campaigns_only_until_its_removal_is_committed(long commit, RaftRole role)
    {
        var follower = CreateFollower(CreateChange(1, [2, 3]));
        follower.Receive(2, new Heartbeat(follower.Term, new LogIndex(commit), Round: 1));

        follower.FireNextTimer();

        Assert.Equal((role, MemberId.None), (follower.Machine.Role, follower.Machine.Leader));
        Assert.True(follower.Machine.NextTickAt > follower.Now);
    }

    [Fact]
    public void Follower_is_caught_up_when_it_has_what_was_committed_at_the_last_heartbeat()
    {
        var leader = CreateLeader();
        leader.Step(machine => machine.TryPropose(MemberId.None, default));
        leader.Receive(3, new AppendAccepted(leader.Term, new LogIndex(2)));
        leader.FireNextTimer();

        Assert.False(leader.Machine.IsFollowerCaughtUp(new MemberId(2)));
        Assert.True(leader.Machine.IsFollowerCaughtUp(new MemberId(3)));
    }
}
