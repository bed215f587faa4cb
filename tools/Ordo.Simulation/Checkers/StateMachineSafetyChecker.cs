using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks State Machine Safety and Leader Completeness (Raft paper, figure 3). All members apply the same entry at an
/// index, and every new leader has all entries that were committed in earlier terms.
/// </summary>
internal sealed class StateMachineSafetyChecker
{
    private readonly List<(Term Term, ulong ContentHash)> _committedEntries = [];

    // For each term that was the newest when its leader was elected, the last index that was committed by then.
    private readonly List<(Term Term, LogIndex CommittedIndex)> _elections = [];

    /// <summary>The last index that any member has applied.</summary>
    public LogIndex LastCommittedIndex => new(_committedEntries.Count);

    /// <summary>Returns the term of a committed entry.</summary>
    public Term TermAt(LogIndex index) => _committedEntries[(int)index.Value - 1].Term;

    /// <summary>Checks an applied entry. Returns true if this member is the first to apply it.</summary>
    public bool OnEntryApplied(MemberId member, in RaftEntry entry)
    {
        var contentHash = Hash64.Compute(entry.Command.Span, (ulong)entry.Kind);
        if (entry.Index > LastCommittedIndex + 1)
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} applied entry {entry.Index}, but no member has applied {LastCommittedIndex + 1}"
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
                $"M{member} applied entry {entry.Index} of term {entry.Term}, which differs from the committed entry of term {TermAt(entry.Index)}"
            );
        }

        return false;
    }

    /// <summary>
    /// Checks that a leader moves its commit index only to an entry of its own term (Raft paper, section 5.4.2).
    /// Otherwise, a later leader could overwrite the entry. Random faults rarely cause the crashes that this needs.
    /// </summary>
    public static void OnLeaderCommitted(MemberId member, Term term, LogIndex index, Term? entryTerm)
    {
        if (entryTerm != term)
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} leads term {term} and moved its commit index to entry {index} of term {entryTerm}"
            );
        }
    }

    /// <summary>
    /// Checks that a new leader has all entries that were committed in earlier terms. Comparing terms is enough,
    /// because entries with the same index and term are equal (see <see cref="LogMatchingChecker"/>).
    /// </summary>
    /// <param name="member">The member.</param>
    /// <param name="term">The term it leads.</param>
    /// <param name="snapshotIndex">The last index that the leader has compacted into a snapshot.</param>
    /// <param name="termAt">Returns the term of an entry in its log, or null past the end.</param>
    public void OnBecameLeader(MemberId member, Term term, LogIndex snapshotIndex, Func<LogIndex, Term?> termAt)
    {
        if (_elections.Count == 0 || term > _elections[^1].Term)
        {
            _elections.Add((term, LastCommittedIndex));
        }

        // A delayed vote can elect a leader after a later term has begun. Such a leader cannot commit anything, and it
        // need not have what was committed since the election in the later term.
        var required = _elections.First(election => election.Term >= term).CommittedIndex;
        if (required > snapshotIndex && termAt(required) != TermAt(required))
        {
            throw new InvariantViolationException(
                nameof(StateMachineSafetyChecker),
                $"M{member} leads term {term} without entry {required} of term {TermAt(required)}, which is committed"
            );
        }
    }
}
