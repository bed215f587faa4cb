using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>A call to another server, and the message of the machine that it stands for.</summary>
internal sealed record PeerCall(MemberId To, RaftMessage Message, IMessage Request)
{
    /// <summary>What the answer to a <see cref="RequestVoteRequest"/> says to the machine.</summary>
    public RaftMessage Read(RequestVoteResponse answer) =>
        new VoteReply(new(Math.Max(answer.Term, Message.Term.Value)), answer.Result);

    /// <summary>What the answer to an <see cref="AppendEntriesRequest"/> says to the machine.</summary>
    /// <remarks>
    /// The commit index of a heartbeat is never beyond what the follower has acknowledged, and is what it was asked
    /// for.
    /// </remarks>
    public RaftMessage Read(AppendEntriesResponse answer) =>
        (Message, answer.Success) switch
        {
            _ when answer.Term > Message.Term.Value => new VoteReply(new(answer.Term), Granted: false), // Nothing else of it counts.
            (Heartbeat beat, true) => new HeartbeatReply(
                beat.Term,
                beat.Round,
                Received: beat.Commit,
                Match: beat.Commit
            ),
            (Heartbeat { Commit.Value: > 0 } beat, false) => new AppendRejected(
                beat.Term,
                beat.Commit,
                default,
                default
            ),
            (AppendRequest append, true) => new AppendAccepted(append.Term, append.Previous + append.Entries.Length),
            (AppendRequest { Previous.Value: > 0 } append, false) => new AppendRejected(
                append.Term,
                append.Previous,
                default,
                default
            ),
            _ => new VoteReply(Message.Term, Granted: false), // It refuses what nobody may, and would do so again at once.
        };
}
