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
    /// The fewest bytes that the background file verification (scrub) reads in one batch. With one batch every two
    /// seconds, it reads 1 MiB per second.
    /// </summary>
    private const int MinScrubBatchBytes = 2 * 1024 * 1024;

    /// <summary>A large snapshot gets larger batches, so that verifying it takes about six hours.</summary>
    private const int MaxScrubBatchesPerSnapshot = 10_000;

    /// <summary>The scrub uses small reads, so that it does not delay a flush for long.</summary>
    private const int ScrubBufferBytes = 64 * 1024;

    private readonly IDisk _disk;
    private readonly ModuleSet _modules;
    private readonly HistoryStoreFactory _openHistoryStore;
    private readonly WriteAheadLog _wal;
    private readonly SparseLogIndex _logIndex = new();
    private readonly int _maxRecordPayloadBytes;
    private readonly ByteWriter _recordBuffer = new(64 * 1024);
    private readonly Queue<(ulong SegmentNumber, LogIndex LastIndex)> _closedSegmentBounds = new();
    private (ulong SegmentNumber, LogIndex LastIndex) _currentSegmentBounds;
    private RecoveredState? _recoveredState;
    private LogRecord? _lastRecord;
    private bool _isDiskFull;
    private IEnumerator<int>? _scrubEnumerator;
    private byte[]? _scrubBuffer;

    // The open history stores. There is normally one. A received snapshot brings a second one, and both stay open until
    // the member has decided whether to use that snapshot or to keep its own state.
    private volatile IHistoryStore[] _historyStores = [];

    private MemberStorage(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        uint random,
        ulong baseIncarnation,
        ModuleSet modules,
        ClusterConfiguration? configuration,
        HistoryStoreFactory openHistoryStore
    )
    {
        _modules = modules;
        _openHistoryStore = openHistoryStore;
        _disk = disk;
        _maxRecordPayloadBytes = options.MaxPayloadBytes;

        // Limit a snapshot's chunks to the size of a log segment. This matters only to the simulator, whose segments
        // are tiny. Its small snapshots are then sent in many chunks, as large ones are in production.
        Snapshots = SnapshotStore.Open(disk, identity, Math.Min(SnapshotChunk.MaxLength, options.SegmentBytes));
        var state = LoadLatestState(Snapshots, modules, configuration);
        var replay = new LogReplay(Snapshots.Latest);
        LogEndItem? discardedRecord = null;
        _wal = WriteAheadLog.Open(disk, identity, options, OnRecord, OnDiscarding);
        var recovered = replay.BuildRecoveredState(
            state,
            identity.Member,
            _wal.LastRecordNumber + 1,
            random,
            baseIncarnation
        );
        _recoveredState = recovered with { DiscardedRecord = discardedRecord };

        // Recover deletes the files that the snapshot's manifest does not list, so it must come last. If the manifest
        // were outdated and did not fit the log, the code above would have thrown, and those files could still be
        // needed.
        Snapshots.Recover();

        void OnRecord(ScannedRecord scanned)
        {
            var record = DecodeRecord(scanned.RecordNumber, scanned.Payload);
            replay.ReplayRecord(record);
            TrackRecord(scanned.Position, record);
        }

        void OnDiscarding(LogEndItem end)
        {
            if (end.IsRecordCorrupt && HasOnlyCopyOfLog(identity.Member, replay, state, configuration))
            {
                throw new MemberInvariantException(
                    $"'{end.FileName}' is damaged at offset {end.Offset}: record {end.NextRecordNumber} does not match "
                        + "its checksum, and an interrupted write cannot explain that. This member is the only voter, "
                        + "so it could repeat numbers if it started without that record. Nothing was changed. Check "
                        + "the disk, move the data directory aside, and run 'ordo cluster recover' on it. That keeps "
                        + "all earlier records, and suspends the sequences until you supply the numbers in use."
                );
            }

            discardedRecord = end;
        }
    }

    public SnapshotStore Snapshots { get; }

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
    /// <param name="configuration">Determines the initial state. Null for a new cluster without users.</param>
    public static MemberStorage Open(
        IDisk disk,
        StorageIdentity identity,
        WalOptions options,
        HistoryStoreFactory openHistoryStore,
        uint random,
        ulong baseIncarnation = 0,
        ModuleSet? modules = null,
        ClusterConfiguration? configuration = null
    )
    {
        var storage = new MemberStorage(
            disk,
            identity,
            options,
            random,
            baseIncarnation,
            modules ?? OrdoModules.Default,
            configuration,
            openHistoryStore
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

        // Release the segments that the snapshot includes. The previous process may have kept them for lagging peers.
        // This process tracks and sends only the entries after its snapshot, so the older ones would just take up disk
        // space.
        while (storage.ReleaseOldestSegment(raftState.SnapshotIndex)) { }

        try
        {
            storage.RecoverHistory(storage.RecoveredState.StateMachineState);
            return storage;
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    /// <summary>Finds the latest snapshot and reads the log entries after it, without changing the directory.</summary>
    internal static (SnapshotStore Snapshots, RaftRecoveredState Log) ReadLog(IDisk disk, StorageIdentity identity)
    {
        var snapshots = SnapshotStore.Open(disk, identity);
        var replay = new LogReplay(snapshots.Latest);
        foreach (var record in WriteAheadLog.ReadRecords(disk, identity))
        {
            replay.ReplayRecord(DecodeRecord(record.RecordNumber, record.Payload));
        }

        return (snapshots, replay.BuildRaftState(identity.Member));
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

        TrackRecord(_wal.Write(_recordBuffer), record);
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
    /// The segment that is being written is normally never released. If it is corrupt and the snapshot includes all its
    /// entries, this method first writes the term and the vote to a new segment. The corrupt segment can then be
    /// released without losing them.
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

        var oldestSegmentNumber = _closedSegmentBounds.TryPeek(out var first)
            ? first.SegmentNumber
            : _currentSegmentBounds.SegmentNumber;
        _logIndex.RemoveSegmentsBefore(oldestSegmentNumber);
        _wal.ReleaseSegmentsBefore(oldestSegmentNumber);
        _wal.DeleteSurplusSpares();
        return IsOldestObsolete();

        bool IsOldestObsolete() => _closedSegmentBounds.TryPeek(out var oldest) && oldest.LastIndex <= snapshotIndex;
    }

    /// <summary>Verifies the next part of the snapshot and the log. It may run concurrently with writes.</summary>
    /// <exception cref="CorruptFileException">A file is corrupt. The state in memory is not affected.</exception>
    public void ScrubNextBatch()
    {
        _scrubBuffer ??= new byte[Math.Min(ScrubBufferBytes, _maxRecordPayloadBytes)];
        var progress = _scrubEnumerator ?? Snapshots.Scrub().Concat(_wal.Scrub(_scrubBuffer)).GetEnumerator();
        // After a complete pass or an error, the next call starts again with the snapshot.
        _scrubEnumerator = null;
        try
        {
            Snapshots.VerifyFilesExist();
            var batchBytes = Math.Max(
                MinScrubBatchBytes,
                (Snapshots.Latest?.TotalBytes ?? 0) / MaxScrubBatchesPerSnapshot
            );
            for (var read = 0L; read < batchBytes; read += progress.Current)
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
        catch (CorruptFileException exception) when (IsObsolete(exception.FileName))
        {
            // This is not real corruption. The file was removed from the log during the read, and may have been
            // overwritten as a new segment.
        }
        catch (CorruptLogException exception)
        {
            _wal.MarkSegmentCorrupt(exception.FileName);
            throw;
        }
        finally
        {
            if (_scrubEnumerator is null)
            {
                progress.Dispose();
            }
        }
    }

    /// <summary>Reads the whole snapshot and log, and returns whether a restart would find them intact.</summary>
    /// <remarks>Call it on the thread that scrubs.</remarks>
    public bool AreFilesIntact(CancellationToken stop)
    {
        try
        {
            foreach (var _ in Snapshots.Scrub(isRecheck: true).Concat(_wal.Scrub(new byte[ScrubBufferBytes])))
            {
                stop.ThrowIfCancellationRequested();
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or StorageException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="IHistoryStore.ReclaimSpace"/>
    public bool ReclaimHistorySpace(bool isUrgent) => _historyStores is [var store] && store.ReclaimSpace(isUrgent);

    /// <inheritdoc cref="IHistoryStore.RequestPurge"/>
    public void RequestHistoryPurge() => Array.ForEach(_historyStores, store => store.RequestPurge());

    /// <summary>Verifies a state against its hash to detect memory corruption, and saves it as a snapshot.</summary>
    public void SaveSnapshot(SnapshotToSave snapshot, CancellationToken stop = default)
    {
        if (IsCoveredBySnapshot(snapshot.IsRepair ? snapshot.Index + 1 : snapshot.Index))
        {
            // A peer's snapshot was installed on disk while this job was queued. It is at least as new, so the working
            // state need not be saved. However, the member may decide to keep its own state. The history that this
            // state has collected in memory must therefore still be written to its store.
            snapshot.StateSnapshot.VerifyContentHash();
            StateFiles.SaveHistory(Snapshots, snapshot.History, stop);
            return;
        }

        StateFiles.Save(Snapshots, snapshot, stop);
    }

    /// <summary>Loads a snapshot that has been received completely, and makes it the latest one.</summary>
    public OrdoState InstallIncomingSnapshot(CancellationToken stop = default)
    {
        // Load it first, so that a snapshot which this version cannot read never replaces a valid one.
        var state = StateFiles.Load(Snapshots, Snapshots.Incoming!.StateFile, _modules, stop);
        AttachHistoryStore(state, Snapshots.Incoming);
        try
        {
            Snapshots.CompleteReceive();
            return state;
        }
        catch (DiskFullException)
        {
            CloseHistoryStore(state.History.Store);
            throw;
        }
    }

    /// <summary>Closes the store of a state that is no longer used. Call it on the thread that saves.</summary>
    public void CloseHistoryStore(IHistoryReader? reader)
    {
        if (reader is IHistoryStore store)
        {
            _historyStores = [.. _historyStores.Where(other => other != store)];
            store.Dispose();
        }
    }

    /// <summary>
    /// Reads the committed entry <paramref name="first"/>, and some of its successors up to <paramref name="last"/>. It
    /// may run concurrently with writes.
    /// </summary>
    /// <returns>Null if the first entry has been released.</returns>
    /// <exception cref="CorruptLogException">The log is damaged.</exception>
    public RaftLog? TryReadEntries(LogIndex first, LogIndex last)
    {
        if (_logIndex.Find(first) is not { } extent)
        {
            return null;
        }

        var replay = new LogReplay(snapshot: null);
        last = LogIndex.Min(last, extent.LastIndex);
        try
        {
            // This process has written or replayed these records, so it can decode them.
            var records = _wal.ReadPayloads(extent.First, extent.EndOffset)
                .Select(payload => LogRecord.TryRead(payload)!);
            foreach (var record in records.TakeWhile(record => record.PersistBatch.PrevLogIndex < last))
            {
                replay.ReplayRecord(record);
            }
        }
        catch (CorruptLogException) when (_logIndex.Find(first) is null)
        {
            return null; // The segment was released during the read.
        }
        catch (CorruptLogException exception)
        {
            _wal.MarkSegmentCorrupt(exception.FileName);
            throw;
        }

        return replay.GetEntries(first, last);
    }

    public void Dispose()
    {
        _scrubEnumerator?.Dispose();
        _wal.Dispose();
        Array.ForEach(_historyStores, CloseHistoryStore);
    }

    /// <summary>Returns whether the member commits alone. With an external backend, its log has no entries.</summary>
    private static bool HasOnlyCopyOfLog(
        MemberId member,
        LogReplay replay,
        OrdoState state,
        ClusterConfiguration? configuration
    ) =>
        configuration is { LogBackendName: ClusterConfiguration.DefaultLogBackendName }
        && LogReplay.FindLastMembership(replay.BuildRaftState(member), state, configuration).Voters is [var voter]
        && voter.Value == member.Value;

    private static LogRecord DecodeRecord(ulong number, ReadOnlyMemory<byte> payload) =>
        LogRecord.TryRead(payload.ToArray())
        ?? throw new MemberInvariantException(
            $"Log record {number} has a valid checksum, but this version of Ordo cannot read it. "
                + "Run the version that wrote it."
        );

    /// <summary>Loads the latest snapshot, or returns the initial state if no snapshot exists.</summary>
    internal static OrdoState LoadLatestState(
        SnapshotStore snapshots,
        ModuleSet modules,
        ClusterConfiguration? configuration
    )
    {
        if (snapshots.Latest is { } latest)
        {
            return StateFiles.Load(snapshots, latest.StateFile, modules);
        }

        return configuration is null
            ? new OrdoState(modules)
            : OrdoState.CreateInitial(modules, configuration.InitialFeatureLevel, configuration.AdminTokenHash);
    }

    private void RecoverHistory(OrdoState state)
    {
        try
        {
            AttachHistoryStore(state, Snapshots.Latest);
        }
        catch (HistoryReadException damage)
        {
            state.History.AttachStore(new DamagedHistoryStore(damage.Message));
            _recoveredState = RecoveredState with { HistoryDamage = damage.Message };
        }
    }

    private void AttachHistoryStore(OrdoState state, SnapshotManifest? manifest)
    {
        var store = _openHistoryStore(Snapshots, manifest?.HistoryFiles ?? []);
        _historyStores = [.. _historyStores, store];
        state.History.AttachStore(store);
        var history = state.FreezeHistory();
        store.SetRetention(history.Retention, history.Counts);
    }

    private bool IsObsolete(string path) =>
        !_disk.ListFiles().Contains(path) && Snapshots.Latest?.Files.Any(file => file.Path == path) != true;

    private bool IsCoveredBySnapshot(LogIndex index) => Snapshots.Latest?.LastIncludedIndex >= index.Value;

    private void TrackRecord(WalPosition position, LogRecord record)
    {
        _logIndex.Add(record.PersistBatch, position);
        var segmentNumber = position.SegmentNumber;
        var last = record.PersistBatch.PrevLogIndex + record.PersistBatch.Entries.Length;
        if (_currentSegmentBounds.SegmentNumber != 0 && _currentSegmentBounds.SegmentNumber != segmentNumber)
        {
            _closedSegmentBounds.Enqueue(_currentSegmentBounds);
            _currentSegmentBounds = default;
        }

        _currentSegmentBounds = (segmentNumber, LogIndex.Max(_currentSegmentBounds.LastIndex, last));
        _lastRecord = record;
    }
}
