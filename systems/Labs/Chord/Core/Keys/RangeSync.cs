using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The direction in which a <see cref="RangeSync"/> copies entries.</summary>
internal enum RangeSyncMode
{
    /// <summary>An owner fetches newer entries from a node that may have owned its range.</summary>
    Fetch,

    /// <summary>
    /// An owner and a replica exchange newer entries. The exchange also tells the replica to keep copies of the owner's
    /// range.
    /// </summary>
    Replicate,

    /// <summary>A leaving node sends its successor the entries that the successor lacks.</summary>
    Handover,
}

/// <summary>How a <see cref="RangeSync"/> ended.</summary>
/// <param name="IsComplete">Whether the other node responded to every request.</param>
/// <param name="IsPeerFull">Whether the other node rejected entries for lack of space.</param>
/// <param name="HasFetchedEntries">Whether the other node supplied entries that this node lacked.</param>
internal readonly record struct RangeSyncResult(bool IsComplete, bool IsPeerFull, bool HasFetchedEntries);

/// <summary>Compares what two nodes store in a range, and copies the newer entries (anti-entropy).</summary>
/// <remarks>
/// The nodes compare digests of parts of the range, subdivide the parts that differ, and finally compare versions.
/// Only one request is outstanding at a time, so a node that receives a million entries stays responsive.
/// </remarks>
internal sealed class RangeSync(
    NodeContext context,
    RequestTracker requests,
    KeyStore store,
    NodeRef peer,
    RangeSyncMode mode,
    Action<RangeSyncResult> callback
)
{
    /// <summary>How many entries go into one message.</summary>
    public const int MaxEntriesPerMessage = 512;

    /// <summary>The maximum total size of the entries in one message, in bytes. A larger entry is sent alone.</summary>
    public const int MaxBytesPerMessage = 512 * 1024;

    private readonly Queue<(RingId From, RingId To, bool AssignsReplica)> _rangesToCompare = new();
    private readonly List<EntryName> _entryNamesToFetch = [];
    private readonly List<StoreEntry> _entriesToPush = [];
    private bool _allRequestsSucceeded = true;
    private bool _isPeerFull;
    private bool _hasFetchedEntries;
    private RingId? _replicaRangeStart;

    public void Start(RingId from, RingId to)
    {
        var assignsReplica = mode == RangeSyncMode.Replicate;
        _replicaRangeStart = assignsReplica ? from : null;
        _rangesToCompare.Enqueue((from, to, assignsReplica));
        SendNextRequestOrFinish();
    }

    /// <summary>
    /// Sends the next request. Entries that are known to differ are copied before more ranges are compared, which keeps
    /// the lists of pending entries short.
    /// </summary>
    private void SendNextRequestOrFinish()
    {
        if (!_allRequestsSucceeded)
        {
            callback(new RangeSyncResult(IsComplete: false, _isPeerFull, _hasFetchedEntries));
        }
        else if (_entryNamesToFetch.Count > 0)
        {
            FetchEntries();
        }
        else if (_entriesToPush.Count > 0)
        {
            PushEntries();
        }
        else if (_rangesToCompare.TryDequeue(out var next))
        {
            CompareRange(next.From, next.To, next.AssignsReplica);
        }
        else
        {
            callback(new RangeSyncResult(IsComplete: true, _isPeerFull, _hasFetchedEntries));
        }
    }

    private void CompareRange(RingId from, RingId to, bool assignsReplica)
    {
        var digests = RangeSplitter.ComputeDigests(store, from, to);
        requests.Send(
            peer,
            requestId => new CompareDigestsRequest(requestId, from, to, digests, assignsReplica),
            response =>
            {
                _allRequestsSucceeded = response is CompareDigestsResponse;
                if (response is CompareDigestsResponse compared)
                {
                    var subranges = RangeSplitter.Split(from, to);
                    foreach (var difference in compared.Differences)
                    {
                        var isValid = difference.SubrangeIndex >= 0 && difference.SubrangeIndex < subranges.Count;
                        if (isValid && (mode != RangeSyncMode.Handover || digests[difference.SubrangeIndex].Count > 0))
                        {
                            var (start, end) = subranges[difference.SubrangeIndex];
                            QueueWorkForDifferingSubrange(start, end, difference, isIndivisible: subranges.Count == 1);
                        }
                    }
                }

                SendNextRequestOrFinish();
            }
        );
    }

    private void QueueWorkForDifferingSubrange(
        RingId from,
        RingId to,
        SubrangeDifference difference,
        bool isIndivisible
    )
    {
        if (difference.EntrySummaries is null)
        {
            // The peer asks this node to split the range further. That response is invalid if the range is too small to
            // split.
            _allRequestsSucceeded &= !isIndivisible;
            _rangesToCompare.Enqueue((from, to, false));
            return;
        }

        var peerVersions = new Dictionary<EntryName, EntryVersion>();
        foreach (var summary in difference.EntrySummaries)
        {
            peerVersions[summary.Name] = summary.Version;
            var isNewer = store.Find(summary.Name) is not { } local || local.Version < summary.Version;
            if (isNewer && mode != RangeSyncMode.Handover)
            {
                _entryNamesToFetch.Add(summary.Name);
            }
        }

        if (mode != RangeSyncMode.Fetch && !_isPeerFull)
        {
            foreach (var local in store.GetEntriesInRange(from, to))
            {
                if (!peerVersions.TryGetValue(local.Name, out var version) || version < local.Version)
                {
                    _entriesToPush.Add(local);
                }
            }
        }
    }

    private void FetchEntries()
    {
        var names = _entryNamesToFetch.GetRange(0, GetFetchBatchSize());
        requests.Send(
            peer,
            requestId => new FetchEntriesRequest(requestId, names),
            response =>
            {
                _allRequestsSucceeded = response is FetchEntriesResponse;
                if (response is FetchEntriesResponse fetched)
                {
                    MergeEntries(fetched.Entries);
                    var processedCount =
                        fetched.HasMore && fetched.Entries.Count > 0
                            ? names.IndexOf(fetched.Entries[^1].Name) + 1
                            : names.Count;
                    _entryNamesToFetch.RemoveRange(0, processedCount > 0 ? processedCount : names.Count);
                }

                SendNextRequestOrFinish();
            }
        );
    }

    /// <summary>Returns how many of the remaining entries this node can ask for in one fetch request.</summary>
    private int GetFetchBatchSize()
    {
        var chars = 0;
        var count = 0;
        while (
            count < _entryNamesToFetch.Count
            && count < MaxEntriesPerMessage
            && (count == 0 || chars < MaxBytesPerMessage)
        )
        {
            chars += _entryNamesToFetch[count].Key.Length;
            count++;
        }

        return count;
    }

    private void PushEntries()
    {
        var batch = store.WithTombstoneAge(EntryBatcher.GetFirstBatch(_entriesToPush, out _), context.Now);
        _entriesToPush.RemoveRange(0, batch.Count);
        requests.Send(
            peer,
            requestId => new StoreEntriesRequest(
                requestId,
                batch,
                _replicaRangeStart,
                IsHandover: mode == RangeSyncMode.Handover
            ),
            response =>
            {
                _allRequestsSucceeded = response is StoreEntriesResponse;
                if (response is StoreEntriesResponse storeResponse)
                {
                    MergeEntries(storeResponse.NewerEntries);
                    if (storeResponse.IsResponderStoreFull)
                    {
                        _isPeerFull = true;
                        _entriesToPush.Clear();
                    }
                }

                SendNextRequestOrFinish();
            }
        );
    }

    private void MergeEntries(IReadOnlyList<StoreEntry> entries)
    {
        _hasFetchedEntries |= entries.Count > 0;
        foreach (var entry in entries)
        {
            store.MergeEntry(entry, context.Now);
        }
    }
}
