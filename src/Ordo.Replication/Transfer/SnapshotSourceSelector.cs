using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Chooses the peers from which a member may copy a snapshot.</summary>
internal sealed class SnapshotSourceSelector(StepContext step, ClusterTracker cluster)
{
    private readonly Instant _startedAt = step.Now;

    /// <remarks>
    /// The leader is preferred, because it certainly has the log entries that follow its snapshot. If there is no
    /// leader, or the leader's own history is damaged, the other peers are asked in turn.
    /// </remarks>
    public List<MemberId> Choose(MemberId leader)
    {
        var canLeaderSend = !leader.IsNone && leader != step.Self && cluster.Peers.IsIntact(leader);
        return canLeaderSend ? [leader] : [.. GetRunningPeers().Where(cluster.Peers.IsIntact)];
    }

    /// <remarks>
    /// Just after a start, all configured peers count as running, even before their status has arrived. Otherwise, the
    /// member would choose whichever peer reports first. With a fixed order, a member that restarts during a transfer
    /// returns to the same peer, and can keep the part of the snapshot that it already has.
    /// </remarks>
    private IEnumerable<MemberId> GetRunningPeers() =>
        step.Now - _startedAt < PeerStatusTable.SilenceTimeout
            ? cluster.Configuration.GetPeersOf(step.Self).Select(peer => peer.Id)
            : cluster.Peers.GetRunning(PeerStatusTable.SilenceTimeout);
}
