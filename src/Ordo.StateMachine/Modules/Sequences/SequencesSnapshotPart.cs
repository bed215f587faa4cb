using System;

namespace Ordo.StateMachine;

/// <summary>
/// The sequences that were captured for a snapshot. The sequence records are copies. The idempotency keys are
/// immutable, so the snapshot shares them with the live state.
/// </summary>
internal sealed class SequencesSnapshotPart(SequencesSnapshotPart.SequenceSnapshotEntry[] rows) : ISnapshotPart
{
    /// <summary>Writes the sequences in name order. Each one is followed by its keys.</summary>
    public void WriteTo(StateSnapshotWriter writer)
    {
        Array.Sort(rows, static (x, y) => string.CompareOrdinal(x.Sequence.Name, y.Sequence.Name));
        foreach (ref readonly var row in rows.AsSpan())
        {
            writer.WriteRecord(row.Sequence);
            row.IdempotencyKeys.WriteTo(writer, IdempotencyKeyTable.ComputeHashSeed(row.Sequence.Name));
        }
    }

    internal readonly record struct SequenceSnapshotEntry(
        SequenceState Sequence,
        IdempotencyKeyTable.Snapshot IdempotencyKeys
    );
}
