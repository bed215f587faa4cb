using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>
/// The write-ahead log of one member: records of opaque bytes, each made durable by one flush (docs/FORMATS.md).
/// </summary>
/// <remarks>
/// <para>
/// It belongs to one thread and works within its calls. Its owner holds the <see cref="StorageLock"/> of the directory.
/// </para>
/// <para>At most one record is unflushed at any time. That makes the end of the log decidable: a record that is not
/// whole is a torn tail if nothing valid follows, and damage otherwise. Only the newest record, if it goes bad after
/// its flush, passes for a torn one.</para>
/// <para>After the first failed write or flush every call throws <see cref="LogBrokenException"/>. A full disk is found
/// before a write and is a refusal: <see cref="HasRoomFor"/>.</para>
/// </remarks>
public sealed partial class WriteAheadLog : IDisposable
{
    private readonly IDisk _disk;
    private readonly LogIdentity _identity;
    private readonly WalOptions _options;
    private readonly SpareSegments _spares;
    private readonly Queue<LogWalk.Segment> _sealed = new();
    private readonly ByteWriter _record = new(4096);
    private Writable? _current;
    private IOException? _failure;
    private bool _newestIsEmpty = true;
    private int _newestBytes;

    /// <summary>The number of the newest record that was written, flushed or not; 0 before the first.</summary>
    public ulong LastRecord { get; private set; }

    /// <summary>The number of the newest record that is flushed; the one after it may be on its way.</summary>
    public ulong FlushedRecord { get; private set; }

    public long FlushCount { get; private set; }

    /// <summary>How many bytes of records this object has flushed, heads and padding included.</summary>
    public long FlushedBytes { get; private set; }

    /// <summary>How many segments hold records, spares not counted.</summary>
    public int SegmentCount => _sealed.Count + 1;

    public ulong Generation => Current.Header.Generation;

    public ulong OldestGeneration => _sealed.TryPeek(out var oldest) ? oldest.Header.Generation : Generation;

    public long DiskBytes =>
        _sealed.Sum(segment => segment.Header.SegmentBytes) + Current.Header.SegmentBytes + _spares.DiskBytes;

    private Writable Current => _current ?? throw new ObjectDisposedException(nameof(WriteAheadLog));

    public static bool Exists(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.List().Any(name => SegmentName.IsSegment(name, out _));
    }

    /// <summary>
    /// Empties a writer and leaves room for the head of a record: its payload is then encoded where it is written from.
    /// </summary>
    public static void StartRecord(ByteWriter record)
    {
        ArgumentNullException.ThrowIfNull(record);
        record.Clear();
        record.Take(RecordHeader.Size);
    }

    /// <summary>Writes a record with a copy of the payload. See <see cref="Write(ByteWriter)"/>.</summary>
    public WalPosition Write(ReadOnlySpan<byte> payload)
    {
        StartRecord(_record);
        _record.Raw(payload);
        return Write(_record);
    }

    /// <summary>
    /// Writes the record that was started with <see cref="StartRecord"/>. It must be flushed before the next one.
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
        ThrowIfBroken();
        if (FlushedRecord != LastRecord)
        {
            throw new InvalidOperationException($"Record {LastRecord} is not flushed yet.");
        }

        if (StartsSegment(payloadBytes))
        {
            TurnToNextSegment();
        }

        try
        {
            Current.Append(record, LastRecord + 1, FlushedRecord);
        }
        catch (IOException failure)
        {
            throw Break(failure);
        }

