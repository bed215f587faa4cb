using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Stands before one member where the leader of a cluster stands, and has etcd order: pure, and driven by calls.
/// </summary>
/// <remarks>
/// <para>The member is a learner and forwards its commands. A batch of them is one key of etcd; the order of all
/// batches is that of their create revisions. They come back to every member as entries of a log that is committed
/// already.</para>
/// <para>The term of an entry says where it stands in etcd: the create revision of its batch, and its place in there.
/// So a snapshot names the key at which it ends, and the log's own checks find an etcd that tells another story.</para>
/// </remarks>
internal sealed class EtcdLeaderAdapter
{
    /// <summary>Where a restored state stands: no key of etcd has this revision.</summary>
    public const long RestoredStateRevision = 1;

    private const int BatchOffsetBits = 16;
    private const int MaxUnacknowledgedEntries = 1 << 16; // Entries that the member has not taken yet: some megabytes.
    private const int MaxRangesPerTransaction = 100; // etcd takes 128 operations in a transaction by default.
    private static readonly Term FixedLeaderTerm = new(1); // It never ends.

    private readonly MemberId _selfId;
    private readonly ulong _incarnation;
    private readonly Queue<ReadOnlyMemory<byte>> _unbatchedCommands = new();
    private readonly EtcdBatchLingerPolicy _lingerPolicy = new();
    private readonly List<long> _pendingReadIds = [];
    private readonly List<(long Revision, long RequestId)> _confirmedReadsAwaitingAppend = [];
    private readonly Queue<(LogIndex LastIndex, long Revision)> _batchPositionsAfterSnapshot = new();
    private readonly Dictionary<MemberId, EtcdBatchId> _lastBatchIdByMember = []; // Up to these, the batches of each member bring nothing new.
    private readonly List<ReadOnlyMemory<byte>> _decodedCommands = [];
    private LogIndex _lastIndex;
    private LogIndex _matchIndex;
    private Term _lastTerm;
    private long _lastAppendedRevision;
    private bool _hasReceivedPeerSnapshot; // The newest that the member has came with another one's snapshot.

    private ulong _nextCommandNumber = 1; // The number of the command that the member is to forward next.
    private ulong _firstUncommittedCommandNumber = 1; // The commands before this one are in batches that have come back.
    private bool _isPutInFlight;
    private string? _inFlightBatchKey; // The batch that has left, and has not come back.

    /// <summary>Begins behind the snapshot that a member has found in its directory.</summary>
    public EtcdLeaderAdapter(MemberId self, RecoveredState recovered)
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

    /// <summary>What the member is to hear; whoever sends it empties the list.</summary>
    public List<PeerMessage> MessagesToMember { get; } = [];

    /// <summary>
    /// The create revision of the newest batch that the member got: it must be there as long as no newer one is.
    /// </summary>
    public long LastBatchRevision { get; private set; }

    /// <summary>That batch; null while the member has only its snapshot.</summary>
    public EtcdKeyValue? LastBatch { get; private set; }

    /// <summary>The batch of this member that etcd has taken, and not delivered yet: it must be there, too.</summary>
    public string? StoredUndeliveredBatchKey => _isPutInFlight ? null : _inFlightBatchKey;

    /// <summary>
    /// The newest batch that a durable snapshot of the member covers: this one must stay, and what was before it may
    /// go.
    /// </summary>
    public long SnapshotRevision { get; private set; }

    /// <summary>Whether the member has got more than its durable snapshots hold.</summary>
    public bool HasEntriesAfterSnapshot => _batchPositionsAfterSnapshot.Count > 0;

    /// <summary>Whether the member has to take what it got before more is delivered.</summary>
    public bool IsMemberLagging => _lastIndex - _matchIndex > MaxUnacknowledgedEntries;

    /// <summary>
    /// When <see cref="DequeueBatchToPut"/> is to be asked again although nothing has happened: commands gather until then.
    /// </summary>
    public Instant LingerUntil { get; private set; } = Instant.DistantFuture;

    /// <summary>
    /// Up to where the member has a snapshot that comes in; <see cref="long.MaxValue"/> once it is its state.
    /// </summary>
    public long AcknowledgedSnapshotBytes { get; private set; }

