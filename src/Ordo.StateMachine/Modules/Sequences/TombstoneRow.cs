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
    /// <summary>
    /// Replaces <see cref="NextId"/> while a restore may have lost later IDs. No lower start is safe, but this one may
    /// not be safe either. It has a value only from feature level 2.
    /// </summary>
    public long? UnconfirmedNextId { get; init; }

    /// <summary>The ID after the last one that is known, or null if no single ID can continue the sequence.</summary>
    public long? LowestNextId => NextId ?? UnconfirmedNextId;

    public Charge Charge =>
        new(QuotaResource.Sequences, OwnerUserId, SequenceFootprint.ForTombstone(SequenceName.Length));

    /// <param name="keepsUnconfirmedId">Whether the cluster has feature level 2.</param>
    public static TombstoneRow For(Sequence sequence, bool keepsUnconfirmedId)
    {
        // No single ID continues the periods of a register, and a suspended sequence does not know its last ID.
        var row = sequence.Row;
        var canContinue = sequence.Numbering?.LastId is null && row.TryAdvance(1, out _);
        var tombstone = new TombstoneRow(row.Name, canContinue ? row.NextId : null, row.OwnerUserId);
        return row.IsSuspended ? tombstone.ToUnconfirmed(keepsUnconfirmedId) : tombstone;
    }

    /// <inheritdoc cref="For"/>
    public TombstoneRow ToUnconfirmed(bool keepsUnconfirmedId) =>
        this with
        {
            NextId = null,
            UnconfirmedNextId = keepsUnconfirmedId ? LowestNextId : null,
        };

    public int CompareTo(TombstoneRow other) => string.CompareOrdinal(SequenceName, other.SequenceName);

    public CommandResult ToRejection() =>
        UnconfirmedNextId is null
            ? CommandResult.FromStatus(CommandStatus.SequenceDeleted, new DeletedSequence(NextId))
            : CommandResult.FromStatus(CommandStatus.DeletedSequenceMustBeNamed);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.DeletedSequence);
        writer.WriteByte((byte)SequenceName.Length);
        Encoding.ASCII.GetBytes(SequenceName, writer.AppendSpan(SequenceName.Length));
        new DeletedSequence(NextId).WriteFields(writer);
        writer.WriteVarUInt64(OwnerUserId);
        if (UnconfirmedNextId is { } unconfirmedId)
        {
            writer.WriteVarInt64(unconfirmedId);
        }
    }

    public static TombstoneRow Read(ref ByteReader reader)
    {
        var name = reader.ReadBytes(reader.ReadByte());
        var nextId = DeletedSequence.Read(ref reader).NextId;
        var ownerUserId = reader.ReadVarUInt64();
        long? unconfirmedId = nextId is null && reader.RemainingBytes > 0 ? reader.ReadVarInt64() : null;
        if (!ResourceNameRules.IsValid(name) || nextId < 0 || unconfirmedId < 0)
        {
            reader.MarkFailed();
        }

        return new TombstoneRow(Encoding.ASCII.GetString(name), nextId, ownerUserId)
        {
            UnconfirmedNextId = unconfirmedId,
        };
    }
}

internal sealed class TombstonesSnapshotPart(ImmutableSortedSet<TombstoneRow> rows) : ISnapshotPart
{
    public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecords(rows);
}
