using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Whether a restored cluster may issue numbers.</summary>
public enum RestoreFenceState : byte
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
/// <param name="SequenceName">The sequence, or an empty string for all other names.</param>
/// <param name="PeriodStartDate">
/// The first day of a period. Null for a sequence without a register, and for all other periods of a register.
/// </param>
/// <param name="State">Whether numbers may be issued.</param>
/// <param name="BackupTimeMs">
/// The cluster time of the backup after which numbers are unknown, in Unix milliseconds. 0 once released.
/// </param>
public readonly record struct RestoreFence(
    string SequenceName,
    DateOnly? PeriodStartDate,
    RestoreFenceState State,
    long BackupTimeMs
) : IStateRecord
{
    /// <summary>Whether requests for new numbers are rejected.</summary>
    public bool IsActive => State != RestoreFenceState.Released;

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.RestoreFence);
        writer.WriteString(SequenceName);
        writer.WriteBool(PeriodStartDate.HasValue);
        writer.WriteVarUInt64((ulong)PeriodStartDate.GetValueOrDefault().DayNumber);
        writer.WriteByte((byte)State);
        writer.WriteVarUInt64((ulong)BackupTimeMs);
    }

    internal static RestoreFence Read(ref ByteReader reader)
    {
        var name = reader.ReadString();
        var hasPeriod = reader.ReadBool();
        var day = NumberFormatRow.ReadDate(ref reader);
        var fence = new RestoreFence(
            name,
            hasPeriod ? day : null,
            (RestoreFenceState)reader.ReadByte(),
            (long)reader.ReadVarUInt64()
        );
        var isValidScope = name.Length == 0 ? !hasPeriod : SequenceRules.ValidateName(name) is null;
        if (
            !isValidScope
            || (!hasPeriod && day != default)
            || fence.State > RestoreFenceState.Inherited
            || fence.BackupTimeMs is < 0 or > CommandCodec.MaxUnixTimeMs
        )
        {
            reader.MarkFailed();
        }

        return fence;
    }

    /// <summary>The order of fences in a snapshot: by name, and within a name by period.</summary>
    internal static int Compare(RestoreFence x, RestoreFence y)
    {
        var byName = string.CompareOrdinal(x.SequenceName, y.SequenceName);
        return byName != 0 ? byName : Nullable.Compare(x.PeriodStartDate, y.PeriodStartDate);
    }
}
