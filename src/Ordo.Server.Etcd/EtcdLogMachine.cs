using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Etcd;

/// <summary>
/// Groups this member's commands into batches to store in etcd. Also delivers the stored batches of all members to this
/// member as committed log entries.
/// </summary>
/// <remarks>
/// Each batch is one etcd key. The create revisions of the keys define the order of the log. This backend has no Raft
/// terms, so an entry's term field holds the batch's revision and the entry's position in the batch. A snapshot stores
/// that field for its last entry. The member can thus look up the snapshot's last batch to check that etcd has not lost
/// data. This class leaves all I/O to <see cref="EtcdDriver"/> or the simulator.
/// </remarks>
internal sealed class EtcdLogMachine
{
    /// <summary>
    /// A placeholder revision for a snapshot that comes from an Ordo backup. No key in etcd has this revision.
    /// </summary>
    public const long RestoredStateRevision = 1;

    private const int BatchOffsetBits = 16;

    /// <summary>
    /// Delivery pauses when more than this many log entries are waiting for the member to process them.
    /// </summary>
    private const int MaxUnacknowledgedEntries = 1 << 16;

    /// <summary>Delivery also pauses when the waiting entries exceed this size.</summary>
    private const long MaxUnacknowledgedBytes = 16 * 1024 * 1024;

    /// <summary>
    /// The limit on key ranges in one read. It stays below etcd's default limit of 128 operations per transaction.
    /// </summary>
    private const int MaxRangesPerTransaction = 100;

    private readonly MemberId _selfId;
    private readonly ulong _incarnation;
    private readonly Queue<ReadOnlyMemory<byte>> _unbatchedCommands = new();
    private readonly EtcdBatchLingerPolicy _lingerPolicy = new();
    private readonly List<long> _pendingReadIds = [];
    private readonly List<(long Revision, long RequestId)> _confirmedReadsAwaitingAppend = [];
    private readonly Queue<(LogIndex LastIndex, long Revision)> _unreleasedBatches = new();
    private readonly Queue<(LogIndex LastIndex, long Bytes)> _unacknowledgedBatches = new();
    private readonly List<ReadOnlyMemory<byte>> _decodedCommands = [];

    /// <summary>
    /// The highest known batch ID of each member. A batch with the same or a lower ID contains no command that still
    /// needs to be applied.
    /// </summary>
    private readonly Dictionary<MemberId, EtcdBatchId> _lastBatchIdByMember = [];

    private LogIndex _lastIndex;
    private LogIndex _acknowledgedIndex;
    private long _unacknowledgedBytes;
    private LogIndex _snapshotIndex;
    private long _logStartRevision;
    private Term _lastTerm;
    private long _lastAppendedRevision;
    private bool _hasReceivedPeerSnapshot;
    private bool _isSnapshotWithdrawn;
    private (LogIndex Index, Term Term) _installedSnapshot;

    // The member numbers its commands 1, 2, 3 and so on. The next proposed command must have this number.
    private ulong _nextCommandNumber = 1;

    // Identifies this member's oldest command that has not been read back from etcd yet.
    private ulong _firstUncommittedCommandNumber = 1;

    private int _unbatchedRequestCount;
    private bool _isPutInFlight;
    private string? _inFlightBatchKey; // The batch that has been sent to etcd and has not been delivered yet.

    /// <summary>Creates a machine that resumes the log after the snapshot in the member's data directory.</summary>
    public EtcdLogMachine(MemberId self, RecoveredState recovered)
    {
        (_selfId, _incarnation) = (self, recovered.IncarnationRecord.Incarnation);
        ResetToSnapshot(recovered.RaftState.SnapshotIndex, recovered.RaftState.SnapshotTerm);
        foreach (var member in Enumerable.Range(1, MemberId.MaxValue).Select(number => new MemberId(number)))
        {
            if (recovered.StateMachineState.GetLastAppliedCommandId(member) is (var incarnation, > 0 and var number))
            {
                _lastBatchIdByMember[member] = new EtcdBatchId(member, incarnation, number);
            }
        }
    }

    /// <summary>
    /// The messages that are waiting to be passed to the member. The driver posts them in order and clears the list.
    /// </summary>
    public List<EtcdInput> InputsForMember { get; } = [];

    /// <summary>The newest cluster configuration that the member knows, or null before its first step.</summary>
    public ClusterConfiguration? Configuration { get; private set; }

    /// <summary>
    /// The create revision of the last delivered batch. That batch must remain in etcd until a newer one exists.
    /// </summary>
    public long LastBatchRevision { get; private set; }

