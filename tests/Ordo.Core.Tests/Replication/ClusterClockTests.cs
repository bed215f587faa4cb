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

    [Fact]
    public void After_a_pause_the_time_is_outdated_until_a_quorum_has_reported()
    {
        var voters = new VoterSet([.. Enumerable.Range(1, 5).Select(id => new MemberId(id))]);
        var clock = new ClusterClock(voters[0], checkpoint: default, At(0));
        Array.ForEach([1, 2, 3, 4], peer => Report(peer, elapsedMs: 0));
        Assert.True(clock.IsQuorumTimeCurrent(At(1000).Now));
        Assert.False(clock.IsQuorumTimeCurrent(At(5000).Now));

        Report(peer: 1, elapsedMs: 5000);
        Assert.False(clock.IsQuorumTimeCurrent(At(5000).Now));

        Report(peer: 2, elapsedMs: 5000);
        Assert.True(clock.IsQuorumTimeCurrent(At(5000).Now));
        Assert.Equal(SavedAtMs + 5000, clock.QuorumTimeMs);

        static StepTime At(long elapsedMs) => new(new Instant(elapsedMs * 1000), SavedAtMs + elapsedMs);

        void Report(int peer, long elapsedMs)
        {
            var report = new ClusterTimeReport(SavedAtMs + elapsedMs, IsConfirmedByLeader: true);
            clock.HandlePeerTimeReport(voters[peer], report, isFromLeader: false, At(elapsedMs));
            clock.UpdateQuorumTime(SavedAtMs, voters, isQuorumAMinority: false, At(elapsedMs));
        }
    }
}
