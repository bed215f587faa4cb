namespace Ordo.Storage;

/// <content>
/// Verifies the log files in the background (scrubbing), to find damage while the member can still repair it from its
/// in-memory state.
/// </content>
public sealed partial class WriteAheadLog
{
    private ulong _corruptSegmentGeneration; // The segment that was most recently marked as corrupt.

    /// <summary>
    /// Whether the active segment is damaged. If so, the next record starts a new segment when a spare is available.
    /// </summary>
    public bool IsActiveSegmentCorrupt => Volatile.Read(ref _corruptSegmentGeneration) == ActiveSegmentGeneration;

    /// <summary>
    /// Verifies all flushed records, one chunk per iteration. It may run concurrently with the writer.
    /// </summary>
    /// <remarks>
    /// A segment can be recycled during the scrub, so the caller must ignore damage in a file that no longer exists.
    /// </remarks>
    /// <exception cref="CorruptLogException">A segment is damaged or unreadable.</exception>
    public IEnumerable<int> Scrub(byte[] buffer)
    {
        foreach (var name in _disk.ListFiles().Where(static name => SegmentFileName.TryParseSegment(name, out _)))
        {
            using var file = _disk.OpenFile(name, FileAccess.Read);
            var header = ReadSegmentHeader(name);
            var verifier = new RecordVerifier(name, header);
            while (
                GetFlushedEndRecordNumber(header) is var end
                && (verifier.IsInsideRecord || verifier.NextRecordNumber < end)
            )
            {
                var offset = verifier.NextReadOffset;
                var count = ReadOrThrowCorrupt(file, name, offset, buffer);
                verifier.Verify(buffer.AsSpan(0, count), end);
                // Make the next scrub read from the disk instead of the page cache.
                file.DropPageCache(offset, verifier.NextReadOffset - offset);
                yield return count;
            }
        }
    }

    /// <summary>Marks a segment as damaged, so that the log stops writing to it and does not recycle it.</summary>
    public void MarkSegmentCorrupt(string file)
    {
        _ = SegmentFileName.TryParseSegment(file, out var generation);
        Volatile.Write(ref _corruptSegmentGeneration, generation);
    }

    /// <summary>Returns the number of a segment's last flushed record, plus 1.</summary>
    private ulong GetFlushedEndRecordNumber(in SegmentHeader segment)
    {
        var flushed = FlushedRecordNumber;
        // Read the flushed record number before the number of the active segment. The writer may switch segments
        // between the two reads. With the opposite order, a record of the new segment could then be attributed to the
        // old segment.
        Interlocked.MemoryBarrier();
        return segment.Generation == ActiveSegmentGeneration
            ? flushed + 1
            : ReadSegmentHeader(SegmentFileName.ForSegment(segment.Generation + 1)).FirstRecordNumber;
    }

    private SegmentHeader ReadSegmentHeader(string name)
    {
        var bytes = new byte[SegmentHeader.Size];
        using var file = _disk.OpenFile(name, FileAccess.Read);
        return
            ReadOrThrowCorrupt(file, name, 0, bytes) == bytes.Length
            && SegmentHeader.TryRead(bytes, name, out var header)
            ? header
            : throw new CorruptLogException(name, 0, "the segment header is invalid");
    }

    private static int ReadOrThrowCorrupt(IDiskFile file, string name, long offset, byte[] buffer)
    {
        try
        {
            return file.Read(offset, buffer);
        }
        catch (IOException failure)
        {
            throw new CorruptLogException(name, offset, $"it cannot be read ({failure.Message})");
        }
    }
}
