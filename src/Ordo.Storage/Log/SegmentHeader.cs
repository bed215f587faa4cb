using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The head of a segment file. It is durable before the file gets its name, so that a file of that name always has one.
/// </summary>
/// <remarks>
/// Every record before <paramref name="FirstRecordNumber"/> was flushed before this was written: none of those may be
/// missing.
/// </remarks>
/// <param name="Generation">
/// The number of this use of a segment file: one more than that of the segment before, never used twice.
/// </param>
internal readonly record struct SegmentHeader(
    StorageIdentity Identity,
    ulong Generation,
    ulong FirstRecordNumber,
    long SegmentSizeBytes
)
{
    /// <summary>The encoded length, and the offset of the first record.</summary>
    public const int Size = 64;

    public const int FirstRecordNumberOffset = 48;

    private const int IdentityOffset = FileFormatHeader.Size;
    private const int ChecksumOffset = IdentityOffset + StorageIdentity.Size;
    private const int GenerationOffset = ChecksumOffset + 4;

    /// <summary>What the checksum of each record of this segment starts from: cluster, member and generation.</summary>
    public uint RecordChecksumSeed
    {
        get
        {
            Span<byte> identity = stackalloc byte[StorageIdentity.Size];
            Identity.Write(identity);
            return Crc32C.Compute(Generation, Crc32C.Compute(identity));
        }
    }

    public void Write(Span<byte> bytes)
    {
        FileFormatHeader.WalSegmentFormat.Write(bytes);
        Identity.Write(bytes[IdentityOffset..]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[GenerationOffset..], Generation);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[FirstRecordNumberOffset..], FirstRecordNumber);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(FirstRecordNumberOffset + 8)..], SegmentSizeBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumOffset..], ComputeChecksum(bytes));
    }

    /// <summary>Reads a header; false means damage.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, string file, out SegmentHeader header)
    {
        header = default;
        if (
            !FileFormatHeader.WalSegmentFormat.MatchesMagicAndVersion(bytes, file)
            || bytes.Length < Size
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]) != ComputeChecksum(bytes)
        )
        {
            return false;
        }

        header = new SegmentHeader(
            StorageIdentity.Read(bytes[IdentityOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[GenerationOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[FirstRecordNumberOffset..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[(FirstRecordNumberOffset + 8)..])
        );
        return header.FirstRecordNumber > 0 && header.SegmentSizeBytes is >= Size and <= WalOptions.MaxSegmentBytes;
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes) =>
        Crc32C.Compute(bytes[GenerationOffset..Size], Crc32C.Compute(bytes[..ChecksumOffset]));
}
