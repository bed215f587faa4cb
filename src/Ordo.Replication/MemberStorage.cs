using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>What a member keeps on its disk, in its own words: the records of its log, and its snapshots.</summary>
/// <remarks>The log belongs to one thread (production) or to the world's loop (simulator); snapshots may be written and
/// read on another one meanwhile. When one cannot be written, for want of room or because of a stop, the one before
/// stays.</remarks>
public sealed class MemberStorage : IDisposable
{
    private const int MaxSnapshotPartBytes = 1024 * 1024; // Of a snapshot in memory; less where segments of the log are smaller.

    private const int ScrubBatchBytes = 2 * 1024 * 1024; // That are read again each time: with the member's interval, a megabyte a second,
    private const int ScrubBufferBytes = 64 * 1024; // in pieces behind which no flush waits long.

    private readonly IDisk _disk;
    private readonly ModuleSet _modules;
    private readonly WriteAheadLog _wal;
    private readonly SnapshotStore _snapshotStore;
    private readonly int _maxRecordPayloadBytes;
    private readonly int _snapshotPartBytes;
    private readonly ByteWriter _recordBuffer = new(64 * 1024);
    private readonly Queue<(ulong SegmentGeneration, LogIndex LastIndex)> _closedSegmentBounds = new();
    private (ulong SegmentGeneration, LogIndex LastIndex) _currentSegmentBounds;
    private LogRecord? _lastRecord;
    private bool _isDiskFull;
    private IncomingSnapshot? _incomingSnapshot;
    private SnapshotReader? _openSnapshotReader;
    private IEnumerator<int>? _scrubEnumerator;
    private byte[]? _scrubBuffer;

    private MemberStorage(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        uint random,
        ulong baseIncarnation,
        ModuleSet modules
    )
    {
        _modules = modules;
        _disk = disk;
        _maxRecordPayloadBytes = options.MaxPayloadBytes;
        _snapshotPartBytes = Math.Min(MaxSnapshotPartBytes, options.SegmentBytes);
        var replay = new LogReplay();
        _snapshotStore = SnapshotStore.Open(disk, identity);
        var state = LoadStateFromSnapshot();
        _wal = WriteAheadLog.Open(disk, identity, options, (number, segmentGeneration, payload) =>
        {
            var record = LogRecord.TryRead(payload.ToArray())
                ?? throw new MemberInvariantException(
                    $"Record {number} of the log is whole, but makes no sense to this version."
                );
            replay.ReplayRecord(record);
            TrackRecordAndSegmentBounds(segmentGeneration, record);
        });
        RecoveredState = replay.BuildRecoveredState(
            _snapshotStore.Latest is { } newest ? CreateSnapshotPart(newest, offset: 0, default) : null,
            state,
            identity.Member,
            _wal.LastRecordNumber + 1,
            random,
            baseIncarnation
        );
    }

    /// <summary>What was found at start. The new boot number is durable.</summary>
    public RecoveredState RecoveredState { get; }

    public int LogSegmentCount => _wal.SegmentCount;
    public ulong FlushedRecordNumber => _wal.FlushedRecordNumber;
    public long FlushedBytes => _wal.FlushedBytes;

    /// <summary>Whether the next batch can be written for certain.</summary>
    public bool HasFreeSpace => !_isDiskFull || _wal.HasCapacityFor(_maxRecordPayloadBytes);

    /// <summary>
    /// Reads what the directory holds, and makes the next boot number durable with <paramref name="random"/> in it.
    /// </summary>
    /// <param name="baseIncarnation">That of the member's life (<see cref="IncarnationRecord.GetBaseIncarnation"/>).</param>
    /// <param name="modules">The modules of the state, or null for those of the product.</param>
    public static MemberStorage Open(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        uint random,
        ulong baseIncarnation = 0,
        ModuleSet? modules = null
    )
    {
        var storage = new MemberStorage(
            disk,
            identity,
            options,
            random,
            baseIncarnation,
            modules ?? OrdoModules.Default
        );
        var raftState = storage.RecoveredState.RaftState;
        var last =
            raftState.Entries.Length > 0
                ? raftState.Entries.Span[^1]
                : new RaftEntry(raftState.SnapshotIndex, raftState.SnapshotTerm, default, default);
        var startRecord = new LogRecord(
            new PersistBatch(
                PersistId: 0,
                raftState.Term,
                raftState.VotedFor,
                last.Index,
                last.Term,
                default,
                raftState.CommitIndex
            ),
            storage.RecoveredState.IncarnationRecord.Incarnation,
            storage.RecoveredState.Metadata
        );
        if (!storage.TryWriteRecord(startRecord))
        {
            storage.Dispose();
            throw new DiskFullException("the log");
        }

        storage.FlushLog();
        return storage;
    }

