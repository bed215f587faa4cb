namespace Ordo.Storage;

/// <content>Reading again what was written, so that damage is found while the memory of the member still makes up for
/// it.</content>
public sealed partial class WriteAheadLog
{
    private ulong _corruptSegmentGeneration; // The generation of the segment that was found so last.

    /// <summary>
    /// Whether the segment that is written to is damaged. The next record begins another one, if one is ready.
    /// </summary>
    public bool IsActiveSegmentCorrupt => Volatile.Read(ref _corruptSegmentGeneration) == ActiveSegmentGeneration;

    /// <summary>
    /// Reads everything that is flushed again, a piece with each step. It may run beside the one thread that writes.
    /// </summary>
    /// <remarks>A segment may be released and used again meanwhile: damage in a file that is gone is none.</remarks>
    /// <exception cref="CorruptLogException">It is not as it was written, or cannot be read.</exception>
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
                file.DropPageCache(offset, verifier.NextReadOffset - offset); // So that the next look is at the disk, and not at the system's memory.
                yield return count;
            }
        }
    }

    /// <summary>Notes that a segment is damaged: it is left as soon as that can be, and never used again.</summary>
    public void MarkSegmentCorrupt(string file)
    {
        _ = SegmentFileName.TryParseSegment(file, out var generation);
        Volatile.Write(ref _corruptSegmentGeneration, generation);
    }

    /// <summary>The first record that is not in a segment, or is not flushed yet.</summary>
    private ulong GetFlushedEndRecordNumber(in SegmentHeader segment)
    {
        var flushed = FlushedRecordNumber;
        Interlocked.MemoryBarrier(); // What is flushed later may be in the next segment.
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
            : throw new CorruptLogException(name, 0, "its header is not that of this segment");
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
