namespace Ordo.Storage;

/// <summary>One thing found on a walk through a log, in the order of the walk.</summary>
public abstract record LogItem(string File, long Offset);

/// <summary>A segment starts.</summary>
public sealed record SegmentItem(
    string File,
    LogIdentity Identity,
    ulong Generation,
    ulong FirstRecord,
    long SegmentBytes
) : LogItem(File, 0);

/// <summary>A whole record.</summary>
public sealed record RecordItem(
    string File,
    long Offset,
    ulong Generation,
    ulong Number,
    ulong Mark,
    ReadOnlyMemory<byte> Payload
) : LogItem(File, Offset);

/// <summary>The log ends here, and the next record will be written here.</summary>
/// <param name="TornBytes">
/// How many bytes from here on are not what an unused rest holds. Opening the log zeros them.
/// </param>
/// <param name="LastRecordWasBegun">
/// Whether a record of this number was begun here and is not whole: a torn tail for certain.
/// </param>
public sealed record LogEndItem(string File, long Offset, ulong NextRecord, long TornBytes, bool LastRecordWasBegun)
    : LogItem(File, Offset);

/// <summary>The walk ends here because it cannot be trusted further.</summary>
public sealed record LogProblemItem(string File, long Offset, StorageException Problem) : LogItem(File, Offset);
