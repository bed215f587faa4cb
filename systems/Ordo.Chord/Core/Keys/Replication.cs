using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Keys;

/// <summary>Keeps each key on its owner and on the owner's replicas, which are called holders here.</summary>
/// <remarks>
/// <para>
/// An owner compares its range with its holders periodically, and at once when the ring changes. Every entry has a
/// version, so a node that returns with old entries cannot undo newer writes.
/// </para>
/// <para>
/// A stray is an entry that a node neither owns nor was asked to hold. The node offers it to the owner, and deletes it
/// only after the owner has confirmed that all holders have it. Deleting it earlier would reduce the number of copies.
/// </para>
/// </remarks>
internal sealed class Replication(
    NodeContext node,
    Questions questions,
    RoutingTable table,
    Membership membership,
    ChordProtocol protocol,
    KeyRange range,
    KeyStore store
)
{
    private const int MaxSummaries = 256;

    /// <summary>
    /// The total length of the keys summarized for one part. All sixteen parts together must fit into one message.
    /// </summary>
    private const int MaxSummaryChars = 64 * 1024;

    /// <summary>
    /// How many entries are sent to a classic node at a time. Each needs a call, and all must end within one timeout.
    /// </summary>
    private const int MaxToClassic = 16;

    private readonly Coverage _coverage = new(node);

    /// <summary>Counts the times that entries in this node's range arrived from other nodes.</summary>
    private int _arrivals;

    /// <summary>The last <see cref="State"/> in which all holders were known to have the whole range.</summary>
    private (int Range, int Successors, int Arrivals)? _replicatedState;

    private bool _isComparing;
    private bool _comparesAgain;
    private bool _movesStrays;
    private Instant _straysFrom = Instant.Forever;
    private Instant _noStrays;

    /// <summary>
    /// Whether entries have arrived that the holders may lack. The caller resets it and schedules a comparison.
    /// </summary>
    public bool HasTakenStrays { get; set; }

    /// <summary>Changes whenever the holders may lack entries of this node's range.</summary>
    private (int Range, int Successors, int Arrivals) State => (range.Changes, membership.Changes, _arrivals);

    /// <summary>
    /// The nodes that replicate this node's range. They are its first successors on distinct other hosts.
    /// </summary>
    public List<NodeRef> Holders() => Behind(node.Options.Replicas - 1);

    /// <summary>
    /// The nodes that may have newer entries in this node's range. They are the holders and the former owners.
    /// </summary>
    public List<NodeRef> Others()
    {
        var others = Behind(Math.Max(1, node.Options.Replicas - 1));
        AddOwner(others, range.Former);
        AddOwner(others, table.Successor); // A leaving node may have handed this node's keys to it.
        return others;
    }

    /// <summary>
    /// Adds a possible former owner. Unlike a holder, it may run on the same host as this node.
    /// </summary>
    private void AddOwner(List<NodeRef> others, NodeRef? owner)
    {
        if (
            owner is not null
            && owner != node.Self
            && !others.Contains(owner)
            && Knows(owner)
            && !membership.Classic.Contains(owner.Address)
        )
        {
            others.Add(owner);
        }
    }

    /// <summary>
    /// Compares the whole range with <see cref="Others"/>. Once all have responded, the range is settled, which means
    /// that this node has the newest version of every key in it.
    /// </summary>
    public void Compare()
    {
        if (_isComparing)
        {
            _comparesAgain = true;
            return;
        }

        var others = Others();
        var holders = Holders();
        var open = others.Count;
        var allResponded = true;
        var allStored = true;
        var (from, state) = (range.Start, State);
        if (open == 0)
        {
            if (table.Successors.Count > 0)
            {
                range.Settle(from); // The other nodes are classic nodes, which keep no replicas.
            }

            return;
        }

        _isComparing = true;
        foreach (var other in others)
        {
            var kind = holders.Contains(other) ? ComparisonKind.Replicate : ComparisonKind.Fetch;
            new Comparison(node, questions, store, other, kind, result =>
            {
                allResponded &= result.IsComplete;
                allStored &= result.IsComplete && !result.IsOtherFull;
                _arrivals += result.HasFetched ? 1 : 0;
                if (--open == 0)
                {
                    _replicatedState = allStored ? state : null;
                    EndComparing(allResponded && state.Range == range.Changes, from);
                }
            }).Start(from, node.Self.Id);
        }
    }

    /// <summary>Stores replicas from an owner, strays that this node owns, or the entries of a leaving node.</summary>
    public void Take(NodeRef from, Hold hold)
    {
        Charge(from, hold.ChargeFrom);
        var newer = new List<Entry>();
        var newerBytes = 0;
        var isFull = false;
        foreach (var entry in hold.Entries)
        {
            if (!Accepts(hold, entry))
            {
                continue;
            }

            if (!HasRoomFor(entry))
            {
                isFull = true;
                continue;
            }

            var mine = store.Find(entry.Name);
            if (mine is null || mine.Version < entry.Version)
            {
                store.Merge(entry, node.Now);
                if (range.Owns(entry.Name.Place))
                {
                    _arrivals++;
                    HasTakenStrays = true;
                }
            }
            else if (
                mine.Version > entry.Version
                && hold.ChargeFrom is not null
                && newerBytes < Comparison.MaxBytesPerMessage
            )
            {
                newerBytes += mine.Size;
                newer.Add(store.ToSend(mine, node.Now));
            }
        }

        node.Send(from, new Held(hold.Number, newer, range.Start, isFull, MustKeep: !IsRangeSafe()));
    }

    private bool Accepts(Hold hold, Entry entry)
    {
        if (hold.IsHandover)
        {
            return true;
        }

        // Only the owner accepts a stray, so that strays do not multiply.
        var isOwn = range.Owns(entry.Name.Place);
        if (hold.ChargeFrom is null)
        {
            return isOwn;
        }

        // A delayed write from a former owner could undo writes that this node has acknowledged since. The sender
        // learns from the range in the response that it no longer owns the key.
        return !(isOwn && membership.MayRead);
    }

    /// <summary>Whether other nodes may delete their strays in this node's range.</summary>
    /// <remarks>A leaving node may have finished its transfer, so it takes no responsibility for more keys.</remarks>
    private bool IsRangeSafe() =>
        membership.Standing == Standing.Member && (_replicatedState == State || Holders().Count == 0);

    /// <summary>
    /// Whether an entry fits. Removals always do, because a full store could otherwise never shrink.
    /// </summary>
    private bool HasRoomFor(Entry entry)
    {
        var growth = entry.IsRemoved ? 0 : entry.Size - (store.Find(entry.Name)?.Size ?? 0);
        return growth <= 0 || store.Bytes + growth <= node.Options.MaxStoreBytes;
    }

    /// <summary>Returns the requested entries, up to the size limit of a message.</summary>
    public void Give(NodeRef to, Fetch fetch)
    {
        var found = new List<Entry>();
        var bytes = 0;
        var asked = 0;
        foreach (var name in fetch.Names)
        {
            asked++;
            if (store.Find(name) is { } entry)
            {
                found.Add(store.ToSend(entry, node.Now));
                bytes += entry.Size;
            }

            if (bytes > Comparison.MaxBytesPerMessage)
            {
                break;
            }
        }

        node.Send(to, new Fetched(fetch.Number, found, HasMore: asked < fetch.Names.Count));
    }

    /// <summary>Returns the next page of a range to a joining node.</summary>
    public void Give(NodeRef to, FetchRange fetch)
    {
        var entries = fetch.After is { } after ? store.After(after, fetch.To) : store.In(fetch.From, fetch.To);
        var first = Batches.First(entries, out var hasMore);
        node.Send(to, new Fetched(fetch.Number, store.ToSend(first, node.Now), hasMore));
    }

    /// <summary>Reports the parts of a range in which the sender's digests differ from the local ones.</summary>
    public void Answer(NodeRef from, Compare compare)
    {
        Charge(from, compare.IsCharge ? compare.From : null);
        var parts = Parts.Of(compare.From, compare.To);
        var digests = Parts.Digests(store, compare.From, compare.To);
        var differences = new List<Difference>();
        for (var i = 0; i < parts.Count && i < compare.Parts.Count; i++)
        {
            var (start, end) = parts[i];
            var mine = digests[i];
            if (mine != compare.Parts[i])
            {
                differences.Add(
                    new Difference(i, parts.Count > 1 && IsMuch(mine, start, end) ? null : Summaries(start, end))
                );
            }
        }

        node.Send(from, new Compared(compare.Number, differences));
    }

    /// <summary>Offers strays to their owners, one message at a time.</summary>
    public void MoveStrays()
    {
        _coverage.Expire();
        store.Expire(node.Now);
        if (_movesStrays)
        {
            return;
        }

        if (!membership.IsOnRing || table.Successors.Count == 0 || _straysFrom == Instant.Forever)
        {
            // The owners have not yet had time to tell this node which ranges it holds.
            (_noStrays, _straysFrom) = (node.Now, node.Now + _coverage.Term);
            return;
        }

        var stray = FirstStray();
        if (stray is null)
        {
            _noStrays = node.Now;
        }
        else if (_noStrays + node.Options.MaxUnheard < node.Now)
        {
            DropStrays();
        }
        else if (node.Now >= _straysFrom)
        {
            _movesStrays = true;
            protocol.FindSuccessor(stray.Name.Place, found => MoveTo(found.Owner, stray));
        }
    }

    private void MoveTo(NodeRef? owner, Entry first)
    {
        _movesStrays = false;
        if (owner is null || owner == node.Self)
        {
            return;
        }

        var strays = new List<Entry>();
        foreach (var entry in store.In(first.Name.Place - RingId.PowerOfTwo(0), owner.Id))
        {
            if (IsStray(entry))
            {
                strays.Add(entry);
            }
        }

        // A classic node accepts only one entry per call.
        var most = membership.Classic.Contains(owner.Address) ? MaxToClassic : strays.Count;
        var batch = store.ToSend(Batches.First(strays.GetRange(0, Math.Min(most, strays.Count)), out _), node.Now);
        _movesStrays = true;
        questions.Ask(
            owner,
            number => new Hold(number, batch, ChargeFrom: null),
            reply =>
            {
                _movesStrays = false;
                if (
                    reply is Held { IsFull: false, MustKeep: false } held
                    && DropTaken(batch, held.RangeStart, owner.Id)
                )
                {
                    MoveStrays();
                }
            }
        );
    }

    private bool DropTaken(List<Entry> given, RingId from, RingId to)
    {
        var dropped = false;
        foreach (var entry in given)
        {
            if (
                entry.Name.Place.IsIn(from, to)
                && store.Find(entry.Name) is { } mine
                && mine.Version == entry.Version
                && IsStray(mine)
            )
            {
                store.Drop(mine);
                dropped = true;
            }
        }

        return dropped;
    }

    /// <summary>
    /// Deletes strays that are so old that their keys may have been removed and the tombstones discarded.
    /// </summary>
    private void DropStrays()
    {
        List<Entry> strays = [.. store.All()];
        foreach (var entry in strays)
        {
            if (IsStray(entry))
            {
                store.Drop(entry);
            }
        }
    }

    private Entry? FirstStray()
    {
        foreach (var entry in store.All())
        {
            if (IsStray(entry))
            {
                return entry;
            }
        }

        return null;
    }

    private bool IsStray(Entry entry) => !range.Owns(entry.Name.Place) && !_coverage.Covers(entry.Name.Place);

    private void Charge(NodeRef owner, RingId? from)
    {
        if (from is { } start)
        {
            _coverage.Take(owner, start);
        }
    }

    private void EndComparing(bool all, RingId from)
    {
        _isComparing = false;
        if (all)
        {
            range.Settle(from);
        }

        if (_comparesAgain)
        {
            _comparesAgain = false;
            Compare();
        }
    }

    /// <summary>Whether a part has too many entries, or too long keys, to summarize in one message.</summary>
    private bool IsMuch(Digest digest, RingId from, RingId to)
    {
        var bytes = 0L;
        if (digest.Count <= MaxSummaries)
        {
            foreach (var entry in store.In(from, to))
            {
                bytes += entry.Name.Key?.Length ?? 0;
            }
        }

        return digest.Count > MaxSummaries || bytes > MaxSummaryChars;
    }

    private List<Summary> Summaries(RingId from, RingId to)
    {
        var summaries = new List<Summary>();
        foreach (var entry in store.In(from, to))
        {
            summaries.Add(new Summary(entry.Name, entry.Version));
        }

        return summaries;
    }

    private bool Knows(NodeRef other)
    {
        foreach (var next in table.Successors)
        {
            if (next == other)
            {
                return true;
            }
        }

        return false;
    }

    private List<NodeRef> Behind(int count)
    {
        var nodes = new List<NodeRef>();
        foreach (var next in table.Successors)
        {
            if (nodes.Count >= count)
            {
                break;
            }

            if (
                next.Address != node.Self.Address
                && !membership.Classic.Contains(next.Address)
                && !nodes.Exists(other => other.Address == next.Address)
            )
            {
                nodes.Add(next);
            }
        }

        return nodes;
    }
}
