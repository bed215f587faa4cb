using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>A call to another server, and the Raft message from which it was created.</summary>
internal sealed record OutgoingPeerCall(MemberId To, RaftMessage RaftMessage, IMessage GrpcRequest)
{
    /// <summary>Converts the response to a <see cref="RequestVoteRequest"/> into a Raft message.</summary>
    public RaftMessage ConvertResponseToRaftMessage(RequestVoteResponse response) =>
        new VoteReply(new(Math.Max(response.Term, RaftMessage.Term.Value)), response.Result);

    /// <summary>Converts the response to an <see cref="AppendEntriesRequest"/> into a Raft message.</summary>
    /// <remarks>
    /// The leader sends a heartbeat's commit index as the previous log index. A successful response therefore confirms
    /// that the logs match up to that index. The index never exceeds the follower's last acknowledged entry.
    /// </remarks>
    public RaftMessage ConvertResponseToRaftMessage(AppendEntriesResponse response) =>
        (RaftMessage, response.Success) switch
        {
            // If the response has a newer term, only that term matters.
            _ when response.Term > RaftMessage.Term.Value => new VoteReply(new(response.Term), Granted: false),
            (Heartbeat heartbeat, true) => new HeartbeatReply(
                heartbeat.Term,
                heartbeat.Round,
                ReceivedIndex: heartbeat.LeaderCommit,
                MatchIndex: heartbeat.LeaderCommit
            ),
            (Heartbeat { LeaderCommit.Value: > 0 } heartbeat, false) => new AppendRejected(
                heartbeat.Term,
                heartbeat.LeaderCommit,
                default,
                default
            ),
            (AppendRequest append, true) => new AppendAccepted(
                append.Term,
                append.PrevLogIndex + append.Entries.Length
            ),
            (AppendRequest { PrevLogIndex.Value: > 0 } append, false) => new AppendRejected(
                append.Term,
                append.PrevLogIndex,
                default,
                default
            ),
            // The follower rejected a request whose previous log index is 0, which a correct follower never does in the
            // same term. Return a message that the leader ignores, because an immediate retry would fail too.
            _ => new VoteReply(RaftMessage.Term, Granted: false),
        };
}
