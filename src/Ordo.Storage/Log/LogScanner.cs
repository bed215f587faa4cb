namespace Ordo.Storage;

/// <summary>
/// Reads a log from start to end, and distinguishes an interrupted last write (a torn tail) from corruption.
/// </summary>
/// <remarks>
/// A record is written only after the previous record has been flushed. A crash can therefore interrupt only the last
/// record. If a valid record or another segment follows an invalid record, the log is corrupt.
/// </remarks>
internal sealed class LogScanner
{
    private readonly IDisk _disk;
    private readonly int _maxPayloadBytes;
    private readonly List<SegmentInfo> _segments = [];
    private byte[] _segmentBuffer = [];

    /// <summary>Reads and checks the headers of all segments.</summary>
    /// <param name="expected">
    /// The cluster and member that all segments must belong to. If null, the identity in the first segment is used.
    /// </param>
    /// <param name="maxPayloadBytes">The limit with which the log was written.</param>
    public LogScanner(IDisk disk, StorageIdentity? expected, int maxPayloadBytes = WalOptions.DefaultMaxPayloadBytes)
    {
        _disk = disk;
        _maxPayloadBytes = maxPayloadBytes;
        SegmentHeaderError = ReadHeaders(expected);
    }

    /// <summary>
    /// The error that stopped the reading of segment headers, or null if all headers are valid. <see cref="Segments"/>
    /// lists only the segments before the error.
    /// </summary>
    public StorageException? SegmentHeaderError { get; }

    /// <summary>The consecutive segments with valid headers, oldest first.</summary>
    public IReadOnlyList<SegmentInfo> Segments => _segments;

    /// <summary>The bytes of the segment that was read last.</summary>
    public ReadOnlySpan<byte> LastSegmentContent =>
        _segmentBuffer.AsSpan(0, (int)_segments[^1].Header.SegmentSizeBytes);

    /// <summary>
    /// Scans all segments with valid headers. Throws <see cref="CorruptLogException"/> at the first damage.
    /// </summary>
    public IEnumerable<LogScanItem> Scan()
    {
        var number = _segments.Count > 0 ? _segments[0].Header.FirstRecordNumber : 1;
        for (var i = 0; i < _segments.Count; i++)
        {
            var (file, header) = _segments[i];
            yield return new ScannedSegment(
                file,
                header.Identity,
                header.SegmentNumber,
                header.FirstRecordNumber,
                header.SegmentSizeBytes
            );
            LoadSegment(_segments[i]);
            var offset = SegmentHeader.Size;
            while (TryReadRecord(header, offset, number, out var record))
            {
                var payload = _segmentBuffer.AsMemory(offset + RecordHeader.Size, record.PayloadLength);
                yield return new ScannedRecord(
                    file,
                    offset,
                    header.SegmentNumber,
                    number,
                    record.LastFlushedRecordNumber,
                    payload
                );
                offset += record.TotalRecordLength;
                number++;
            }

            if (i + 1 < _segments.Count)
            {
                VerifySegmentContinuity(_segments[i], offset, number, _segments[i + 1]);
            }
            else if (SegmentHeaderError is null)
            {
                yield return VerifyTail(_segments[i], offset, number);
            }
        }
    }

    private static void VerifySegmentContinuity(SegmentInfo segment, int offset, ulong number, SegmentInfo next)
    {
        if (number < next.Header.FirstRecordNumber)
        {
            throw new CorruptLogException(
                segment.FileName,
                offset,
                $"record {number} is missing, and '{next.FileName}' starts with record {next.Header.FirstRecordNumber}"
            );
        }

        if (number > next.Header.FirstRecordNumber)
        {
            throw new CorruptLogException(
                next.FileName,
                SegmentHeader.FirstRecordNumberOffset,
                $"the file starts with record {next.Header.FirstRecordNumber} instead of record {number}"
            );
        }
    }

