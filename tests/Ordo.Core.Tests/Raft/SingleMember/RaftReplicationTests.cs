using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests the checks on flushes and acknowledgments, and the size limit of the retained log.</summary>
public sealed class RaftReplicationTests
{
    [Fact]
    public void Repeated_append_of_compacted_entries_is_acknowledged_again()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(2)));
        follower.Machine.CompactLog(new LogIndex(2), retainEntries: 0, retainBytes: 0);
        RaftEntry[] repeated = [CreateEntry(1)];

        var effects = follower.Receive(2, new AppendRequest(follower.Term, default, default, default, repeated));

        Assert.Equal(new AppendAccepted(follower.Term, new LogIndex(2)), Assert.Single(effects.MessagesToSend).Message);
    }

    [Fact]
    public void Compaction_keeps_entries_that_are_not_applied()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(1)));

        follower.Machine.CompactLog(new LogIndex(2), retainEntries: 0, retainBytes: 0);

        Assert.Equal(new LogIndex(1), follower.Machine.LastCompactedIndex);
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

    [Fact]
    public void Compaction_retains_only_the_entries_that_fit_in_the_size_limit()
    {
        var follower = CreateFollower(CreateEntry(1), CreateEntry(2), CreateEntry(3));
        follower.Receive(2, new CommitNotice(follower.Term, new LogIndex(3)));

        follower.Machine.CompactLog(new LogIndex(3), retainEntries: 3, retainBytes: CreateEntry(3).EstimatedBytes);

        Assert.Equal(new LogIndex(2), follower.Machine.LastCompactedIndex);
    }
}
