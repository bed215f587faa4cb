using Google.Protobuf;
using Ordo.Classics.Raft.Wire;
using Ordo.Machine;
using Ordo.Ordering;
using Ordo.Ordering.Raft;

namespace Ordo.Classics.Raft;

/// <summary>The machine's messages as the requests of specs/s09 §3, and back.</summary>
/// <remarks>
/// The bytes of a command are an <see cref="Wire.Entry"/> without its place, so that what others wrote stays as it is.
/// </remarks>
internal static class RaftWire
{
    private const string Set = "set";

    public static byte[] SetCommand(string key, string value) =>
        new Wire.Entry { Update = { Set, key, value } }.ToByteArray();

    /// <summary>What an entry sets; null when it sets nothing.</summary>
    public static (string Key, string Value)? ReadSet(Ordering.Entry entry) =>
        Wire.Entry.Parser.ParseFrom(entry.Command.Span).Update is [Set, var key, var value] ? (key, value) : null;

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
        var entries = request.Entries.Select(
            (entry, place) =>
                new Ordering.Entry(
                    previous + place + 1,
                    new(entry.Term),
                    entry.Update.Count == 0 ? EntryKind.NoOp : EntryKind.Command,
                    new Wire.Entry { Update = { entry.Update } }.ToByteArray()
                )
        );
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
        ReadOnlySpan<Ordering.Entry> entries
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
            var sent = Wire.Entry.Parser.ParseFrom(entry.Command.Span);
            (sent.Term, sent.Index) = ((int)entry.Term.Value, (int)entry.Index.Value);
            request.Entries.Add(sent);
        }

        return request;
    }

    /// <summary>Others say −1 before the first entry.</summary>
    private static int AtLeastNone(int value) => Math.Max(value, 0);
}
