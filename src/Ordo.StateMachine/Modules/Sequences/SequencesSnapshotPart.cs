using System;

namespace Ordo.StateMachine;

/// <summary>The sequences and their keys at one position. Rows are copied, and keys are shared.</summary>
internal sealed class SequencesSnapshotPart(SequencesSnapshotPart.SequenceSnapshotEntry[] rows) : ISnapshotPart
{
    /// <summary>Writes the sequences in name order. Each one is followed by its keys in expiry order.</summary>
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
        KeyExpiryQueue.KeyQueueSnapshot IdempotencyKeys
    );
}
