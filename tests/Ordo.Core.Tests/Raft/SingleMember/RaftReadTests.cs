using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests that each read barrier ends exactly once, so that no read waits forever.</summary>
public sealed class RaftReadTests
{
    [Fact]
    public void Forwarded_reads_fail_when_the_leader_changes_and_do_not_complete_later()
    {
        var follower = CreateFollower();
        follower.Step(machine => machine.RequestReadBarrier(1));
        follower.Step(machine => machine.RequestReadBarrier(2));

        Assert.Equal([1, 2], follower.Receive(3, new Heartbeat(new Term(2), default, Round: 1)).FailedReadBarriers);
        Assert.Empty(follower.Receive(3, new ReadIndexReply(new Term(2), RequestId: 1, default)).CompletedReadBarriers);
    }

    [Fact]
    public void Forwarded_read_fails_when_leadership_is_transferred_to_the_member()
    {
        var follower = CreateFollower();
        follower.Step(machine => machine.RequestReadBarrier(1));

        Assert.Equal([1], follower.Receive(2, new TimeoutNow(follower.Term)).FailedReadBarriers);
    }

    [Fact]
    public void Unanswered_forwarded_reads_fail_at_their_limit()
    {
        const int Limit = 1024;
        var follower = CreateFollower();
        foreach (var id in Enumerable.Range(0, Limit))
        {
            Assert.Empty(follower.Step(machine => machine.RequestReadBarrier(id)).FailedReadBarriers);
        }

        Assert.Equal(Limit, follower.Step(machine => machine.RequestReadBarrier(Limit)).FailedReadBarriers.Count);
    }

    [Fact]
    public void Deposed_leader_fails_the_reads_of_the_current_and_the_next_round()
    {
        var leader = CreateLeader();
        leader.Step(machine => machine.RequestReadBarrier(1));
        leader.Step(machine => machine.RequestReadBarrier(2));

        var effects = leader.Receive(3, new Heartbeat(leader.Term.Next(), default, Round: 1));

        Assert.Equal([1, 2], effects.FailedReadBarriers.Order());
    }
}
