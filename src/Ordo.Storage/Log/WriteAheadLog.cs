using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// A member's write-ahead log. Each record holds opaque bytes and is made durable by one flush. See
/// <c>docs/internals/formats.md</c> for the file format.
/// </summary>
/// <remarks>
/// <para>
/// All methods are synchronous, and only one thread may write. The caller must hold the directory's
/// <see cref="StorageLock"/>.
/// </para>
/// <para>
/// At most one record is unflushed at any time, so a crash can interrupt only the last write. Recovery treats an
/// invalid record at the end of the log as such an interrupted write (a torn tail). An invalid record that is followed
/// by a valid one is corrupt. Only corruption of the last record can be mistaken for a torn tail, and
/// <see cref="LogEndItem.IsRecordCorrupt"/> tells the caller when it cannot be one.
/// </para>
/// <para>
/// After a write or flush fails, all further changes throw <see cref="WalFailedException"/>. A full disk does not count
/// as such a failure, because the lack of space is detected before the write. See <see cref="HasCapacityFor"/>.
/// </para>
/// </remarks>
public sealed partial class WriteAheadLog : IDisposable
{
    private readonly IDisk _disk;
    private readonly StorageIdentity _identity;
    private readonly WalOptions _options;
    private readonly SpareSegmentPool _spareSegments;
    private readonly Queue<LogScanner.SegmentInfo> _closedSegments = new();
    private readonly ByteWriter _recordBuffer = new(4096);
    private SegmentWriter? _activeSegment;
    private IOException? _failure;
    private bool _isLastRecordEmpty = true;
    private int _lastRecordBytes;

    /// <summary>
    /// The record number of the last written record, even if that record is not flushed yet. The value is 0 if no
    /// record has been written.
    /// </summary>
    public ulong LastRecordNumber { get; private set; }

    /// <summary>The record number of the last durable record.</summary>
    public ulong FlushedRecordNumber { get; private set; }

    /// <summary>The bytes flushed since the log was opened, including headers and padding.</summary>
    public long FlushedBytes { get; private set; }

    /// <summary>The number of segments in the log, excluding spare files.</summary>
    public int SegmentCount => _closedSegments.Count + 1;

    public ulong ActiveSegmentNumber => ActiveSegment.Header.SegmentNumber;

    private SegmentWriter ActiveSegment => _activeSegment ?? throw new ObjectDisposedException(nameof(WriteAheadLog));

    public static bool Exists(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.ListFiles().Any(name => SegmentFileName.TryParseSegment(name, out _));
    }

    /// <summary>Rejects a log of an earlier version. It changes nothing, and leaves damage to other checks.</summary>
    /// <exception cref="FormatTooOldException">The log has an earlier format.</exception>
    public static void ThrowIfFormatTooOld(IDisk disk)
    {
        try
        {
            if (new LogScanner(disk, expected: null).SegmentHeaderError is FormatTooOldException error)
            {
                throw error;
            }
        }
        catch (FileNotFoundException)
        {
            // A running member has released a segment. The caller fails when it tries to lock the directory.
        }
    }

    /// <summary>
    /// Clears a buffer and reserves space for the record header, so that the payload can be encoded without a copy.
    /// </summary>
    public static void BeginRecord(ByteWriter record)
    {
        ArgumentNullException.ThrowIfNull(record);
        record.Clear();
        record.AppendSpan(RecordHeader.Size);
    }

    /// <summary>Writes a record with a copy of the payload. See <see cref="Write(ByteWriter)"/>.</summary>
    public WalPosition Write(ReadOnlySpan<byte> payload)
    {
        BeginRecord(_recordBuffer);
        _recordBuffer.WriteBytes(payload);
        return Write(_recordBuffer);
    }

