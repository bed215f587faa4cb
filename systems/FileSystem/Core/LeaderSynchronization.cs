namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// The leader's part of Zab's second phase. The leader sends each follower the transactions that it lacks. When a
/// quorum has adopted them, the broadcast begins. A follower that joins later is synchronized individually.
/// </summary>
internal sealed class LeaderSynchronization(
    FilesNodeContext context,
    ZabHistory ownHistory,
    LeaderState leader,
    LeaderBroadcast broadcast,
    int replayWindowBytes
)
{
    /// <summary>The approximate number of bytes that a message adds to the command of a transaction.</summary>
    private const int TransactionOverheadBytes = 64;

    /// <summary>
    /// Starts sending the leader's history to a follower (the replay), unless the follower has a conflicting history or
    /// may have lost its disk.
    /// </summary>
    /// <remarks>
    /// A follower with an empty disk may have accepted another leader's later epoch before it lost its data. If that
    /// follower acknowledged this leader's proposals, both leaders could commit at once. This leader therefore delays
    /// the replay until a quorum of other servers has acknowledged a new heartbeat. That quorum overlaps every quorum
    /// that the follower belonged to, so the acknowledgments prove that no later epoch relies on the follower.
    /// </remarks>
    public void AdmitFollower(FollowerSession session)
    {
        if (HasConflictingHistory(session))
        {
            RejectFollower(session);
        }
        else if (session.HasNeverAcceptedEpoch && session.Stage != FollowerStage.EpochAccepted)
        {
            session.Stage = FollowerStage.AwaitingLeadershipConfirmation;
            session.AwaitedHeartbeatNumber = leader.HeartbeatNumber + 1;
        }
        else
        {
            BeginReplay(session);
        }
    }

    public void OnHeartbeatAck(FollowerSession session, long number)
    {
        session.AcknowledgedHeartbeatNumber = number;
        if (session.Stage == FollowerStage.Replaying && number >= session.AwaitedHeartbeatNumber)
        {
            ContinueReplay(session);
        }

        foreach (
            var waiting in leader.Sessions.Values.Where(other =>
                other.Stage == FollowerStage.AwaitingLeadershipConfirmation
            )
        )
        {
            if (
                leader.HasSynchronizedQuorum(follower =>
                    follower.AcknowledgedHeartbeatNumber >= waiting.AwaitedHeartbeatNumber
                )
            )
            {
                BeginReplay(waiting);
            }
        }
    }

    /// <summary>
    /// Starts sending the follower the transactions that it has not committed. If the follower imported a history file
    /// that differs from the leader's history, the leader sends its whole history instead.
    /// </summary>
    private void BeginReplay(FollowerSession session)
    {
        session.Stage = FollowerStage.Replaying;
        session.ReplayedTransactionCount = ContainsFollowerCommittedPrefix(session)
            ? session.FollowerInfo.CommittedCount
            : 0;
        var missingCount = broadcast.Transactions.Count - session.ReplayedTransactionCount;
        if (missingCount > 0)
        {
            var extent =
                session.ReplayedTransactionCount == 0 ? "ENTIRE HISTORY" : $"THE LAST {missingCount} TRANSACTIONS";
            context.Print($"LEADER: SENDING {extent} TO FOLLOWER {session.ServerNumber}");
        }

        context.Send(session.ServerNumber, new HistoryReplay(session.ReplayedTransactionCount));
        ContinueReplay(session);
    }

    /// <summary>Sends the next part of the history to a follower. After the last part, sends NEWLEADER.</summary>
    private void ContinueReplay(FollowerSession session)
    {
        var sentBytes = 0;
        while (session.ReplayedTransactionCount < broadcast.Transactions.Count && sentBytes < replayWindowBytes)
        {
            var transaction = broadcast.Transactions[session.ReplayedTransactionCount];
            var isCommitted = session.ReplayedTransactionCount < broadcast.CommittedCount;
            context.Send(
                session.ServerNumber,
                isCommitted ? new TransactionCommit(transaction) : new TransactionProposal(transaction)
            );
            sentBytes += transaction.Command.Length + TransactionOverheadBytes;
            session.ReplayedTransactionCount++;
        }

        if (session.ReplayedTransactionCount < broadcast.Transactions.Count)
        {
            session.AwaitedHeartbeatNumber = ++leader.HeartbeatNumber;
            context.Send(session.ServerNumber, new Heartbeat(leader.HeartbeatNumber));
        }
        else
        {
            session.Stage = FollowerStage.NewLeaderProposed;
            context.Send(session.ServerNumber, new NewLeader(leader.Epoch, broadcast.CommittedCount));
        }
    }

    public void OnNewLeaderAck(FollowerSession session)
    {
        session.Stage = FollowerStage.Synchronized;
        session.DurableTransactionCount = session.ReplayedTransactionCount;
        broadcast.AdvanceCommit();
        if (leader.Phase == LeaderPhase.Broadcast)
        {
            context.Send(session.ServerNumber, new NewLeaderCommit(leader.Epoch));
        }
        else if (leader.HasSynchronizedQuorum(_ => true))
        {
            leader.Phase = LeaderPhase.Broadcast;
            leader.SendToFollowers(new NewLeaderCommit(leader.Epoch), FollowerStage.Synchronized);
        }
    }

    /// <summary>Returns whether the follower has committed transactions that the leader's history lacks.</summary>
    /// <remarks>
    /// Normally the leader has every transaction that a follower with an older history has committed. After the
    /// discovery phase, the leader has every transaction that any server has committed. A conflict therefore proves
    /// that a quorum has lost data. A follower that has only imported a history file never conflicts, because it has
    /// not yet been part of a cluster.
    /// </remarks>
    public bool HasConflictingHistory(FollowerSession session) =>
        session.FollowerInfo.SenderRank.HistoryPosition.Epoch > 0 && !ContainsFollowerCommittedPrefix(session);

    /// <summary>Whether the leader's history starts with the transactions that the follower has committed.</summary>
    private bool ContainsFollowerCommittedPrefix(FollowerSession session) =>
        ownHistory.GetPrefixChecksum(session.FollowerInfo.CommittedCount) == session.FollowerInfo.CommittedChecksum;

    public void RejectFollower(FollowerSession session)
    {
        context.Print(
            $"LEADER: ERROR: Server {session.ServerNumber} has committed a different history of transactions than "
                + $"this leader. {ZabHistory.ConflictRecoveryHint}"
        );
        context.Send(session.ServerNumber, new HistoryConflict());
        leader.Sessions.Remove(session.ServerNumber);
    }
}
