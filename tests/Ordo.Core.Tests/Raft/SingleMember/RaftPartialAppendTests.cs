using Ordo.Primitives;
using static Ordo.Raft.Tests.SingleMember.RaftDriver;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>Tests that a message that is still arriving counts as contact, and as nothing more.</summary>
public sealed class RaftPartialAppendTests
{
    [Fact]
    public void Partial_append_ends_a_pre_vote()
    {
        var follower = CreateFollower();
        follower.FireNextTimer();

        ReceivePartialAppend(follower, from: 2, term: 1);

        Assert.Equal((RaftRole.Follower, new MemberId(2)), (follower.Machine.Role, follower.Machine.Leader));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 2)]
    [InlineData(3, 1)]
    public void Partial_append_of_another_term_or_leader_is_ignored(byte from, long term)
    {
        var follower = CreateFollower();
        var deadline = follower.Machine.NextTickAt;

        Assert.Empty(ReceivePartialAppend(follower, from, term).MessagesToSend);
        Assert.Equal((new Term(1), deadline), (follower.Term, follower.Machine.NextTickAt));
    }

    [Fact]
    public void Contact_keeps_the_leader_but_confirms_no_read_and_causes_no_resend()
    {
        var reply = Assert.Single(ReceivePartialAppend(CreateFollower(), from: 2, term: 1).MessagesToSend).Message;
        var leader = CreateLeader();
        leader.Step(machine => machine.TryPropose(default, new byte[1]));
        leader.Step(machine => machine.RequestReadBarrier(1));

        for (var heartbeat = 0; heartbeat < 30; heartbeat++)
        {
            leader.FireNextTimer();
            var effects = leader.Receive(2, (RaftMessage)reply);
            Assert.Empty(effects.CompletedReadBarriers);
            Assert.Empty(effects.MessagesToSend);
        }

        Assert.Equal(RaftRole.Leader, leader.Machine.Role);
    }

    private static RaftEffects ReceivePartialAppend(RaftDriver driver, byte from, long term) =>
        driver.Step(machine => machine.OnPartialAppend(new MemberId(from), new Term(term), driver.Now));
}
