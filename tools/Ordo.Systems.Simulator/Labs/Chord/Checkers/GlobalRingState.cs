using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>A global view of all nodes that are on the ring at one instant.</summary>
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

    public ChordSimulationWorld World { get; }

    /// <summary>The nodes, sorted by ID.</summary>
    public IReadOnlyList<SimulatedChordNode> Nodes { get; }

    /// <summary>Returns the node at an index, wrapping around the ring in either direction.</summary>
    public SimulatedChordNode GetNodeAt(int index) => Nodes[((index % Nodes.Count) + Nodes.Count) % Nodes.Count];

    /// <summary>Returns the first node at or clockwise after an ID.</summary>
    public NodeRef FindOwner(RingId keyId) => StableRingBuilder.FindOwner(_nodeRefs, keyId);

    /// <summary>
    /// Returns the nodes that should store a node's keys: the node itself and its nearest successors. A successor is
    /// skipped if its host already has a copy.
    /// </summary>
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

    /// <summary>Returns a node's version of a key, or null if the key is absent or deleted.</summary>
    public static EntryVersion? GetLiveEntryVersion(SimulatedChordNode node, EntryName name) =>
        node.ChordNode.Store.Find(name) is { IsTombstone: false } entry ? entry.Version : null;
}
