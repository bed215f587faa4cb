using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The settings of a register.</summary>
/// <param name="EnforcesDateOrder">
/// Whether document dates never decrease within a period. If so, a request with an earlier date gets the date of the
/// previous number.
/// </param>
/// <param name="MaxLength">The maximum length of a formatted number, or 0 for no limit.</param>
internal readonly record struct RegisterRow(
    string RegisterName,
    PeriodRule PeriodRule,
    bool EnforcesDateOrder,
    int MaxLength
) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Register);
        writer.WriteString(RegisterName);
        writer.WriteByte((byte)PeriodRule.Kind);
        writer.WriteVarUInt64((ulong)PeriodRule.YearStartMonthDay);
        writer.WriteBool(EnforcesDateOrder);
        writer.WriteVarUInt64((ulong)MaxLength);
    }

    public static RegisterRow Read(ref ByteReader reader)
    {
        var row = new RegisterRow(
            reader.ReadString(),
            new PeriodRule((PeriodKind)reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue)),
            reader.ReadBool(),
            reader.ReadBoundedVarInt32(NumberFormat.MaxNumberLength)
        );
        if (row.PeriodRule.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return row;
    }
}

/// <summary>A format that applies from one period until the next format takes effect.</summary>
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

/// <summary>The snapshot record of a period.</summary>
/// <param name="FirstRetainedId">The lowest ID that has not been archived.</param>
/// <param name="LastIssuedId">The last issued ID, or the start minus 1 if the period is unused.</param>
/// <param name="LastDocumentDate">
/// The latest document date among the period's numbers. Voiding a number resets this value to the date of the last
/// non-void number. If the register enforces date order, the next number cannot get an earlier date.
/// </param>
/// <param name="ClosedAtMs">
/// When the period was closed, in Unix milliseconds (wall clock), or 0 if the period is open.
/// </param>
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
    /// <summary>The ID of the user whose quota the period counts against, or 0 if the period has no owner.</summary>
    public ulong OwnerUserId { get; init; }

    /// <summary>The series, or an empty string.</summary>
    public string Series { get; init; } = "";

    /// <summary>
    /// The number by which idempotency keys refer to the series, or 0 without a series. A register counts its series
    /// from 1, in the order of their first use.
    /// </summary>
    public int SeriesIndex { get; init; }

    /// <summary>
    /// The start with which the period was created. If an <see cref="AdvanceSequenceCommand"/> has moved
    /// <see cref="StartId"/>, the numbers in between were issued elsewhere.
    /// </summary>
    public long DeclaredStartId { get; init; } = StartId;

    public bool HasIssuedNumbers => LastIssuedId >= StartId;

    public PeriodKey Key => new(PeriodStartDate, Series);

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
        writer.WriteVarUInt64((ulong)DeclaredStartId);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteString(Series);
        writer.WriteVarUInt64((ulong)SeriesIndex);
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
            DeclaredStartId = (long)reader.ReadVarUInt64(),
            OwnerUserId = reader.ReadVarUInt64(),
            Series = SeriesRules.Read(ref reader),
            SeriesIndex = reader.ReadBoundedVarInt32(SeriesRules.MaxSeriesPerRegister),
        };
        if (
            row.DeclaredStartId < 0
            || start < row.DeclaredStartId
            || last < start - 1
            || last == long.MaxValue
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

/// <summary>The snapshot record of a voided number.</summary>
/// <param name="VoidedAtLogPosition">
/// The log position of the command that voided the number. An export from before that position still shows the number
/// as valid. The client must then export the register again before it can remove the number.
/// </param>
internal readonly record struct VoidedNumberRow(
    string RegisterName,
    DateOnly PeriodStartDate,
    long NumberId,
    ulong VoidedAtLogPosition,
    long VoidedAtMs,
    string Reason,
    ulong OwnerUserId,
    string Series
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
        writer.WriteString(Series);
    }

    public static VoidedNumberRow Read(ref ByteReader reader) =>
        new(
            reader.ReadString(),
            NumberFormatRow.ReadDate(ref reader),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            reader.ReadString(),
            reader.ReadVarUInt64(),
            SeriesRules.Read(ref reader)
        );
}

/// <summary>The fields of an issued number or of a range of numbers, read in place from its snapshot record.</summary>
internal readonly ref struct IssuedNumberRow
{
    /// <summary>
    /// The log position of the command that issued the number. Paged reads and archiving use it to exclude numbers that
    /// were issued after the read began.
    /// </summary>
    public ulong IssuedAtLogPosition { get; private init; }

    public DateOnly DocumentDate { get; private init; }

    /// <summary>
    /// When the number was issued, in Unix milliseconds, according to the member that received the request. The value
    /// is 0 for a range.
    /// </summary>
    public long IssuedAtMs { get; private init; }

    /// <summary>
    /// Whether the record stands for the numbers that a counter passed when an operator raised it. Their real document
    /// dates are unknown, and <see cref="DocumentDate"/> is a date that fits the text of the last number.
    /// </summary>
    public bool IsRange { get; private init; }

    /// <summary>How many numbers the record stands for.</summary>
    public int Count { get; private init; }

    /// <summary>The ID of the user whose quota the number counts against, or 0 if the number has no owner.</summary>
    public ulong OwnerUserId { get; private init; }

    /// <summary>The idempotency key of the request that issued the number, or empty if the request had none.</summary>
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

    public static void WriteRange(ByteWriter writer, ulong position, DateOnly date, long count, ulong owner)
    {
        writer.Clear();
        writer.WriteByte((byte)RegisterRecordKind.NumberRange);
        writer.WriteVarUInt64(position);
        writer.WriteVarUInt64((ulong)date.DayNumber);
        writer.WriteVarUInt64((ulong)count);
        writer.WriteVarUInt64(owner);
    }

    public static IssuedNumberRow Read(ReadOnlySpan<byte> record)
    {
        TryRead(record, out var row);
        return row;
    }

    public static bool TryRead(ReadOnlySpan<byte> record, out IssuedNumberRow row)
    {
        var reader = new ByteReader(record[1..]);
        var isRange = record[0] == (byte)RegisterRecordKind.NumberRange;
        row = new IssuedNumberRow
        {
            IsRange = isRange,
            IssuedAtLogPosition = reader.ReadVarUInt64(),
            DocumentDate = NumberFormatRow.ReadDate(ref reader),
            Count = isRange ? reader.ReadBoundedVarInt32(RegisterRules.MaxNumbersPerRange) : 1,
            IssuedAtMs = isRange ? 0 : (long)reader.ReadVarUInt64(),
            OwnerUserId = reader.ReadVarUInt64(),
            IdempotencyKey = isRange ? [] : reader.ReadBytes(reader.RemainingBytes),
        };
        return reader.IsFullyConsumed
            && row.Count > 0
            && row.IssuedAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
            && (row.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(row.IdempotencyKey));
    }
}