    private LogEndItem VerifyTail(SegmentInfo segment, int offset, ulong number)
    {
        var bytes = LastSegmentContent;
        var seed = segment.Header.RecordChecksumSeed;
        var hasValidHeader = RecordHeader.TryRead(bytes, offset, seed, out var torn) && torn.RecordNumber == number;
        var tornBytes = bytes[offset..].LastIndexOfAnyExcept((byte)0) + 1;
        for (
            var probeOffset = hasValidHeader ? offset + RecordHeader.Alignment : offset;
            probeOffset < offset + tornBytes;
            probeOffset += RecordHeader.Alignment
        )
        {
            if (RecordHeader.TryRead(bytes, probeOffset, seed, out var laterRecord))
            {
                throw new CorruptLogException(
                    segment.FileName,
                    offset,
                    $"record {number} is invalid, but record {laterRecord.RecordNumber} follows at offset {probeOffset}"
                );
            }
        }

        var hasPartialRecord = hasValidHeader || RecordHeader.Resembles(bytes[offset..], number);
        return new LogEndItem(segment.FileName, offset, number, tornBytes, hasPartialRecord)
        {
            IsRecordCorrupt = hasValidHeader && !TornWrite.CanExplain(bytes, offset, torn, _maxPayloadBytes),
        };
    }

    private bool TryReadRecord(SegmentHeader segment, int offset, ulong number, out RecordHeader record)
    {
        var bytes = _segmentBuffer.AsSpan(0, (int)segment.SegmentSizeBytes);
        return RecordHeader.TryRead(bytes, offset, segment.RecordChecksumSeed, out record)
            && record.RecordNumber == number
            && record.IsPayloadValid(bytes, offset);
    }

    private void LoadSegment(SegmentInfo segment)
    {
        var length = (int)segment.Header.SegmentSizeBytes;
        using var file = _disk.OpenFile(segment.FileName, FileAccess.Read);

        // Compare the sizes first, so that the header of a small file cannot cause a huge allocation.
        var actualLength = file.Length;
        if (actualLength == length)
        {
            if (_segmentBuffer.Length < length)
            {
                _segmentBuffer = new byte[length];
            }

            actualLength = file.Read(0, _segmentBuffer.AsSpan(0, length));
        }

        if (actualLength != length)
        {
            throw new CorruptLogException(
                segment.FileName,
                Math.Min(actualLength, length),
                $"the file has {actualLength} bytes instead of {length}"
            );
        }
    }

    private StorageException? ReadHeaders(StorageIdentity? expected)
    {
        foreach (var file in _disk.ListFiles())
        {
            if (
                SegmentFileName.TryParseSegment(file, out var segmentNumber)
                && ReadHeader(file, segmentNumber, ref expected) is { } error
            )
            {
                return error;
            }
        }

        return null;
    }

    private StorageException? ReadHeader(string file, ulong segmentNumber, ref StorageIdentity? expected)
    {
        var bytes = new byte[SegmentHeader.Size];
        using (var handle = _disk.OpenFile(file, FileAccess.Read))
        {
            bytes = bytes[..handle.Read(0, bytes)];
        }

        SegmentHeader header;
        try
        {
            if (!SegmentHeader.TryRead(bytes, file, out header) || header.SegmentNumber != segmentNumber)
            {
                return new CorruptLogException(file, 0, "the segment header is invalid");
            }
        }
        catch (StorageException exception) when (exception is FormatTooNewException or FormatTooOldException)
        {
            return exception;
        }

        if (header.Identity != (expected ??= header.Identity))
        {
            return new IdentityMismatchException(file, header.Identity, expected.Value);
        }

        if (_segments.Count > 0 && segmentNumber != _segments[^1].Header.SegmentNumber + 1)
        {
            return new CorruptLogException(
                file,
                0,
                $"the segment before it, '{SegmentFileName.ForSegment(segmentNumber - 1)}', is missing"
            );
        }

        _segments.Add(new SegmentInfo(file, header));
        return null;
    }

    internal readonly record struct SegmentInfo(string FileName, SegmentHeader Header);
}
