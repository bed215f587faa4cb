namespace Ordo.Systems.Labs.Raft.Core;

/// <summary>A call to one of the document's four functions, or its result.</summary>
internal abstract record RaftMessage;

/// <summary>A message between two servers, which always carries the sender's term.</summary>
internal abstract record ServerMessage(long Term) : RaftMessage;

internal sealed record RequestVote(long Term, int CandidateId) : ServerMessage(Term);

internal sealed record RequestVoteResult(long Term, bool VoteGranted) : ServerMessage(Term);

/// <summary>The heartbeat. It carries no entries, because the lab has no log.</summary>
internal sealed record AppendEntries(long Term, int LeaderId) : ServerMessage(Term);

internal sealed record AppendEntriesResult(long Term, bool Success) : ServerMessage(Term);

internal sealed record GetLeader : RaftMessage;

internal sealed record GetLeaderResult(int? LeaderId) : RaftMessage;

internal sealed record Suspend(TimeSpan Period) : RaftMessage;

internal sealed record SuspendResult : RaftMessage;

/// <summary>The result of every call to a suspended server.</summary>
internal sealed record Unavailable : RaftMessage;