    /// <summary>
    /// Writes one batch, to be followed by <see cref="FlushLog"/>. False when the disk is full: nothing was written.
    /// </summary>
    public bool TryWriteRecord(LogRecord record)
    {
        WriteAheadLog.ResetBufferAndReserveHeader(_recordBuffer);
        record.Write(_recordBuffer);
        if (!_wal.TryEnsureCapacity(_recordBuffer.Length, useReserve: record.PersistBatch.Entries.IsEmpty))
        {
            _isDiskFull = true;
            return false;
        }

        TrackRecordAndSegmentBounds(_wal.Write(_recordBuffer).SegmentGeneration, record);
        return true;
    }

    public void FlushLog() => _wal.Flush();

    /// <summary>One step towards the next segment, ahead of time. True when nothing is left to do for now.</summary>
    public bool PreallocateSpareSegment()
    {
        var state = _wal.PreallocateSpareSegmentChunk();
        _isDiskFull = state == SpareSegmentState.DiskFull;
        return state is SpareSegmentState.Ready or SpareSegmentState.DiskFull;
    }

    /// <summary>See <see cref="WriteAheadLog.AppendAndFlushEmptyTailRecord"/>; for times without work.</summary>
    public void AppendTailMarker() => _wal.AppendAndFlushEmptyTailRecord();

    /// <summary>Frees the segments that hold nothing behind a durable snapshot.</summary>
    /// <remarks>
    /// A damaged one goes too when no more is written to it: term and vote stand in the next one before (INVARIANTS 8).
    /// </remarks>
    public void ReleaseSegmentsUpTo(LogIndex snapshotIndex)
    {
        if (
            _wal.IsActiveSegmentCorrupt
            && _currentSegmentBounds.LastIndex <= snapshotIndex
            && _lastRecord is { } last
            && TryWriteRecord(last.WithoutEntries())
        )
        {
            FlushLog();
        }

        while (_closedSegmentBounds.TryPeek(out var oldest) && oldest.LastIndex <= snapshotIndex)
        {
            _closedSegmentBounds.Dequeue();
        }

        _wal.ReleaseSegmentsBefore(
            _closedSegmentBounds.TryPeek(out var first)
                ? first.SegmentGeneration
                : _currentSegmentBounds.SegmentGeneration
        );
    }

    /// <summary>
    /// Reads the next piece of everything that is on the disk again. It may run beside all other work.
    /// </summary>
    /// <exception cref="CorruptFileException">
    /// There is something else than was written. The state in memory still makes up for it.
    /// </exception>
    public void ScrubNextBatch()
    {
        _scrubBuffer ??= new byte[Math.Min(ScrubBufferBytes, _snapshotPartBytes)];
        var progress = _scrubEnumerator
            ?? _snapshotStore.Scrub(_scrubBuffer).Concat(_wal.Scrub(_scrubBuffer)).GetEnumerator();
        _scrubEnumerator = null; // At the end, and after damage, it begins with the snapshot again: under load the log never comes to an end.
        try
        {
            for (var read = 0; read < ScrubBatchBytes; read += progress.Current)
            {
                if (!progress.MoveNext())
                {
                    return;
                }
            }

            _scrubEnumerator = progress;
        }
        catch (IOException)
        {
            // Most likely a file was of no use any more, and went. Whatever it was, the next look tells.
        }
        catch (CorruptFileException exception) when (!_disk.ListFiles().Contains(exception.FileName))
        {
            // The same; and it may be in use again.
        }
        catch (CorruptLogException exception)
        {
            _wal.MarkSegmentCorrupt(exception.FileName);
            throw;
        }
    }

    /// <summary>Checks a state against its hash (INVARIANTS 3) and writes it as the newest snapshot.</summary>
    public void SaveSnapshot(SnapshotToSave snapshot, CancellationToken stop = default)
    {
        if (IsCoveredBySnapshot(snapshot.IsRepair ? snapshot.Index + 1 : snapshot.Index))
        {
            snapshot.StateSnapshot.VerifyContentHash(); // The leader's snapshot, installed while this one waited for its turn, holds all of it.
            return;
        }

        if (_incomingSnapshot?.LastIncludedIndex <= (ulong)snapshot.Index.Value)
        {
            DiscardIncomingSnapshot(); // This one holds all of it.
        }

        _snapshotStore.Save((ulong)snapshot.Index.Value, (ulong)snapshot.Term.Value, writer =>
            snapshot.StateSnapshot.VerifyAndWriteInChunks(chunk =>
            {
                stop.ThrowIfCancellationRequested();
                writer.Write(chunk);
            })
        );
    }

