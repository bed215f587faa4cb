namespace Ordo.StateMachine;

/// <summary>Counts the work of applying commands, so that a member can keep its steps short without a clock.</summary>
/// <remarks>
/// One unit is roughly a nanosecond of CPU time. <see cref="RecordTracker"/> counts every change of a record,
/// so a module reports only additional work, such as a search through a table. The count is not part of the replicated
/// state and can differ between members. It must never affect a result.
/// </remarks>
internal sealed class WorkMeter
{
    private const int WorkPerRecord = 256;
    private const int WorkPerScannedItem = 32;
    private const int WorkPerParsedByte = 8;
    private const int WorkPerDiskRead = 20_000;

    public long Total { get; private set; }

    /// <summary>Counts records that were looked up, added or removed.</summary>
    public void CountRecords(long count) => Total += count * WorkPerRecord;

    /// <summary>Counts the items of a collection that were visited or moved.</summary>
    public void CountScan(long itemCount) => Total += itemCount * WorkPerScannedItem;

    /// <summary>Counts bytes that were encoded, decoded or validated.</summary>
    public void CountParsing(long byteCount) => Total += byteCount * WorkPerParsedByte;

    /// <summary>Counts a read of the history that may have reached the disk.</summary>
    public void CountDiskRead() => Total += WorkPerDiskRead;

    /// <summary>Counts bytes that were hashed or copied.</summary>
    public void CountBytes(long count) => Total += count;
}
