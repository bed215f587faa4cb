namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// The leader's part of Zab's first phase. The leader waits for a quorum of followers, and proposes an epoch that is
/// higher than any that they have accepted. When they have all accepted it, synchronization begins.
/// </summary>
internal sealed class LeaderDiscovery(
    FilesNodeContext context,
    ZabHistory ownHistory,
    LeaderState leader,
    LeaderSynchronization synchronization
)
{
    /// <summary>
    /// How many heartbeats the leader waits before it bootstraps a new cluster. The wait lasts three seconds and gives
    /// a server with existing data time to respond. Counting heartbeats ensures that the wait cannot end while this
    /// process is paused.
    /// </summary>
    private const int BootstrapDelayHeartbeats = 15;

    private readonly Zxid _initialHistoryPosition = ownHistory.Position;

    /// <summary>
    /// Whether the cluster is new, which means that no connected server has ever adopted a leader's history. Checking
    /// the leader's own history is enough, because the leader resigns if a follower has a more recent history.
    /// </summary>
    private bool IsNewCluster => _initialHistoryPosition.Epoch == 0;

    public void OnFollowerJoined(FollowerSession session)
    {
        var info = session.FollowerInfo;
        if (leader.Phase == LeaderPhase.AwaitingQuorum)
        {
            OnFollowerJoinedBeforeQuorum(session);
        }
        else if (info.AcceptedEpoch > leader.Epoch)
        {
            // The connecting server has accepted a later epoch, so it is not allowed to follow this leader. The leader
            // stores that later epoch and resigns, so that its next attempt uses an epoch that is high enough.
            ownHistory.AcceptEpoch(info.AcceptedEpoch);
            leader.ResignationReason =
                $"server {session.ServerNumber} has accepted the epoch {info.AcceptedEpoch}, which is newer than "
                + "this leader's epoch";
        }
        else if (leader.Phase != LeaderPhase.Discovery)
        {
            synchronization.AdmitFollower(session);
        }
    }

    private void OnFollowerJoinedBeforeQuorum(FollowerSession session)
    {
        if (session.FollowerInfo.SenderRank.HistoryPosition > _initialHistoryPosition)
        {
            leader.ResignationReason = $"server {session.ServerNumber} has a more recent history";
        }
        else if (synchronization.HasConflictingHistory(session))
        {
            synchronization.RejectFollower(session);
        }
        else if (!CanFollowerCountInQuorum(session))
        {
            PrintEmptyFollowerWarning(session);
        }
        else
        {
            ProposeEpochIfQuorumConnected();
            if (
                leader.Phase == LeaderPhase.AwaitingQuorum
                && IsNewCluster
                && leader.Sessions.Count == context.QuorumSize
            )
            {
                context.Print(
                    "LEADER: Waiting before starting a new cluster, because the following servers have not "
                        + "connected yet and may hold existing data: "
                        + string.Join(", ", leader.DisconnectedPeers)
                );
            }
        }
    }

    private void PrintEmptyFollowerWarning(FollowerSession session)
    {
        context.Print(
            $"LEADER: Server {session.ServerNumber} is new or has lost its data, so it cannot vote until it has "
                + "caught up. Catching up requires a quorum of servers that still have their data"
        );
        var emptyCount = leader.Sessions.Values.Count(other => !CanFollowerCountInQuorum(other));
        var serverCount = context.PeerNumbers.Count + 1;
        if (serverCount - emptyCount < context.QuorumSize)
        {
            context.Print(
                "LEADER: ERROR: Too few servers have data to form a quorum, so changes fail until a manual recovery. "
                    + "Follow 'Lost data directories' in systems/FileSystem/README.md."
            );
        }
    }

    /// <summary>
    /// Returns whether a follower counts toward the quorum. A follower with no stored epoch may have lost its disk,
    /// including transactions that it acknowledged, so such a follower counts only in a new cluster.
    /// </summary>
    private bool CanFollowerCountInQuorum(FollowerSession session) => IsNewCluster || !session.HasNeverAcceptedEpoch;

    /// <summary>
    /// Returns whether this leader may bootstrap a new cluster. Either all servers must be connected, or a quorum must
    /// have been connected for <see cref="BootstrapDelayHeartbeats"/> heartbeats.
    /// </summary>
    /// <remarks>
    /// With every heartbeat, this server announces itself to the servers that are not connected. If any of them has a
    /// history, that server answers <c>higher_id</c>, and this server resigns.
    /// </remarks>
    private bool CanBootstrap()
    {
        var waitedCount = leader.Sessions.Values.Count(session =>
            leader.HeartbeatNumber - session.OpenedAtHeartbeatNumber >= BootstrapDelayHeartbeats
        );
        return !leader.DisconnectedPeers.Any() || waitedCount >= context.QuorumSize;
    }

    /// <summary>Sends NEWEPOCH once a quorum has connected. Every member of that quorum must acknowledge it.</summary>
    public void ProposeEpochIfQuorumConnected()
    {
        var quorum = leader.Sessions.Values.Where(CanFollowerCountInQuorum).ToList();
        if (quorum.Count < context.QuorumSize || (IsNewCluster && !CanBootstrap()))
        {
            return;
        }

        leader.Epoch = Math.Max(ownHistory.HighestEpoch, quorum.Max(session => session.FollowerInfo.AcceptedEpoch)) + 1;
        leader.Phase = LeaderPhase.Discovery;
        foreach (var session in quorum)
        {
            session.Stage = FollowerStage.EpochProposed;
            context.Send(session.ServerNumber, new NewEpoch(leader.Epoch));
        }
    }

    public void OnEpochAck(FollowerSession session)
    {
        session.Stage = FollowerStage.EpochAccepted;
        if (leader.Sessions.Values.All(other => other.Stage != FollowerStage.EpochProposed))
        {
            leader.Phase = LeaderPhase.Synchronization;
            foreach (var follower in leader.Sessions.Values.ToList())
            {
                synchronization.AdmitFollower(follower);
            }
        }
    }
}
