using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>The head of a snapshot file. Blocks of state follow, each with its checksum behind it.</summary>
internal readonly record struct SnapshotHeader(StorageIdentity Identity, SnapshotInfo Info)
{
    /// <summary>The encoded length, and the offset of the first block.</summary>
    public const int Size = 64;

    /// <summary>
    /// The state bytes in each block but the last: one read, and little to check again when a part is sent.
    /// </summary>
    public const int BlockBytes = 256 * 1024;

    public const int ChecksumBytes = 4;
    public const int BlockWithChecksumBytes = BlockBytes + ChecksumBytes;

    private const int IdentityOffset = FilePrefix.Size;
    private const int ChecksumOffset = IdentityOffset + StorageIdentity.Size;
    private const int IndexOffset = ChecksumOffset + ChecksumBytes;

    public long FileBytes => Size + Info.StateBytes + ((Info.StateBytes + BlockBytes - 1) / BlockBytes * ChecksumBytes);

    /// <summary>
    /// What the checksum of a block starts from: to whom it belongs, which snapshot, and the number of the block.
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
        FilePrefix.SnapshotFilePrefix.Write(bytes);
        Identity.Write(bytes[IdentityOffset..]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[IndexOffset..], Info.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(IndexOffset + 8)..], Info.Term);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(IndexOffset + 16)..], Info.StateBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumOffset..], ComputeChecksum(bytes));
    }

    /// <summary>Reads a header; false means damage.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, string file, out SnapshotHeader header)
    {
        header = default;
        if (
            !FilePrefix.SnapshotFilePrefix.IsValid(bytes, file)
            || bytes.Length < Size
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]) != ComputeChecksum(bytes)
        )
        {
            return false;
        }

        var info = new SnapshotInfo(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[IndexOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[(IndexOffset + 8)..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[(IndexOffset + 16)..])
        );
        header = new SnapshotHeader(StorageIdentity.Read(bytes[IdentityOffset..]), info);
        return info.StateBytes is >= 0 and < long.MaxValue / 2 && info.FileName == file;
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes) =>
        Crc32C.Compute(bytes[IndexOffset..Size], Crc32C.Compute(bytes[..ChecksumOffset]));
}
