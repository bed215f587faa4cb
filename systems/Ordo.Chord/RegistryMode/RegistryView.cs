using Ordo.Chord.Core;
using Ordo.Chord.Legacy;

namespace Ordo.Chord.RegistryMode;

/// <summary>A node's copy of the registry's table.</summary>
/// <remarks>Invalid entries are skipped. The next poll replaces the view a second later.</remarks>
internal sealed class RegistryView
{
    /// <summary>
    /// The maximum number of nodes that this class reads from a registry's table. Ordo's registry has the same limit.
    /// </summary>
    private const int MaxNodes = 64 * 1024;

    private readonly IdSpace _idSpace;
    private readonly NodeRef[] _sortedNodes;

    private RegistryView(IdSpace space, NodeRef self, NodeRef? predecessor, IEnumerable<NodeRef> others)
    {
        _idSpace = space;
        Self = self;
        OtherNodes = [.. others];
        Predecessor = predecessor;
        _sortedNodes = [.. OtherNodes.Append(self).OrderBy(node => node.Id)];
    }

    public NodeRef Self { get; }

    /// <summary>
    /// This node's predecessor according to the registry, or null if that predecessor is not in
    /// <see cref="OtherNodes"/>.
    /// </summary>
    public NodeRef? Predecessor { get; }

    /// <summary>All nodes except this one, without duplicate IDs.</summary>
    public IReadOnlyList<NodeRef> OtherNodes { get; }

    /// <summary>Parses the entries that a registry returned.</summary>
    /// <param name="self">This node. Other entries with its address are stale and are skipped.</param>
    public static RegistryView Parse(IdSpace space, NodeRef self, int predecessor, IEnumerable<string> entries)
    {
        var others = new Dictionary<int, NodeRef>();
        foreach (var text in entries.Take(MaxNodes))
        {
            if (
                LegacyNodeEntry.TryParse(text, out var entry)
                && entry.Id < 1L << space.Bits
                && entry.Id != space.ToLegacyId(self.Id)
                && entry.Address != self.Address
            )
            {
                others.TryAdd(entry.Id, new NodeRef(space.NumberToId(entry.Id), entry.Address));
            }
        }

        return new RegistryView(space, self, others.GetValueOrDefault(predecessor), others.Values);
    }

    /// <summary>Returns a view that contains only this node and the nodes that match the predicate.</summary>
    public RegistryView FilterNodes(Func<NodeRef, bool> isKnown) =>
        new(
            _idSpace,
            Self,
            Predecessor is not null && isKnown(Predecessor) ? Predecessor : null,
            OtherNodes.Where(isKnown)
        );

    /// <summary>Returns the other nodes in ring order, starting with this node's successor.</summary>
    public IEnumerable<NodeRef> GetSuccessors() =>
        _sortedNodes.Where(node => node.Id > Self.Id).Concat(_sortedNodes.Where(node => node.Id < Self.Id));

    /// <summary>Returns the owner of an ID according to this table.</summary>
    public NodeRef FindOwner(RingId id) => _sortedNodes.FirstOrDefault(node => node.Id >= id) ?? _sortedNodes[0];

    /// <summary>Returns the exclusive start of a node's range, which is its predecessor's ID.</summary>
    public RingId GetRangeStart(NodeRef node) =>
        (_sortedNodes.LastOrDefault(other => other.Id < node.Id) ?? _sortedNodes[^1]).Id;

    public NodeRef? FindNodeById(int number)
    {
        var id = _idSpace.NumberToId(number);
        return id == Self.Id ? Self : OtherNodes.FirstOrDefault(node => node.Id == id);
    }
}