    /// <summary>Opens the newest snapshot for <see cref="ReadSnapshotPart"/>, and says which one it is.</summary>
    public SnapshotPart OpenLatestSnapshot()
    {
        CloseSnapshot();
        _openSnapshotReader = _snapshotStore.TryOpenLatest()
            ?? throw new MemberInvariantException("A snapshot is asked for before there is one.");
        return CreateSnapshotPart(_openSnapshotReader.Info, offset: 0, default);
    }

    /// <summary>Reads a part of the open snapshot.</summary>
    public SnapshotPart ReadSnapshotPart(long offset)
    {
        var reader = _openSnapshotReader
            ?? throw new MemberInvariantException("A part of a snapshot is asked for, and none is open.");
        var bytes = new byte[Math.Min(_snapshotPartBytes, reader.Info.StateSizeBytes - offset)];
        reader.Read(offset, bytes);
        return CreateSnapshotPart(reader.Info, offset, bytes);
    }

    public void CloseSnapshot()
    {
        _openSnapshotReader?.Dispose();
        _openSnapshotReader = null;
    }

    /// <summary>Reads the newest snapshot from its beginning to its end.</summary>
    public IEnumerable<SnapshotPart> ReadLatestSnapshotParts()
    {
        var next = OpenLatestSnapshot();
        try
        {
            while (next.EndOffset < next.TotalBytes)
            {
                next = ReadSnapshotPart(next.EndOffset);
                yield return next;
            }
        }
        finally
        {
            CloseSnapshot();
        }
    }

    /// <summary>
    /// Takes the next part of a snapshot of the leader. False: it belongs to one that is of no use any more.
    /// </summary>
    /// <param name="state">With the last part, which makes the snapshot durable: its state.</param>
    public bool TryWriteIncomingSnapshotPart(SnapshotPart part, out OrdoState? state, CancellationToken stop = default)
    {
        stop.ThrowIfCancellationRequested();
        state = null;
        if (part.Offset == 0 || IsCoveredBySnapshot(part.Index))
        {
            DiscardIncomingSnapshot();
        }

        if (
            part.TotalBytes == 0
            || IsCoveredBySnapshot(part.Index)
            || (part.Offset > 0 && _incomingSnapshot?.NextOffset != part.Offset)
        )
        {
            return false;
        }

        try
        {
            _incomingSnapshot ??= new IncomingSnapshot(
                _snapshotStore.CreateWriter((ulong)part.Index.Value, (ulong)part.Term.Value),
                _modules
            );
            state = _incomingSnapshot.WritePartAndCommitIfLast(part);
            _incomingSnapshot = state is null ? _incomingSnapshot : null;
            return true;
        }
        catch
        {
            DiscardIncomingSnapshot();
            throw;
        }
    }

    public void Dispose()
    {
        DiscardIncomingSnapshot();
        CloseSnapshot();
        _scrubEnumerator?.Dispose();
        _wal.Dispose();
    }

    private void DiscardIncomingSnapshot()
    {
        _incomingSnapshot?.Dispose();
        _incomingSnapshot = null;
    }

    private static SnapshotPart CreateSnapshotPart(SnapshotInfo snapshot, long offset, ReadOnlyMemory<byte> bytes) =>
        new(
            new LogIndex((long)snapshot.LastIncludedIndex),
            new Term((long)snapshot.LastIncludedTerm),
            offset,
            snapshot.StateSizeBytes,
            bytes
        );

    /// <summary>The state of the newest snapshot, or that of the beginning.</summary>
    private OrdoState LoadStateFromSnapshot()
    {
        using var reader = _snapshotStore.TryOpenLatest();
        if (reader is null)
        {
            return new OrdoState(_modules);
        }

        var loader = new StateSnapshotLoader(_modules);
        var bytes = new byte[_snapshotPartBytes];
        for (var offset = 0L; offset < reader.Info.StateSizeBytes; )
        {
            var count = reader.Read(offset, bytes);
            loader.LoadChunk(bytes.AsSpan(0, count));
            offset += count;
        }

        return loader.VerifyCompleteAndGetState();
    }

    private bool IsCoveredBySnapshot(LogIndex index) =>
        _snapshotStore.Latest is { } newest && newest.LastIncludedIndex >= (ulong)index.Value;

    private void TrackRecordAndSegmentBounds(ulong segmentGeneration, LogRecord record)
    {
        var last = record.PersistBatch.PrevLogIndex + record.PersistBatch.Entries.Length;
        if (
            _currentSegmentBounds.SegmentGeneration != 0
            && _currentSegmentBounds.SegmentGeneration != segmentGeneration
        )
        {
            _closedSegmentBounds.Enqueue(_currentSegmentBounds);
            _currentSegmentBounds = default;
        }

        _currentSegmentBounds = (segmentGeneration, LogIndex.Max(_currentSegmentBounds.LastIndex, last));
        _lastRecord = record;
    }
}
