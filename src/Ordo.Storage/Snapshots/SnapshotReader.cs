using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Reads a snapshot at any offset, and verifies each block. This class is not thread-safe.</summary>
/// <remarks>The reader remains usable after a newer snapshot replaces its file.</remarks>
public sealed class SnapshotReader : IDisposable
{
    private readonly IDiskFile _file;
    private readonly StorageIdentity _identity;
    private readonly byte[] _blockBuffer;
    private long _loadedBlockIndex = -1;

    internal SnapshotReader(IDiskFile file, StorageIdentity identity, SnapshotInfo info)
    {
        _file = file;
        _identity = identity;
        Info = info;
        var largestBlockBytes = Math.Min(info.StateSizeBytes, SnapshotHeader.BlockPayloadBytes);
        _blockBuffer = new byte[largestBlockBytes + SnapshotHeader.ChecksumBytes];
    }

    public SnapshotInfo Info { get; }

    /// <summary>Reads until the buffer is full or the snapshot ends, and returns the number of bytes read.</summary>
    public int Read(long offset, Span<byte> buffer)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        var total = (int)Math.Clamp(Info.StateSizeBytes - offset, 0, buffer.Length);
        for (var copied = 0; copied < total; )
        {
            var (block, start) = Math.DivRem(offset + copied, SnapshotHeader.BlockPayloadBytes);
            var part = LoadBlock(block)[(int)start..];
            part = part[..Math.Min(part.Length, total - copied)];
            part.CopyTo(buffer[copied..]);
            copied += part.Length;
        }

        return total;
    }

    /// <summary>Evicts the file from the page cache, so that the next read comes from the disk.</summary>
    internal void DropPageCache() => _file.DropPageCache(0, _file.Length);

    public void Dispose() => _file.Dispose();

    private ReadOnlySpan<byte> LoadBlock(long block)
    {
        var length = (int)
            Math.Min(
                SnapshotHeader.BlockPayloadBytes,
                Info.StateSizeBytes - (block * SnapshotHeader.BlockPayloadBytes)
            );
        if (_loadedBlockIndex == block)
        {
            return _blockBuffer.AsSpan(0, length);
        }

        _loadedBlockIndex = -1;
        var stored = _blockBuffer.AsSpan(0, length + SnapshotHeader.ChecksumBytes);
        var offset = SnapshotHeader.GetBlockOffset(block);
        var seed = SnapshotHeader.ComputeBlockChecksumSeed(
            _identity,
            Info.LastIncludedIndex,
            Info.LastIncludedTerm,
            block
        );
        if (
            _file.Read(offset, stored) != stored.Length
            || BinaryPrimitives.ReadUInt32LittleEndian(stored[length..]) != Crc32C.Compute(stored[..length], seed)
        )
        {
            throw new CorruptSnapshotException(Info.FileName, offset, $"block {block} does not match its checksum");
        }

        _loadedBlockIndex = block;
        return _blockBuffer.AsSpan(0, length);
    }
}
