using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The state of a sequence. Until it issues an ID, its last ID is the start minus the step.</summary>
public readonly record struct SequenceState(
    string Name,
    long StartId,
    long Step,
    long LastId,
    long IdempotencyKeyRetentionMs
) : IStateRecord
{
    private const int MaxHour = (int)(CommandCodec.MaxUnixTimeMs / TimeSpan.MillisecondsPerHour);

    /// <summary>
    /// The ID of the user whose quota the sequence counts against, or 0 if the sequence has no owner.
    /// </summary>
    internal ulong OwnerUserId { get; init; }

    public Suspension Suspension { get; init; }

    /// <summary>How many IDs were skipped when the suspension ended. Null before that, or if there was none.</summary>
    internal long? ResumeMargin { get; init; }

    /// <summary>
    /// The hour of the last use, counted from the Unix epoch. It is 0 until the first use at feature level 2. See
    /// <see cref="ISequencesView.FindLastUseMs"/>.
    /// </summary>
    internal int LastUseHour { get; init; }

    public bool IsExhausted => LastId > long.MaxValue - Step;

    public bool IsSuspended => Suspension != Suspension.None;

    public static SequenceState Create(string name, long start, long step, long keyRetentionMs) =>
        new(name, start, step, start - step, keyRetentionMs);

    /// <summary>The next ID, or <see cref="long.MaxValue"/> if the sequence is exhausted.</summary>
    public long NextId => IsExhausted ? long.MaxValue : LastId + Step;

    /// <summary>Computes the state after issuing more IDs. Returns false if they would overflow.</summary>
    internal bool TryAdvance(int count, out SequenceState next)
    {
        var distance = count * Step; // This is at most 10⁵ × 10⁹, so it cannot overflow.
        var exhausted = LastId > long.MaxValue - distance;
        next = exhausted ? this : this with { LastId = LastId + distance };
        return !exhausted;
    }

    /// <summary>
    /// Computes a state whose next ID is above <paramref name="id"/>. Returns false if that would exhaust the sequence.
    /// </summary>
    internal bool TrySkipPastId(long id, out SequenceState next)
    {
        var steps = id <= LastId ? 0 : ((Int128)id - LastId) / Step;
        return TrySkipIds(steps, out next);
    }

    /// <summary>Computes the state after skipping IDs. Returns false if that would exhaust the sequence.</summary>
    internal bool TrySkipIds(Int128 count, out SequenceState next)
    {
        var last = LastId + (count * Step);
        var exhausted = count > 0 && last > long.MaxValue - Step;
        next = exhausted ? this : this with { LastId = (long)last };
        return !exhausted;
    }

    Charge IStateRecord.Charge => new(QuotaResource.Sequences, OwnerUserId, SequenceFootprint.ForSequence(Name.Length));

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.Sequence);
        writer.WriteByte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.AppendSpan(Name.Length));
        writer.WriteUInt64((ulong)StartId);
        writer.WriteUInt64((ulong)Step);
        writer.WriteUInt64((ulong)LastId);
        writer.WriteUInt64((ulong)IdempotencyKeyRetentionMs);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteByte((byte)Suspension);
        writer.WriteVarInt64(ResumeMargin ?? -1);
        if (LastUseHour != 0)
        {
            writer.WriteVarUInt64((uint)LastUseHour);
        }
    }

    internal static SequenceState Read(ref ByteReader reader)
    {
        var name = reader.ReadBytes(reader.ReadByte());
        var row = new SequenceState(
            Encoding.ASCII.GetString(name),
            (long)reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            (long)reader.ReadUInt64()
        )
        {
            OwnerUserId = reader.ReadVarUInt64(),
            Suspension = (Suspension)reader.ReadByte(),
            ResumeMargin = reader.ReadVarInt64() is not -1 and var margin ? margin : null,
            LastUseHour = reader.RemainingBytes > 0 ? reader.ReadBoundedVarInt32(MaxHour) : 0,
        };
        if (!ResourceNameRules.IsValid(name) || !row.IsValid)
        {
            reader.MarkFailed();
        }

        return row;
    }

    private bool IsValid =>
        (
            SequenceRules.ValidateStartId(StartId)
            ?? SequenceRules.ValidateStep(Step)
            ?? IdempotencyKeyRules.ValidateRetention(IdempotencyKeyRetentionMs)
        )
            is null
        && Enum.IsDefined(Suspension)
        && ResumeMargin is null or >= 0
        && LastId >= StartId - Step
        && (ulong)(LastId - (StartId - Step)) % (ulong)Step == 0;
}
