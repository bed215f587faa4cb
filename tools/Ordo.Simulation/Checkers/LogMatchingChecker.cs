using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Log Matching (Raft, figure 3): logs that hold an entry of the same term at the same index are equal up to there. By
/// induction it is enough that such entries are equal and follow entries of the same term.
/// </summary>
internal sealed class LogMatchingChecker
{
    private readonly Dictionary<(LogIndex Index, Term Term), (Term PreviousTerm, ulong ContentHash)> _observedEntries =
    [];

    /// <summary>A member's log holds an entry.</summary>
    /// <param name="member">The member.</param>
    /// <param name="entry">The entry.</param>
    /// <param name="previousTerm">The term of the entry before it.</param>
    public void OnEntryAppended(MemberId member, in RaftEntry entry, Term previousTerm)
    {
        var contentHash = Hash64.Compute(entry.Command.Span, (ulong)entry.Kind);
        if (
            !_observedEntries.TryAdd((entry.Index, entry.Term), (previousTerm, contentHash))
            && _observedEntries[(entry.Index, entry.Term)] != (previousTerm, contentHash)
        )
        {
            throw new InvariantViolationException(
                nameof(LogMatchingChecker),
                $"entry {entry.Index} of term {entry.Term} on M{member} is another one than elsewhere, or follows another term"
            );
        }
    }
}