    public EtcdClusterClock ClusterClock { get; } = new();

    private ulong FirstUnbatchedCommandNumber => _nextCommandNumber - (ulong)_unbatchedCommands.Count;

    /// <summary>Takes what the member says to its leader.</summary>
    public void ReceiveFromMember(PeerMessage message)
    {
        switch (message)
        {
            case ForwardedCommands forwarded:
                HandleForwardedCommands(forwarded);
                break;
            case ReadIndexRequest read:
                _pendingReadIds.Add(read.RequestId);
                break;
            case SnapshotProgress progress:
                AcknowledgedSnapshotBytes = Math.Max(AcknowledgedSnapshotBytes, progress.NextOffset);
                break;
            case AppendAccepted accepted:
                _matchIndex = LogIndex.Max(_matchIndex, accepted.MatchIndex);
                AcknowledgedSnapshotBytes =
                    _hasReceivedPeerSnapshot && accepted.MatchIndex >= _lastIndex
                        ? long.MaxValue
                        : AcknowledgedSnapshotBytes;
                break;
            case AppendRejected rejected:
                throw new MemberInvariantException(
                    $"This member lacks what was ordered before {rejected.RejectedIndex}. Start it again."
                );
        }
    }

    /// <summary>etcd answers, and so there is a leader.</summary>
    public void QueueHeartbeatToMember() =>
        MessagesToMember.Add(new Heartbeat(FixedLeaderTerm, LeaderCommit: default, Round: 0));

    /// <summary>Gives the member a piece of another one's snapshot: the log goes on behind it.</summary>
    public void QueueSnapshotChunkToMember(SnapshotChunk chunk)
    {
        ResetToSnapshot(chunk.LastIncludedIndex, chunk.LastIncludedTerm);
        (_hasReceivedPeerSnapshot, _inFlightBatchKey, _firstUncommittedCommandNumber) = (
            true,
            null,
            FirstUnbatchedCommandNumber
        ); // What was under way may be in it.
        if (chunk.Offset == 0)
        {
            (AcknowledgedSnapshotBytes, LastBatch) = (0, null); // It may be the second one in this life.
            _batchPositionsAfterSnapshot.Clear();
        }

        MessagesToMember.Add(chunk with { Term = FixedLeaderTerm });
    }

    /// <summary>
    /// The next batch for etcd, if there is one. No other follows before this one is <see cref="OnBatchStored"/> and back.
    /// </summary>
    public (string Name, ReadOnlyMemory<byte> Value)? DequeueBatchToPut(Instant now)
    {
        LingerUntil = Instant.DistantFuture;
        var pendingCount = _unbatchedCommands.Count;
        if (
            pendingCount == 0
            || _isPutInFlight
            || _inFlightBatchKey is not null
            || ClusterClock.EstimateClusterTimeMs(now) is not { } clusterTimeMs
        )
        {
            return null;
        }

        if (_lingerPolicy.GetLingerDeadline(now, pendingCount) is { } until)
        {
            LingerUntil = until;
            return null;
        }

        var batchId = new EtcdBatchId(_selfId, _incarnation, FirstUnbatchedCommandNumber);
        var value = EtcdCommandBatchCodec.DequeueAndEncode(clusterTimeMs, _unbatchedCommands);
        _lingerPolicy.OnBatchSent(now, pendingCount, wasFull: _unbatchedCommands.Count > 0);
        (_isPutInFlight, _inFlightBatchKey) = (true, batchId.ToKey(value));
        return (_inFlightBatchKey, value);
    }

    /// <summary>etcd has the batch that was taken last.</summary>
    public void OnBatchStored() => _isPutInFlight = false;

    /// <summary>
    /// Whether the log goes on with the member's newest batch, and with no other that got its revision after a restore.
    /// </summary>
    /// <param name="first">The oldest one from <see cref="LastBatchRevision"/> on.</param>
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
    /// Batches of all members, in the order of their create revisions. What the member has of them is passed over.
    /// </summary>
    /// <exception cref="MemberInvariantException">One of them is none, or comes from a copy of this member.</exception>
    public void AppendBatches(IEnumerable<EtcdKeyValue> batches, Instant now)
    {
        foreach (var batch in batches)
        {
            if (batch.CreateRevision > _lastAppendedRevision) // Else a first try has come after the second.
            {
                AppendBatch(batch, now);
            }
        }

        ReplyToConfirmedReads();
    }

