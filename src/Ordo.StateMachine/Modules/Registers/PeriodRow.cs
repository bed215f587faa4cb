using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The counter of one series in one period.</summary>
/// <remarks>
/// In a register with series, the row without a series issues no numbers. It stores what applies to all series of its
/// period: a custom start ID, and whether the period is closed.
/// </remarks>
/// <param name="OwnerUserId">The user whose quota the period counts against, or 0.</param>
internal readonly record struct PeriodRow(PeriodKey Key, long StartId, ulong OwnerUserId)
{
    /// <summary>An upper bound for the length of a record, without its series.</summary>
    public const int MaxFixedLength = 96;

    /// <summary>The last issued ID, or the start minus 1 if the period is unused.</summary>
    public long LastIssuedId { get; init; } = StartId - 1;

    /// <summary>
    /// The latest document date among the period's numbers. If the register enforces date order, the next number cannot
    /// get an earlier date, and a void resets this value to the date of the last valid number.
    /// </summary>
    public DateOnly LastDocumentDate { get; init; }

    /// <summary>The document date of the last number, even if that number is void.</summary>
    public DateOnly LastNumberDate { get; init; }

    public DateOnly FirstNumberDate { get; init; }

    public long VoidedCount { get; init; }

    /// <summary>How many numbers are <see cref="RegisterEntryKind.Skipped"/> and not void.</summary>
    public long SkippedCount { get; init; }

    /// <summary>How many numbers are <see cref="RegisterEntryKind.Restored"/> and not void.</summary>
    public long RestoredCount { get; init; }

    /// <summary>
    /// The cluster time at which the retention of all keys of the counter has ended. While a period is closed, its row
    /// without a series has the latest time of all its series.
    /// </summary>
    public long KeyRetentionEndsAtMs { get; init; }

    /// <summary>When the period was closed, in Unix milliseconds (wall clock), or 0 if the period is open.</summary>
    public long ClosedAtMs { get; init; }

    public DateOnly PeriodStartDate => Key.StartDate;

    public string Series => Key.Series;

    public bool HasIssuedNumbers => LastIssuedId >= StartId;

    /// <summary>How many numbers were issued and are not void.</summary>
    public long IssuedCount => LastIssuedId - StartId + 1 - VoidedCount - SkippedCount - RestoredCount;

    public bool HasIssued(long id) => id >= StartId && id <= LastIssuedId;

    /// <summary>Changes the count of a kind. Issued numbers have no count of their own, as they are the rest.</summary>
    public PeriodRow AddToCount(RegisterEntryKind kind, long change) =>
        kind switch
        {
            RegisterEntryKind.Skipped => this with { SkippedCount = SkippedCount + change },
            RegisterEntryKind.Restored => this with { RestoredCount = RestoredCount + change },
            RegisterEntryKind.Void => this with { VoidedCount = VoidedCount + change },
            _ => this,
        };

    /// <remarks>Most fields are differences, which are small. A register can have millions of these records.</remarks>
    public void WriteTo(ByteWriter writer)
    {
        Key.Encode(SortedRecords.WriteHeader(writer, (byte)RegisterRecordKind.RegisterPeriod, Key.EncodedLength));
        writer.WriteVarUInt64((ulong)StartId);
        writer.WriteVarUInt64((ulong)(LastIssuedId + 1 - StartId));
        writer.WriteVarUInt64((ulong)VoidedCount);
        writer.WriteVarUInt64((ulong)SkippedCount);
        writer.WriteVarUInt64((ulong)RestoredCount);
        WriteDate(writer, FirstNumberDate);
        WriteDate(writer, LastDocumentDate);
        WriteDate(writer, LastNumberDate);
        writer.WriteVarUInt64((ulong)KeyRetentionEndsAtMs);
        writer.WriteVarUInt64((ulong)ClosedAtMs);
        writer.WriteVarUInt64(OwnerUserId);
    }

    /// <summary>Reads a record that is already part of the state.</summary>
    public static PeriodRow Decode(byte[] record)
    {
        var reader = new ByteReader(record.AsSpan(1));
        return Read(ref reader);
    }

    public static PeriodRow Read(ref ByteReader reader)
    {
        var key = PeriodKey.Decode(SortedRecords.ReadKey(ref reader));
        if (key is null)
        {
            reader.MarkFailed();
            return default;
        }

        var startId = reader.ReadBoundedVarInt64(long.MaxValue);
        var count = reader.ReadBoundedVarInt64(long.MaxValue - startId);
        return new PeriodRow
        {
            Key = key.Value,
            StartId = startId,
            LastIssuedId = startId + count - 1,
            VoidedCount = reader.ReadBoundedVarInt64(count),
            SkippedCount = reader.ReadBoundedVarInt64(count),
            RestoredCount = reader.ReadBoundedVarInt64(count),
            FirstNumberDate = ReadDate(key.Value.StartDate, ref reader),
            LastDocumentDate = ReadDate(key.Value.StartDate, ref reader),
            LastNumberDate = ReadDate(key.Value.StartDate, ref reader),
            KeyRetentionEndsAtMs = reader.ReadBoundedVarInt64(
                CommandCodec.MaxUnixTimeMs + IdempotencyKeyRules.MaxRetentionMs
            ),
            ClosedAtMs = reader.ReadBoundedVarInt64(CommandCodec.MaxUnixTimeMs),
            OwnerUserId = reader.ReadVarUInt64(),
        };
    }

    private void WriteDate(ByteWriter writer, DateOnly date) =>
        writer.WriteVarUInt64(date == default ? 0 : (ulong)(date.DayNumber - PeriodStartDate.DayNumber + 1));

    private static DateOnly ReadDate(DateOnly periodStart, ref ByteReader reader)
    {
        var dayInPeriod = reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber - periodStart.DayNumber);
        return dayInPeriod == 0 ? default : periodStart.AddDays(dayInPeriod - 1);
    }
}
