using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>Translates between the messages of the Raft state machine and the lab's gRPC requests.</summary>
/// <remarks>
/// A command is stored as a serialized <see cref="Wire.Entry"/> without index and term. This server can therefore
/// replicate a command unchanged, even if a server of the original course project created it.
/// </remarks>
internal static class RaftMessageMapper
{
    /// <summary>
    /// The key that marks a no-op entry. Clients cannot set this key. Even a no-op needs a key and a value, because the
    /// original course project's servers fail on a command that lacks them.
    /// </summary>
    public const string NoOpKey = "";

    public static byte[] EncodeSetCommand(string key, string value) =>
        new Wire.Entry { Command = { key, value } }.ToByteArray();

    /// <summary>Returns the key and value that an entry sets, or null for a no-op.</summary>
    public static (string Key, string Value)? DecodeSetCommand(Ordo.Raft.RaftEntry entry) =>
        Wire.Entry.Parser.ParseFrom(entry.Command.Span).Command is [not NoOpKey and var key, var value]
            ? (key, value)
            : null;

    /// <summary>
    /// Checks the entries of a request. Their indexes must continue from the previous log index. Their terms must be
    /// positive, must never decrease and must not exceed the leader's term. An entry that was encoded with a different
    /// protobuf schema fails the check, because its term is decoded as 0.
    /// </summary>
    public static bool HasValidEntries(AppendEntriesRequest request)
    {
        long index = ClampToZero(request.PrevLogIndex);
        var minTerm = index == 0 ? 1 : Math.Max(request.PrevLogTerm, 1);
        foreach (var entry in request.Entries)
        {
            index++;
            if (entry.Index != index || entry.Term < minTerm || entry.Term > request.LeaderTerm)
            {
                return false;
            }

            minTerm = entry.Term;
        }

        return true;
    }

    public static VoteRequest ToVoteRequest(RequestVoteRequest request) =>
        new(
            new(request.CandidateTerm),
            new(ClampToZero(request.LastLogIndex)),
            new(ClampToZero(request.LastLogTerm)),
            IsLeadershipTransfer: false
        );

    public static AppendRequest ToAppendRequest(AppendEntriesRequest request)
    {
        var prevLogIndex = new LogIndex(ClampToZero(request.PrevLogIndex));
        var entries = request.Entries.Select(entry => new Ordo.Raft.RaftEntry(
            new(entry.Index),
            new(entry.Term),
            EntryKind.Command,
            new Wire.Entry { Command = { entry.Command } }.ToByteArray()
        ));
        return new(
            new(request.LeaderTerm),
            prevLogIndex,
            prevLogIndex.Value == 0 ? default : new(request.PrevLogTerm),
            new(request.LeaderCommit),
            entries.ToArray()
        );
    }

    /// <summary>
    /// Converts a Raft message to a gRPC call. Returns null if the lab has no call for the message. The next heartbeat
    /// makes up for such a dropped message.
    /// </summary>
    /// <param name="self">The sender's ID in the configuration.</param>
    /// <param name="termAt">Returns the term of an entry in the sender's log.</param>
    public static OutgoingPeerCall? ToPeerCall(
        MemberId to,
        ConsensusMessage message,
        int self,
        Func<LogIndex, Term> termAt
    ) =>
        message switch
        {
            VoteRequest vote => new(
                to,
                vote,
                new RequestVoteRequest
                {
                    CandidateTerm = (int)vote.Term.Value,
                    CandidateId = self,
                    LastLogIndex = (int)vote.LastLogIndex.Value,
                    LastLogTerm = (int)vote.LastLogTerm.Value,
                }
            ),
            AppendRequest append => new(
                to,
                append,
                CreateAppendEntriesRequest(
                    append.Term,
                    self,
                    append.PrevLogIndex,
                    append.PrevLogTerm,
                    append.LeaderCommit,
                    append.Entries.Span
                )
            ),
            Heartbeat heartbeat => new(
                to,
                heartbeat,
                CreateAppendEntriesRequest(
                    heartbeat.Term,
                    self,
                    heartbeat.LeaderCommit,
                    termAt(heartbeat.LeaderCommit),
                    heartbeat.LeaderCommit,
                    []
                )
            ),
            _ => null,
        };

    private static AppendEntriesRequest CreateAppendEntriesRequest(
        Term term,
        int self,
        LogIndex prevLogIndex,
        Term prevLogTerm,
        LogIndex leaderCommit,
        ReadOnlySpan<Ordo.Raft.RaftEntry> entries
    )
    {
        var request = new AppendEntriesRequest
        {
            LeaderTerm = (int)term.Value,
            LeaderId = self,
            PrevLogIndex = (int)prevLogIndex.Value,
            PrevLogTerm = (int)prevLogTerm.Value,
            LeaderCommit = (int)leaderCommit.Value,
        };
        foreach (var entry in entries)
        {
            var wireEntry =
                entry.Kind == EntryKind.NoOp
                    ? new Wire.Entry { Command = { NoOpKey, "" } }
                    : Wire.Entry.Parser.ParseFrom(entry.Command.Span);
            (wireEntry.Term, wireEntry.Index) = ((int)entry.Term.Value, (int)entry.Index.Value);
            request.Entries.Add(wireEntry);
        }

        return request;
    }

    /// <summary>
    /// Converts a negative index or term to 0. The original course project's servers send -1 for "no entry", whereas
    /// the Raft paper and Ordo use 0.
    /// </summary>
    private static int ClampToZero(int value) => Math.Max(value, 0);
}
