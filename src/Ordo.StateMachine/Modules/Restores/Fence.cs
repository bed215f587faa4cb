using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Whether a restored cluster may issue numbers.</summary>
public enum FenceState : byte
{
    /// <summary>Numbers may be issued.</summary>
    Released = 0,

    /// <summary>Numbers may have been issued after the backup that the cluster was restored from.</summary>
    Fenced = 1,

    /// <summary>
    /// Only a last number lifts this fence. The backup already contained it, from an earlier restore, or the sequence
    /// has since been removed or created, so that it no longer continues where the backup ended.
    /// </summary>
    Inherited = 2,
}

/// <summary>
/// The fence of one period, of one sequence, or of all sequence names that have no fence of their own.
/// </summary>
/// <param name="Name">The sequence, or an empty string for all other names.</param>
/// <param name="Period">
/// The first day of a period. Null for a sequence without a register, and for all other periods of a register.
/// </param>
/// <param name="State">Whether numbers may be issued.</param>
/// <param name="BackupMs">
/// The cluster time of the backup after which numbers are unknown, in Unix milliseconds. 0 once released.
/// </param>
public readonly record struct Fence(string Name, DateOnly? Period, FenceState State, long BackupMs) : IRecord
{
    /// <summary>Whether requests for new numbers are rejected.</summary>
    public bool IsActive => State != FenceState.Released;

    void IRecord.WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Fence);
        writer.Text(Name);
        writer.Bool(Period.HasValue);
        writer.Var((ulong)Period.GetValueOrDefault().DayNumber);
        writer.Byte((byte)State);
        writer.Var((ulong)BackupMs);
    }

    internal static Fence Read(ref ByteReader reader)
    {
        var name = reader.Text();
        var hasPeriod = reader.Bool();
        var day = FormatRow.ReadDay(ref reader);
        var fence = new Fence(name, hasPeriod ? day : null, (FenceState)reader.Byte(), (long)reader.Var());
        var isValidScope = name.Length == 0 ? !hasPeriod : SequenceName.Check(name) is null;
        if (
            !isValidScope
            || (!hasPeriod && day != default)
            || fence.State > FenceState.Inherited
            || fence.BackupMs is < 0 or > CommandCodec.MaxTimeMs
        )
        {
            reader.Fail();
        }

        return fence;
    }

    /// <summary>The order of fences in a snapshot: by name, and within a name by period.</summary>
    internal static int Compare(Fence x, Fence y)
    {
        var byName = string.CompareOrdinal(x.Name, y.Name);
        return byName != 0 ? byName : Nullable.Compare(x.Period, y.Period);
    }
}