    /// <summary>
    /// The last batch delivered to the member. Null if none was delivered since the member loaded a snapshot.
    /// </summary>
    public EtcdKeyValue? LastBatch { get; private set; }

    /// <summary>
    /// The key of a batch that this member has stored in etcd but has not read back yet, or null if there is none. etcd
    /// has acknowledged the put, so a missing key means that etcd has lost data.
    /// </summary>
    public string? StoredUndeliveredBatchKey => _isPutInFlight ? null : _inFlightBatchKey;

    /// <summary>The create revision of the last batch in the member's snapshot on disk.</summary>
    public long SnapshotRevision { get; private set; }

    /// <summary>
    /// The create revision of the oldest batch that this member wants to stay in etcd, for itself or for a peer. It is
    /// at most <see cref="SnapshotRevision"/>.
    /// </summary>
    public long RetainedRevision { get; private set; }

    /// <summary>Whether the member has missed batches that have been deleted. Nothing may be delivered then.</summary>
    public bool NeedsSnapshot => LastBatchRevision < _logStartRevision;

    /// <summary>
    /// Whether the member has received the whole log of a terminated cluster. Nothing more is delivered, and no read
    /// that began after the termination is confirmed.
    /// </summary>
    public bool HasReachedLogEnd { get; private set; }

    /// <summary>Whether the member's intact snapshot includes every entry that has been delivered.</summary>
    public bool HasSavedAllEntries => !_isSnapshotWithdrawn && _lastIndex <= _snapshotIndex;

    /// <summary>Whether the member has received log entries that a new snapshot could save.</summary>
    public bool HasEntriesAfterSnapshot => !_isSnapshotWithdrawn && _lastIndex > _snapshotIndex;

    /// <summary>Whether delivery must pause because the member has too many unprocessed log entries.</summary>
    public bool IsMemberLagging =>
        _lastIndex - _acknowledgedIndex > MaxUnacknowledgedEntries || _unacknowledgedBytes > MaxUnacknowledgedBytes;

    /// <summary>
    /// The time at which the next batch stops waiting for more commands. Call <see cref="DequeueBatchToPut"/> again at
    /// that time.
    /// </summary>
    public Instant LingerUntil { get; private set; } = Instant.DistantFuture;

    public EtcdClusterClock ClusterClock { get; } = new();

    private ulong FirstUnbatchedCommandNumber => _nextCommandNumber - (ulong)_unbatchedCommands.Count;

    public void HandleRequest(LogBackendRequest request)
    {
        switch (request)
        {
            case EtcdRequest.Propose propose:
                EnqueueNewCommands(propose);
                break;
            case EtcdRequest.ConfirmReadBarrier barrier:
                _pendingReadIds.Add(barrier.BarrierId);
                break;
            case EtcdRequest.UseConfiguration use:
                Configuration = use.Configuration;
                break;
            case EtcdRequest.AcknowledgeEntries entries:
                _acknowledgedIndex = LogIndex.Max(_acknowledgedIndex, entries.LastIndex);
                ForgetAcknowledgedBatches();
                break;
            case EtcdRequest.ResumeAfterSnapshot snapshot:
                _isSnapshotWithdrawn = false;
                _installedSnapshot = (snapshot.Index, snapshot.Term);
                RecordSnapshot(snapshot.Index);
                SkipTrimmedBatches();
                break;
            case EtcdRequest.WithdrawSnapshot:
                _isSnapshotWithdrawn = true;
                break;
            case EtcdRequest.RecordSnapshot snapshot:
                RecordSnapshot(snapshot.LastIndex);
                break;
            case EtcdRequest.ReleaseEntries release:
                ReleaseBatches(release.LastIndex);
                break;
            default:
                throw new MemberInvariantException($"The etcd driver cannot handle {request.GetType().Name}.");
        }
    }

    /// <summary>
    /// Records the revision at which the log in etcd starts, before the member catches up. If that sets
    /// <see cref="NeedsSnapshot"/>, the member fetches one.
    /// </summary>
    public void OnLogStartRead(long revision)
    {
        _logStartRevision = Math.Max(_logStartRevision, revision);
        SkipTrimmedBatches();
        if (NeedsSnapshot)
        {
            var isRestored = _logStartRevision == RestoredStateRevision;
            var minTerm = isRestored ? ClusterRestore.SnapshotTerm : _logStartRevision << BatchOffsetBits;
            InputsForMember.Add(new EtcdInput.LogTrimmed(new Term(minTerm)));
        }
    }

