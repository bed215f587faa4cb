using Ordo.Chord.Machine.Maintenance;
using Ordo.Chord.Machine.Messages;
using Ordo.Chord.Machine.Routing;
using Ordo.Machine;

namespace Ordo.Chord.Machine.Keys;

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
    /// The keys of one part in a message; all sixteen parts together stay below what a message takes.
    /// </summary>
    private const int MaxSummaryChars = 64 * 1024;

    /// <summary>
    /// How many entries are given to a classic node at a time: that many calls end within the time of one question.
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
    /// The nodes that hold a copy of each key of this one, in order: the next ones, one for each host.
    /// </summary>
    public List<NodeRef> Holders() => Behind(node.Options.Replicas - 1);

    /// <summary>
    /// The nodes that may know more of the keys here: the holders, or without copies the successor, which owned them.
    /// </summary>
    public List<NodeRef> Others()
    {
        var others = Behind(Math.Max(1, node.Options.Replicas - 1));
        AddOwner(others, range.Former);
        AddOwner(others, table.Successor); // Who left may have given it what is this node's.
        return others;
    }

    /// <summary>
    /// Adds a node that may have owned keys of this one; one of the same host, too, which holds no copies.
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
    /// Compares the whole range with <see cref="Others"/> and settles it when all are heard; only holders get entries.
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
                range.Settle(from); // All others are classic nodes, which hold no copies.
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
    /// What makes the store no larger is always taken: removals above all, since they are what makes room.
    /// </summary>
    private bool HasRoomFor(Entry entry)
    {
        var growth = entry.IsRemoved ? 0 : entry.Size - (store.Find(entry.Name)?.Size ?? 0);
        return growth <= 0 || store.Bytes + growth <= node.Options.MaxStoreBytes;
    }

    /// <summary>Another node wants entries by their names.</summary>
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

    /// <summary>Another node wants what lies on a way round the ring.</summary>
    public void Give(NodeRef to, FetchRange fetch)
    {
        var entries = fetch.After is { } after ? store.After(after, fetch.To) : store.In(fetch.From, fetch.To);
        var first = Batches.First(entries, out var hasMore);
        node.Send(to, new Fetched(fetch.Number, store.ToSend(first, node.Now), hasMore));
    }

    /// <summary>Another node compares its entries with those here.</summary>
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

    /// <summary>Gives the entries that nobody asked this node to hold to their owners, a message at a time.</summary>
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
            // Those who want copies held here have not all said so yet.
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

        // A classic node takes one entry with each call.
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
    /// Drops what nobody took for so long that it may have been removed elsewhere, and that forgotten.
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

    /// <summary>Whether a part is too much to tell in one message: too many entries, or too long keys.</summary>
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
