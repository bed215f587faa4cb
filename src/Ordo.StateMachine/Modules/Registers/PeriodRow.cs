using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The counter of one series in one period.</summary>
/// <remarks>
/// In a register with series, the row without a series issues no numbers. It stores what applies to all series of its
/// period: a custom start ID, and whether the period is closed.
/// </remarks>
/// <param name="OwnerUserId">The user whose quota the period counts against, or 0.</param>
internal readonly record struct PeriodRow(PeriodKey Key, long StartId, ulong OwnerUserId) : IStateRecord
{
    /// <summary>An upper bound for the length of a record, without its series.</summary>
    public const int MaxFixedLength = 64;

    /// <summary>
    /// The start with which the period was created. If an <see cref="AdvanceSequenceCommand"/> has moved
    /// <see cref="StartId"/>, the numbers in between were issued elsewhere.
    /// </summary>
    public long DeclaredStartId { get; init; } = StartId;

    /// <summary>
    /// The lowest ID whose entry is still in memory. That entry may be archived and waiting to be purged.
    /// </summary>
    public long FirstStoredId { get; init; } = StartId;

    /// <summary>The last issued ID, or the start minus 1 if the period is unused.</summary>
    public long LastIssuedId { get; init; } = StartId - 1;

    /// <summary>
    /// The latest document date among the period's numbers. Voiding a number resets this value to the date of the last
    /// non-void number. If the register enforces date order, the next number cannot get an earlier date.
    /// </summary>
    public DateOnly LastDocumentDate { get; init; }

    /// <summary>When the period was closed, in Unix milliseconds (wall clock), or 0 if the period is open.</summary>
    public long ClosedAtMs { get; init; }

    public DateOnly PeriodStartDate => Key.StartDate;

    public string Series => Key.Series;

    public bool HasIssuedNumbers => LastIssuedId >= StartId;

    public bool HasStoredEntries => LastIssuedId >= FirstStoredId;

    /// <remarks>This is the charge of an active period. See <see cref="PeriodTable"/>.</remarks>
    public Charge Charge => new(QuotaResource.Registers, OwnerUserId, RegisterFootprint.PerActivePeriod);

    /// <remarks>
    /// Most fields are differences, which are small. A register keeps this record for as long as it exists.
    /// </remarks>
    public void WriteTo(ByteWriter writer)
    {
        Key.Encode(SortedRecords.WriteHeader(writer, (byte)RegisterRecordKind.RegisterPeriod, Key.EncodedLength));
        writer.WriteVarUInt64((ulong)DeclaredStartId);
        writer.WriteVarUInt64((ulong)(StartId - DeclaredStartId));
        writer.WriteVarUInt64((ulong)(FirstStoredId - StartId));
        writer.WriteVarUInt64((ulong)(LastIssuedId + 1 - FirstStoredId));
        writer.WriteVarUInt64(
            LastDocumentDate == default ? 0 : (ulong)(LastDocumentDate.DayNumber - PeriodStartDate.DayNumber + 1)
        );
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
        var declaredStartId = ReadIdAfter(0, ref reader);
        var startId = ReadIdAfter(declaredStartId, ref reader);
        var firstStoredId = ReadIdAfter(startId, ref reader);
        var nextId = ReadIdAfter(firstStoredId, ref reader);
        var startDate = key.GetValueOrDefault().StartDate;
        var dayInPeriod = reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber - startDate.DayNumber);
        var closedAtMs = reader.ReadVarUInt64();
        if (key is null || closedAtMs > CommandCodec.MaxUnixTimeMs)
        {
            reader.MarkFailed();
        }

        return new PeriodRow(key.GetValueOrDefault(), startId, reader.ReadVarUInt64())
        {
            DeclaredStartId = declaredStartId,
            FirstStoredId = firstStoredId,
            LastIssuedId = nextId - 1,
            LastDocumentDate = dayInPeriod == 0 ? default : startDate.AddDays(dayInPeriod - 1),
            ClosedAtMs = (long)closedAtMs,
        };
    }

    private static long ReadIdAfter(long previous, ref ByteReader reader)
    {
        var difference = reader.ReadVarUInt64();
        if (difference > (ulong)(long.MaxValue - previous))
        {
            reader.MarkFailed();
            return previous;
        }

        return previous + (long)difference;
    }
}
