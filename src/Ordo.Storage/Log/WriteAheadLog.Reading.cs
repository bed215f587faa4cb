namespace Ordo.Storage;

/// <content>
/// Reads the log while it is being written. This includes verifying the files in the background (scrubbing), to find
/// damage while the member can still repair it from its in-memory state.
/// </content>
public sealed partial class WriteAheadLog
{
    private ulong _corruptSegmentNumber; // The segment that was most recently marked as corrupt.

    /// <summary>
    /// Whether the segment that the log is writing to is damaged. If so, the next write switches to a new segment,
    /// provided that a preallocated file is available.
    /// </summary>
    public bool IsActiveSegmentCorrupt => Volatile.Read(ref _corruptSegmentNumber) == ActiveSegmentNumber;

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

    /// <summary>
    /// Returns the nonempty payloads of adjacent records in one segment. It may run concurrently with the writer.
    /// </summary>
    /// <exception cref="CorruptLogException">The segment is damaged, or has been released.</exception>
    public List<ReadOnlyMemory<byte>> ReadPayloads(WalPosition first, int endOffset)
    {
        var name = SegmentFileName.ForSegment(first.SegmentNumber);
        var bytes = new byte[endOffset - first.Offset];
        uint seed;
        try
        {
            seed = (ReadSegmentHeader(name) with { SegmentNumber = first.SegmentNumber }).RecordChecksumSeed;
            using var file = _disk.OpenFile(name, FileAccess.Read);
            ReadOrThrowCorrupt(file, name, first.Offset, bytes);
        }
        catch (FileNotFoundException)
        {
            throw new CorruptLogException(name, 0, "the file is missing");
        }

        List<ReadOnlyMemory<byte>> payloads = [];
        for (var rest = bytes.AsMemory(); !rest.IsEmpty; )
        {
            var offset = endOffset - rest.Length;
            if (
                !RecordHeader.TryRead(rest.Span, offset, rest.Length, seed, out var header)
                || !header.IsPayloadValid(rest.Span, 0)
            )
            {
                throw new CorruptLogException(name, offset, "a record does not match its checksum");
            }

            payloads.Add(rest.Slice(RecordHeader.Size, header.PayloadLength));
            rest = rest[header.TotalRecordLength..];
        }

        return payloads.FindAll(payload => !payload.IsEmpty);
    }

    /// <summary>Marks a segment as damaged, so that the log stops writing to it and does not recycle it.</summary>
    public void MarkSegmentCorrupt(string file)
    {
        _ = SegmentFileName.TryParseSegment(file, out var segmentNumber);
        Volatile.Write(ref _corruptSegmentNumber, segmentNumber);
    }

    /// <summary>
    /// Returns the record number that follows a segment's last flushed record. For example, returns 8 if record 7 was
    /// flushed last.
    /// </summary>
    private ulong GetFlushedEndRecordNumber(in SegmentHeader segment)
    {
        var flushed = FlushedRecordNumber;
        // Read FlushedRecordNumber before ActiveSegmentNumber, because the writer may switch segments between the
        // two reads. With the opposite order, the scrub could look for a new segment's record in the old segment.
        Interlocked.MemoryBarrier();
        return segment.SegmentNumber == ActiveSegmentNumber
            ? flushed + 1
            : ReadSegmentHeader(SegmentFileName.ForSegment(segment.SegmentNumber + 1)).FirstRecordNumber;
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
