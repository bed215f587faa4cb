namespace Ordo.Storage;

/// <content>Opening: read all, cut the torn tail, make sure that what was read is durable.</content>
public sealed partial class WriteAheadLog
{
    private WriteAheadLog(IDisk disk, StorageIdentity identity, WalOptions options, SpareSegmentPool spares)
    {
        _disk = disk;
        _identity = identity;
        _options = options;
        _spareSegments = spares;
    }

    /// <summary>
    /// Opens the log of a directory, or makes one, and hands over number, generation and payload of each record.
    /// </summary>
    /// <remarks>A payload is valid during the call only; empty records are left out. What is handed over is durable
    /// when this returns. Records that were released shortly before a crash may be among them.</remarks>
    /// <exception cref="CorruptLogException">
    /// A flushed record is not there any more. What was handed over is to be forgotten.
    /// </exception>
    public static WriteAheadLog Open(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        Action<ulong, ulong, ReadOnlyMemory<byte>> onRecord
    )
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(onRecord);
        options.Validate();
        var scanner = new LogScanner(disk, identity);
        if (scanner.SegmentHeaderError is { } error)
        {
            throw error;
        }

        ScannedRecord? lastRecord = null;
        LogEndItem? end = null;
        foreach (var item in scanner.Scan())
        {
            if (item is ScannedRecord record)
            {
                lastRecord = record;
                if (!record.Payload.IsEmpty)
                {
                    onRecord(record.RecordNumber, record.SegmentGeneration, record.Payload);
                }
            }

            end = item as LogEndItem;
        }

        var log = new WriteAheadLog(disk, identity, options, new SpareSegmentPool(disk, options.SegmentBytes));
        if (end is null)
        {
            log.StartFirstSegment();
        }
        else
        {
            log.ResumeLastSegment(scanner, lastRecord, end);
        }

        return log;
    }

    private void StartFirstSegment()
    {
        while (_spareSegments.PreallocateNextChunkIfNeeded() is var state && state != SpareSegmentState.Ready)
        {
            if (state == SpareSegmentState.DiskFull)
            {
                throw new DiskFullException(SegmentFileName.ForSegment(1));
            }
        }

        var header = new SegmentHeader(_identity, Generation: 1, FirstRecordNumber: 1, _options.SegmentBytes);
        _activeSegment = new SegmentWriter(_spareSegments.ActivateSpare(header), header, SegmentHeader.Size);
    }

    private void ResumeLastSegment(LogScanner scanner, ScannedRecord? lastRecord, LogEndItem end)
    {
        foreach (var segment in scanner.Segments.SkipLast(1))
        {
            _closedSegments.Enqueue(segment);
        }

        var file = _disk.OpenFile(end.FileName);
        if (lastRecord?.FileName == end.FileName)
        {
            // The process before may have died of a failed flush of this record. Then the system still shows it and
            // will never write it: only a new write makes the flush below mean something. The bytes are the same, so a
            // crash meanwhile does no harm.
            file.Write(lastRecord.Offset, scanner.LastSegmentContent[(int)lastRecord.Offset..(int)end.Offset]);
        }

        ZeroTornTail(file, scanner.LastSegmentContent, end);
        file.Flush();
        _disk.FlushDirectory();
        _activeSegment = new SegmentWriter(file, scanner.Segments[^1].Header, (int)end.Offset);
        LastRecordNumber = FlushedRecordNumber = end.NextRecordNumber - 1;
        _isLastRecordEmpty = lastRecord?.Payload.IsEmpty ?? true;
    }

    /// <summary>
    /// Zeros what is not zero behind the last whole record, so that nothing stale is there when the next one is torn.
    /// </summary>
    private static void ZeroTornTail(IDiskFile file, ReadOnlySpan<byte> segment, LogEndItem end)
    {
        const int ChunkBytes = 64 * 1024;
        var zeros = new byte[ChunkBytes];
        var tail = segment.Slice((int)end.Offset, (int)end.TornTailBytes);
        for (var offset = 0; offset < tail.Length; offset += ChunkBytes)
        {
            var chunk = tail.Slice(offset, Math.Min(ChunkBytes, tail.Length - offset));
            if (chunk.ContainsAnyExcept((byte)0))
            {
                file.Write(end.Offset + offset, zeros.AsSpan(0, chunk.Length));
            }
        }
    }
}
