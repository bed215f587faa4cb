namespace Ordo.Storage;

/// <summary>
/// The sizes of a write-ahead log. The defaults are for production; tests and the simulator use small ones.
/// </summary>
public sealed record WalOptions
{
    /// <summary>
    /// The largest payload by default: room for several of the largest commands (1 MiB), and at least one in a segment.
    /// </summary>
    public const int DefaultMaxPayloadBytes = 8 * 1024 * 1024;

    /// <summary>
    /// The largest segment that is written or read: offsets stay far within an int, and a segment is read as a whole.
    /// </summary>
    public const int MaxSegmentBytes = 1024 * 1024 * 1024;

    /// <summary>
    /// How many released segments are kept for the next use: what a log with large topics has between two snapshots.
    /// </summary>
    /// <remarks>
    /// A log that was never that long keeps no more than it used; a new segment costs a write of its whole size.
    /// </remarks>
    public const int MaxSpareSegments = 32;

    /// <summary>
    /// The size of a segment file in bytes, a multiple of 8; default 16 MiB, sane from 1 MiB to 256 MiB.
    /// </summary>
    public int SegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The largest payload of one record in bytes; a record of that size must fit into a segment.</summary>
    public int MaxPayloadBytes { get; init; } = DefaultMaxPayloadBytes;

    /// <summary>
    /// What <see cref="WriteAheadLog.HasCapacityFor"/> keeps back on a full disk: several hundred records of term and vote.
    /// </summary>
    public int DiskFullReserveBytes { get; init; } = 64 * 1024;

    internal void Validate()
    {
        if (SegmentBytes is < 512 or > MaxSegmentBytes || SegmentBytes % 8 != 0)
        {
            throw new ArgumentException(
                $"{nameof(SegmentBytes)} is {SegmentBytes}: 512 to {MaxSegmentBytes}, a multiple of 8."
            );
        }

        if (MaxPayloadBytes < 1 || MaxPayloadBytes > SegmentBytes - SegmentHeader.Size - RecordHeader.Size)
        {
            throw new ArgumentException(
                $"{nameof(MaxPayloadBytes)} is {MaxPayloadBytes}: a record must fit into {SegmentBytes} bytes."
            );
        }

        if (DiskFullReserveBytes < 0 || DiskFullReserveBytes > SegmentBytes / 2)
        {
            throw new ArgumentException(
                $"{nameof(DiskFullReserveBytes)} is {DiskFullReserveBytes}: at most half of {nameof(SegmentBytes)}."
            );
        }
    }
}
