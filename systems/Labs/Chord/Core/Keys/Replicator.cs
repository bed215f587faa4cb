using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>Ensures that each key is stored on its owner and on the owner's replicas.</summary>
/// <remarks>
/// <para>
/// An owner compares its entries with those of its replicas periodically, and immediately when the ring changes. Every
/// entry has a version, so a node that rejoins with old entries cannot undo newer writes.
/// </para>
/// <para>
/// A stray entry is an entry that a node stores but neither owns nor replicates. The node sends such an entry to the
/// key's owner. The node keeps its own copy until the owner confirms that all replicas have the entry. Deleting the
/// copy earlier would reduce redundancy.
/// </para>
/// </remarks>
internal sealed class Replicator(
    NodeContext context,
    RequestTracker requests,
    RoutingTable table,
    Membership membership,
    ChordProtocol protocol,
    OwnedKeyRange range,
    KeyStore store
)
{
    private const int MaxEntrySummariesPerSubrange = 256;

    /// <summary>
    /// The maximum total length of the keys that a comparison response lists for one subrange. A range is split into
    /// sixteen subranges, and the lists for all sixteen must fit into one message.
    /// </summary>
    private const int MaxSummaryKeyCharsPerSubrange = 64 * 1024;

    private readonly HeldReplicaRanges _heldReplicaRanges = new(context);

    /// <summary>Increases whenever this node receives entries for its own range from another node.</summary>
    private int _receivedEntriesChangeCounter;

    /// <summary>
    /// The value of <see cref="CurrentChangeCounters"/> when all replicas were last known to have every entry of this
    /// node's range.
    /// </summary>
    private (int Range, int Successors, int Imports)? _changeCountersAtLastSync;

    private bool _isSyncing;
    private bool _mustSyncAgain;
    private bool _isMovingStrayEntries;
    private Instant _earliestStrayEntryMoveAt = Instant.DistantFuture;
    private Instant _lastTimeWithoutStrayEntries;

    /// <summary>
    /// Whether this node has received entries that its replicas may lack. The caller resets this flag and schedules a
    /// synchronization with the replicas.
    /// </summary>
    public bool HasUnreplicatedEntries { get; set; }

    /// <summary>
    /// Counters that change when this node's range changes, its successor list changes, or it receives entries. After
    /// any of these events, the replicas may be missing entries.
    /// </summary>
    private (int Range, int Successors, int Imports) CurrentChangeCounters =>
        (range.Version, membership.SuccessorListVersion, _receivedEntriesChangeCounter);

    /// <summary>
    /// Returns the nodes that replicate this node's range. They are its nearest successors, with at most one per host.
    /// Nodes on this node's own host are skipped.
    /// </summary>
    public List<NodeRef> GetReplicaNodes() => GetSuccessorsOnDistinctHosts(context.Options.ReplicationFactor - 1);

    /// <summary>
    /// Returns the nodes that may have newer entries in this node's range. These are its replicas and the nodes that
    /// may have owned the range before.
    /// </summary>
    public List<NodeRef> GetSyncPeers()
    {
        var peers = GetSuccessorsOnDistinctHosts(Math.Max(1, context.Options.ReplicationFactor - 1));
        AddPreviousOwnerToPeers(peers, range.PreviousOwner);

        // Include the successor, because a leaving node may have sent it keys that this node now owns.
        AddPreviousOwnerToPeers(peers, table.Successor);
        return peers;
    }

    /// <summary>
    /// Adds a node that may have owned this node's range to the list of peers. Unlike a replica, a former owner may run
    /// on the same host as this node.
    /// </summary>
    private void AddPreviousOwnerToPeers(List<NodeRef> peers, NodeRef? owner)
    {
        if (owner is not null && owner != context.Self && !peers.Contains(owner) && IsInSuccessorList(owner))
        {
            peers.Add(owner);
        }
    }

    /// <summary>
    /// Compares the entries in this node's range with those on the nodes that <see cref="GetSyncPeers"/> returns. Once
    /// all of those nodes have responded, the range is marked as synced. This node then has the newest version of every
    /// key in the range.
    /// </summary>
    public void SyncOwnedRangeWithPeers()
    {
        if (_isSyncing)
        {
            _mustSyncAgain = true;
            return;
        }

        var peers = GetSyncPeers();
        var replicas = GetReplicaNodes();
        var pending = peers.Count;
        var allResponded = true;
        var allStored = true;
        var (from, version) = (range.Start, CurrentChangeCounters);
        if (pending == 0)
        {
            if (table.Successors.Count > 0)
            {
                // There is nothing to fetch. The other nodes are on this host, so they keep no replicas.
                range.MarkSynced(from);
            }

            return;
        }

        _isSyncing = true;
        foreach (var peer in peers)
        {
            var mode = replicas.Contains(peer) ? RangeSyncMode.Replicate : RangeSyncMode.Fetch;
            new RangeSync(context, requests, store, peer, mode, result =>
            {
                allResponded &= result.IsComplete;
                allStored &= result.IsComplete && !result.IsPeerFull;
                _receivedEntriesChangeCounter += result.HasFetchedEntries ? 1 : 0;
                if (--pending == 0)
                {
                    _changeCountersAtLastSync = allStored ? version : null;
                    EndSync(allResponded && version.Range == range.Version, from);
                }
            }).Start(from, context.Self.Id);
        }
    }

    /// <summary>
    /// Stores entries from another node. The sender is an owner that replicates its entries, a node that has leftover
    /// copies of this node's keys, or a leaving node that hands over its entries.
    /// </summary>
    public void HandleStoreRequest(NodeRef from, StoreEntriesRequest request)
    {
        RecordHeldReplicaRange(from, request.ReplicaRangeStart);
        var newer = new List<StoreEntry>();
        var newerBytes = 0;
        var isFull = false;
        foreach (var entry in request.Entries)
        {
            if (!ShouldAcceptEntry(request, entry))
            {
                continue;
            }

            if (!HasCapacityFor(entry))
            {
                isFull = true;
                continue;
            }

            var local = store.Find(entry.Name);
            if (local is null || local.Version < entry.Version)
            {
                store.MergeEntry(entry, context.Now);
                if (range.Owns(entry.Name.KeyId))
                {
                    _receivedEntriesChangeCounter++;
                    HasUnreplicatedEntries = true;
                }
            }
            else if (
                local.Version > entry.Version
                && request.ReplicaRangeStart is not null
                && newerBytes < RangeSync.MaxBytesPerMessage
            )
            {
                newerBytes += local.SizeInBytes;
                newer.Add(store.WithTombstoneAge(local, context.Now));
            }
        }

        context.Send(
            from,
            new StoreEntriesResponse(
                request.RequestId,
                newer,
                range.Start,
                isFull,
                SenderMustKeepCopies: !IsOwnedRangeFullyReplicated()
            )
        );
    }

    private bool ShouldAcceptEntry(StoreEntriesRequest request, StoreEntry entry)
    {
        if (request.IsHandover)
        {
            return true;
        }

        // If ReplicaRangeStart is null, the sender is trying to return leftover entries to their owner. Accept only the
        // entries that this node owns. Any other entry would have to be moved again.
        var isOwned = range.Owns(entry.Name.KeyId);
        if (request.ReplicaRangeStart is null)
        {
            return isOwned;
        }

        // Ignore a replicated write to a key that this node now serves itself. A delayed write from the former owner
        // could undo newer writes that this node has acknowledged. The response includes this node's range, so the
        // former owner learns that the key has moved.
        return !(isOwned && membership.CanServeReads);
    }

    /// <summary>
    /// Returns whether all replicas have this node's entries. Only then may other nodes delete their leftover copies of
    /// those entries.
    /// </summary>
    /// <remarks>
    /// The result is false while this node is leaving. A leaving node may already have transferred its entries to its
    /// successor, so entries that arrive now could be lost.
    /// </remarks>
    private bool IsOwnedRangeFullyReplicated() =>
        membership.State == NodeState.Member
        && (_changeCountersAtLastSync == CurrentChangeCounters || GetReplicaNodes().Count == 0);

    /// <summary>
    /// Returns whether the store has enough free space for an entry. A tombstone is always accepted, so that keys can
    /// be removed from a full store.
    /// </summary>
    private bool HasCapacityFor(StoreEntry entry)
    {
        var growth = entry.IsTombstone ? 0 : entry.SizeInBytes - (store.Find(entry.Name)?.SizeInBytes ?? 0);
        return growth <= 0 || store.SizeInBytes + growth <= context.Options.MaxStoreBytes;
    }

    /// <summary>Returns the requested entries, up to the size limit of a message.</summary>
    public void HandleFetchRequest(NodeRef to, FetchEntriesRequest fetch)
    {
        var found = new List<StoreEntry>();
        var bytes = 0;
        var processedCount = 0;
        foreach (var name in fetch.Names)
        {
            processedCount++;
            if (store.Find(name) is { } entry)
            {
                found.Add(store.WithTombstoneAge(entry, context.Now));
                bytes += entry.SizeInBytes;
            }

            if (bytes > RangeSync.MaxBytesPerMessage)
            {
                break;
            }
        }

        context.Send(to, new FetchEntriesResponse(fetch.RequestId, found, HasMore: processedCount < fetch.Names.Count));
    }

    /// <summary>Returns the next page of a range to a joining node.</summary>
    public void HandleFetchRangeRequest(NodeRef to, FetchRangeRequest fetch)
    {
        var entries = fetch.After is { } after
            ? store.GetEntriesAfter(after, fetch.To)
            : store.GetEntriesInRange(fetch.From, fetch.To);
        var page = EntryBatcher.GetFirstBatch(entries, out var hasMore);
        context.Send(to, new FetchEntriesResponse(fetch.RequestId, store.WithTombstoneAge(page, context.Now), hasMore));
    }

    /// <summary>Reports the parts of a range in which the sender's digests differ from the local ones.</summary>
    public void HandleCompareRequest(NodeRef from, CompareDigestsRequest compare)
    {
        RecordHeldReplicaRange(from, compare.MakesReceiverReplica ? compare.From : null);
        var subranges = RangeSplitter.Split(compare.From, compare.To);
        var digests = RangeSplitter.ComputeDigests(store, compare.From, compare.To);
        var differences = new List<SubrangeDifference>();
        for (var i = 0; i < subranges.Count && i < compare.Digests.Count; i++)
        {
            var (start, end) = subranges[i];
            var local = digests[i];
            if (local != compare.Digests[i])
            {
                differences.Add(
                    new SubrangeDifference(
                        i,
                        subranges.Count > 1 && IsTooLargeToSummarize(local, start, end)
                            ? null
                            : GetEntrySummaries(start, end)
                    )
                );
            }
        }

        context.Send(from, new CompareDigestsResponse(compare.RequestId, differences));
    }

    /// <summary>
    /// Sends stray entries, which this node neither owns nor replicates, to their owners, one message at a time.
    /// </summary>
    public void MoveStrayEntriesToOwners()
    {
        _heldReplicaRanges.RemoveExpired();
        store.PurgeTombstones(context.Now);
        if (_isMovingStrayEntries)
        {
            return;
        }

        if (!membership.IsOnRing || table.Successors.Count == 0 || _earliestStrayEntryMoveAt == Instant.DistantFuture)
        {
            // This node has just started or is not connected to a ring, so other nodes have not yet told it which
            // ranges to replicate. Do not move entries to their owners yet, because this node cannot tell which copies
            // it must keep.
            (_lastTimeWithoutStrayEntries, _earliestStrayEntryMoveAt) = (
                context.Now,
                context.Now + _heldReplicaRanges.TimeToLive
            );
            return;
        }

        var stray = FindFirstStrayEntry();
        if (stray is null)
        {
            _lastTimeWithoutStrayEntries = context.Now;
        }
        else if (_lastTimeWithoutStrayEntries + context.Options.MaxStoreStaleness < context.Now)
        {
            DeleteAllStrayEntries();
        }
        else if (context.Now >= _earliestStrayEntryMoveAt)
        {
            _isMovingStrayEntries = true;
            protocol.FindSuccessor(stray.Name.KeyId, result => SendStrayEntriesToOwner(result.Owner, stray));
        }
    }

    private void SendStrayEntriesToOwner(NodeRef? owner, StoreEntry first)
    {
        _isMovingStrayEntries = false;
        if (owner is null || owner == context.Self)
        {
            return;
        }

        var strays = new List<StoreEntry>();
        foreach (var entry in store.GetEntriesInRange(first.Name.KeyId - RingId.PowerOfTwo(0), owner.Id))
        {
            if (IsStrayEntry(entry))
            {
                strays.Add(entry);
            }
        }

        var batch = store.WithTombstoneAge(EntryBatcher.GetFirstBatch(strays, out _), context.Now);
        _isMovingStrayEntries = true;
        requests.Send(
            owner,
            requestId => new StoreEntriesRequest(requestId, batch, ReplicaRangeStart: null),
            response =>
            {
                _isMovingStrayEntries = false;
                if (
                    response
                        is StoreEntriesResponse
                        {
                            IsResponderStoreFull: false,
                            SenderMustKeepCopies: false
                        } storeResponse
                    && DeleteAcceptedStrayEntries(batch, storeResponse.ResponderRangeStart, owner.Id)
                )
                {
                    MoveStrayEntriesToOwners();
                }
            }
        );
    }

    private bool DeleteAcceptedStrayEntries(List<StoreEntry> sent, RingId from, RingId to)
    {
        var deleted = false;
        foreach (var entry in sent)
        {
            if (
                entry.Name.KeyId.IsInRange(from, to)
                && store.Find(entry.Name) is { } local
                && local.Version == entry.Version
                && IsStrayEntry(local)
            )
            {
                store.Delete(local);
                deleted = true;
            }
        }

        return deleted;
    }

    /// <summary>
    /// Deletes all entries that this node neither owns nor replicates. Called when this node has held such entries for
    /// longer than <c>MaxStoreStaleness</c>. By then, a client may have removed a key, and the owner may have purged
    /// the tombstone. Sending the old entry to the owner would bring the key back.
    /// </summary>
    private void DeleteAllStrayEntries()
    {
        List<StoreEntry> strays = [.. store.GetAll()];
        foreach (var entry in strays)
        {
            if (IsStrayEntry(entry))
            {
                store.Delete(entry);
            }
        }
    }

    private StoreEntry? FindFirstStrayEntry()
    {
        foreach (var entry in store.GetAll())
        {
            if (IsStrayEntry(entry))
            {
                return entry;
            }
        }

        return null;
    }

    private bool IsStrayEntry(StoreEntry entry) =>
        !range.Owns(entry.Name.KeyId) && !_heldReplicaRanges.CoversKeyId(entry.Name.KeyId);

    private void RecordHeldReplicaRange(NodeRef owner, RingId? from)
    {
        if (from is { } start)
        {
            _heldReplicaRanges.AddOrRenewRange(owner, start);
        }
    }

    private void EndSync(bool allResponded, RingId from)
    {
        _isSyncing = false;
        if (allResponded)
        {
            range.MarkSynced(from);
        }

        if (_mustSyncAgain)
        {
            _mustSyncAgain = false;
            SyncOwnedRangeWithPeers();
        }
    }

    /// <summary>
    /// Returns whether a subrange has too many entries to list in a response, or its keys are too long in total.
    /// </summary>
    private bool IsTooLargeToSummarize(RangeDigest digest, RingId from, RingId to)
    {
        var bytes = 0L;
        if (digest.Count <= MaxEntrySummariesPerSubrange)
        {
            foreach (var entry in store.GetEntriesInRange(from, to))
            {
                bytes += entry.Name.Key.Length;
            }
        }

        return digest.Count > MaxEntrySummariesPerSubrange || bytes > MaxSummaryKeyCharsPerSubrange;
    }

    private List<EntrySummary> GetEntrySummaries(RingId from, RingId to)
    {
        var summaries = new List<EntrySummary>();
        foreach (var entry in store.GetEntriesInRange(from, to))
        {
            summaries.Add(new EntrySummary(entry.Name, entry.Version));
        }

        return summaries;
    }

    private bool IsInSuccessorList(NodeRef other)
    {
        foreach (var successor in table.Successors)
        {
            if (successor == other)
            {
                return true;
            }
        }

        return false;
    }

    private List<NodeRef> GetSuccessorsOnDistinctHosts(int count)
    {
        var nodes = new List<NodeRef>();
        foreach (var successor in table.Successors)
        {
            if (nodes.Count >= count)
            {
                break;
            }

            if (successor.Address != context.Self.Address && !nodes.Exists(other => other.Address == successor.Address))
            {
                nodes.Add(successor);
            }
        }

        return nodes;
    }
}
