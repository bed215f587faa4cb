using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Stores the records of one node in a write-ahead log. Each batch of records is written atomically.</summary>
/// <remarks>
/// A batch can be larger than a log record, so it is split into chunks. Flags in the first byte of each chunk mark
/// the first and the last chunk.
/// Recovery ignores a batch whose last chunk is missing, which is safe because a node sends its messages only after the
/// whole batch is stored.
/// </remarks>
internal sealed class Journal : IDisposable
{
    private const int MaxChunkBytes = 60 * 1024;

    /// <summary>The log uses small segment files, because one process may host hundreds of nodes.</summary>
    private static readonly WalOptions WriteAheadLogOptions = new()
    {
        SegmentBytes = 256 * 1024,
        MaxPayloadBytes = MaxChunkBytes + 1,
        DiskFullReserveBytes = 0,
    };

    private readonly StorageLock _directoryLock;
    private readonly WriteAheadLog _log;
    private readonly ByteWriter _batchWriter = new();
    private readonly ByteWriter _chunkWriter = new();

    private Journal(StorageLock directoryLock, WriteAheadLog log) => (_directoryLock, _log) = (directoryLock, log);

    [Flags]
    private enum ChunkFlags : byte
    {
        None = 0,
        First = 1,
        Last = 2,
        ReplacesEarlierRecords = 4,
    }

    /// <summary>Opens or creates the journal in a directory, and locks the directory.</summary>
    /// <param name="directory">The node's own directory.</param>
    /// <param name="records">The records that were persisted so far, in order. Empty for a new directory.</param>
    /// <exception cref="CommandException">The directory is in use, damaged or inaccessible.</exception>
    public static Journal Open(string directory, out IReadOnlyList<byte[]> records)
    {
        try
        {
            return Open(PosixDisk.CreateDirectory(directory), out records);
        }
        catch (DirectoryLockedException)
        {
            throw new CommandException(
                $"The data directory {directory} is in use by another process. Stop that process, or use "
                    + "another directory."
            );
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Cannot open the data directory {directory}: {error.Message}");
        }
    }

    internal static Journal Open(IDisk disk, out IReadOnlyList<byte[]> records)
    {
        var directoryLock = StorageLock.Acquire(disk);
        try
        {
            List<byte[]> recovered = [];
            ByteWriter? batch = null;
            var identity = new StorageIdentity(Guid.Empty, new MemberId(1));
            var log = WriteAheadLog.Open(disk, identity, WriteAheadLogOptions, chunk =>
                ReplayChunk(chunk.Payload.Span, ref batch, recovered)
            );
            records = recovered;
            return new Journal(directoryLock, log);
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>Writes a batch and returns once it is durable.</summary>
    /// <param name="records">The records of the batch.</param>
    /// <param name="replacesRecords">Whether all earlier records are discarded.</param>
    /// <exception cref="IOException">The disk is full or has failed. The node must stop.</exception>
    public void WriteBatch(IReadOnlyList<byte[]> records, bool replacesRecords)
    {
        _batchWriter.Clear();
        foreach (var record in records)
        {
            _batchWriter.WriteLengthPrefixedBytes(record);
        }

        var remaining = _batchWriter.WrittenSpan;
        var flags = ChunkFlags.First | (replacesRecords ? ChunkFlags.ReplacesEarlierRecords : ChunkFlags.None);
        var firstSegment = WriteAndFlushChunk(ref remaining, flags).SegmentNumber;
        while (!remaining.IsEmpty)
        {
            WriteAndFlushChunk(ref remaining, flags & ~ChunkFlags.First);
        }

        if (replacesRecords)
        {
            _log.ReleaseSegmentsBefore(firstSegment);
        }
    }

    public void Dispose()
    {
        _log.Dispose();
        _directoryLock.Dispose();
    }

    /// <param name="batch">The chunks of the current batch, or null if its first chunk has not been seen.</param>
    private static void ReplayChunk(ReadOnlySpan<byte> chunk, ref ByteWriter? batch, List<byte[]> records)
    {
        var flags = (ChunkFlags)chunk[0];
        if (flags.HasFlag(ChunkFlags.First))
        {
            batch = new ByteWriter();
        }

        if (batch is null)
        {
            // Skip the chunk, because its batch began in a log segment that has been discarded. Segments are discarded
            // only after a later batch has replaced all earlier records.
            return;
        }

        batch.WriteBytes(chunk[1..]);
        if (!flags.HasFlag(ChunkFlags.Last))
        {
            return;
        }

        if (flags.HasFlag(ChunkFlags.ReplacesEarlierRecords))
        {
            records.Clear();
        }

        var reader = new ByteReader(batch.WrittenSpan);
        while (reader is { RemainingBytes: > 0, HasFailed: false })
        {
            records.Add(reader.ReadLengthPrefixedBytes().ToArray());
        }

        batch = null;
    }

    private WalPosition WriteAndFlushChunk(ref ReadOnlySpan<byte> remaining, ChunkFlags flags)
    {
        var length = Math.Min(remaining.Length, MaxChunkBytes);
        WriteAheadLog.BeginRecord(_chunkWriter);
        _chunkWriter.WriteByte((byte)(length == remaining.Length ? flags | ChunkFlags.Last : flags));
        _chunkWriter.WriteBytes(remaining[..length]);
        remaining = remaining[length..];
        var position = _log.Write(_chunkWriter);
        _log.Flush();
        return position;
    }
}
