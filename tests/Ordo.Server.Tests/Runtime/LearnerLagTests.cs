using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

public sealed class LearnerLagTests
{
    [Theory]
    [InlineData(1000, 0, 300, 0, 1)] // It keeps up.
    [InlineData(0, 0, 300, 0, 1)] // The cluster is idle.
    [InlineData(1000, 40, 300, 40, 80)] // It is slow.
    [InlineData(0, 0, 200, 100, 101)] // It leaves an idle cluster.
    [InlineData(0, 0, -1, 300, 300)] // It has been absent since this member started.
    public void Lag_covers_slow_and_absent_learners(long rate, int delay, int lastSeen, int min, int max)
    {
        var voter = new MemberEntry(new MemberId(1), Guid.NewGuid());
        var learner = new MemberEntry(new MemberId(2), Guid.NewGuid(), IsVoter: false, ShouldBeVoter: false);
        var statuses = new Dictionary<MemberId, (MemberStatus Status, Instant ReceivedAt)>();
        var lag = new LearnerLag();
        var measured = TimeSpan.Zero;
        for (var second = 0; second <= 300; second++)
        {
            var now = new Instant(0) + TimeSpan.FromSeconds(second);
            if (second <= lastSeen)
            {
                var applied = new LogIndex(rate * Math.Max(0, second - delay));
                statuses[learner.Id] = (
                    new MemberStatus(ConsensusRole.Follower, applied, default, default, default),
                    now
                );
            }

            var info = new LocalMemberInfo
            {
                SelfId = voter.Id,
                Term = default,
                Role = ConsensusRole.Leader,
                LeaderId = voter.Id,
                AppliedIndex = new LogIndex(rate * second),
                Configuration = new ClusterConfiguration(Guid.Empty, [voter, learner]),
                PeerStatuses = statuses,
            };
            measured = lag.Measure(info, now);
        }

        Assert.InRange(measured.TotalSeconds, min, max);
    }
}
