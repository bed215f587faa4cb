using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>A node's copy of the registry's table.</summary>
/// <remarks>Invalid entries are skipped. The next poll replaces the view a second later.</remarks>
internal sealed class RegistryView
{
    /// <summary>
    /// The maximum number of nodes that this class reads from a registry's table. Ordo's registry has the same limit.
    /// </summary>
    private const int MaxNodes = 64 * 1024;

    private RegistryView(NodeRef? predecessor, IEnumerable<NodeRef> others)
    {
        OtherNodes = [.. others];
        Predecessor = predecessor;
    }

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
                NodeEntry.TryParse(text, out var entry)
                && entry.Id < 1L << space.Bits
                && entry.Id != space.ToInt32(self.Id)
                && entry.Address != self.Address
            )
            {
                others.TryAdd(entry.Id, new NodeRef(space.NumberToId(entry.Id), entry.Address));
            }
        }

        return new RegistryView(others.GetValueOrDefault(predecessor), others.Values);
    }
}
