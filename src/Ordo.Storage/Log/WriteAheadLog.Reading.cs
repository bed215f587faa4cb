namespace Ordo.Storage;

/// <content>Reading again what was written, so that damage is found while the memory of the member still makes up for
/// it.</content>
public sealed partial class WriteAheadLog
{
    private ulong _damaged; // The generation of the segment that was found so last.

    /// <summary>
    /// Whether the segment that is written to is damaged. The next record begins another one, if one is ready.
    /// </summary>
    public bool IsDamaged => Volatile.Read(ref _damaged) == Generation;

    /// <summary>
    /// Reads everything that is flushed again, a piece with each step. It may run beside the one thread that writes.
    /// </summary>
    /// <remarks>A segment may be released and used again meanwhile: damage in a file that is gone is none.</remarks>
    /// <exception cref="LogDamagedException">It is not as it was written, or cannot be read.</exception>
    public IEnumerable<int> ReadAgain(byte[] piece)
    {
        foreach (var name in _disk.List().Where(static name => SegmentName.IsSegment(name, out _)))
        {
            using var file = _disk.Open(name, FileAccess.Read);
            var header = ReadHeader(name);
            var check = new RecordCheck(name, header);
            while (EndOf(header) is var end && (check.IsWithin || check.Next < end))
            {
                var offset = check.Offset;
                var count = Read(file, name, offset, piece);
                check.Take(piece.AsSpan(0, count), end);
                file.Forget(offset, check.Offset - offset); // So that the next look is at the disk, and not at the system's memory.
                yield return count;
            }
        }
    }

    /// <summary>Notes that a segment is damaged: it is left as soon as that can be, and never used again.</summary>
    public void Distrust(string file)
    {
        SegmentName.IsSegment(file, out var generation);
        Volatile.Write(ref _damaged, generation);
    }

    /// <summary>The first record that is not in a segment, or is not flushed yet.</summary>
    private ulong EndOf(in SegmentHeader segment)
    {
        var flushed = FlushedRecord;
        Interlocked.MemoryBarrier(); // What is flushed later may be in the next segment.
        return segment.Generation == Generation
            ? flushed + 1
            : ReadHeader(SegmentName.OfSegment(segment.Generation + 1)).FirstRecord;
    }

    private SegmentHeader ReadHeader(string name)
    {
        var bytes = new byte[SegmentHeader.Size];
        using var file = _disk.Open(name, FileAccess.Read);
        return Read(file, name, 0, bytes) == bytes.Length && SegmentHeader.TryRead(bytes, name, out var header)
            ? header
            : throw new LogDamagedException(name, 0, "its header is not that of this segment");
    }

    private static int Read(IDiskFile file, string name, long offset, byte[] piece)
    {
        try
        {
            return file.Read(offset, piece);
        }
        catch (IOException failure)
        {
            throw new LogDamagedException(name, offset, $"it cannot be read ({failure.Message})");
        }
    }
}
