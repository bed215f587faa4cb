namespace Ordo.Storage;

/// <summary>The segment files that wait for use.</summary>
/// <remarks>A new one is filled with zeros, as a flush into written space is the fast one; a released one is taken as
/// it is, since its old records cannot read as valid in another generation.</remarks>
internal sealed class SpareSegmentPool : IDisposable
{
    /// <summary>
    /// What one step writes and flushes: about a millisecond, so that a record that arrives meanwhile hardly waits.
    /// </summary>
    private const int PreallocationChunkBytes = 1024 * 1024;

    private static readonly byte[] Zeros = new byte[PreallocationChunkBytes];

    private readonly IDisk _disk;
    private readonly int _segmentSizeBytes;
    private readonly Queue<string> _readyFileNames = [];
    private ulong _nextFileNumber;
    private string? _preallocatingFileName;
    private IDiskFile? _preallocatingFile;
    private int _preallocatedBytes;

    /// <summary>Takes over the spares that an earlier process left, and removes what is of no use.</summary>
    public SpareSegmentPool(IDisk disk, int segmentBytes)
    {
        _disk = disk;
        _segmentSizeBytes = segmentBytes;
        foreach (var name in disk.ListFiles())
        {
            if (SegmentFileName.TryParseSpare(name, out var number))
            {
                _nextFileNumber = number + 1;
                ReuseOrDelete(name);
            }
        }
    }

    public bool HasSpare => _readyFileNames.Count > 0;

    public long DiskUsageBytes => ((long)_readyFileNames.Count * _segmentSizeBytes) + _preallocatedBytes;

    /// <summary>Does one step of what is left to do.</summary>
    public SpareSegmentState PreallocateNextChunkIfNeeded()
    {
        if (HasSpare)
        {
            return SpareSegmentState.Ready;
        }

        if (_disk.FreeBytes < _segmentSizeBytes - _preallocatedBytes)
        {
            AbortPreallocation();
            return SpareSegmentState.DiskFull;
        }

        try
        {
            return PreallocateChunk();
        }
        catch (DiskFullException)
        {
            AbortPreallocation();
            return SpareSegmentState.DiskFull;
        }
    }

    /// <summary>
    /// Takes a spare into use: its header is durable before it has its name, and the name before the first record.
    /// </summary>
    public IDiskFile ActivateSpare(SegmentHeader header)
    {
        var spare = _readyFileNames.Dequeue();
        var file = _disk.OpenFile(spare);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Size];
        header.Write(bytes);
        file.Write(0, bytes);
        file.Flush();
        _disk.RenameFile(spare, SegmentFileName.ForSegment(header.Generation));
        _disk.FlushDirectory();
        return file;
    }

    /// <summary>
    /// Takes back a released segment, or deletes it when it is of no use or enough wait already. Durable on return.
    /// </summary>
    public void RecycleOrDeleteSegment(string segment, long segmentBytes, bool isIntact)
    {
        if (isIntact && _readyFileNames.Count < WalOptions.MaxSpareSegments && segmentBytes == _segmentSizeBytes)
        {
            AbortPreallocation();
            var spare = SegmentFileName.ForSpare(_nextFileNumber++);
            _disk.RenameFile(segment, spare);
            _readyFileNames.Enqueue(spare);
        }
        else
        {
            _disk.DeleteFile(segment);
        }

        _disk.FlushDirectory();
    }

    public void Dispose() => _preallocatingFile?.Dispose();

    private void ReuseOrDelete(string name)
    {
        using var file = _disk.OpenFile(name);
        if (file.Length == _segmentSizeBytes && _readyFileNames.Count < WalOptions.MaxSpareSegments)
        {
            MakeLengthDurable(file);
            _readyFileNames.Enqueue(name);
        }
        else
        {
            _disk.DeleteFile(name);
        }
    }

    private void MakeLengthDurable(IDiskFile file)
    {
        // The process before may have died of a failed flush of this very file. Then the system shows its length and
        // may never write it: only a new write at its end, of the byte that is there, makes the flush mean something.
        Span<byte> last = stackalloc byte[1];
        file.Read(_segmentSizeBytes - 1, last);
        file.Write(_segmentSizeBytes - 1, last);
        file.Flush();
    }

    private SpareSegmentState PreallocateChunk()
    {
        _preallocatingFileName ??= SegmentFileName.ForSpare(_nextFileNumber++);
        _preallocatingFile ??= _disk.CreateFile(_preallocatingFileName);
        var count = Math.Min(PreallocationChunkBytes, _segmentSizeBytes - _preallocatedBytes);
        _preallocatingFile.Write(_preallocatedBytes, Zeros.AsSpan(0, count));
        _preallocatingFile.Flush();
        _preallocatedBytes += count;
        if (_preallocatedBytes < _segmentSizeBytes)
        {
            return SpareSegmentState.Preallocating;
        }

        _preallocatingFile.Dispose();
        _readyFileNames.Enqueue(_preallocatingFileName);
        ClearPreallocationState();
        return SpareSegmentState.Ready;
    }

    private void AbortPreallocation()
    {
        if (_preallocatingFileName is { } name)
        {
            _preallocatingFile?.Dispose();
            ClearPreallocationState();
            _disk.DeleteFile(name);
        }
    }

    private void ClearPreallocationState()
    {
        _preallocatingFile = null;
        _preallocatingFileName = null;
        _preallocatedBytes = 0;
    }
}

/// <summary>Whether the log can turn to a new segment without waiting.</summary>
public enum SpareSegmentState
{
    /// <summary>A spare segment waits. Nothing is left to prepare.</summary>
    Ready,

    /// <summary>A spare segment is being filled: call again when there is time.</summary>
    Preallocating,

    /// <summary>There is no room on the disk for a spare segment now.</summary>
    DiskFull,
}