    /// <summary>
    /// Returns whether the log has been trimmed beyond the member's snapshot, but not beyond its state. Without a new
    /// snapshot, the member could neither restart by itself nor help a peer to catch up.
    /// </summary>
    public bool ShouldSaveSnapshot(long logStartRevision) =>
        SnapshotRevision < logStartRevision && logStartRevision <= LastBatchRevision;

    /// <summary>
    /// Returns the revision that this member publishes in etcd. Trimmed batches can no longer be retained, so the
    /// result is below the start of the log only if the member's snapshot is. It is 0 for a damaged snapshot.
    /// </summary>
    public long GetCoveredRevision(long logStartRevision) =>
        _isSnapshotWithdrawn ? 0 : Math.Max(RetainedRevision, Math.Min(SnapshotRevision, logStartRevision));

    /// <summary>
    /// Returns the next batch to put, if there is one. No other batch follows until etcd has stored this batch and the
    /// member has read it back.
    /// </summary>
    public (string Name, ReadOnlyMemory<byte> Value)? DequeueBatchToPut(Instant now)
    {
        LingerUntil = Instant.DistantFuture;
        if (
            _unbatchedCommands.Count == 0
            || _isPutInFlight
            || _inFlightBatchKey is not null
            || ClusterClock.EstimateClusterTimeMs(now) is not { } clusterTimeMs
        )
        {
            return null;
        }

        if (_lingerPolicy.GetLingerDeadline(now, _unbatchedRequestCount) is { } until)
        {
            LingerUntil = until;
            return null;
        }

        var batchId = new EtcdBatchId(_selfId.WithoutGeneration, _incarnation, FirstUnbatchedCommandNumber);
        var value = EtcdCommandBatchCodec.DequeueBatch(clusterTimeMs, _unbatchedCommands);
        _lingerPolicy.OnBatchSent(now, _unbatchedRequestCount, wasFull: _unbatchedCommands.Count > 0);
        _unbatchedRequestCount = _unbatchedCommands.Sum(static command => CommandCodec.CountRequests(command.Span));
        (_isPutInFlight, _inFlightBatchKey) = (true, batchId.ToKey(value));
        return (_inFlightBatchKey, value);
    }

    /// <summary>Reports that etcd has acknowledged the put of the last dequeued batch.</summary>
    public void OnBatchStored() => _isPutInFlight = false;

    /// <summary>
    /// Checks that etcd still has the member's last batch. Comparing revisions is not enough, because an etcd that was
    /// restored from a backup can assign the same revision to a different batch.
    /// </summary>
    /// <param name="first">The oldest batch whose create revision is at least <see cref="LastBatchRevision"/>.</param>
    public bool MatchesLastBatch(EtcdKeyValue? first) =>
        LastBatchRevision <= RestoredStateRevision
        || (
            first?.CreateRevision == LastBatchRevision
            && (
                LastBatch is not null
                    ? first.RelativeKey == LastBatch.RelativeKey
                    : _hasReceivedPeerSnapshot
                        || !IsNewBatch(EtcdBatchId.TryParse(first) ?? throw first.CreateInvalidValueException())
            )
        );

    /// <summary>
    /// Delivers batches to the member, and skips those that it already has. The batches must be sorted by create
    /// revision. Batches after <see cref="EtcdBatchId.LogEndKey"/> are never delivered.
    /// </summary>
    /// <exception cref="MemberInvariantException">
    /// A batch is invalid, or another process is writing batches with this member's ID.
    /// </exception>
    public void AppendBatches(IEnumerable<EtcdKeyValue> batches, Instant now)
    {
        foreach (var batch in batches)
        {
            HasReachedLogEnd |= batch.RelativeKey == EtcdBatchId.LogEndKey;
            if (HasReachedLogEnd)
            {
                break;
            }

            // Skip duplicates. A retried put causes a second watch event with the same create revision.
            if (batch.CreateRevision > _lastAppendedRevision)
            {
                AppendBatch(batch, now);
            }
        }

        ReplyToConfirmedReads();
    }

    /// <summary>
    /// Removes and returns the IDs of the pending read barriers. A barrier delays a linearizable read until the member
    /// has caught up with etcd.
    /// </summary>
    public List<long> DequeuePendingReadIds()
    {
        List<long> reads = [.. _pendingReadIds];
        _pendingReadIds.Clear();
        return reads;
    }

