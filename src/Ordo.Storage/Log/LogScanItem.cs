namespace Ordo.Storage;

/// <summary>One thing found on a walk through a log, in the order of the walk.</summary>
public abstract record LogScanItem(string FileName, long Offset);

/// <summary>A segment starts.</summary>
public sealed record ScannedSegment(
    string FileName,
    StorageIdentity Identity,
    ulong SegmentGeneration,
    ulong FirstRecordNumber,
    long SegmentSizeBytes
) : LogScanItem(FileName, 0);

/// <summary>A whole record.</summary>
public sealed record ScannedRecord(
    string FileName,
    long Offset,
    ulong SegmentGeneration,
    ulong RecordNumber,
    ulong LastFlushedRecordNumber,
    ReadOnlyMemory<byte> Payload
) : LogScanItem(FileName, Offset);

/// <summary>The log ends here, and the next record will be written here.</summary>
/// <param name="TornTailBytes">
/// How many bytes from here on are not what an unused rest holds. Opening the log zeros them.
/// </param>
/// <param name="HasPartialRecord">
/// Whether a record of this number was begun here and is not whole: a torn tail for certain.
/// </param>
public sealed record LogEndItem(
    string FileName,
    long Offset,
    ulong NextRecordNumber,
    long TornTailBytes,
    bool HasPartialRecord
) : LogScanItem(FileName, Offset);

/// <summary>The walk ends here because it cannot be trusted further.</summary>
public sealed record LogErrorItem(string FileName, long Offset, StorageException Error) : LogScanItem(FileName, Offset);
