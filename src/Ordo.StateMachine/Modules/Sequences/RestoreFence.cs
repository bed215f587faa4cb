using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Whether a restored cluster may issue numbers.</summary>
public enum RestoreFenceState : byte
{
    /// <summary>Numbers may be issued.</summary>
    Released = 0,

    /// <summary>
    /// No numbers may be issued, because the old cluster may have issued more numbers after the backup was taken.
    /// </summary>
    Fenced = 1,

    /// <summary>
    /// No numbers may be issued until an operator states the last used number. The latest backup does not show where to
    /// continue. A sequence enters this state in three cases. In the first, the backup was taken while an earlier
    /// restore still blocked the sequence. In the second, a user recreated a removed sequence while its name was
    /// blocked. In the third, a <see cref="ReleaseFenceCommand"/> created the sequence, and a user then removed it.
    /// </summary>
    Inherited = 2,
}

/// <summary>
/// A block (fence) that keeps a restored cluster from issuing numbers that may already be in use. It applies to one
/// period, to one sequence, or to all sequence names that have no fence of their own.
/// </summary>
/// <param name="SequenceName">
/// The name of the sequence, or an empty string for all names that have no fence of their own.
/// </param>
/// <param name="PeriodStartDate">
/// The first day of the period that the fence applies to. If null, the fence applies to the whole sequence, except for
/// periods that have a fence of their own.
/// </param>
/// <param name="State">Whether numbers may be issued.</param>
/// <param name="BackupTimeMs">
/// The cluster time of the backup, in Unix milliseconds. Numbers that were issued after this time are unknown. The
/// value is 0 once the block has been removed.
/// </param>
/// <param name="Series">The series within the period that the fence applies to, or an empty string.</param>
public readonly record struct RestoreFence(
    string SequenceName,
    DateOnly? PeriodStartDate,
    RestoreFenceState State,
    long BackupTimeMs,
    string Series = ""
) : IStateRecord
{
    /// <summary>Whether requests for new numbers are rejected.</summary>
    public bool IsActive => State != RestoreFenceState.Released;

    internal PeriodKey? Period => PeriodStartDate is { } date ? new PeriodKey(date, Series) : null;

    internal static RestoreFence Create(string name, PeriodKey? period, RestoreFenceState state, long backupTimeMs) =>
        new(name, period?.StartDate, state, backupTimeMs, period?.Series ?? "");

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.RestoreFence);
        writer.WriteString(SequenceName);
        writer.WriteBool(PeriodStartDate.HasValue);
        writer.WriteVarUInt64((ulong)PeriodStartDate.GetValueOrDefault().DayNumber);
        writer.WriteByte((byte)State);
        writer.WriteVarUInt64((ulong)BackupTimeMs);
        SeriesRules.WriteTrailing(writer, Series);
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
            (long)reader.ReadVarUInt64(),
            SeriesRules.ReadTrailing(ref reader)
        );
        var isValidScope = name.Length == 0 ? !hasPeriod : SequenceRules.ValidateName(name) is null;
        if (
            !isValidScope
            || (!hasPeriod && (day != default || fence.Series.Length > 0))
            || fence.State > RestoreFenceState.Inherited
            || fence.BackupTimeMs is < 0 or > CommandCodec.MaxUnixTimeMs
        )
        {
            reader.MarkFailed();
        }

        return fence;
    }

    /// <summary>
    /// Compares fences, the blocks that a restore puts on sequences. It compares the sequence names first, and then the
    /// periods. Snapshots store fences in this order.
    /// </summary>
    internal static int Compare(RestoreFence x, RestoreFence y)
    {
        var byName = string.CompareOrdinal(x.SequenceName, y.SequenceName);
        return byName != 0 ? byName : Nullable.Compare(x.Period, y.Period);
    }
}
