using Ordo.Chord.Machine.Maintenance;
using Ordo.Chord.Machine.Messages;
using Ordo.Chord.Machine.Routing;
using Ordo.Machine;

namespace Ordo.Chord.Machine.Keys;

/// <summary>Keeps each key on as many nodes as it should be on.</summary>
/// <remarks>
/// An owner compares its range with the nodes behind it, again and again, and at once when one of them is new. Strays,
/// which nobody asked this node to hold, go to their owner and are dropped here; only an owner takes them, so that no
/// stray becomes two. An owner takes no writes from others that think they own the key: one that was long on its way
/// could undo what was acknowledged since. Each entry says how new it is, so that a node that comes back brings nothing
/// back.
/// </remarks>
internal sealed class Replication(
    NodeContext node,
    Questions questions,
    RoutingTable table,
    Membership membership,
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
    private bool _isComparing;
    private bool _comparesAgain;
    private bool _movesStrays;
    private Instant _straysFrom = Instant.Forever;
    private Instant _noStrays;

    /// <summary>
    /// Whether strays came that perhaps only this node, their owner, holds; reset by whoever has it compare.
    /// </summary>
    public bool HasTakenStrays { get; set; }

    /// <summary>How a lookup is begun here.</summary>
    public Func<RingId, Step> Own { get; set; } = _ => throw new InvalidOperationException();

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
        var all = true;
        var (from, changes) = (range.Start, range.Changes);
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
            var isHolder = holders.Contains(other);
            new Comparison(node, questions, store, other, gives: isHolder, isCharge: isHolder, (isHeard, _) =>
            {
                all &= isHeard;
                if (--open == 0)
                {
                    EndComparing(all && changes == range.Changes, from);
                }
            }).Start(from, node.Self.Id);
        }
    }

    /// <summary>
    /// Takes entries to hold; a sender that is no longer their owner learns so by <see cref="Held.RangeStart"/>.
    /// </summary>
    public void Take(NodeRef from, Hold hold)
    {
        Charge(from, hold.ChargeFrom);
        var newer = new List<Entry>();
        var newerBytes = 0;
        var isFull = false;
        foreach (var entry in hold.Entries)
        {
            var isOwn = range.Owns(entry.Name.Place);
            if (hold.ChargeFrom is null ? !isOwn : isOwn && membership.MayRead)
            {
                continue;
            }

            if (!HasRoomFor(entry))
            {
                isFull = true;
            }
            else if (store.Merge(entry, node.Now) is not { } mine)
            {
                HasTakenStrays |= hold.ChargeFrom is null;
            }
            else if (hold.ChargeFrom is not null && newerBytes < Comparison.MaxBytesPerMessage)
            {
                newerBytes += mine.Size;
                newer.Add(store.ToSend(mine, node.Now));
            }
        }

        node.Send(from, new Held(hold.Number, newer, range.Start, isFull));
    }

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
        var differences = new List<Difference>();
        for (var i = 0; i < parts.Count && i < compare.Parts.Count; i++)
        {
            var (start, end) = parts[i];
            var mine = store.DigestOf(start, end);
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
            new Lookup(node, questions, stray.Name.Place, found => MoveTo(found.Owner, stray)).StartHere(
                Own(stray.Name.Place)
            );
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
                if (reply is Held { IsFull: false } held && DropTaken(batch, held.RangeStart, owner.Id))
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
