using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks Log Matching (Raft paper, figure 3). Logs that have an entry with the same index and term are equal up to
/// that entry. The checker compares only the content of the two entries and the terms of their predecessors. The
/// equality of all earlier entries follows by induction.
/// </summary>
internal sealed class LogMatchingChecker
{
    private readonly Dictionary<(LogIndex Index, Term Term), (Term PreviousTerm, ulong ContentHash)> _observedEntries =
    [];

    /// <summary>Checks an entry that a member has appended to its log.</summary>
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
                $"entry {entry.Index} of term {entry.Term} on M{member} differs from another copy in content or previous term"
            );
        }
    }
}
