using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The header of a segment file. The log flushes the header before it gives the file a segment name, so every segment
/// has a complete header.
/// </summary>
/// <remarks>
/// All records before <paramref name="FirstRecordNumber"/> were flushed before this header was written. If some of them
/// are missing at the end of the previous segment, that segment is corrupt.
/// </remarks>
/// <param name="SegmentNumber">
/// The segment number. It increases by 1 for each new segment, even if the segment reuses an old file.
/// </param>
internal readonly record struct SegmentHeader(
    StorageIdentity Identity,
    ulong SegmentNumber,
    ulong FirstRecordNumber,
    long SegmentSizeBytes
)
{
    /// <summary>The size of the header in bytes. The first record starts at this offset.</summary>
    public const int Size = 64;

    public const int FirstRecordNumberOffset = 48;

    /// <summary>No log gets near this number, and counting on from it cannot overflow.</summary>
    private const ulong MaxFirstRecordNumber = 1_000_000_000_000_000_000;

    private const int IdentityOffset = FileFormatHeader.Size;
    private const int ChecksumOffset = IdentityOffset + StorageIdentity.Size;
    private const int SegmentNumberOffset = ChecksumOffset + 4;

    /// <summary>
    /// The seed for record header checksums. It is derived from the cluster, member and segment number, so that old
    /// records in a recycled file fail their checksum.
    /// </summary>
    public uint RecordChecksumSeed
    {
        get
        {
            Span<byte> identity = stackalloc byte[StorageIdentity.Size];
            Identity.Write(identity);
            return Crc32C.Compute(SegmentNumber, Crc32C.Compute(identity));
        }
    }

    public void Write(Span<byte> bytes)
    {
        FileFormatHeader.WalSegmentFormat.Write(bytes);
        Identity.Write(bytes[IdentityOffset..]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[SegmentNumberOffset..], SegmentNumber);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[FirstRecordNumberOffset..], FirstRecordNumber);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(FirstRecordNumberOffset + 8)..], SegmentSizeBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumOffset..], ComputeChecksum(bytes));
    }

    /// <summary>Reads a header, and returns false if it is damaged.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, string file, out SegmentHeader header)
    {
        header = default;
        if (
            !FileFormatHeader.WalSegmentFormat.MatchesHeader(bytes, file)
            || bytes.Length < Size
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]) != ComputeChecksum(bytes)
        )
        {
            return false;
        }

        header = new SegmentHeader(
            StorageIdentity.Read(bytes[IdentityOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[SegmentNumberOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[FirstRecordNumberOffset..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[(FirstRecordNumberOffset + 8)..])
        );
        return header.FirstRecordNumber is > 0 and <= MaxFirstRecordNumber
            && header.SegmentSizeBytes is >= Size and <= WalOptions.MaxSegmentBytes;
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes) =>
        Crc32C.Compute(bytes[SegmentNumberOffset..Size], Crc32C.Compute(bytes[..ChecksumOffset]));
}
