using Ordo.Chord.Core;
using Ordo.Chord.Legacy;

namespace Ordo.Chord.RegistryMode;

/// <summary>What a registry tells a node of its ring, without the entries that make no sense.</summary>
/// <remarks>A table that lies leads nowhere, and the next one comes in a second.</remarks>
internal sealed class RegistryView
{
    /// <summary>The most nodes that are taken from a table; a registry of ours has no more.</summary>
    private const int MaxNodes = 64 * 1024;

    private readonly IdSpace _idSpace;
    private readonly NodeRef _self;
    private readonly NodeRef[] _sortedNodes;

    private RegistryView(IdSpace space, NodeRef self, NodeRef? predecessor, IEnumerable<NodeRef> others)
    {
        _idSpace = space;
        _self = self;
        OtherNodes = [.. others];
        Predecessor = predecessor;
        _sortedNodes = [.. OtherNodes.Append(self).OrderBy(node => node.Id)];
    }

    /// <summary>The node before this one; null when the registry names none of the others.</summary>
    public NodeRef? Predecessor { get; }

    /// <summary>All nodes but this one, each id once.</summary>
    public IReadOnlyList<NodeRef> OtherNodes { get; }

    /// <summary>Reads a table.</summary>
    /// <param name="self">This node; what else the table has at its address is of an earlier life.</param>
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

    /// <summary>The table without the nodes that a node should not be led to.</summary>
    public RegistryView FilterNodes(Func<NodeRef, bool> isKnown) =>
        new(
            _idSpace,
            _self,
            Predecessor is not null && isKnown(Predecessor) ? Predecessor : null,
            OtherNodes.Where(isKnown)
        );

    /// <summary>The node to which a place belongs by this table.</summary>
    public NodeRef FindOwner(RingId id) => _sortedNodes.FirstOrDefault(node => node.Id >= id) ?? _sortedNodes[0];

    /// <summary>Where the range of a node begins by this table, excluded: at the node before it.</summary>
    public RingId GetRangeStart(NodeRef node) =>
        (_sortedNodes.LastOrDefault(other => other.Id < node.Id) ?? _sortedNodes[^1]).Id;

    /// <summary>The node of a number; null when the table has none.</summary>
    public NodeRef? FindNodeById(int number)
    {
        var id = _idSpace.NumberToId(number);
        return id == _self.Id ? _self : OtherNodes.FirstOrDefault(node => node.Id == id);
    }
}
