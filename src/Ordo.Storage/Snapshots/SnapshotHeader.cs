using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The header of a snapshot file. The rest of the file consists of blocks that each end with a checksum.
/// </summary>
internal readonly record struct SnapshotHeader(StorageIdentity Identity, SnapshotInfo Info)
{
    /// <summary>The size of the header in bytes. The first block starts at this offset.</summary>
    public const int Size = 64;

    /// <summary>
    /// The payload size of a block in bytes. The last block may be shorter. Blocks are small, because a reader must
    /// verify a whole block to read any part of it.
    /// </summary>
    public const int BlockPayloadBytes = 256 * 1024;

    public const int ChecksumBytes = 4;
    public const int BlockWithChecksumBytes = BlockPayloadBytes + ChecksumBytes;

    private const int IdentityOffset = FileFormatHeader.Size;
    private const int ChecksumOffset = IdentityOffset + StorageIdentity.Size;
    private const int LastIncludedIndexOffset = ChecksumOffset + ChecksumBytes;

    public long ExpectedFileLength =>
        Size
        + Info.StateSizeBytes
        + ((Info.StateSizeBytes + BlockPayloadBytes - 1) / BlockPayloadBytes * ChecksumBytes);

    /// <summary>
    /// Computes the seed for a block's checksum. With this seed, a block fails verification if it comes from another
    /// member, snapshot or position in the file.
    /// </summary>
    public static uint ComputeBlockChecksumSeed(StorageIdentity identity, ulong index, ulong term, long block)
    {
        Span<byte> bytes = stackalloc byte[StorageIdentity.Size];
        identity.Write(bytes);
        return Crc32C.Compute((ulong)block, Crc32C.Compute(term, Crc32C.Compute(index, Crc32C.Compute(bytes))));
    }

    public static long GetBlockOffset(long block) => Size + (block * BlockWithChecksumBytes);

    public void Write(Span<byte> bytes)
    {
        FileFormatHeader.SnapshotFormat.Write(bytes);
        Identity.Write(bytes[IdentityOffset..]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[LastIncludedIndexOffset..], Info.LastIncludedIndex);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(LastIncludedIndexOffset + 8)..], Info.LastIncludedTerm);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(LastIncludedIndexOffset + 16)..], Info.StateSizeBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumOffset..], ComputeChecksum(bytes));
    }

    /// <summary>Reads a header, and returns false if it is damaged.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, string file, out SnapshotHeader header)
    {
        header = default;
        if (
            !FileFormatHeader.SnapshotFormat.MatchesHeader(bytes, file)
            || bytes.Length < Size
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]) != ComputeChecksum(bytes)
        )
        {
            return false;
        }

        var info = new SnapshotInfo(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[LastIncludedIndexOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[(LastIncludedIndexOffset + 8)..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[(LastIncludedIndexOffset + 16)..])
        );
        header = new SnapshotHeader(StorageIdentity.Read(bytes[IdentityOffset..]), info);

        // Raft's indexes and terms are signed.
        return info is { LastIncludedIndex: <= long.MaxValue, LastIncludedTerm: <= long.MaxValue }
            && info.StateSizeBytes is >= 0 and < long.MaxValue / 2
            && info.FileName == file;
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes) =>
        Crc32C.Compute(bytes[LastIncludedIndexOffset..Size], Crc32C.Compute(bytes[..ChecksumOffset]));
}
