using System.Text;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core.Operations;

/// <summary>Executes operations on the keys that this node owns, one at a time for each key.</summary>
/// <remarks>
/// Reads are served from the local store. A write is acknowledged after every replica has stored it. The local copy of
/// a key may be outdated or only partly replicated. In that case, the executor first fetches the newest version from
/// the peers and replicates it. Clients thus see only replicated values, which survive the failure of the owner.
/// </remarks>
internal sealed class OperationExecutor(
    NodeContext context,
    RequestTracker requests,
    Membership membership,
    Replicator replicator,
    OwnedKeyRange range,
    KeyStore store
)
{
    /// <summary>The maximum number of running and queued operations at one owner.</summary>
    private const int MaxInFlightOperations = 16 * 1024;

    /// <summary>
    /// The maximum total length of the values of all running and queued operations. The limit is half the capacity of
    /// the send queue to a replica, which leaves room in that queue to replicate the values.
    /// </summary>
    private const int MaxInFlightBytes = 16 * 1024 * 1024;

    private readonly Dictionary<EntryName, Queue<Operation>> _queuesByKey = [];
    private readonly HashSet<EntryName> _partiallyReplicatedKeys = [];
    private readonly Dictionary<ulong, OperationOutcome> _cachedOutcomes = [];
    private readonly Queue<(Instant ExpiresAt, ulong OperationId)> _outcomeExpiryQueue = new();
    private readonly Dictionary<ulong, Instant> _inFlightWriteStartTimes = [];
    private readonly Queue<(Operation Operation, EntryName Name)> _readyOperations = new();
    private int _inFlightCount;
    private long _inFlightBytes;

    /// <summary>
    /// Called to route an accepted operation again when this node is no longer allowed to serve its key.
    /// </summary>
    public Action<Operation> OnReroute { get; set; } = _ => { };

    public Action<Operation, OutcomeKind, string?, string?> OnOperationOutcome { get; set; } = (_, _, _, _) => { };

    public bool HasWritesInFlight => _inFlightWriteStartTimes.Count > 0;

    private TimeSpan OutcomeRetention => context.Options.OperationTimeout * 2;

    /// <summary>Whether this node may serve its range at this instant.</summary>
    public bool CanServe(Operation operation) =>
        operation.Kind == OperationKind.Locate
        || (operation.Kind.IsWrite() ? membership.CanServeWrites : membership.CanServeReads);

    /// <summary>Executes, queues or rejects an operation on a key that this node owns.</summary>
    public void Submit(Operation operation)
    {
        if (operation.Kind == OperationKind.Locate)
        {
            OnOperationOutcome(operation, OutcomeKind.Success, null, null);
            return;
        }

        if (
            operation.Kind.IsWrite()
            && (_inFlightWriteStartTimes.ContainsKey(operation.OperationId) || TrySendCachedOutcome(operation))
        )
        {
            return;
        }

        var name = GetEntryName(operation);
        if (!operation.Kind.IsWrite() && !_queuesByKey.ContainsKey(name) && IsKeySynced(name))
        {
            SendReadOutcome(operation, name);
            return;
        }

        if (
            _inFlightCount >= MaxInFlightOperations
            || (_inFlightBytes > 0 && _inFlightBytes + GetOperationTextLength(operation) > MaxInFlightBytes)
        )
        {
            var kind = operation.Kind.IsWrite() && operation.IsRetry ? OutcomeKind.Unknown : OutcomeKind.Rejected;
            OnOperationOutcome(operation, kind, null, $"node {FormatNodeId(context.Self)} is overloaded. Try again");
            return;
        }

        _inFlightCount++;
        _inFlightBytes += GetOperationTextLength(operation);
        if (operation.Kind.IsWrite())
        {
            _inFlightWriteStartTimes.Add(operation.OperationId, context.Now);
        }

        if (_queuesByKey.TryGetValue(name, out var waiting))
        {
            waiting.Enqueue(operation);
        }
        else
        {
            _queuesByKey.Add(name, new Queue<Operation>());
            StartOperation(operation, name);
        }
    }

    /// <summary>Discards cached outcomes whose operations are too old to be retried.</summary>
    public void ExpireCachedOutcomes()
    {
        while (_outcomeExpiryQueue.TryPeek(out var oldest) && oldest.ExpiresAt <= context.Now)
        {
            _outcomeExpiryQueue.Dequeue();
            _cachedOutcomes.Remove(oldest.OperationId);
        }
    }

    /// <summary>
    /// Starts the queued operations that no longer have to wait for an earlier operation on the same key. This method
    /// runs after each input instead of inside a completion callback, so that a long queue does not cause deep
    /// recursion.
    /// </summary>
    public void RunReadyOperations()
    {
        while (_readyOperations.TryDequeue(out var next))
        {
            StartOperation(next.Operation, next.Name);
        }
    }

    private static int GetOperationTextLength(Operation operation) => operation.Text?.Length ?? 0;

    private static EntryName GetEntryName(Operation operation) => new(operation.KeyId, operation.Key);

    private bool TrySendCachedOutcome(Operation operation)
    {
        if (!_cachedOutcomes.TryGetValue(operation.OperationId, out var outcome))
        {
            return false;
        }

        OnOperationOutcome(operation, outcome.Kind, outcome.Text, outcome.Error);
        return true;
    }

    /// <summary>Returns whether the local version of a key is the newest one and is fully replicated.</summary>
    private bool IsKeySynced(EntryName name) =>
        range.IsKeyIdSynced(name.KeyId) && !_partiallyReplicatedKeys.Contains(name);

    /// <summary>Starts an operation, first synchronizing its key if necessary.</summary>
    private void StartOperation(Operation operation, EntryName name)
    {
        if (FailIfExpired(operation, name))
        {
            return;
        }

        if (!range.Owns(name.KeyId) || !CanServe(operation))
        {
            Reroute(operation, name, operation);
        }
        else if (IsKeySynced(name))
        {
            Execute(operation, name);
        }
        else
        {
            FetchKeyFromPeersThenExecute(operation, name, [], context.Now + context.Options.OperationTimeout);
        }
    }

    /// <summary>
    /// Fetches a key from every peer that may have a newer version, and then executes the operation. If a peer times
    /// out, the next successor takes its place and is queried too.
    /// </summary>
    private void FetchKeyFromPeersThenExecute(
        Operation operation,
        EntryName name,
        HashSet<NodeRef> responded,
        Instant deadline
    )
    {
        var peers = replicator.GetSyncPeers();
        peers.RemoveAll(responded.Contains);
        if (peers.Count == 0)
        {
            ReplicateThenExecute(operation, name);
            return;
        }

        if (context.Now > deadline)
        {
            CompleteOperation(
                operation,
                OutcomeKind.Unknown,
                "timed out fetching the key from its replicas. Try again"
            );
            return;
        }

        var pending = peers.Count;
        foreach (var peer in peers)
        {
            requests.Send(
                peer,
                requestId => new FetchEntriesRequest(requestId, [name]),
                response =>
                {
                    if (response is FetchEntriesResponse fetched)
                    {
                        responded.Add(peer);
                        foreach (var entry in fetched.Entries)
                        {
                            store.MergeEntry(entry, context.Now);
                        }
                    }

                    if (--pending == 0)
                    {
                        FetchKeyFromPeersThenExecute(operation, name, responded, deadline);
                    }
                }
            );
        }
    }

    /// <summary>Sends the key's newest known version to all replicas, and then executes the operation.</summary>
    private void ReplicateThenExecute(Operation operation, EntryName name)
    {
        if (store.Find(name) is { } entry)
        {
            Replicate(operation, entry, () => Execute(operation, name), failIfReplicaFull: false);
        }
        else
        {
            Execute(operation, name);
        }
    }

    private void Execute(Operation operation, EntryName name)
    {
        if (FailIfExpired(operation, name))
        {
            return;
        }

        if (!range.Owns(name.KeyId) || !CanServe(operation))
        {
            Reroute(operation, name, operation);
        }
        else if (operation.Kind.IsWrite())
        {
            ExecuteWrite(operation, name);
        }
        else
        {
            ReleaseKeyForNextOperation(operation, name);
            SendReadOutcome(operation, name);
        }
    }

    private void SendReadOutcome(Operation operation, EntryName name)
    {
        var text = store.Find(name)?.Text;
        OnOperationOutcome(
            operation,
            text is null ? OutcomeKind.NotFound : OutcomeKind.Success,
            operation.Kind == OperationKind.Get ? text : null,
            null
        );
    }

    private void ExecuteWrite(Operation operation, EntryName name)
    {
        var current = store.Find(name);
        if (current is not null && current.HasRecentOperationId(operation.OperationId))
        {
            Replicate(
                operation,
                current,
                () => CompleteOperation(operation, OutcomeKind.Success, null),
                failIfReplicaFull: true
            );
        }
        else if (
            operation.IsRetry
            && current is { IsOperationHistoryTruncated: true }
            && range.LastExpandedAt + OutcomeRetention > context.Now
        )
        {
            CompleteOperation(
                operation,
                OutcomeKind.Unknown,
                "the key moved to another node. That node cannot tell whether an earlier attempt at this write "
                    + "succeeded. Read the key to check whether the write was applied"
            );
        }
        else if (operation.Kind == OperationKind.PutIfAbsent && current is { IsTombstone: false })
        {
            CompleteOperation(operation, OutcomeKind.AlreadyExists, null);
        }
        else if (operation.Kind == OperationKind.Remove && (current is null || current.IsTombstone))
        {
            CompleteOperation(operation, OutcomeKind.NotFound, null);
        }
        else if (
            operation.Text is { } text
            && store.SizeInBytes + Encoding.UTF8.GetByteCount(text) > context.Options.MaxStoreBytes
        )
        {
            CompleteOperation(
                operation,
                OutcomeKind.Rejected,
                $"node {FormatNodeId(context.Self)} is full. Remove keys or add nodes"
            );
        }
        else
        {
            var entry = StoreEntry.CreateNextVersion(
                current,
                name,
                operation.Kind == OperationKind.Remove ? null : operation.Text,
                operation.OperationId,
                store.MaxPurgedVersionCounter
            );
            store.MergeEntry(entry, context.Now);
            Replicate(
                operation,
                entry,
                () => CompleteOperation(operation, OutcomeKind.Success, null),
                failIfReplicaFull: true
            );
        }
    }

    /// <summary>Sends an entry to all replicas.</summary>
    /// <param name="callback">
    /// Called when all replicas have responded. If one has a newer version, the operation restarts instead.
    /// </param>
    /// <param name="failIfReplicaFull">
    /// Whether the operation fails if a replica has no free space. This is false when an existing entry is replicated
    /// before the operation runs. Failing at that point would prevent clients from removing keys to free space.
    /// </param>
    private void Replicate(Operation operation, StoreEntry entry, Action callback, bool failIfReplicaFull)
    {
        _partiallyReplicatedKeys.Add(GetEntryName(operation));
        ContinueReplication(
            operation,
            entry,
            [],
            context.Now + context.Options.OperationTimeout,
            callback,
            failIfReplicaFull
        );
    }

    private void ContinueReplication(
        Operation operation,
        StoreEntry entry,
        HashSet<NodeRef> acknowledged,
        Instant deadline,
        Action callback,
        bool failIfReplicaFull
    )
    {
        var missing = replicator.GetReplicaNodes();
        missing.RemoveAll(acknowledged.Contains);
        if (missing.Count == 0)
        {
            _partiallyReplicatedKeys.Remove(GetEntryName(operation));
            callback();
            return;
        }

        if (context.Now > deadline)
        {
            CompleteOperation(
                operation,
                OutcomeKind.Unknown,
                "copying the key to its replicas timed out. Read the key to check whether the operation "
                    + "was applied"
            );
            return;
        }

        var pending = missing.Count;
        var responses = new ReplicationRoundResult();
        foreach (var replica in missing)
        {
            requests.Send(
                replica,
                requestId => new StoreEntriesRequest(
                    requestId,
                    [store.WithTombstoneAge(entry, context.Now)],
                    range.Start
                ),
                response =>
                {
                    if (response is StoreEntriesResponse storeResponse)
                    {
                        acknowledged.Add(replica);
                        RecordReplicaResponse(operation, entry, storeResponse, replica, responses);
                    }

                    if (--pending == 0)
                    {
                        EndReplicationRound(
                            operation,
                            responses,
                            () =>
                                ContinueReplication(
                                    operation,
                                    entry,
                                    acknowledged,
                                    deadline,
                                    callback,
                                    failIfReplicaFull
                                ),
                            failIfReplicaFull
                        );
                    }
                }
            );
        }
    }

    private void RecordReplicaResponse(
        Operation operation,
        StoreEntry entry,
        StoreEntriesResponse storeResponse,
        NodeRef replica,
        ReplicationRoundResult responses
    )
    {
        if (operation.KeyId.IsInRange(storeResponse.ResponderRangeStart, replica.Id))
        {
            responses.NewOwner = replica;
        }

        responses.ReplicaFullError ??= storeResponse.IsResponderStoreFull
            ? $"node {FormatNodeId(replica)} is full. Remove keys or add nodes"
            : null;
        foreach (var newerEntry in storeResponse.NewerEntries)
        {
            store.MergeEntry(newerEntry, context.Now);
            responses.HasNewerVersion |= newerEntry.Version > entry.Version;
        }
    }

    private void EndReplicationRound(
        Operation operation,
        ReplicationRoundResult responses,
        Action continueReplication,
        bool failIfReplicaFull
    )
    {
        if (responses.NewOwner is { } owner)
        {
            // A replica has taken over the key without this node noticing. Forward the operation to that new owner,
            // which decides the outcome.
            if (FailIfExpired(operation, GetEntryName(operation)))
            {
                return;
            }

            ReleaseKeyForNextOperation(operation, GetEntryName(operation));
            context.Send(owner, operation with { IsAddressedToOwner = true, IsRetry = true });
        }
        else if (failIfReplicaFull && responses.ReplicaFullError is { } error)
        {
            CompleteOperation(operation, OutcomeKind.Unknown, error);
        }
        else if (responses.HasNewerVersion)
        {
            ReplicateThenExecute(operation, GetEntryName(operation));
        }
        else
        {
            continueReplication();
        }
    }

    private void CompleteOperation(Operation operation, OutcomeKind kind, string? error)
    {
        var name = GetEntryName(operation);
        if (!range.Owns(operation.KeyId) || !membership.CanServeReads)
        {
            // This node may no longer serve the key, and another node may have taken over. Route the operation to the
            // current owner before responding. Otherwise, a later read at that owner could miss an acknowledged write.
            Reroute(operation, name, operation with { IsRetry = true });
            return;
        }

        if (
            operation.Kind.IsWrite()
            && _cachedOutcomes.TryAdd(operation.OperationId, new OperationOutcome(0, kind, null, null, [], error))
        )
        {
            _outcomeExpiryQueue.Enqueue((context.Now + OutcomeRetention, operation.OperationId));
        }

        ReleaseKeyForNextOperation(operation, name);
        OnOperationOutcome(operation, kind, null, error);
    }

    /// <summary>
    /// Fails a write that has waited longer than the operation timeout. Another node may already have applied a retry
    /// of the write, and the record of that retry may have been discarded. Executing the write now could apply it
    /// twice.
    /// </summary>
    private bool FailIfExpired(Operation operation, EntryName name)
    {
        if (
            !_inFlightWriteStartTimes.TryGetValue(operation.OperationId, out var acceptedAt)
            || acceptedAt + context.Options.OperationTimeout >= context.Now
        )
        {
            return false;
        }

        ReleaseKeyForNextOperation(operation, name);
        OnOperationOutcome(
            operation,
            OutcomeKind.Unknown,
            null,
            "the write timed out on the node that owns the key. Read the key to check whether the write "
                + "was applied"
        );
        return true;
    }

    private void Reroute(Operation operation, EntryName name, Operation next)
    {
        if (FailIfExpired(operation, name))
        {
            return;
        }

        if (!range.Owns(name.KeyId))
        {
            // This node no longer needs to remember that the key is only partly replicated. Any node that gains the
            // range, including this node later, synchronizes the key before serving it.
            _partiallyReplicatedKeys.Remove(name);
        }

        ReleaseKeyForNextOperation(operation, name);
        OnReroute(next);
    }

    private void ReleaseKeyForNextOperation(Operation operation, EntryName name)
    {
        _inFlightCount--;
        _inFlightBytes -= GetOperationTextLength(operation);
        _inFlightWriteStartTimes.Remove(operation.OperationId);
        var waiting = _queuesByKey[name];
        if (waiting.TryDequeue(out var next))
        {
            _readyOperations.Enqueue((next, name));
        }
        else
        {
            _queuesByKey.Remove(name);
        }
    }

    private string FormatNodeId(NodeRef other) => context.Options.IdSpace.FormatId(other.Id);

    /// <summary>The combined responses of the replicas in one round of replication.</summary>
    private sealed class ReplicationRoundResult
    {
        public NodeRef? NewOwner { get; set; }

        public string? ReplicaFullError { get; set; }

        public bool HasNewerVersion { get; set; }
    }
}
