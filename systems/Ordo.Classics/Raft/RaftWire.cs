using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>Translates between the messages of the Raft state machine and the lab's gRPC requests.</summary>
/// <remarks>
/// A command is stored as a serialized <see cref="Wire.Entry"/> without index and term, so that a command of a foreign
/// leader is passed on unchanged.
/// </remarks>
internal static class RaftWire
{
    /// <summary>
    /// The key of a no-op, which clients cannot set. A no-op needs a key and a value, because a foreign server unpacks
    /// every command into these two and fails on an empty one.
    /// </summary>
    public const string NoOpKey = "";

    public static byte[] SetCommand(string key, string value) =>
        new Wire.Entry { Command = { key, value } }.ToByteArray();

    /// <summary>Returns the key and value that an entry sets, or null for a no-op.</summary>
    public static (string Key, string Value)? ReadSet(Ordo.Raft.Entry entry) =>
        Wire.Entry.Parser.ParseFrom(entry.Command.Span).Command is [not NoOpKey and var key, var value]
            ? (key, value)
            : null;

    /// <summary>
    /// Checks that the entries directly follow the previous index, and that their terms are positive, never decrease
    /// and do not exceed the leader's. An entry in another field layout fails this check, because its term reads as 0.
    /// </summary>
    public static bool HasValidEntries(AppendEntriesRequest request)
    {
        long index = AtLeastNone(request.PrevLogIndex);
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

    public static VoteRequest Read(RequestVoteRequest request) =>
        new(
            new(request.CandidateTerm),
            new(AtLeastNone(request.LastLogIndex)),
            new(AtLeastNone(request.LastLogTerm)),
            Transfer: false
        );

    public static AppendRequest Read(AppendEntriesRequest request)
    {
        var previous = new LogIndex(AtLeastNone(request.PrevLogIndex));
        var entries = request.Entries.Select(entry => new Ordo.Raft.Entry(
            new(entry.Index),
            new(entry.Term),
            EntryKind.Command,
            new Wire.Entry { Command = { entry.Command } }.ToByteArray()
        ));
        return new(
            new(request.LeaderTerm),
            previous,
            previous.Value == 0 ? default : new(request.PrevLogTerm),
            new(request.LeaderCommit),
            entries.ToArray()
        );
    }

    /// <summary>The call for a message; null for one that the next heartbeat makes good.</summary>
    /// <param name="self">The sender's id in the configuration.</param>
    /// <param name="termAt">The term of an entry that the sender has.</param>
    public static PeerCall? Call(MemberId to, OrderMessage message, int self, Func<LogIndex, Term> termAt) =>
        message switch
        {
            VoteRequest vote => new(
                to,
                vote,
                new RequestVoteRequest
                {
                    CandidateTerm = (int)vote.Term.Value,
                    CandidateId = self,
                    LastLogIndex = (int)vote.LastIndex.Value,
                    LastLogTerm = (int)vote.LastTerm.Value,
                }
            ),
            AppendRequest append => new(
                to,
                append,
                Append(append.Term, self, append.Previous, append.PreviousTerm, append.Commit, append.Entries.Span)
            ),
            Heartbeat beat => new(to, beat, Append(beat.Term, self, beat.Commit, termAt(beat.Commit), beat.Commit, [])),
            _ => null,
        };

    private static AppendEntriesRequest Append(
        Term term,
        int self,
        LogIndex previous,
        Term previousTerm,
        LogIndex commit,
        ReadOnlySpan<Ordo.Raft.Entry> entries
    )
    {
        var request = new AppendEntriesRequest
        {
            LeaderTerm = (int)term.Value,
            LeaderId = self,
            PrevLogIndex = (int)previous.Value,
            PrevLogTerm = (int)previousTerm.Value,
            LeaderCommit = (int)commit.Value,
        };
        foreach (var entry in entries)
        {
            var sent =
                entry.Kind == EntryKind.NoOp
                    ? new Wire.Entry { Command = { NoOpKey, "" } }
                    : Wire.Entry.Parser.ParseFrom(entry.Command.Span);
            (sent.Term, sent.Index) = ((int)entry.Term.Value, (int)entry.Index.Value);
            request.Entries.Add(sent);
        }

        return request;
    }

    /// <summary>Foreign servers send -1 for "no entry", where the paper has 0.</summary>
    private static int AtLeastNone(int value) => Math.Max(value, 0);
}
