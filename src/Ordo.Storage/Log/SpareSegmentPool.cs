namespace Ordo.Storage;

/// <summary>A pool of preallocated files for future log segments.</summary>
/// <remarks>
/// New files are filled with zeros, because flushes are faster in space that was already written. Segments that the log
/// no longer needs are reused without erasing. Their old records become invalid, because the record checksum includes
/// the new segment number.
/// </remarks>
internal sealed class SpareSegmentPool : IDisposable
{
    /// <summary>
    /// The number of bytes that one preallocation step writes and flushes. A log record that arrives during a step
    /// waits only about a millisecond.
    /// </summary>
    private const int PreallocationChunkBytes = 1024 * 1024;

    /// <summary>Beyond the first spare, the pool takes at most an eighth as much as is free.</summary>
    private const int FreeBytesPerSpareByte = 8;

    private static readonly byte[] Zeros = new byte[PreallocationChunkBytes];

    private readonly IDisk _disk;
    private readonly int _segmentSizeBytes;
    private readonly Queue<string> _readyFileNames = [];
    private ulong _nextFileNumber;
    private string? _preallocatingFileName;
    private IDiskFile? _preallocatingFile;
    private int _preallocatedBytes;

    /// <summary>
    /// Adds the spare files on disk to the pool. Deletes a file if it has the wrong size or the pool is full.
    /// </summary>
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
    /// Converts a spare file into a segment. The header must be durable before the rename, and the rename must be
    /// durable before the first record is written.
    /// </summary>
    public IDiskFile ActivateSpare(SegmentHeader header)
    {
        var spare = _readyFileNames.Dequeue();
        var file = _disk.OpenFile(spare);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Size];
        header.Write(bytes);
        file.Write(0, bytes);
        file.Flush();
        _disk.RenameFile(spare, SegmentFileName.ForSegment(header.SegmentNumber));
        _disk.FlushDirectory();
        return file;
    }

    /// <summary>
    /// Moves an obsolete log segment into the pool. If the pool is full, or the segment is damaged or has the wrong
    /// size, this method deletes the segment. The change is durable when this method returns.
    /// </summary>
    public void RecycleOrDeleteSegment(string segment, long segmentBytes, bool isIntact)
    {
        var spare = SegmentFileName.ForSpare(_nextFileNumber++);
        if (isIntact && segmentBytes == _segmentSizeBytes && CanAfford(_readyFileNames.Count + 1))
        {
            AbortPreallocation();
            _disk.RenameFile(segment, spare);
            _readyFileNames.Enqueue(spare);
        }
        else if (!_disk.TryDeleteFile(segment))
        {
            _disk.RenameFile(segment, spare); // It must leave the log. The next start deletes or reuses it.
        }

        _disk.FlushDirectory();
    }

    public void DeleteSurplusSpares()
    {
        while (!CanAfford(_readyFileNames.Count))
        {
            _disk.TryDeleteFile(_readyFileNames.Dequeue());
        }
    }

    public void Dispose() => _preallocatingFile?.Dispose();

    private bool CanAfford(int spareCount) =>
        spareCount <= 1
        || (
            spareCount <= WalOptions.MaxSpareSegments
            && (spareCount - 1L) * _segmentSizeBytes <= _disk.FreeBytes / FreeBytesPerSpareByte
        );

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
            _disk.TryDeleteFile(name);
        }
    }

    private void MakeLengthDurable(IDiskFile file)
    {
        // The previous process may have stopped because a flush of this file failed. The kernel then reports the full
        // length but may never persist it. Rewriting the last byte marks the page dirty, so that this flush takes
        // effect.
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
            _disk.TryDeleteFile(name);
        }
    }

    private void ClearPreallocationState()
    {
        _preallocatingFile = null;
        _preallocatingFileName = null;
        _preallocatedBytes = 0;
    }
}

/// <summary>Whether the log can switch to a new segment without waiting.</summary>
public enum SpareSegmentState
{
    /// <summary>A spare segment is available.</summary>
    Ready,

    /// <summary>
    /// A spare segment is partly written. The caller should continue the preallocation when the log is idle.
    /// </summary>
    Preallocating,

    /// <summary>The disk has too little free space for a spare segment.</summary>
    DiskFull,
}
