using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What holds for a register as long as it lives.</summary>
/// <param name="EnforcesDateOrder">Whether no number is dated before the one that came before it in its period.</param>
internal readonly record struct RegisterRow(string RegisterName, PeriodRule PeriodRule, bool EnforcesDateOrder)
    : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Register);
        writer.WriteString(RegisterName);
        writer.WriteByte((byte)PeriodRule.Kind);
        writer.WriteVarUInt64((ulong)PeriodRule.YearStartMonthDay);
        writer.WriteBool(EnforcesDateOrder);
    }

    public static RegisterRow Read(ref ByteReader reader)
    {
        var row = new RegisterRow(
            reader.ReadString(),
            new PeriodRule((PeriodKind)reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue)),
            reader.ReadBool()
        );
        if (row.PeriodRule.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return row;
    }
}

/// <summary>How numbers are printed from one period on, until the next format's.</summary>
internal readonly record struct NumberFormatRow(
    string RegisterName,
    DateOnly EffectiveFromDate,
    string FormatPattern,
    ulong OwnerUserId
) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.NumberFormat);
        writer.WriteString(RegisterName);
        writer.WriteVarUInt64((ulong)EffectiveFromDate.DayNumber);
        writer.WriteString(FormatPattern);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static NumberFormatRow Read(ref ByteReader reader) =>
        new(reader.ReadString(), ReadDate(ref reader), reader.ReadString(), reader.ReadVarUInt64());

    internal static DateOnly ReadDate(ref ByteReader reader) =>
        DateOnly.FromDayNumber(reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber));
}

/// <summary>One period: where its numbers stand.</summary>
/// <param name="PeriodStartDate">Its first day.</param>
/// <param name="FirstRetainedId">Numbers below this one are archived.</param>
/// <param name="LastIssuedId">The number given last; one below the start when none was.</param>
/// <param name="LastDocumentDate">What that one's document is dated.</param>
/// <param name="ClosedAtMs">The clock of the member that closed it, in unix milliseconds; 0 while it is open.</param>
internal readonly record struct PeriodRow(
    string RegisterName,
    DateOnly PeriodStartDate,
    long StartId,
    long FirstRetainedId,
    long LastIssuedId,
    DateOnly LastDocumentDate,
    long ClosedAtMs
) : IStateRecord
{
    /// <summary>The user whose quota the period counts against, or 0.</summary>
    public ulong OwnerUserId { get; init; }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.RegisterPeriod);
        writer.WriteByte((byte)RegisterName.Length);
        Encoding.ASCII.GetBytes(RegisterName, writer.AppendSpan(RegisterName.Length));
        writer.WriteUInt32((uint)PeriodStartDate.DayNumber);
        writer.WriteUInt64((ulong)StartId);
        writer.WriteUInt64((ulong)FirstRetainedId);
        writer.WriteUInt64((ulong)LastIssuedId);
        writer.WriteUInt32((uint)LastDocumentDate.DayNumber);
        writer.WriteUInt64((ulong)ClosedAtMs);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static PeriodRow Read(ref ByteReader reader)
    {
        var name = Encoding.ASCII.GetString(reader.ReadBytes(reader.ReadByte()));
        var periodStart = ReadDate(ref reader);
        var (start, firstRetainedId, last) = (
            (long)reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            (long)reader.ReadUInt64()
        );
        var row = new PeriodRow(
            name,
            periodStart,
            start,
            firstRetainedId,
            last,
            ReadDate(ref reader),
            (long)reader.ReadUInt64()
        )
        {
            OwnerUserId = reader.ReadVarUInt64(),
        };
        if (
            start < 0
            || last < start - 1
            || firstRetainedId < start
            || firstRetainedId - 1 > last
            || row.ClosedAtMs is < 0 or > CommandCodec.MaxUnixTimeMs
        )
        {
            reader.MarkFailed();
        }

        return row;
    }

    private static DateOnly ReadDate(ref ByteReader reader)
    {
        var day = reader.ReadUInt32();
        if (day > DateOnly.MaxValue.DayNumber)
        {
            reader.MarkFailed();
            return default;
        }

        return DateOnly.FromDayNumber((int)day);
    }
}

/// <summary>A number that never became a document.</summary>
/// <param name="VoidedAtLogPosition">
/// When it was voided in the order: an archive that was written before must not remove it.
/// </param>
internal readonly record struct VoidedNumberRow(
    string RegisterName,
    DateOnly PeriodStartDate,
    long NumberId,
    ulong VoidedAtLogPosition,
    long VoidedAtMs,
    string Reason,
    ulong OwnerUserId
) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.VoidedNumber);
        writer.WriteString(RegisterName);
        writer.WriteVarUInt64((ulong)PeriodStartDate.DayNumber);
        writer.WriteVarUInt64((ulong)NumberId);
        writer.WriteVarUInt64(VoidedAtLogPosition);
        writer.WriteVarUInt64((ulong)VoidedAtMs);
        writer.WriteString(Reason);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static VoidedNumberRow Read(ref ByteReader reader) =>
        new(
            reader.ReadString(),
            NumberFormatRow.ReadDate(ref reader),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            reader.ReadString(),
            reader.ReadVarUInt64()
        );
}

/// <summary>What a number was given for, kept as the very bytes that are hashed and stand in the image.</summary>
internal readonly ref struct IssuedNumberRow
{
    /// <summary>Where in the order it was given.</summary>
    public ulong IssuedAtLogPosition { get; private init; }

    /// <summary>What its document is dated.</summary>
    public DateOnly DocumentDate { get; private init; }

    /// <summary>
    /// The clock of the member that took the request, in unix milliseconds: for people. 0 when it is forgotten.
    /// </summary>
    public long IssuedAtMs { get; private init; }

    /// <summary>
    /// Whether it was given between a backup and its restore: the date only says how it is printed then.
    /// </summary>
    public bool AreDetailsLostInRestore => IssuedAtMs == 0;

    /// <summary>The user whose quota the number counts against, or 0.</summary>
    public ulong OwnerUserId { get; private init; }

    /// <summary>Empty when there was none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; private init; }

    public static void Write(
        ByteWriter writer,
        ulong position,
        DateOnly date,
        long timeMs,
        ulong owner,
        ReadOnlySpan<byte> key
    )
    {
        writer.Clear();
        writer.WriteByte((byte)RegisterRecordKind.IssuedNumber);
        writer.WriteVarUInt64(position);
        writer.WriteVarUInt64((ulong)date.DayNumber);
        writer.WriteVarUInt64((ulong)timeMs);
        writer.WriteVarUInt64(owner);
        writer.WriteBytes(key);
    }

    public static IssuedNumberRow Read(ReadOnlySpan<byte> record)
    {
        TryRead(record, out var row);
        return row;
    }

    public static bool TryRead(ReadOnlySpan<byte> record, out IssuedNumberRow row)
    {
        var reader = new ByteReader(record[1..]);
        row = new IssuedNumberRow
        {
            IssuedAtLogPosition = reader.ReadVarUInt64(),
            DocumentDate = NumberFormatRow.ReadDate(ref reader),
            IssuedAtMs = (long)reader.ReadVarUInt64(),
            OwnerUserId = reader.ReadVarUInt64(),
            IdempotencyKey = reader.ReadBytes(reader.RemainingBytes),
        };
        return !reader.HasFailed
            && row.IssuedAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
            && (row.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(row.IdempotencyKey));
    }
}
