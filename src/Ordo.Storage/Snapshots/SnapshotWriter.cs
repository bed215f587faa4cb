using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>Writes a snapshot, which becomes visible on <see cref="Commit"/>. This class is not thread-safe.</summary>
/// <remarks>
/// A failure or disposal before the commit deletes the temporary file and keeps the previous snapshot.
/// </remarks>
public sealed class SnapshotWriter : IDisposable
{
    /// <summary>
    /// Limits each snapshot flush to 1 MiB. A larger flush would delay the log flushes that client requests wait for.
    /// </summary>
    private const int BlocksPerFlush = 4;

    private readonly SnapshotStore _store;
    private readonly IDisk _disk;
    private readonly StorageIdentity _identity;
    private readonly string _temporaryFileName;
    private readonly IDiskFile _file;
    private byte[] _blockBuffer = [];
    private long _blocksWritten;
    private int _bufferedBytes;
    private bool _isClosed;

    internal SnapshotWriter(SnapshotStore store, IDisk disk, StorageIdentity identity, ulong index, ulong term)
    {
        _store = store;
        _disk = disk;
        _identity = identity;
        LastIncludedIndex = index;
        LastIncludedTerm = term;
        _temporaryFileName = TemporaryFileName.GetName(SnapshotInfo.GetFileName(index, term));
        disk.DeleteFile(_temporaryFileName);
        _file = disk.CreateFile(_temporaryFileName);
    }

    /// <summary>The index of the last log entry that the snapshot includes.</summary>
    public ulong LastIncludedIndex { get; }

    public ulong LastIncludedTerm { get; }

    public long Length => (_blocksWritten * SnapshotHeader.BlockPayloadBytes) + _bufferedBytes;

    /// <summary>Appends bytes to the snapshot. A failure closes the writer.</summary>
    public void Write(ReadOnlySpan<byte> state)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        while (!state.IsEmpty)
        {
            var count = Math.Min(state.Length, SnapshotHeader.BlockPayloadBytes - _bufferedBytes);
            EnsureBufferCapacity(_bufferedBytes + count + SnapshotHeader.ChecksumBytes);
            state[..count].CopyTo(_blockBuffer.AsSpan(_bufferedBytes));
            state = state[count..];
            _bufferedBytes += count;
            if (_bufferedBytes == SnapshotHeader.BlockPayloadBytes)
            {
                WriteBlock();
            }
        }
    }

    /// <summary>Flushes the snapshot, renames it to its final name, and deletes old snapshots.</summary>
    public SnapshotInfo Commit()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_store.Latest?.LastIncludedIndex > LastIncludedIndex)
        {
            throw new InvalidOperationException($"Cannot commit snapshot {LastIncludedIndex}. A newer one exists.");
        }

        var info = new SnapshotInfo(LastIncludedIndex, LastIncludedTerm, Length);
        if (_bufferedBytes > 0)
        {
            WriteBlock();
        }

        try
        {
            Span<byte> header = stackalloc byte[SnapshotHeader.Size];
            new SnapshotHeader(_identity, info).Write(header);
            _file.Write(0, header);
            _file.Flush();
            _file.Dispose();
            _disk.RenameFile(_temporaryFileName, info.FileName);
            _disk.FlushDirectory();
            _isClosed = true;
        }
        catch (IOException)
        {
            Dispose();
            throw;
        }

        _store.OnSnapshotCommitted(info);
        return info;
    }

    /// <summary>Deletes the temporary file, unless the snapshot was committed.</summary>
    public void Dispose()
    {
        if (_isClosed)
        {
            return;
        }

        _isClosed = true;
        _file.Dispose();
        try
        {
            _disk.DeleteFile(_temporaryFileName);
        }
        catch (IOException)
        {
            // Ignore the failed cleanup, so that it does not hide the failure that the caller is reporting. The next
            // startup deletes the temporary file.
        }
    }

    /// <summary>The buffer grows on demand, so that a small snapshot stays off the large object heap.</summary>
    private void EnsureBufferCapacity(int bytes)
    {
        if (_blockBuffer.Length < bytes)
        {
            Array.Resize(ref _blockBuffer, Math.Min(2 * bytes, SnapshotHeader.BlockWithChecksumBytes));
        }
    }

    private void WriteBlock()
    {
        var seed = SnapshotHeader.ComputeBlockChecksumSeed(
            _identity,
            LastIncludedIndex,
            LastIncludedTerm,
            _blocksWritten
        );
        var checksum = Crc32C.Compute(_blockBuffer.AsSpan(0, _bufferedBytes), seed);
        BinaryPrimitives.WriteUInt32LittleEndian(_blockBuffer.AsSpan(_bufferedBytes), checksum);
        try
        {
            _file.Write(
                SnapshotHeader.GetBlockOffset(_blocksWritten),
                _blockBuffer.AsSpan(0, _bufferedBytes + SnapshotHeader.ChecksumBytes)
            );
            if (_blocksWritten % BlocksPerFlush == BlocksPerFlush - 1)
            {
                _file.Flush();
            }
        }
        catch (IOException)
        {
            Dispose();
            throw;
        }

        _blocksWritten++;
        _bufferedBytes = 0;
    }
}
