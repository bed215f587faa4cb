using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Tests;

public sealed class ClusterClockTests
{
    private const long SavedAtMs = ThreeMemberCluster.StartUnixMs;
    private const long DayMs = 86_400_000;

    [Theory]
    [InlineData(false, SavedAtMs + DayMs)]
    [InlineData(true, SavedAtMs)]
    public void Only_voter_counts_its_downtime_unless_it_is_a_minority(bool isQuorumAMinority, long expectedMs)
    {
        var self = new MemberId(1);
        var restart = new StepTime(new Instant(0), SavedAtMs + DayMs);
        var clock = new ClusterClock(self, new ClusterTimeCheckpoint(SavedAtMs, SavedAtMs), restart);

        clock.UpdateQuorumTime(SavedAtMs, new VoterSet([self]), isQuorumAMinority, restart);

        Assert.Equal(expectedMs, clock.QuorumTimeMs);
    }
}