        LastRecord++;
        _newestIsEmpty = payloadBytes == 0;
        _newestBytes = RecordHeader.RecordBytesFor(payloadBytes);
        return new WalPosition(LastRecord, Generation);
    }

    /// <summary>
    /// Makes the record that was written last durable. If it throws, nobody knows whether the record survives a
    /// restart.
    /// </summary>
    public void Flush()
    {
        ThrowIfBroken();
        if (FlushedRecord == LastRecord)
        {
            throw new InvalidOperationException("There is nothing to flush.");
        }

        try
        {
            Current.File.Flush();
        }
        catch (IOException failure)
        {
            throw Break(failure);
        }

        FlushedRecord = LastRecord;
        FlushCount++;
        FlushedBytes += _newestBytes;
    }

    /// <summary>
    /// Puts an empty record behind the newest one, if that is not empty and the segment has room, and flushes it.
    /// </summary>
    /// <remarks>The loss of the newest record cannot be told from a torn tail; with another behind it, it is as safe as
    /// the rest. To be called when the log has been idle for a while and before a graceful stop.</remarks>
    public void Seal()
    {
        ThrowIfBroken();
        if (!_newestIsEmpty && !StartsSegment(0))
        {
            Write([]);
            Flush();
        }
    }

    /// <summary>Whether a record with such a payload will be the first of a new segment.</summary>
    public bool StartsSegment(int payloadBytes) =>
        RecordHeader.RecordBytesFor(payloadBytes) > Current.BytesLeft || (IsDamaged && _spares.IsReady);

    /// <summary>
    /// Whether such a record fits for certain. On a full disk a reserve is left for what a member needs: term and vote.
    /// </summary>
    public bool HasRoomFor(int payloadBytes) =>
        _failure is null
        && (_spares.IsReady || RecordHeader.RecordBytesFor(payloadBytes) + _options.ReserveBytes <= Current.BytesLeft);

    /// <summary>
    /// As <see cref="HasRoomFor"/>, but prepares the next segment. A record of term or vote may take from the reserve.
    /// </summary>
    public bool MakeRoomFor(int payloadBytes, bool fromReserve = false)
    {
        while (!HasRoomFor(payloadBytes))
        {
            if (Prepare() == SpareState.DiskFull)
            {
                return fromReserve && !StartsSegment(payloadBytes);
            }
        }

        return true;
    }

    /// <summary>
    /// Does one small step, about a millisecond, of preparing the next segment, so that turning to it costs nothing.
    /// </summary>
    /// <remarks>
    /// To be called when no record waits, until it is <see cref="SpareState.Ready"/>, and now and then on a full disk.
    /// </remarks>
    public SpareState Prepare()
    {
        ThrowIfBroken();
        try
        {
            return _spares.Prepare();
        }
        catch (IOException failure)
        {
            throw Break(failure);
        }
    }

    /// <summary>
    /// Frees the segments older than a generation, whose records are in a snapshot; not the one of the newest record.
    /// </summary>
    /// <remarks>A crash may bring back segments that were freed shortly before.</remarks>
    public void ReleaseBefore(ulong generation)
    {
        ThrowIfBroken();
        try
        {
            while (
                _sealed.TryPeek(out var oldest) && oldest.Header.Generation < generation && !HoldsNewestRecord(oldest)
            )
            {
                _spares.GiveBack(
                    oldest.File,
                    oldest.Header.SegmentBytes,
                    isSound: oldest.Header.Generation != Volatile.Read(ref _damaged)
                );
                _sealed.Dequeue();
            }
        }
        catch (IOException failure)
        {
            throw Break(failure);
        }
    }

    /// <summary>Closes the files. What is not flushed is as uncertain as in a crash.</summary>
    public void Dispose()
    {
        _current?.File.Dispose();
        _current = null;
        _spares.Dispose();
    }

    /// <summary>The newest record lies before the current segment as long as that one is empty.</summary>
    private bool HoldsNewestRecord(LogWalk.Segment segment) =>
        Current.Header.FirstRecord > LastRecord && segment.Header.Generation + 1 == Generation;

    private void TurnToNextSegment()
    {
        var header = new SegmentHeader(_identity, Generation + 1, LastRecord + 1, _options.SegmentBytes);
        while (Prepare() is var state && state != SpareState.Ready)
        {
            if (state == SpareState.DiskFull)
            {
                throw new DiskFullException(SegmentName.OfSegment(header.Generation));
            }
        }

        try
        {
            var next = new Writable(_spares.Take(header), header, SegmentHeader.Size);
            Current.File.Dispose();
            _sealed.Enqueue(new LogWalk.Segment(SegmentName.OfSegment(Generation), Current.Header));
            _current = next;
        }
        catch (IOException failure)
        {
            throw Break(failure);
        }
    }

    private LogBrokenException Break(IOException failure)
    {
        _failure = failure;
        return new LogBrokenException(failure);
    }

    private void ThrowIfBroken()
    {
        ObjectDisposedException.ThrowIf(_current is null, this);
        if (_failure is not null)
        {
            throw new LogBrokenException(_failure);
        }
    }

    /// <summary>The segment that is written to.</summary>
    private sealed class Writable(IDiskFile file, SegmentHeader header, int end)
    {
        private readonly uint _seed = header.ChecksumSeed;

        public IDiskFile File { get; } = file;

        public SegmentHeader Header { get; } = header;

        public long BytesLeft => Header.SegmentBytes - End;

        private int End { get; set; } = end;

        /// <summary>Completes header and padding of a record and writes it behind the last one.</summary>
        public void Append(ByteWriter record, ulong number, ulong mark)
        {
            var payloadBytes = record.Length - RecordHeader.Size;
            record.Take(RecordHeader.RecordBytesFor(payloadBytes) - record.Length).Clear();
            var payloadChecksum = Crc32C.Of(record.Written[RecordHeader.Size..]);
            new RecordHeader(payloadBytes, payloadChecksum, number, mark).Write(
                record.Patch(0, RecordHeader.Size),
                _seed,
                End
            );
            File.Write(End, record.Written);
            End += record.Length;
        }
    }
}

/// <summary>
/// Where a record went: its number, consecutive from 1, and the generation of its segment, by which that is released.
/// </summary>
public readonly record struct WalPosition(ulong Record, ulong Generation);

/// <summary>A write or flush of the log failed, and nobody knows what the disk holds: the member must stop.</summary>
public sealed class LogBrokenException(IOException cause)
    : IOException(
        $"The log is closed after a failure of the disk: {cause.Message} Restart this member once the disk is sound.",
        cause
    );
