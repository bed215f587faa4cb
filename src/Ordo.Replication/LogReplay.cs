using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Puts the log together from its records at start.</summary>
internal sealed class LogReplay
{
    private readonly List<RaftEntry> _entries = [];
    private LogIndex _baseIndex;
    private Term _baseTerm;
    private Term _term;
    private MemberId _votedFor;
    private LogIndex _commitIndex;
    private ulong _incarnation;
    private MemberMetadata _metadata = MemberMetadata.Empty;

    private LogIndex LastIndex => _baseIndex + _entries.Count;

    private Term? GetTerm(LogIndex index) =>
        index < _baseIndex || index > LastIndex ? null
        : index == _baseIndex ? _baseTerm
        : _entries[(int)(index - _baseIndex) - 1].Term;

    public void ReplayRecord(LogRecord record)
    {
        var batch = record.PersistBatch;
        (_term, _votedFor, _incarnation, _metadata) = (batch.Term, batch.VotedFor, record.Incarnation, record.Metadata);
        _commitIndex = LogIndex.Max(_commitIndex, batch.CommitIndex);
        if (GetTerm(batch.PrevLogIndex) != batch.PrevLogTerm)
        {
            // A snapshot was installed between, or older segments are gone: the log starts afresh.
            _entries.Clear();
            _baseIndex = batch.PrevLogIndex;
            _baseTerm = batch.PrevLogTerm;
        }

        _entries.RemoveRange((int)(batch.PrevLogIndex - _baseIndex), (int)(LastIndex - batch.PrevLogIndex));
        _entries.AddRange(batch.Entries.Span);
    }

    /// <summary>
    /// Joins the log and the newest snapshot; <paramref name="random"/> goes into the boot number (INVARIANTS 9).
    /// </summary>
    /// <param name="baseIncarnation">The boot number is higher than this one, too.</param>
    public RecoveredState BuildRecoveredState(
        SnapshotPart? snapshot,
        OrdoState state,
        MemberId member,
        ulong firstRecord,
        uint random,
        ulong baseIncarnation = 0
    )
    {
        var index = snapshot?.Index ?? default;
        var term = snapshot?.Term ?? default;
        if (_baseIndex > index)
        {
            throw new MemberInvariantException(
                $"The log of member {member} starts behind entry {_baseIndex}, but its newest snapshot ends at {index}. "
                    + "Files are missing: put them back, or restore this member from the others."
            );
        }

        var incarnation = new IncarnationRecord(
            IncarnationRecord.GetNextIncarnation(Math.Max(_incarnation, baseIncarnation), random),
            firstRecord
        );
        return new RecoveredState(
            new RaftRecoveredState(_term, _votedFor, index, term, GetEntriesAfter(index, term), _commitIndex),
            state,
            incarnation,
            _metadata
        );
    }

    /// <summary>The entries behind a snapshot, if the log agrees with it (paper figure 13, rules 6 and 7).</summary>
    private RaftEntry[] GetEntriesAfter(LogIndex index, Term term) =>
        GetTerm(index) == term ? [.. _entries.Skip((int)(index - _baseIndex))] : [];
}

/// <summary>What a member finds on its disk at start.</summary>
/// <param name="IncarnationRecord">
/// The boot number of this start, higher than any used before, and the first record it writes.
/// </param>
public sealed record RecoveredState(
    RaftRecoveredState RaftState,
    OrdoState StateMachineState,
    IncarnationRecord IncarnationRecord,
    MemberMetadata Metadata
);
