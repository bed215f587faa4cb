using System.Text;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Operations;

/// <summary>Does the operations on the keys that this node owns, one after the other for each key.</summary>
/// <remarks>
/// Reads are answered from what it holds; writes are acknowledged once every node that should hold the key has it.
/// Where its range is not settled yet it asks the other holders first, and every holder has what it then tells of a key
/// before it is told: nothing that a client has seen is lost with one node.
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
    /// <summary>
    /// How many operations may be under way at one owner. Each waits for round trips between nodes only.
    /// </summary>
    private const int MaxInFlightOperations = 16 * 1024;

    /// <summary>
    /// How many bytes of texts may be under way at one owner; the links to its holders take twice as much.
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

    /// <summary>Called with an operation whose key this node may not serve any more when it comes to it.</summary>
    public Action<Operation> OnReroute { get; set; } = _ => { };

    public Action<Operation, OutcomeKind, string?, string?> OnOperationOutcome { get; set; } = (_, _, _, _) => { };

    public bool HasWritesInFlight => _inFlightWriteStartTimes.Count > 0;

    private TimeSpan OutcomeRetention => context.Options.OperationTimeout * 2;

    /// <summary>Whether this node may serve its range at this instant.</summary>
    public bool CanServe(Operation operation) =>
        operation.Kind == OperationKind.Locate
        || (operation.Kind.IsWrite() ? membership.CanServeWrites : membership.CanServeReads);

    /// <summary>Takes an operation on a key of this node.</summary>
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
            OnOperationOutcome(
                operation,
                kind,
                null,
                $"node {FormatNodeId(context.Self)} has too much to do: try again"
            );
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

    /// <summary>Forgets the outcomes that nobody asks for again.</summary>
    public void ExpireCachedOutcomes()
    {
        while (_outcomeExpiryQueue.TryPeek(out var oldest) && oldest.ExpiresAt <= context.Now)
        {
            _outcomeExpiryQueue.Dequeue();
            _cachedOutcomes.Remove(oldest.OperationId);
        }
    }

    /// <summary>
    /// Begins the operations whose turn has come: at the end of a call, so that many waiting reads do not nest.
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

    /// <summary>
    /// Whether nobody else may know a newer state of a key, and everybody knows the one that is known here.
    /// </summary>
    private bool IsKeySynced(EntryName name) =>
        range.IsKeyIdSynced(name.KeyId) && !_partiallyReplicatedKeys.Contains(name);

    /// <summary>
    /// What is known of a key. What a classic node handed over has no key; whoever names its place means it.
    /// </summary>
    private StoreEntry? FindCurrentEntry(EntryName name) =>
        store.Find(name) ?? store.Find(new EntryName(name.KeyId, null));

    /// <summary>The turn of an operation has come: its key is made certain first, if it is not.</summary>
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
    /// Asks all who may know more of a key. Silence is no answer: whoever takes the place of a silent node is asked.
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
                "the other holders of the key did not answer in time: try again"
            );
            return;
        }

        var pending = peers.Count;
        foreach (var peer in peers)
        {
            requests.Send(
                peer,
                requestId => new FetchEntriesRequest(requestId, [name, new EntryName(name.KeyId, null)]),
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

    /// <summary>Gives what was heard of a key to all who are to hold it, then goes on.</summary>
    private void ReplicateThenExecute(Operation operation, EntryName name)
    {
        if (FindCurrentEntry(name) is { } entry)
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
        var text = FindCurrentEntry(name)?.Text;
        OnOperationOutcome(
            operation,
            text is null ? OutcomeKind.NotFound : OutcomeKind.Success,
            operation.Kind == OperationKind.Get ? text : null,
            null
        );
    }

    private void ExecuteWrite(Operation operation, EntryName name)
    {
        var current = FindCurrentEntry(name);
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
                "the key has changed owners and was written often since: look whether it was done"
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
                $"node {FormatNodeId(context.Self)} is full: remove keys or add nodes"
            );
        }
        else
        {
            var entryName = operation.Kind == OperationKind.Remove && current is not null ? current.Name : name;
            var entry = StoreEntry.CreateNextVersion(
                current,
                entryName,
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

    /// <summary>Gives an entry to all who are to hold it.</summary>
    /// <param name="callback">
    /// Called when all have it; where one has a newer entry the operation begins again instead.
    /// </param>
    /// <param name="failIfReplicaFull">
    /// Whether a full holder ends the operation: not for old entries, or nobody could remove any there.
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
                "the copies were not taken in time: look whether it was done"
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
            ? $"node {FormatNodeId(replica)} is full: remove keys or add nodes"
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
            // It owns the key by now, and this node has not heard of it yet: what the client is told is for that one to
            // say.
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
            // Somebody else may own it by now, and may have answered others already: it has to know of this before the
            // client does.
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
    /// Ends a write that waited here until its origin gave up: it may be done elsewhere, and that forgotten.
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
        OnOperationOutcome(operation, OutcomeKind.Unknown, null, "it waited for too long: look whether it was done");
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
            _partiallyReplicatedKeys.Remove(name); // The new owner makes certain of it by itself, and so does this node should the place come back.
        }

        ReleaseKeyForNextOperation(operation, name);
        OnReroute(next);
    }

    /// <summary>The next operation on the key may begin.</summary>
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

    /// <summary>What the holders of a key have said while it was given to them.</summary>
    private sealed class ReplicationRoundResult
    {
        public NodeRef? NewOwner { get; set; }

        public string? ReplicaFullError { get; set; }

        public bool HasNewerVersion { get; set; }
    }
}
