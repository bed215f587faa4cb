using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The write-ahead log of one member: records of opaque bytes, each made durable by one flush (docs/internals/formats.md).
/// </summary>
/// <remarks>
/// <para>
/// It belongs to one thread and works within its calls. Its owner holds the <see cref="StorageLock"/> of the directory.
/// </para>
/// <para>At most one record is unflushed at any time. That makes the end of the log decidable: a record that is not
/// whole is a torn tail if nothing valid follows, and damage otherwise. Only the newest record, if it goes bad after
/// its flush, passes for a torn one.</para>
/// <para>After the first failed write or flush every call throws <see cref="WalFailedException"/>. A full disk is found
/// before a write and is a refusal: <see cref="HasCapacityFor"/>.</para>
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

    /// <summary>The number of the newest record that was written, flushed or not; 0 before the first.</summary>
    public ulong LastRecordNumber { get; private set; }

    /// <summary>The number of the newest record that is flushed; the one after it may be on its way.</summary>
    public ulong FlushedRecordNumber { get; private set; }

    public long FlushCount { get; private set; }

    /// <summary>How many bytes of records this object has flushed, heads and padding included.</summary>
    public long FlushedBytes { get; private set; }

    /// <summary>How many segments hold records, spares not counted.</summary>
    public int SegmentCount => _closedSegments.Count + 1;

    public ulong ActiveSegmentGeneration => ActiveSegment.Header.Generation;

    public ulong OldestSegmentGeneration =>
        _closedSegments.TryPeek(out var oldest) ? oldest.Header.Generation : ActiveSegmentGeneration;

    public long DiskUsageBytes =>
        _closedSegments.Sum(segment => segment.Header.SegmentSizeBytes)
        + ActiveSegment.Header.SegmentSizeBytes
        + _spareSegments.DiskUsageBytes;

    private SegmentWriter ActiveSegment => _activeSegment ?? throw new ObjectDisposedException(nameof(WriteAheadLog));

    public static bool Exists(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.ListFiles().Any(name => SegmentFileName.TryParseSegment(name, out _));
    }

    /// <summary>
    /// Empties a writer and leaves room for the head of a record: its payload is then encoded where it is written from.
    /// </summary>
    public static void ResetBufferAndReserveHeader(ByteWriter record)
    {
        ArgumentNullException.ThrowIfNull(record);
        record.Clear();
        record.AppendSpan(RecordHeader.Size);
    }

    /// <summary>Writes a record with a copy of the payload. See <see cref="Write(ByteWriter)"/>.</summary>
    public WalPosition Write(ReadOnlySpan<byte> payload)
    {
        ResetBufferAndReserveHeader(_recordBuffer);
        _recordBuffer.WriteBytes(payload);
        return Write(_recordBuffer);
    }

    /// <summary>
    /// Writes the record that was started with <see cref="ResetBufferAndReserveHeader"/>. It must be flushed before the next one.
    /// </summary>
    /// <exception cref="DiskFullException">
    /// There is no room for a new segment. Nothing was written and the log goes on.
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
            throw new InvalidOperationException($"Record {LastRecordNumber} is not flushed yet.");
        }

        if (NeedsNewSegment(payloadBytes))
        {
            RotateSegment();
        }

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
        return new WalPosition(LastRecordNumber, ActiveSegmentGeneration);
    }

    /// <summary>
    /// Makes the record that was written last durable. If it throws, nobody knows whether the record survives a
    /// restart.
    /// </summary>
    public void Flush()
    {
        ThrowIfFailed();
        if (FlushedRecordNumber == LastRecordNumber)
        {
            throw new InvalidOperationException("There is nothing to flush.");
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
        FlushCount++;
        FlushedBytes += _lastRecordBytes;
    }

    /// <summary>
    /// Puts an empty record behind the newest one, if that is not empty and the segment has room, and flushes it.
    /// </summary>
    /// <remarks>The loss of the newest record cannot be told from a torn tail; with another behind it, it is as safe as
    /// the rest. To be called when the log has been idle for a while and before a graceful stop.</remarks>
    public void AppendAndFlushEmptyTailRecord()
    {
        ThrowIfFailed();
        if (!_isLastRecordEmpty && !NeedsNewSegment(0))
        {
            Write([]);
            Flush();
        }
    }

    /// <summary>Whether a record with such a payload will be the first of a new segment.</summary>
    public bool NeedsNewSegment(int payloadBytes) =>
        RecordHeader.GetTotalRecordLength(payloadBytes) > ActiveSegment.RemainingBytes
        || (IsActiveSegmentCorrupt && _spareSegments.HasSpare);

    /// <summary>
    /// Whether such a record fits for certain. On a full disk a reserve is left for what a member needs: term and vote.
    /// </summary>
    public bool HasCapacityFor(int payloadBytes) =>
        _failure is null
        && (
            _spareSegments.HasSpare
            || RecordHeader.GetTotalRecordLength(payloadBytes) + _options.DiskFullReserveBytes
                <= ActiveSegment.RemainingBytes
        );

    /// <summary>
    /// As <see cref="HasCapacityFor"/>, but prepares the next segment. A record of term or vote may take from the reserve.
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

    /// <summary>
    /// Does one small step, about a millisecond, of preparing the next segment, so that turning to it costs nothing.
    /// </summary>
    /// <remarks>
    /// To be called when no record waits, until it is <see cref="SpareSegmentState.Ready"/>, and now and then on a full disk.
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
    /// Frees the segments older than a generation, whose records are in a snapshot; not the one of the newest record.
    /// </summary>
    /// <remarks>A crash may bring back segments that were freed shortly before.</remarks>
    public void ReleaseSegmentsBefore(ulong generation)
    {
        ThrowIfFailed();
        try
        {
            while (
                _closedSegments.TryPeek(out var oldest)
                && oldest.Header.Generation < generation
                && !ContainsLastRecord(oldest)
            )
            {
                _spareSegments.RecycleOrDeleteSegment(
                    oldest.FileName,
                    oldest.Header.SegmentSizeBytes,
                    isIntact: oldest.Header.Generation != Volatile.Read(ref _corruptSegmentGeneration)
                );
                _closedSegments.Dequeue();
            }
        }
        catch (IOException failure)
        {
            throw MarkFailed(failure);
        }
    }

    /// <summary>Closes the files. What is not flushed is as uncertain as in a crash.</summary>
    public void Dispose()
    {
        _activeSegment?.File.Dispose();
        _activeSegment = null;
        _spareSegments.Dispose();
    }

    /// <summary>The newest record lies before the current segment as long as that one is empty.</summary>
    private bool ContainsLastRecord(LogScanner.SegmentInfo segment) =>
        ActiveSegment.Header.FirstRecordNumber > LastRecordNumber
        && segment.Header.Generation + 1 == ActiveSegmentGeneration;

    private void RotateSegment()
    {
        var header = new SegmentHeader(
            _identity,
            ActiveSegmentGeneration + 1,
            LastRecordNumber + 1,
            _options.SegmentBytes
        );
        while (PreallocateSpareSegmentChunk() is var state && state != SpareSegmentState.Ready)
        {
            if (state == SpareSegmentState.DiskFull)
            {
                throw new DiskFullException(SegmentFileName.ForSegment(header.Generation));
            }
        }

        try
        {
            var next = new SegmentWriter(_spareSegments.ActivateSpare(header), header, SegmentHeader.Size);
            ActiveSegment.File.Dispose();
            _closedSegments.Enqueue(
                new LogScanner.SegmentInfo(SegmentFileName.ForSegment(ActiveSegmentGeneration), ActiveSegment.Header)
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

    /// <summary>The segment that is written to.</summary>
    private sealed class SegmentWriter(IDiskFile file, SegmentHeader header, int writeOffset)
    {
        private readonly uint _checksumSeed = header.RecordChecksumSeed;

        public IDiskFile File { get; } = file;

        public SegmentHeader Header { get; } = header;

        public long RemainingBytes => Header.SegmentSizeBytes - WriteOffset;

        private int WriteOffset { get; set; } = writeOffset;

        /// <summary>Completes header and padding of a record and writes it behind the last one.</summary>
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
/// Where a record went: its number, consecutive from 1, and the generation of its segment, by which that is released.
/// </summary>
public readonly record struct WalPosition(ulong RecordNumber, ulong SegmentGeneration);

/// <summary>A write or flush of the log failed, and nobody knows what the disk holds: the member must stop.</summary>
public sealed class WalFailedException(IOException cause)
    : IOException(
        $"The log is closed after a failure of the disk: {cause.Message} Restart this member once the disk is sound.",
        cause
    );
