using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;

namespace Ordo.Chord.Simulator;

/// <summary>
/// All nodes that are on a ring at one instant, clockwise, as somebody sees them who sees everything.
/// </summary>
internal sealed class GlobalRingState
{
    private readonly NodeRef[] _nodeRefs;

    public GlobalRingState(ChordSimulationWorld world)
    {
        World = world;
        var nodes = world.GetLiveNodes();
        nodes.RemoveAll(node => !node.IsOnRing);
        nodes.Sort(static (left, right) => left.Self.Id.CompareTo(right.Self.Id));
        Nodes = nodes;
        _nodeRefs = nodes.ConvertAll(node => node.Self).ToArray();
    }

    /// <summary>The world.</summary>
    public ChordSimulationWorld World { get; }

    /// <summary>The nodes by place.</summary>
    public IReadOnlyList<SimulatedChordNode> Nodes { get; }

    /// <summary>The node so many steps clockwise.</summary>
    public SimulatedChordNode GetNodeAt(int index) => Nodes[((index % Nodes.Count) + Nodes.Count) % Nodes.Count];

    /// <summary>The first node at a place or behind it.</summary>
    public NodeRef FindOwner(RingId keyId) => StableRingBuilder.FindOwner(_nodeRefs, keyId);

    /// <summary>Who is to hold what a node owns: it, and the next ones, one for each host.</summary>
    public List<SimulatedChordNode> GetReplicaSet(int index)
    {
        var replicas = new List<SimulatedChordNode> { Nodes[index] };
        for (
            var i = 1;
            i < Nodes.Count
                && i <= World.Options.SuccessorListLength
                && replicas.Count < World.Options.ReplicationFactor;
            i++
        )
        {
            var next = GetNodeAt(index + i);
            if (!replicas.Exists(replica => replica.Host == next.Host))
            {
                replicas.Add(next);
            }
        }

        return replicas;
    }

    /// <summary>The version in which a node holds a key that has a text; null when it holds none.</summary>
    public static EntryVersion? GetLiveEntryVersion(SimulatedChordNode node, EntryName name) =>
        node.ChordNode.Store.Find(name) is { IsTombstone: false } entry ? entry.Version : null;
}
