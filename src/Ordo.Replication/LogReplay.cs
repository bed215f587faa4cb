using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Puts the log together from its records at start.</summary>
internal sealed class LogReplay
{
    private readonly List<Entry> _entries = [];
    private LogIndex _base;
    private Term _baseTerm;
    private Term _term;
    private MemberId _vote;
    private LogIndex _commit;
    private ulong _boot;
    private MemberNotes _notes = MemberNotes.None;

    private LogIndex Last => _base + _entries.Count;

    private Term? TermAt(LogIndex index) =>
        index < _base || index > Last ? null
        : index == _base ? _baseTerm
        : _entries[(int)(index - _base) - 1].Term;

    public void Add(LogRecord record)
    {
        var batch = record.Batch;
        (_term, _vote, _boot, _notes) = (batch.Term, batch.Vote, record.Boot, record.Notes);
        _commit = LogIndex.Max(_commit, batch.Commit);
        if (TermAt(batch.Previous) != batch.PreviousTerm)
        {
            // A snapshot was installed between, or older segments are gone: the log starts afresh.
            _entries.Clear();
            _base = batch.Previous;
            _baseTerm = batch.PreviousTerm;
        }

        _entries.RemoveRange((int)(batch.Previous - _base), (int)(Last - batch.Previous));
        _entries.AddRange(batch.Entries.Span);
    }

    /// <summary>
    /// Joins the log and the newest snapshot; <paramref name="random"/> goes into the boot number (PROMISES 9).
    /// </summary>
    /// <param name="firstBoot">The boot number is higher than this one, too.</param>
    public Recovered Finish(
        SnapshotPart? snapshot,
        OrdoState state,
        MemberId member,
        ulong firstRecord,
        uint random,
        ulong firstBoot = 0
    )
    {
        var index = snapshot?.Index ?? default;
        var term = snapshot?.Term ?? default;
        if (_base > index)
        {
            throw new MemberInvariantException(
                $"The log of member {member} starts behind entry {_base}, but its newest snapshot ends at {index}. "
                    + "Files are missing: put them back, or restore this member from the others."
            );
        }

        var start = new Incarnation(Incarnation.NextBoot(Math.Max(_boot, firstBoot), random), firstRecord);
        return new Recovered(
            new RaftRecovery(_term, _vote, index, term, TailBehind(index, term), _commit),
            state,
            start,
            _notes
        );
    }

    /// <summary>The entries behind a snapshot, if the log agrees with it (paper figure 13, rules 6 and 7).</summary>
    private Entry[] TailBehind(LogIndex index, Term term) =>
        TermAt(index) == term ? [.. _entries.Skip((int)(index - _base))] : [];
}

/// <summary>What a member finds on its disk at start.</summary>
/// <param name="Start">
/// The boot number of this start, higher than any used before, and the first record it writes.
/// </param>
public sealed record Recovered(RaftRecovery Order, OrdoState State, Incarnation Start, MemberNotes Notes);
