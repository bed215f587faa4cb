using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests the checks on flushes, acknowledgments and compaction.</summary>
public sealed class RaftReplicationTests
{
    [Fact]
    public void Repeated_append_of_compacted_entries_is_acknowledged_again()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(2)));
        follower.Machine.CompactLog(new LogIndex(2));
        RaftEntry[] repeated = [CreateEntry(1)];

        var effects = follower.Receive(2, new AppendRequest(follower.Term, default, default, default, repeated));

        Assert.Equal(new AppendAccepted(follower.Term, new LogIndex(2)), Assert.Single(effects.MessagesToSend).Message);
    }

    [Fact]
    public void Compaction_of_entries_that_are_not_applied_stops_the_member()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(1)));

        Assert.Throws<RaftInvariantException>(() => follower.Machine.CompactLog(new LogIndex(2)));
    }

    [Fact]
    public void Repeated_flush_completion_stops_the_member() =>
        Assert.Throws<RaftInvariantException>(() => CreateFollower().Machine.OnPersisted(1));

    [Fact]
    public void Acknowledgment_beyond_the_log_stops_the_leader()
    {
        var leader = CreateLeader();
        var reply = new AppendAccepted(leader.Term, leader.Machine.LastIndex + 1);

        Assert.Throws<RaftInvariantException>(() => leader.Machine.Receive(new MemberId(2), reply, leader.Now));
    }
}
