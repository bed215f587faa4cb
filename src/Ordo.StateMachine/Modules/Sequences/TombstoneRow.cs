using System;
using System.Collections.Immutable;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Keeps a deleted sequence from starting over. It stays until the sequence is continued or purged.</summary>
/// <param name="NextId">See <see cref="DeletedSequence.NextId"/>.</param>
/// <param name="OwnerUserId">The owner of the deleted sequence, so that a deletion never adds to a quota.</param>
internal readonly record struct TombstoneRow(string SequenceName, long? NextId = null, ulong OwnerUserId = 0)
    : IStateRecord,
        IComparable<TombstoneRow>
{
    public Charge Charge =>
        new(QuotaResource.Sequences, OwnerUserId, SequenceFootprint.ForTombstone(SequenceName.Length));

    public static TombstoneRow For(Sequence sequence)
    {
        // No single ID continues the periods of a register, and a suspended sequence does not know its last ID.
        var row = sequence.Row;
        var canContinue = sequence.Numbering?.LastId is null && !row.IsSuspended && row.TryAdvance(1, out _);
        return new TombstoneRow(row.Name, canContinue ? row.NextId : null, row.OwnerUserId);
    }

    public int CompareTo(TombstoneRow other) => string.CompareOrdinal(SequenceName, other.SequenceName);

    public CommandResult ToRejection() =>
        CommandResult.FromStatus(CommandStatus.SequenceDeleted, new DeletedSequence(NextId));

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.DeletedSequence);
        writer.WriteByte((byte)SequenceName.Length);
        Encoding.ASCII.GetBytes(SequenceName, writer.AppendSpan(SequenceName.Length));
        new DeletedSequence(NextId).WriteFields(writer);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static TombstoneRow Read(ref ByteReader reader)
    {
        var name = reader.ReadBytes(reader.ReadByte());
        var nextId = DeletedSequence.Read(ref reader).NextId;
        if (!ResourceNameRules.IsValid(name) || nextId < 0)
        {
            reader.MarkFailed();
        }

        return new TombstoneRow(Encoding.ASCII.GetString(name), nextId, reader.ReadVarUInt64());
    }
}

internal sealed class TombstonesSnapshotPart(ImmutableSortedSet<TombstoneRow> rows) : ISnapshotPart
{
    public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecords(rows);
}
