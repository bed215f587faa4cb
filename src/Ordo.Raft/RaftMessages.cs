using System;

namespace Ordo.Raft;

/// <summary>The base type of Raft messages, which all carry a term (paper §5.1).</summary>
public abstract record RaftMessage(Term Term) : ConsensusMessage;

/// <summary>
/// Asks whether the receiver would vote for the sender in <paramref name="Term"/>, without changing either member's
/// term (thesis §9.6).
/// </summary>
public sealed record PreVoteRequest(Term Term, LogIndex LastLogIndex, Term LastLogTerm) : RaftMessage(Term);

/// <summary>
/// The reply to a pre-vote. A grant carries the requested term, and a rejection carries the sender's current term.
/// </summary>
public sealed record PreVoteReply(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>
/// RequestVote (paper figure 2). <paramref name="IsLeadershipTransfer"/> is true if the leader requested the election.
/// </summary>
public sealed record VoteRequest(Term Term, LogIndex LastLogIndex, Term LastLogTerm, bool IsLeadershipTransfer)
    : RaftMessage(Term);

/// <summary>The answer to <see cref="VoteRequest"/>.</summary>
public sealed record VoteReply(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>AppendEntries (paper figure 2). Unlike in the paper, heartbeats are a separate message.</summary>
public sealed record AppendRequest(
    Term Term,
    LogIndex PrevLogIndex,
    Term PrevLogTerm,
    LogIndex LeaderCommit,
    ReadOnlyMemory<RaftEntry> Entries
) : RaftMessage(Term);

/// <summary>Confirms that the follower has flushed the leader's entries up to <paramref name="MatchIndex"/>.</summary>
public sealed record AppendAccepted(Term Term, LogIndex MatchIndex) : RaftMessage(Term);

/// <summary>
/// Reports that the consistency check at <paramref name="RejectedIndex"/> failed. The follower's entries after
/// <paramref name="HintIndex"/> cannot match the leader's log (paper §5.3).
/// </summary>
public sealed record AppendRejected(Term Term, LogIndex RejectedIndex, LogIndex HintIndex, Term HintTerm)
    : RaftMessage(Term);

/// <summary>
/// Shows that the leader is alive. <paramref name="Round"/> numbers the heartbeats of a term. Replies from a quorum let
/// the leader serve the reads that arrived before that round (thesis §6.4).
/// </summary>
public sealed record Heartbeat(Term Term, LogIndex LeaderCommit, long Round) : RaftMessage(Term);

/// <summary>
/// Acknowledges a heartbeat. The follower has received entries up to <paramref name="ReceivedIndex"/> and flushed them
/// up to <paramref name="MatchIndex"/>.
/// </summary>
public sealed record HeartbeatReply(Term Term, long Round, LogIndex ReceivedIndex, LogIndex MatchIndex)
    : RaftMessage(Term);

/// <summary>Announces a new commit index to a follower with waiting clients. It has no reply.</summary>
public sealed record CommitNotice(Term Term, LogIndex LeaderCommit) : RaftMessage(Term);

/// <summary>Asks the leader for an index that includes every write acknowledged so far.</summary>
public sealed record ReadIndexRequest(Term Term, long RequestId) : RaftMessage(Term);

/// <summary>Carries the read index, after a quorum has confirmed that the sender is still the leader.</summary>
public sealed record ReadIndexReply(Term Term, long RequestId, LogIndex ReadIndex) : RaftMessage(Term);

/// <summary>
/// Reports that the leader has only the entries after <paramref name="StartIndex"/>. It takes the place of
/// InstallSnapshot (paper §7). A follower that lacks earlier entries fetches a snapshot itself.
/// </summary>
public sealed record LogCompacted(Term Term, LogIndex StartIndex, LogIndex LeaderCommit) : RaftMessage(Term);

/// <summary>Asks the target of a leadership transfer to start an election immediately (thesis §3.10).</summary>
public sealed record TimeoutNow(Term Term) : RaftMessage(Term);
