using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Stores a member's log records and snapshots.</summary>
/// <remarks>
/// Only one thread may use the log. Other threads may write and read snapshots at the same time. If a full disk or a
/// shutdown interrupts a snapshot, the previous snapshot remains valid.
/// </remarks>
public sealed class MemberStorage : IDisposable
{
    /// <summary>
    /// The maximum size of one part of a snapshot transfer. Parts are smaller if the log segments are small.
    /// </summary>
    private const int MaxSnapshotPartBytes = 1024 * 1024;

    /// <summary>
    /// The number of bytes that the background file verification (scrub) reads in one batch. With one batch every two
    /// seconds, it reads 1 MiB per second.
    /// </summary>
    private const int ScrubBatchBytes = 2 * 1024 * 1024;

    /// <summary>The scrub uses small reads, so that it does not delay a flush for long.</summary>
    private const int ScrubBufferBytes = 64 * 1024;

    private readonly IDisk _disk;
    private readonly ModuleSet _modules;
    private readonly WriteAheadLog _wal;
    private readonly SnapshotStore _snapshotStore;
    private readonly int _maxRecordPayloadBytes;
    private readonly int _snapshotPartBytes;
    private readonly ByteWriter _recordBuffer = new(64 * 1024);
    private readonly Queue<(ulong SegmentGeneration, LogIndex LastIndex)> _closedSegmentBounds = new();
    private (ulong SegmentGeneration, LogIndex LastIndex) _currentSegmentBounds;
    private RecoveredState? _recoveredState;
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
        ModuleSet modules,
        string adminTokenHash
    )
    {
        _modules = modules;
        _disk = disk;
        _maxRecordPayloadBytes = options.MaxPayloadBytes;
        _snapshotPartBytes = Math.Min(MaxSnapshotPartBytes, options.SegmentBytes);
        var replay = new LogReplay();
        _snapshotStore = SnapshotStore.Open(disk, identity);
        using var snapshot = _snapshotStore.TryOpenLatest();
        var state = LoadState(snapshot, modules, adminTokenHash, _snapshotPartBytes);
        _wal = WriteAheadLog.Open(disk, identity, options, (number, segmentGeneration, payload) =>
        {
            var record = DecodeRecord(number, payload);
            replay.ReplayRecord(record);
            TrackRecord(segmentGeneration, record);
        });
        _recoveredState = replay.BuildRecoveredState(
            _snapshotStore.Latest is { } newest ? CreateSnapshotPart(newest, offset: 0, default) : null,
            state,
            identity.Member,
            _wal.LastRecordNumber + 1,
            random,
            baseIncarnation
        );
    }

    /// <summary>
    /// The state that was recovered at startup. It includes the ID of this process start. That ID is already flushed to
    /// the log.
    /// </summary>
    public RecoveredState RecoveredState =>
        _recoveredState ?? throw new MemberInvariantException("The recovered state was read after its release.");

    public int LogSegmentCount => _wal.SegmentCount;
    public ulong FlushedRecordNumber => _wal.FlushedRecordNumber;
    public long FlushedBytes => _wal.FlushedBytes;

    /// <summary>Whether the disk has space for a record of the maximum size.</summary>
    public bool HasFreeSpace => !_isDiskFull || _wal.HasCapacityFor(_maxRecordPayloadBytes);

    /// <summary>
    /// Recovers the state from the directory, and flushes a log record with a new ID for this process start (the
    /// incarnation).
    /// </summary>
    /// <param name="random">The random bits of the new incarnation.</param>
    /// <param name="baseIncarnation">The result of <see cref="IncarnationRecord.GetBaseIncarnation"/>.</param>
    /// <param name="modules">The state machine's modules, or null for the default modules.</param>
    /// <param name="adminTokenHash">See <see cref="ClusterConfiguration.AdminTokenHash"/>.</param>
    public static MemberStorage Open(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        uint random,
        ulong baseIncarnation = 0,
        ModuleSet? modules = null,
        string adminTokenHash = ""
    )
    {
        var storage = new MemberStorage(
            disk,
            identity,
            options,
            random,
            baseIncarnation,
            modules ?? OrdoModules.Default,
            adminTokenHash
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

    /// <summary>Reads the latest snapshot and the log entries after it, without changing the directory.</summary>
    public static (OrdoState State, ReadOnlyMemory<RaftEntry> Entries) Read(
        IDisk disk,
        StorageIdentity identity,
        string adminTokenHash
    )
    {
        using var snapshot = SnapshotStore.TryReadLatest(disk, identity);
        var state = LoadState(snapshot, OrdoModules.Default, adminTokenHash, MaxSnapshotPartBytes);
        var replay = new LogReplay();
        foreach (var record in WriteAheadLog.ReadRecords(disk, identity))
        {
            replay.ReplayRecord(DecodeRecord(record.RecordNumber, record.Payload));
        }

        var position = snapshot is null ? null : CreateSnapshotPart(snapshot.Info, offset: 0, default);
        return (state, replay.BuildRaftState(position, identity.Member).Entries);
    }

    /// <summary>
    /// Drops <see cref="RecoveredState"/> once the member has started. It would otherwise keep the whole replayed log
    /// in memory, and also the first state after a received snapshot has replaced that state.
    /// </summary>
    public void ReleaseRecoveredState() => _recoveredState = null;

    /// <summary>Writes a record, which is durable only after <see cref="FlushLog"/>.</summary>
    /// <returns>False if the disk is full. Nothing was written in that case.</returns>
    public bool TryWriteRecord(LogRecord record)
    {
        WriteAheadLog.BeginRecord(_recordBuffer);
        record.Write(_recordBuffer);
        if (!_wal.TryEnsureCapacity(_recordBuffer.Length, useReserve: record.PersistBatch.Entries.IsEmpty))
        {
            _isDiskFull = true;
            return false;
        }

        TrackRecord(_wal.Write(_recordBuffer).SegmentGeneration, record);
        return true;
    }

    public void FlushLog() => _wal.Flush();

    /// <summary>
    /// Preallocates part of the next log segment. Returns true if the segment is fully allocated or the disk is full.
    /// </summary>
    public bool PreallocateSpareSegment()
    {
        var state = _wal.PreallocateSpareSegmentChunk();
        _isDiskFull = state == SpareSegmentState.DiskFull;
        return state is SpareSegmentState.Ready or SpareSegmentState.DiskFull;
    }

    /// <summary>Marks the end of an idle log. See <see cref="WriteAheadLog.AppendTailMarker"/>.</summary>
    public void AppendTailMarker() => _wal.AppendTailMarker();

    /// <summary>Recycles or deletes the oldest log segment if a durable snapshot includes all its entries.</summary>
    /// <remarks>
    /// If the segment being written is corrupt, this method makes it obsolete too. It first flushes the term and the
    /// vote to a new segment, so that they are not lost.
    /// </remarks>
    /// <returns>Whether another call would release another segment.</returns>
    public bool ReleaseOldestSegment(LogIndex snapshotIndex)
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

        if (IsOldestObsolete())
        {
            _closedSegmentBounds.Dequeue();
        }

        _wal.ReleaseSegmentsBefore(
            _closedSegmentBounds.TryPeek(out var first)
                ? first.SegmentGeneration
                : _currentSegmentBounds.SegmentGeneration
        );
        return IsOldestObsolete();

        bool IsOldestObsolete() => _closedSegmentBounds.TryPeek(out var oldest) && oldest.LastIndex <= snapshotIndex;
    }

    /// <summary>Verifies the next part of the snapshot and the log. It may run concurrently with writes.</summary>
    /// <exception cref="CorruptFileException">A file is corrupt. The state in memory is not affected.</exception>
    public void ScrubNextBatch()
    {
        _scrubBuffer ??= new byte[Math.Min(ScrubBufferBytes, _snapshotPartBytes)];
        var progress = _scrubEnumerator
            ?? _snapshotStore.Scrub(_scrubBuffer).Concat(_wal.Scrub(_scrubBuffer)).GetEnumerator();
        // After a complete pass or an error, the next call starts again with the snapshot.
        _scrubEnumerator = null;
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
            // The file was probably deleted because it is obsolete. The next pass checks the remaining files.
        }
        catch (CorruptFileException exception) when (!_disk.ListFiles().Contains(exception.FileName))
        {
            // This is not real corruption. The file was removed from the log during the read, and may have been
            // overwritten as a new segment.
        }
        catch (CorruptLogException exception)
        {
            _wal.MarkSegmentCorrupt(exception.FileName);
            throw;
        }
    }

    /// <summary>Verifies a state against its hash to detect memory corruption, and saves it as a snapshot.</summary>
    public void SaveSnapshot(SnapshotToSave snapshot, CancellationToken stop = default)
    {
        if (IsCoveredBySnapshot(snapshot.IsRepair ? snapshot.Index + 1 : snapshot.Index))
        {
            // A snapshot from the leader was installed while this job was queued. That snapshot is at least as new.
            snapshot.StateSnapshot.VerifyContentHash();
            return;
        }

        if (_incomingSnapshot?.LastIncludedIndex <= (ulong)snapshot.Index.Value)
        {
            // The snapshot being received is no longer needed, because the local snapshot is at least as new.
            DiscardIncomingSnapshot();
        }

        _snapshotStore.Save((ulong)snapshot.Index.Value, (ulong)snapshot.Term.Value, writer =>
            snapshot.StateSnapshot.WriteTo(chunk =>
            {
                stop.ThrowIfCancellationRequested();
                writer.Write(chunk);
            })
        );
    }

    /// <summary>Opens the latest snapshot for <see cref="ReadSnapshotPart"/>, and returns its metadata.</summary>
    public SnapshotPart OpenLatestSnapshot()
    {
        CloseSnapshot();
        _openSnapshotReader = _snapshotStore.TryOpenLatest()
            ?? throw new MemberInvariantException("Cannot open the latest snapshot, because no snapshot exists.");
        return CreateSnapshotPart(_openSnapshotReader.Info, offset: 0, default);
    }

    /// <summary>Reads a part of the open snapshot.</summary>
    public SnapshotPart ReadSnapshotPart(long offset)
    {
        var reader = _openSnapshotReader
            ?? throw new MemberInvariantException("Cannot read a snapshot part, because no snapshot is open.");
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

    /// <summary>Writes the next part of an incoming snapshot. The last part makes the snapshot durable.</summary>
    /// <param name="state">
    /// The state loaded from the snapshot if this was the last part, or null for any other part.
    /// </param>
    /// <returns>False if the part is out of order or its snapshot is obsolete.</returns>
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
            state = _incomingSnapshot.AcceptPart(part);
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

    private static LogRecord DecodeRecord(ulong number, ReadOnlyMemory<byte> payload) =>
        LogRecord.TryRead(payload.ToArray())
        ?? throw new MemberInvariantException(
            $"Log record {number} has a valid checksum, but this version of Ordo cannot read it. "
                + "Run the version that wrote it."
        );

    /// <summary>Loads a snapshot, or returns the initial state if no snapshot exists.</summary>
    private static OrdoState LoadState(
        SnapshotReader? reader,
        ModuleSet modules,
        string adminTokenHash,
        int bufferBytes
    )
    {
        if (reader is null)
        {
            return OrdoState.CreateInitial(modules, adminTokenHash);
        }

        var loader = new StateSnapshotLoader(modules);
        var bytes = new byte[bufferBytes];
        for (var offset = 0L; offset < reader.Info.StateSizeBytes; )
        {
            var count = reader.Read(offset, bytes);
            loader.LoadChunk(bytes.AsSpan(0, count));
            offset += count;
        }

        return loader.Complete();
    }

    private bool IsCoveredBySnapshot(LogIndex index) =>
        _snapshotStore.Latest is { } newest && newest.LastIncludedIndex >= (ulong)index.Value;

    private void TrackRecord(ulong segmentGeneration, LogRecord record)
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