    /// <summary>The member has a durable snapshot up to an entry.</summary>
    public void OnSnapshotSaved(LogIndex index)
    {
        while (_batchPositionsAfterSnapshot.TryPeek(out var oldest) && oldest.LastIndex <= index)
        {
            SnapshotRevision = _batchPositionsAfterSnapshot.Dequeue().Revision;
        }
    }

    /// <summary>
    /// The reads that are to be answered once the member has all commands that are in etcd from now on.
    /// </summary>
    public List<long> DequeuePendingReadIds()
    {
        List<long> reads = [.. _pendingReadIds];
        _pendingReadIds.Clear();
        return reads;
    }

    /// <summary>
    /// Where in the log the commands are that the member lacks, if there are any: behind what it has of each member.
    /// </summary>
    /// <remarks>
    /// A put that lands before that is a repeat, or comes from an earlier boot: the state drops both (INVARIANTS 12).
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
            from = $"{lastKey}."; // It sorts behind the hyphen before any hash.
        }

        return [.. ranges, EtcdKeyRange.ForKeyOrPrefix(EtcdBatchId.LogKeyPrefix) with { Start = from }];
    }

    /// <summary>
    /// This is what was <see cref="GetMissingLogRanges"/>, with the floor, at some moment after the reads had come.
    /// </summary>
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
        (_lastIndex, _matchIndex, _lastTerm) = (index, index, term);
        LastBatchRevision = SnapshotRevision = term.Value >> BatchOffsetBits;
        _lastAppendedRevision = LastBatchRevision > RestoredStateRevision ? LastBatchRevision - 1 : LastBatchRevision; // A snapshot may end within a batch, whose rest comes again.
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
            _lingerPolicy.OnBatchCommitted(now, _unbatchedCommands.Count);
        }
        else if (
            batchId.Member == _selfId
            && (
                batchId with
                {
                    FirstCommandNumber = batchId.FirstCommandNumber + (ulong)_decodedCommands.Count,
                }
            ).IsAfter(new EtcdBatchId(_selfId, _incarnation, _firstUncommittedCommandNumber))
        )
        {
            // A later start; or this one, in a machine that was copied with its memory. Callers would get the answers
            // of others.
            throw new MemberInvariantException(
                $"Another process orders as member {_selfId}: a copy of it runs, or this is one. Stop one of them, and start the other again."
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

    /// <summary>Gives the member the commands of the newest batch, but for those in its snapshot.</summary>
    private void QueueEntriesToMember()
    {
        var (previous, previousTerm) = (_lastIndex, _lastTerm);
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
            _batchPositionsAfterSnapshot.Enqueue((_lastIndex, LastBatchRevision));
            MessagesToMember.Add(new AppendRequest(FixedLeaderTerm, previous, previousTerm, _lastIndex, entries));
        }
    }

    private void HandleForwardedCommands(ForwardedCommands forwarded)
    {
        if (forwarded.FirstCommandNumber > _nextCommandNumber)
        {
            MessagesToMember.Add(
                new ForwardRejected(_incarnation, _nextCommandNumber, HasMissingCommands: true, Reason: null)
            );
            return;
        }

        for (
            ;
            _nextCommandNumber - forwarded.FirstCommandNumber < (ulong)forwarded.Commands.Count;
            _nextCommandNumber++
        )
        {
            _unbatchedCommands.Enqueue(forwarded.Commands[(int)(_nextCommandNumber - forwarded.FirstCommandNumber)]);
        }
    }

    private void ReplyToConfirmedReads()
    {
        if (_confirmedReadsAwaitingAppend.Count > 0)
        {
            MessagesToMember.AddRange(
                _confirmedReadsAwaitingAppend
                    .Where(read => read.Revision <= _lastAppendedRevision)
                    .Select(read => new ReadIndexReply(FixedLeaderTerm, read.RequestId, _lastIndex))
            );
            _confirmedReadsAwaitingAppend.RemoveAll(read => read.Revision <= _lastAppendedRevision);
        }
    }
}