    /// <summary>
    /// Writes the record that was started with <see cref="BeginRecord"/>. The caller must flush the
    /// record before writing another one.
    /// </summary>
    /// <exception cref="DiskFullException">
    /// The disk has no space for a new segment. Nothing was written, and the log remains usable.
    /// </exception>
    public WalPosition Write(ByteWriter record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var payloadBytes = record.Length - RecordHeader.Size;
        ArgumentOutOfRangeException.ThrowIfNegative(payloadBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(payloadBytes, _options.MaxPayloadBytes);
        ThrowIfFailed();
        if (FlushedRecordNumber != LastRecordNumber)
        {
            throw new InvalidOperationException(
                $"Record {LastRecordNumber} is not flushed yet. Flush the log before you write another record."
            );
        }

        if (NeedsNewSegment(payloadBytes))
        {
            RotateSegment();
        }

        var offset = ActiveSegment.WriteOffset;
        try
        {
            ActiveSegment.Append(record, LastRecordNumber + 1, FlushedRecordNumber);
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }

        LastRecordNumber++;
        _isLastRecordEmpty = payloadBytes == 0;
        _lastRecordBytes = RecordHeader.GetTotalRecordLength(payloadBytes);
        return new WalPosition(LastRecordNumber, ActiveSegmentNumber, offset, offset + _lastRecordBytes);
    }

    /// <summary>
    /// Makes the last record durable. If the flush fails, the record may or may not survive a restart.
    /// </summary>
    public void Flush()
    {
        ThrowIfFailed();
        if (FlushedRecordNumber == LastRecordNumber)
        {
            throw new InvalidOperationException("There is nothing to flush. Write a record before you call Flush.");
        }

        try
        {
            ActiveSegment.File.Flush();
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }

        FlushedRecordNumber = LastRecordNumber;
        FlushedBytes += _lastRecordBytes;
    }

    /// <summary>
    /// Appends and flushes an empty record, so that recovery can detect damage to the record before it. Does nothing if
    /// the last record is already empty or the segment is full.
    /// </summary>
    /// <remarks>
    /// Damage to the last record can look like an interrupted write, but not once another record follows. Call this
    /// when the log has been idle for a while, and before a graceful shutdown.
    /// </remarks>
    public void AppendTailMarker()
    {
        ThrowIfFailed();
        if (!_isLastRecordEmpty && !NeedsNewSegment(0))
        {
            Write([]);
            Flush();
        }
    }

    /// <summary>Returns whether a record with this payload size would start a new segment.</summary>
    public bool NeedsNewSegment(int payloadBytes) =>
        RecordHeader.GetTotalRecordLength(payloadBytes) > ActiveSegment.RemainingBytes
        || (IsActiveSegmentCorrupt && _spareSegments.HasSpare);

    /// <summary>
    /// Returns whether a record fits in the preallocated log files. The space reserved for Raft's term and vote records
    /// does not count as free.
    /// </summary>
    public bool HasCapacityFor(int payloadBytes) =>
        _failure is null
        && (
            _spareSegments.HasSpare
            || RecordHeader.GetTotalRecordLength(payloadBytes) + _options.DiskFullReserveBytes
                <= ActiveSegment.RemainingBytes
        );

    /// <summary>
    /// Preallocates a segment if needed, and returns whether the record fits. Some space is reserved so that elections
    /// work on a full disk. Set <paramref name="useReserve"/> only for term and vote records.
    /// </summary>
    public bool TryEnsureCapacity(int payloadBytes, bool useReserve = false)
    {
        while (!HasCapacityFor(payloadBytes))
        {
            if (PreallocateSpareSegmentChunk() == SpareSegmentState.DiskFull)
            {
                return useReserve && !NeedsNewSegment(payloadBytes);
            }
        }

        return true;
    }

    /// <summary>Preallocates part of the next segment, which takes about a millisecond.</summary>
    /// <remarks>
    /// Call this method repeatedly while the log is idle, until the result is <see cref="SpareSegmentState.Ready"/>.
    /// Writes then need not wait for a new segment. If the disk is full, retry periodically.
    /// </remarks>
    public SpareSegmentState PreallocateSpareSegmentChunk()
    {
        ThrowIfFailed();
        try
        {
            return _spareSegments.PreallocateNextChunkIfNeeded();
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }
    }

    /// <summary>
    /// Recycles or deletes the segments whose number is below <paramref name="segmentNumber"/>, except the segment with
    /// the last record. A durable snapshot must already include the entries in those segments.
    /// </summary>
    /// <remarks>A crash may bring back segments that were freed shortly before.</remarks>
    public void ReleaseSegmentsBefore(ulong segmentNumber)
    {
        ThrowIfFailed();
        try
        {
            while (
                _closedSegments.TryPeek(out var oldest)
                && oldest.Header.SegmentNumber < segmentNumber
                && !ContainsLastRecord(oldest)
            )
            {
                _spareSegments.RecycleOrDeleteSegment(
                    oldest.FileName,
                    oldest.Header.SegmentSizeBytes,
                    isIntact: oldest.Header.SegmentNumber != Volatile.Read(ref _corruptSegmentNumber)
                );
                _closedSegments.Dequeue();
            }
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }
    }

    /// <summary>
    /// Deletes spare segment files until they take only a small part of the free disk space. The last spare is never
    /// deleted, so that the log can still start its next segment.
    /// </summary>
    public void DeleteSurplusSpares() => _spareSegments.DeleteSurplusSpares();

    /// <summary>Closes the files without flushing. An unflushed record may be lost.</summary>
    public void Dispose()
    {
        _activeSegment?.File.Dispose();
        _activeSegment = null;
        _spareSegments.Dispose();
    }

    /// <summary>
    /// Returns whether the given older segment holds the log's last record. That is possible only while the newest
    /// segment is still empty.
    /// </summary>
    private bool ContainsLastRecord(LogScanner.SegmentInfo segment) =>
        ActiveSegment.Header.FirstRecordNumber > LastRecordNumber
        && segment.Header.SegmentNumber + 1 == ActiveSegmentNumber;

    private void RotateSegment()
    {
        var header = new SegmentHeader(_identity, ActiveSegmentNumber + 1, LastRecordNumber + 1, _options.SegmentBytes);
        while (PreallocateSpareSegmentChunk() is var state && state != SpareSegmentState.Ready)
        {
            if (state == SpareSegmentState.DiskFull)
            {
                throw new DiskFullException(SegmentFileName.ForSegment(header.SegmentNumber));
            }
        }

        try
        {
            var next = new SegmentWriter(_spareSegments.ActivateSpare(header), header, SegmentHeader.Size);
            ActiveSegment.File.Dispose();
            _closedSegments.Enqueue(
                new LogScanner.SegmentInfo(SegmentFileName.ForSegment(ActiveSegmentNumber), ActiveSegment.Header)
            );
            _activeSegment = next;
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }
    }

    private WalFailedException MarkFailed(IOException failure)
    {
        _failure = failure;
        return new WalFailedException(failure);
    }

    private void ThrowIfFailed()
    {
        ObjectDisposedException.ThrowIf(_activeSegment is null, this);
        if (_failure is not null)
        {
            throw new WalFailedException(_failure);
        }
    }

    /// <summary>Appends records to the active segment.</summary>
    private sealed class SegmentWriter(IDiskFile file, SegmentHeader header, int writeOffset)
    {
        private readonly uint _checksumSeed = header.RecordChecksumSeed;

        public IDiskFile File { get; } = file;

        public SegmentHeader Header { get; } = header;

        public long RemainingBytes => Header.SegmentSizeBytes - WriteOffset;

        public int WriteOffset { get; private set; } = writeOffset;

        /// <summary>Fills in a record's header and padding, and appends the record.</summary>
        public void Append(ByteWriter record, ulong number, ulong lastFlushedRecordNumber)
        {
            var payloadBytes = record.Length - RecordHeader.Size;
            record.AppendSpan(RecordHeader.GetTotalRecordLength(payloadBytes) - record.Length).Clear();
            var payloadChecksum = Crc32C.Compute(record.WrittenSpan[RecordHeader.Size..]);
            new RecordHeader(payloadBytes, payloadChecksum, number, lastFlushedRecordNumber).Write(
                record.GetWrittenSlice(0, RecordHeader.Size),
                _checksumSeed,
                WriteOffset
            );
            File.Write(WriteOffset, record.WrittenSpan);
            WriteOffset += record.Length;
        }
    }
}

/// <summary>
/// Identifies a written record by its record number, its segment number and its range of bytes in that segment.
/// </summary>
public readonly record struct WalPosition(ulong RecordNumber, ulong SegmentNumber, int Offset, int EndOffset);

/// <summary>A write or flush of the log failed. The content on disk is unknown, so the member must stop.</summary>
public sealed class WalFailedException(IOException cause)
    : IOException(
        $"The log is closed after a failure of the disk: {cause.Message} Repair the disk, then restart this member.",
        cause
    );
