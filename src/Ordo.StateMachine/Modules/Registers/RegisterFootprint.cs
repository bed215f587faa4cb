using System;

namespace Ordo.StateMachine;

/// <summary>Estimates how much memory the records of registers use. See <see cref="MemoryFootprint"/>.</summary>
internal static class RegisterFootprint
{
    /// <summary>The entry's slot in its block's table of offsets, and its share of the unused space.</summary>
    private const int EntryOverheadBytes = 6;

    /// <summary>A key's share of the register's <see cref="KeyIndex{TLocation}"/>.</summary>
    private const int IndexBytesPerKey = 20;

    /// <summary>A register without periods. This includes the queues for the keys of its archived entries.</summary>
    public static QuotaUsage PerRegister =>
        new QuotaUsage(0, 768).Plus(MemoryFootprint.ForKeyQueues(IdempotencyRecord.ArchivedQueueCount));

    /// <summary>A period that has entries, without those entries.</summary>
    public static QuotaUsage PerActivePeriod => new(0, 720);

    /// <summary>An upper bound for a period without entries and without a series.</summary>
    public static QuotaUsage PerNewCompactPeriod => ForCompactPeriod(PeriodRow.MaxFixedLength);

    /// <remarks>The numbers in a range do not count toward the limit of retained numbers.</remarks>
    public static QuotaUsage PerRange => new(0, 160);

    public static QuotaUsage ForNumberFormat(int formatLength) => new(0, 512 + (8 * formatLength));

    public static QuotaUsage ForSeries(int seriesLength) => new(0, 52 + (2 * seriesLength));

    /// <summary>A period without entries. It is one byte array in a <see cref="SortedRecords"/>.</summary>
    public static QuotaUsage ForCompactPeriod(int recordLength) => new(0, 36 + ((recordLength + 7) / 8 * 8));

    /// <summary>
    /// One register entry. An indexed entry costs at least as much as the key record that may replace it, so archiving
    /// never needs additional memory.
    /// </summary>
    public static QuotaUsage ForEntry(int recordLength, bool isIndexed)
    {
        var bytes = recordLength + EntryOverheadBytes;
        var keyRecordBytes = MemoryFootprint.ForIdempotencyKeys(1).MemoryBytes;
        return new(1, isIndexed ? Math.Max(bytes + IndexBytesPerKey, keyRecordBytes) : bytes);
    }

    public static QuotaUsage ForVoidedNumber(int reasonLength) => new(0, 120 + (2 * reasonLength));
}
