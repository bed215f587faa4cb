namespace Ordo.Systems.FileSystem.Core;

/// <summary>Anything that a <see cref="FilesNode"/> sends or receives.</summary>
internal abstract record Message;

/// <summary>A message of the bully election. It is sent to the receiver's election port.</summary>
internal abstract record ElectionMessage(ElectionRank SenderRank) : Message
{
    /// <summary>The <see cref="ZabHistory.ClusterId"/> of the sender.</summary>
    public long ClusterId { get; init; }
}

/// <summary>Starts an election.</summary>
internal sealed record ElectionRequest(ElectionRank SenderRank) : ElectionMessage(SenderRank);

/// <summary>Answers an election: the sender ranks higher than the candidate.</summary>
internal sealed record HigherRankResponse(ElectionRank SenderRank) : ElectionMessage(SenderRank);

/// <summary>Answers an election: the sender ranks lower than the candidate.</summary>
internal sealed record LowerRankResponse(ElectionRank SenderRank) : ElectionMessage(SenderRank);

/// <summary>Announces that the sender has won.</summary>
/// <param name="SenderRank">The winner.</param>
/// <param name="IsLeaderEstablished">Whether a quorum already follows it.</param>
internal sealed record CoordinatorMessage(ElectionRank SenderRank, bool IsLeaderEstablished)
    : ElectionMessage(SenderRank);

/// <summary>
/// A message from a follower to the leader. It travels on the follower's connection to the leader port.
/// </summary>
internal abstract record FollowerMessage : Message;

/// <summary>Opens a session with the leader. This is CEPOCH in the Zab paper.</summary>
/// <param name="SenderRank">The follower, and how recent its history is.</param>
/// <param name="SessionId">Distinguishes this session from the follower's earlier ones.</param>
/// <param name="AcceptedEpoch">The last epoch that the follower has accepted, or 0.</param>
/// <param name="CommittedCount">The number of transactions that the follower has committed.</param>
/// <param name="CommittedChecksum">The checksum of those transactions.</param>
internal sealed record FollowerInfo(
    ElectionRank SenderRank,
    long SessionId,
    long AcceptedEpoch,
    int CommittedCount,
    ulong CommittedChecksum
) : FollowerMessage;

/// <summary>Promises to accept nothing from an earlier epoch. This is ACK-E in the paper.</summary>
internal sealed record EpochAck : FollowerMessage;

/// <summary>Confirms that the leader's history is durable on the follower. This is ACK-LD in the paper.</summary>
internal sealed record NewLeaderAck : FollowerMessage;

/// <summary>Asks the leader to order a client's change.</summary>
internal sealed record TransactionRequest(FileCommand Command, long RequestId) : FollowerMessage;

/// <summary>Confirms that a proposal is durable on the follower.</summary>
internal sealed record TransactionAck(Zxid Zxid) : FollowerMessage;

/// <summary>
/// Acknowledges a heartbeat. It confirms that the follower has also handled all earlier messages from the leader.
/// </summary>
internal sealed record HeartbeatAck(long Number) : FollowerMessage;

/// <summary>
/// A message from the leader to a follower. It travels on the connection that the follower opened to the leader port.
/// </summary>
internal abstract record LeaderMessage : Message;

/// <summary>
/// Confirms the session that a follower requested with <see cref="FollowerInfo"/>. All later messages from the leader
/// belong to this session.
/// </summary>
internal sealed record LeaderInfo(long SessionId) : LeaderMessage;

/// <summary>Ends the session, because the follower has committed transactions that the leader lacks.</summary>
internal sealed record HistoryConflict : LeaderMessage;

/// <summary>Proposes a new epoch. This is NEWEPOCH in the paper.</summary>
internal sealed record NewEpoch(long Epoch) : LeaderMessage;

/// <summary>
/// Announces that the leader is about to send its history. The follower keeps its own first
/// <paramref name="KeptPrefixLength"/> transactions, and the leader sends the rest.
/// </summary>
internal sealed record HistoryReplay(int KeptPrefixLength) : LeaderMessage;

/// <summary>
/// Marks the end of the leader's history, and asks the follower to adopt that history. This is NEWLEADER in the Zab
/// paper.
/// </summary>
internal sealed record NewLeader(long Epoch, int CommittedCount) : LeaderMessage;

/// <summary>Reports that a quorum has adopted the history. This is COMMIT-LD in the paper.</summary>
internal sealed record NewLeaderCommit(long Epoch) : LeaderMessage;

/// <summary>Asks the follower to log a transaction.</summary>
internal sealed record TransactionProposal(Transaction Transaction) : LeaderMessage;

/// <summary>Reports that a quorum has logged a transaction.</summary>
internal sealed record TransactionCommit(Transaction Transaction) : LeaderMessage;

/// <summary>Shows that the leader is alive. Each heartbeat has a higher number than the previous one.</summary>
internal sealed record Heartbeat(long Number) : LeaderMessage;

/// <summary>A command from a client.</summary>
internal sealed record ClientRequest(FileCommand Command) : Message;

/// <summary>The text that the client gets.</summary>
internal sealed record ClientResponse(string Text) : Message;

/// <summary>Reports applied transactions to the host, which writes them to the history file.</summary>
/// <param name="Transactions">The transactions, in order.</param>
/// <param name="IsFullHistory">True to replace the contents of the file, or false to append to it.</param>
internal sealed record TransactionsApplied(IReadOnlyList<Transaction> Transactions, bool IsFullHistory) : Message;
