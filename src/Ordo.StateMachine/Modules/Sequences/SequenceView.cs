using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One sequence. Before its first id is given, the last one is start − step.</summary>
public readonly record struct SequenceView(string Name, long Start, long Step, long Last, long KeyRetentionMs) : IRecord
{
    /// <summary>The user whose quota the sequence counts against, or 0.</summary>
    internal ulong Owner { get; init; }

    /// <summary>
    /// If a release of a fenced name created this sequence with assumed settings, the time of the backup, in Unix
    /// milliseconds. Otherwise 0. Removing such a sequence fences its name again.
    /// </summary>
    internal long AssumedAfterMs { get; init; }

    public static SequenceView Fresh(string name, long start, long step, long keyRetentionMs) =>
        new(name, start, step, start - step, keyRetentionMs);

    /// <summary>The id that comes next; 2⁶³ − 1 when none does.</summary>
    internal long NextId => Last > long.MaxValue - Step ? long.MaxValue : Last + Step;

    /// <summary>
    /// The sequence after <paramref name="count"/> more ids; false, and no change, when they would pass 2⁶³ − 1.
    /// </summary>
    internal bool TryAdvance(int count, out SequenceView next)
    {
        var distance = count * Step; // At most 10⁵ · 10⁹: no overflow.
        var exhausted = Last > long.MaxValue - distance;
        next = exhausted ? this : this with { Last = Last + distance };
        return !exhausted;
    }

    /// <summary>
    /// The sequence with its next id above this one; false, and no change, when there is none below 2⁶³.
    /// </summary>
    internal bool TryGoAbove(long id, out SequenceView next)
    {
        var steps = id <= Last ? 0 : (((Int128)id - Last) + Step - 1) / Step;
        return TryLeaveOut(steps, out next);
    }

    /// <summary>
    /// The sequence without so many of its next ids; false, and no change, when there are not as many and one more.
    /// </summary>
    internal bool TryLeaveOut(Int128 ids, out SequenceView next)
    {
        var last = Last + (ids * Step);
        var exhausted = last > long.MaxValue - Step;
        next = exhausted ? this : this with { Last = (long)last };
        return !exhausted;
    }

    void IRecord.WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Sequence);
        writer.Byte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        writer.UInt64((ulong)Start);
        writer.UInt64((ulong)Step);
        writer.UInt64((ulong)Last);
        writer.UInt64((ulong)KeyRetentionMs);
        writer.Var(Owner);
        writer.Var((ulong)AssumedAfterMs);
    }

    internal static SequenceView Read(ref ByteReader reader)
    {
        var name = reader.Raw(reader.Byte());
        var row = new SequenceView(
            Encoding.ASCII.GetString(name),
            (long)reader.UInt64(),
            (long)reader.UInt64(),
            (long)reader.UInt64(),
            (long)reader.UInt64()
        )
        {
            Owner = reader.Var(),
            AssumedAfterMs = (long)reader.Var(),
        };
        if (!SequenceName.IsValid(name) || !row.IsPossible)
        {
            reader.Fail();
        }

        return row;
    }

    private bool IsPossible =>
        (SequenceRules.CheckStart(Start) ?? SequenceRules.CheckStep(Step) ?? RequestKey.CheckRetention(KeyRetentionMs))
            is null
        && AssumedAfterMs is >= 0 and <= CommandCodec.MaxTimeMs
        && Last >= Start - Step
        && (ulong)(Last - (Start - Step)) % (ulong)Step == 0;
}