    /// <summary>Returns the etcd key ranges to search for batches that this member has not received.</summary>
    /// <remarks>
    /// For each sender, the search starts after the key of its last known batch. Lower keys are safe to skip. They hold
    /// either duplicate commands or commands from before the sender restarted. The state machine ignores both.
    /// </remarks>
    public List<EtcdKeyRange> GetMissingLogRanges()
    {
        List<EtcdKeyRange> ranges = [];
        var from = EtcdBatchId.LogKeyPrefix;
        foreach (
            var lastKey in _lastBatchIdByMember
                .Values.Select(batchId => batchId.ToString())
                .Order(StringComparer.Ordinal)
                .Take(MaxRangesPerTransaction)
        )
        {
            ranges.Add(new EtcdKeyRange(from, lastKey[..(lastKey.LastIndexOf('/') + 1)]));

            // The full key is "{lastKey}-{length}-{hash}". Since '.' sorts after '-', the next range starts after it.
            from = $"{lastKey}.";
        }

        return [.. ranges, EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix) with { Start = from }];
    }

    /// <summary>
    /// Lets waiting linearizable reads proceed once the member has received every batch in <paramref name="result"/>.
    /// </summary>
    /// <param name="result">
    /// The keys found in <see cref="GetMissingLogRanges"/>, and the revision at which the log starts. Fetch both from
    /// etcd after calling <see cref="DequeuePendingReadIds"/>.
    /// </param>
    /// <param name="reads">The IDs that <see cref="DequeuePendingReadIds"/> returned.</param>
    public void ConfirmReads(EtcdReadResult result, List<long> reads)
    {
        var revision = result
            .GetKeyValuesWithPrefix(EtcdBatchId.LogKeyPrefix)
            .Select(batch => batch.CreateRevision)
            .Append(result.LogStartRevision)
            .Append(LastBatchRevision)
            .Max();
        _confirmedReadsAwaitingAppend.AddRange(reads.Select(requestId => (revision, requestId)));
        ReplyToConfirmedReads();
    }

    private void ResetToSnapshot(LogIndex index, Term term)
    {
        (_lastIndex, _acknowledgedIndex, _lastTerm) = (index, index, term);
        var revision =
            term.Value == ClusterRestore.SnapshotTerm ? RestoredStateRevision : term.Value >> BatchOffsetBits;
        LastBatchRevision = revision;
        SnapshotRevision = revision;
        RetainedRevision = revision;
        _snapshotIndex = index;

        // A snapshot may end within a batch, so that batch is delivered again.
        _lastAppendedRevision = revision > RestoredStateRevision ? revision - 1 : revision;
    }

    /// <summary>
    /// Continues after the installed snapshot if the log has a gap. Without a gap, the driver may be reading from its
    /// current position. Delivery then continues, and the member ignores the entries that the snapshot includes.
    /// </summary>
    private void SkipTrimmedBatches()
    {
        if (!NeedsSnapshot || _installedSnapshot.Index <= _lastIndex)
        {
            return;
        }

        ResetToSnapshot(_installedSnapshot.Index, _installedSnapshot.Term);
        ForgetAcknowledgedBatches();
        _unreleasedBatches.Clear();
        _hasReceivedPeerSnapshot = true;
        LastBatch = null;

        // Stop waiting for the batch in flight. If the snapshot includes that batch, it will never be delivered.
        _inFlightBatchKey = null;
        _firstUncommittedCommandNumber = FirstUnbatchedCommandNumber;
    }

    private void RecordSnapshot(LogIndex index)
    {
        _snapshotIndex = LogIndex.Max(_snapshotIndex, index);
        var included = _unreleasedBatches.TakeWhile(batch => batch.LastIndex <= _snapshotIndex);
        SnapshotRevision = included.Select(batch => batch.Revision).LastOrDefault(SnapshotRevision);
    }

    private void ReleaseBatches(LogIndex index)
    {
        while (_unreleasedBatches.TryPeek(out var oldest) && oldest.LastIndex <= index)
        {
            RetainedRevision = _unreleasedBatches.Dequeue().Revision;
        }
    }

    private bool IsNewBatch(EtcdBatchId batchId) =>
        batchId.IsAfter(_lastBatchIdByMember.GetValueOrDefault(batchId.Member));

    private void AppendBatch(EtcdKeyValue batch, Instant now)
    {
        if (
            EtcdBatchId.TryParse(batch) is not { } batchId
            || !EtcdCommandBatchCodec.TryRead(batch.Value, out var clusterTimeMs, _decodedCommands)
        )
        {
            throw batch.CreateInvalidValueException();
        }

        if (batch.RelativeKey == _inFlightBatchKey)
        {
            (_inFlightBatchKey, _firstUncommittedCommandNumber) = (null, FirstUnbatchedCommandNumber);
            _lingerPolicy.OnBatchCommitted(now, _unbatchedRequestCount);
        }
        else if (
            batchId.MemberWithGeneration == _selfId
            && (
                batchId with
                {
                    FirstCommandNumber = batchId.FirstCommandNumber + (ulong)_decodedCommands.Count,
                }
            ).IsAfter(new EtcdBatchId(_selfId, _incarnation, _firstUncommittedCommandNumber))
        )
        {
            // The batch has this member's ID, but this process did not send it. Another process is running as the same
            // member. This process must stop, or its callers would receive the results of the other process's commands.
            throw new MemberInvariantException(
                $"Another process writes to etcd as member {_selfId}, which is this member's ID. One of the two "
                    + "processes is using a copy of the other's data directory. Stop one of the processes, and "
                    + "restart the other."
            );
        }

        (LastBatchRevision, LastBatch, _lastAppendedRevision) = (batch.CreateRevision, batch, batch.CreateRevision);
        if (_decodedCommands is [var first, ..])
        {
            _lastBatchIdByMember[batchId.Member] = IsNewBatch(batchId)
                ? batchId
                : _lastBatchIdByMember.GetValueOrDefault(batchId.Member, batchId);
            _decodedCommands[0] = CommandCodec.CopyWithClusterTime(first.Span, clusterTimeMs);
            QueueEntriesToMember();
        }
    }

    /// <summary>
    /// Delivers the commands of the last batch to the member. Skips commands that are already in its snapshot.
    /// </summary>
    private void QueueEntriesToMember()
    {
        var skipCount = (int)
            Math.Clamp(_lastTerm.Value - (LastBatchRevision << BatchOffsetBits), 0, _decodedCommands.Count);
        var entries = new RaftEntry[_decodedCommands.Count - skipCount];
        for (var offset = skipCount; offset < _decodedCommands.Count; offset++)
        {
            (_lastIndex, _lastTerm) = (_lastIndex + 1, new Term((LastBatchRevision << BatchOffsetBits) + offset + 1));
            entries[offset - skipCount] = new RaftEntry(
                _lastIndex,
                _lastTerm,
                EntryKind.Command,
                _decodedCommands[offset]
            );
        }

        if (entries.Length > 0)
        {
            _unreleasedBatches.Enqueue((_lastIndex, LastBatchRevision));
            InputsForMember.Add(new EtcdInput.EntriesCommitted(entries));
            var bytes = entries.Sum(static entry => (long)entry.EstimatedBytes);
            _unacknowledgedBatches.Enqueue((_lastIndex, bytes));
            _unacknowledgedBytes += bytes;
            ForgetAcknowledgedBatches();
        }
    }

    private void ForgetAcknowledgedBatches()
    {
        while (_unacknowledgedBatches.TryPeek(out var batch) && batch.LastIndex <= _acknowledgedIndex)
        {
            _unacknowledgedBytes -= _unacknowledgedBatches.Dequeue().Bytes;
        }
    }

    /// <summary>
    /// Queues the proposed commands, skipping those that were queued before. Duplicates occur because the member
    /// proposes commands again when they take too long to commit.
    /// </summary>
    private void EnqueueNewCommands(EtcdRequest.Propose propose)
    {
        if (propose.FirstCommandNumber > _nextCommandNumber)
        {
            throw new MemberInvariantException(
                "The member proposed commands out of order. It proposed command "
                    + $"{propose.FirstCommandNumber}, but the etcd backend expected command {_nextCommandNumber}."
            );
        }

        for (var i = (int)(_nextCommandNumber - propose.FirstCommandNumber); i < propose.Commands.Count; i++)
        {
            _unbatchedCommands.Enqueue(propose.Commands[i]);
            _unbatchedRequestCount += CommandCodec.CountRequests(propose.Commands[i].Span);
            _nextCommandNumber++;
        }
    }

    private void ReplyToConfirmedReads()
    {
        if (_confirmedReadsAwaitingAppend.Count > 0)
        {
            InputsForMember.AddRange(
                _confirmedReadsAwaitingAppend
                    .Where(read => read.Revision <= _lastAppendedRevision)
                    .Select(read => new EtcdInput.ReadBarrierConfirmed(read.RequestId, _lastIndex))
            );
            _confirmedReadsAwaitingAppend.RemoveAll(read => read.Revision <= _lastAppendedRevision);
        }
    }
}
