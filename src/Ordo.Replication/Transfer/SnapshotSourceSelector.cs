using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Chooses the peers from which a member may copy a snapshot.</summary>
internal sealed class SnapshotSourceSelector(StepContext step, ClusterTracker cluster)
{
    private readonly Instant _startedAt = step.Now;

    /// <remarks>
    /// The leader is preferred, because its log certainly continues its snapshot. If there is no leader, or its own
    /// history is damaged, the other peers are asked in turn.
    /// </remarks>
    public List<MemberId> Choose(MemberId leader)
    {
        var canLeaderSend = !leader.IsNone && leader != step.Self && cluster.Peers.IsIntact(leader);
        return canLeaderSend ? [leader] : [.. GetRunningPeers().Where(cluster.Peers.IsIntact)];
    }

    /// <remarks>
    /// Just after a start, every peer counts. The choice then does not depend on whose status arrives first, so a
    /// restarted member returns to the peer whose snapshot it has partly received.
    /// </remarks>
    private IEnumerable<MemberId> GetRunningPeers() =>
        step.Now - _startedAt < PeerStatusTable.SilenceTimeout
            ? cluster.Configuration.GetPeersOf(step.Self).Select(peer => peer.Id)
            : cluster.Peers.GetRunning(PeerStatusTable.SilenceTimeout);
}
