using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// A snapshot that is being written, piece by piece and by one thread: nobody sees it before <see cref="Commit"/>.
/// </summary>
/// <remarks>
/// Disposing it earlier, or a failure, leaves the snapshot before it as it was and removes the temporary file.
/// </remarks>
public sealed class SnapshotWriter : IDisposable
{
    /// <summary>
    /// Blocks between two flushes, 1 MiB: behind a larger one the log's would wait, and all callers with it.
    /// </summary>
    private const int BlocksPerFlush = 4;

    private readonly SnapshotStore _store;
    private readonly IDisk _disk;
    private readonly StorageIdentity _identity;
    private readonly string _temporaryFileName;
    private readonly IDiskFile _file;
    private readonly byte[] _blockBuffer = new byte[SnapshotHeader.BlockWithChecksumBytes];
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

    /// <summary>The index of the last log entry whose effect the state holds.</summary>
    public ulong LastIncludedIndex { get; }

    public ulong LastIncludedTerm { get; }

    public long Length => (_blocksWritten * SnapshotHeader.BlockPayloadBytes) + _bufferedBytes;

    /// <summary>Appends a piece of state of any length. After a failure the writer is of no more use.</summary>
    public void Write(ReadOnlySpan<byte> state)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        while (!state.IsEmpty)
        {
            var count = Math.Min(state.Length, SnapshotHeader.BlockPayloadBytes - _bufferedBytes);
            state[..count].CopyTo(_blockBuffer.AsSpan(_bufferedBytes));
            state = state[count..];
            _bufferedBytes += count;
            if (_bufferedBytes == SnapshotHeader.BlockPayloadBytes)
            {
                WriteBlock();
            }
        }
    }

    /// <summary>Makes the snapshot durable under its name, and removes those that are not kept any more.</summary>
    public SnapshotInfo Commit()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_store.Latest?.LastIncludedIndex > LastIncludedIndex)
        {
            throw new InvalidOperationException($"A newer snapshot than that at {LastIncludedIndex} is durable.");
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

    /// <summary>Gives up, unless the snapshot is committed: removes the temporary file.</summary>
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
            // The disk fails altogether. The next start removes the file, and what led here is reported by whoever
            // calls.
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
