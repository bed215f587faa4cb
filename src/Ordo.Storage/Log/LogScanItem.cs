namespace Ordo.Storage;

/// <summary>An item found while scanning a log.</summary>
public abstract record LogScanItem(string FileName, long Offset);

/// <summary>The start of a segment.</summary>
public sealed record ScannedSegment(
    string FileName,
    StorageIdentity Identity,
    ulong SegmentNumber,
    ulong FirstRecordNumber,
    long SegmentSizeBytes
) : LogScanItem(FileName, 0);

/// <summary>A complete, valid record.</summary>
public sealed record ScannedRecord(
    string FileName,
    long Offset,
    ulong SegmentNumber,
    ulong RecordNumber,
    ulong LastFlushedRecordNumber,
    ReadOnlyMemory<byte> Payload
) : LogScanItem(FileName, Offset)
{
    public WalPosition Position =>
        new(RecordNumber, SegmentNumber, (int)Offset, (int)Offset + RecordHeader.GetTotalRecordLength(Payload.Length));
}

/// <summary>The log ends here, and the next record will be written here.</summary>
/// <param name="TornTailBytes">
/// The number of bytes from here through the segment's last nonzero byte. An interrupted write leaves such bytes
/// behind. The member overwrites them with zeros when it opens the log.
/// </param>
/// <param name="HasPartialRecord">
/// Whether the next record can be recognized by its header, but is invalid. Recovery discards it.
/// </param>
public sealed record LogEndItem(
    string FileName,
    long Offset,
    ulong NextRecordNumber,
    long TornTailBytes,
    bool HasPartialRecord
) : LogScanItem(FileName, Offset)
{
    /// <summary>
    /// Whether an interrupted write cannot explain the invalid record, so that it may have been acknowledged.
    /// </summary>
    public bool IsRecordCorrupt { get; init; }
}

/// <summary>An error that ended the scan.</summary>
public sealed record LogErrorItem(string FileName, long Offset, StorageException Error) : LogScanItem(FileName, Offset);
