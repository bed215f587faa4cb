using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// State Machine Safety and Leader Completeness (Raft, figure 3): what one member delivers at an index every member
/// delivers there, and whoever becomes leader holds all of it.
/// </summary>
internal sealed class StateMachineSafetyChecker
{
    private readonly List<(Term Term, ulong ContentHash)> _committedEntries = [];

    /// <summary>The last index that any member has delivered.</summary>
    public LogIndex LastCommittedIndex => new(_committedEntries.Count);

    /// <summary>The term of a delivered entry.</summary>
    public Term TermAt(LogIndex index) => _committedEntries[(int)index.Value - 1].Term;

    /// <summary>A member delivers an entry. True when it is the first to do so.</summary>
    public bool OnEntryApplied(MemberId member, in RaftEntry entry)
    {
        var contentHash = Hash64.Compute(entry.Command.Span, (ulong)entry.Kind);
        if (entry.Index > LastCommittedIndex + 1)
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} delivers entry {entry.Index}, and nobody delivered {LastCommittedIndex + 1} before"
            );
        }

        if (entry.Index == LastCommittedIndex + 1)
        {
            _committedEntries.Add((entry.Term, contentHash));
            return true;
        }

        if (_committedEntries[(int)entry.Index.Value - 1] != (entry.Term, contentHash))
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} delivers entry {entry.Index} of term {entry.Term}; the one delivered there before was of term {TermAt(entry.Index)}"
            );
        }

        return false;
    }

    /// <summary>
    /// A member becomes leader. Terms are enough to compare: entries of the same index and term are equal
    /// (<see cref="LogMatchingChecker"/>).
    /// </summary>
    /// <param name="member">The member.</param>
    /// <param name="term">The term it leads.</param>
    /// <param name="snapshotIndex">The entries up to here are in its snapshot.</param>
    /// <param name="termAt">The term of an entry of its log; null beyond its end.</param>
    public void OnBecameLeader(MemberId member, Term term, LogIndex snapshotIndex, Func<LogIndex, Term?> termAt)
    {
        if (LastCommittedIndex > snapshotIndex && termAt(LastCommittedIndex) != TermAt(LastCommittedIndex))
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} leads term {term} without entry {LastCommittedIndex} of term {TermAt(LastCommittedIndex)}, which was delivered before"
            );
        }
    }
}
