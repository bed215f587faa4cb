using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>A call to another server, and the message of the machine that it stands for.</summary>
internal sealed record OutgoingPeerCall(MemberId To, RaftMessage RaftMessage, IMessage GrpcRequest)
{
    /// <summary>What the answer to a <see cref="RequestVoteRequest"/> says to the machine.</summary>
    public RaftMessage ConvertResponseToRaftMessage(RequestVoteResponse response) =>
        new VoteReply(new(Math.Max(response.Term, RaftMessage.Term.Value)), response.Result);

    /// <summary>What the answer to an <see cref="AppendEntriesRequest"/> says to the machine.</summary>
    /// <remarks>
    /// The commit index of a heartbeat is never beyond what the follower has acknowledged, and is what it was asked
    /// for.
    /// </remarks>
    public RaftMessage ConvertResponseToRaftMessage(AppendEntriesResponse response) =>
        (RaftMessage, response.Success) switch
        {
            _ when response.Term > RaftMessage.Term.Value => new VoteReply(new(response.Term), Granted: false), // Nothing else of it counts.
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
            _ => new VoteReply(RaftMessage.Term, Granted: false), // It refuses what nobody may, and would do so again at once.
        };
}
