using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The settings of a register.</summary>
/// <param name="EnforcesDateOrder">
/// Whether document dates never decrease within a period. If so, a request with an earlier date gets the date of the
/// previous number.
/// </param>
/// <param name="MaxLength">The maximum length of a formatted number, or 0 for no limit.</param>
/// <param name="ArchivedNumberCount">
/// How many numbers were ever archived, modulo 2⁶⁴. A paged read uses this count to detect that numbers were archived
/// between two pages.
/// </param>
internal readonly record struct RegisterRow(
    string RegisterName,
    PeriodRule PeriodRule,
    bool EnforcesDateOrder,
    int MaxLength,
    long ArchivedNumberCount = 0
) : IStateRecord
{
    /// <remarks>The row does not store an owner. <see cref="Register"/> charges the owner of the sequence.</remarks>
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Register);
        writer.WriteString(RegisterName);
        writer.WriteByte((byte)PeriodRule.Kind);
        writer.WriteVarUInt64((ulong)PeriodRule.YearStartMonthDay);
        writer.WriteBool(EnforcesDateOrder);
        writer.WriteVarUInt64((ulong)MaxLength);
        writer.WriteVarUInt64((ulong)ArchivedNumberCount);
    }

    public static RegisterRow Read(ref ByteReader reader)
    {
        var row = new RegisterRow(
            reader.ReadString(),
            new PeriodRule((PeriodKind)reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue)),
            reader.ReadBool(),
            reader.ReadBoundedVarInt32(NumberFormat.MaxNumberLength),
            (long)reader.ReadVarUInt64()
        );
        if (row.PeriodRule.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return row;
    }
}

/// <summary>A format that applies from one period until the next format takes effect.</summary>
internal readonly record struct NumberFormatRow(DateOnly EffectiveFromDate, string FormatPattern, ulong OwnerUserId)
    : IStateRecord,
        IComparable<NumberFormatRow>
{
    public Charge Charge =>
        new(QuotaResource.Registers, OwnerUserId, RegisterFootprint.ForNumberFormat(FormatPattern.Length));

    public int CompareTo(NumberFormatRow other) => EffectiveFromDate.CompareTo(other.EffectiveFromDate);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.NumberFormat);
        writer.WriteVarUInt64((ulong)EffectiveFromDate.DayNumber);
        writer.WriteString(FormatPattern);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static NumberFormatRow Read(ref ByteReader reader) =>
        new(ReadDate(ref reader), reader.ReadString(), reader.ReadVarUInt64());

    internal static DateOnly ReadDate(scoped ref ByteReader reader) =>
        DateOnly.FromDayNumber(reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber));
}

/// <summary>A series that a register has used.</summary>
/// <param name="Index">
/// The number by which keys refer to the series. It counts from 1, in the order of first use.
/// </param>
internal readonly record struct SeriesRow(int Index, string Name, ulong OwnerUserId) : IStateRecord
{
    public Charge Charge => new(QuotaResource.Registers, OwnerUserId, RegisterFootprint.ForSeries(Name.Length));

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Series);
        writer.WriteVarUInt64((ulong)Index);
        writer.WriteString(Name);
        writer.WriteVarUInt64(OwnerUserId);
    }
}

/// <summary>
/// Marks the entries of a period as archived, in all series, if they were issued at or before a log position. The
/// record exists until those entries have been purged from memory.
/// </summary>
internal readonly record struct PendingPurgeRow(DateOnly PeriodStartDate, ulong LogPosition)
    : IStateRecord,
        IComparable<PendingPurgeRow>
{
    public Charge Charge => new(QuotaResource.Registers, OwnerUserId: 0, Usage: default);

    public int CompareTo(PendingPurgeRow other) => PeriodStartDate.CompareTo(other.PeriodStartDate);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.PendingPurge);
        writer.WriteVarUInt64((ulong)PeriodStartDate.DayNumber);
        writer.WriteVarUInt64(LogPosition);
    }
}

/// <summary>The snapshot record of a voided number.</summary>
/// <param name="VoidedAtLogPosition">
/// The log position of the command that voided the number. An export from before that position still shows the number
/// as valid. The client must then export the register again before it can remove the number.
/// </param>
/// <param name="IsInReserve">Whether the record counts against <see cref="QuotaResource.VoidReserve"/>.</param>
internal readonly record struct VoidedNumberRow(
    long NumberId,
    ulong VoidedAtLogPosition,
    long VoidedAtMs,
    string Reason,
    ulong OwnerUserId,
    bool IsInReserve
) : IStateRecord, IComparable<VoidedNumberRow>
{
    public Charge Charge =>
        new(
            IsInReserve ? QuotaResource.VoidReserve : QuotaResource.Registers,
            OwnerUserId,
            RegisterFootprint.ForVoidedNumber(Reason.Length)
        );

    public int CompareTo(VoidedNumberRow other) => NumberId.CompareTo(other.NumberId);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.VoidedNumber);
        writer.WriteVarUInt64((ulong)NumberId);
        writer.WriteVarUInt64(VoidedAtLogPosition);
        writer.WriteVarUInt64((ulong)VoidedAtMs);
        writer.WriteString(Reason);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteBool(IsInReserve);
    }

    public static VoidedNumberRow Read(ref ByteReader reader) =>
        new(
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            reader.ReadString(),
            reader.ReadVarUInt64(),
            reader.ReadBool()
        );
}
