namespace Ordo.Storage;

/// <content>Recovery reads all records, erases an incomplete last write, and makes the result durable.</content>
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
    /// Opens or creates the log, and calls <paramref name="onRecord"/> with each nonempty record.
    /// </summary>
    /// <remarks>
    /// A payload is valid only during the callback. All reported records are durable when this method returns. They may
    /// include old records whose segment was being deleted or recycled at the time of a crash.
    /// </remarks>
    /// <param name="onDiscarding">
    /// Called before an invalid last record is erased. If it throws, the directory remains unchanged.
    /// </param>
    /// <exception cref="CorruptLogException">
    /// A flushed record is missing or damaged. The caller must discard the records that it has received.
    /// </exception>
    public static WriteAheadLog Open(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        Action<ScannedRecord> onRecord,
        Action<LogEndItem>? onDiscarding = null
    )
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(onRecord);
        options.Validate();
        var scanner = new LogScanner(disk, identity, options.MaxPayloadBytes);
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
                    onRecord(record);
                }
            }

            end = item as LogEndItem;
        }

        if (end is { HasPartialRecord: true })
        {
            onDiscarding?.Invoke(end);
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

    /// <summary>Returns the records that <see cref="Open"/> would report, without changing the directory.</summary>
    /// <remarks>A payload is valid only until the next record is read.</remarks>
    /// <exception cref="CorruptLogException">A flushed record is missing or damaged.</exception>
    public static IEnumerable<ScannedRecord> ReadRecords(IDisk disk, StorageIdentity identity)
    {
        var scanner = new LogScanner(disk, identity);
        return scanner.SegmentHeaderError is { } error
            ? throw error
            : scanner.Scan().OfType<ScannedRecord>().Where(record => !record.Payload.IsEmpty);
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

        var header = new SegmentHeader(_identity, SegmentNumber: 1, FirstRecordNumber: 1, _options.SegmentBytes);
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
            // The previous process may have stopped because the flush of this record failed. The record is then
            // readable from the page cache, but the kernel will never persist it. Rewriting it makes the flush below
            // take effect. The bytes are identical, so a crash during the write is harmless.
            file.Write(lastRecord.Offset, scanner.LastSegmentContent[(int)lastRecord.Offset..(int)end.Offset]);
        }

        if (end.HasPartialRecord)
        {
            // Invalidate the header first. If a crash erased only the old records after it, the next recovery would
            // conclude that this record was written over zeros, and could mistake it for a corrupt one.
            file.Write(end.Offset, new byte[RecordHeader.Alignment]);
            file.Flush();
        }

        ZeroTornTail(file, scanner.LastSegmentContent, end);
        file.Flush();
        _disk.FlushDirectory();
        _activeSegment = new SegmentWriter(file, scanner.Segments[^1].Header, (int)end.Offset);
        LastRecordNumber = FlushedRecordNumber = end.NextRecordNumber - 1;
        _isLastRecordEmpty = lastRecord?.Payload.IsEmpty ?? true;
    }

    /// <summary>
    /// Overwrites everything after the last complete record with zeros. Otherwise, leftover bytes could make a later,
    /// partly written record look complete.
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
