using Ordo.Chord.Core;

namespace Ordo.Chord.Simulator;

/// <summary>
/// Rings that stand at once, every table as it is when a ring has long been at rest: ten thousand joins would take
/// longer than what is to be seen.
/// </summary>
internal static class StableRingBuilder
{
    /// <summary>Puts hosts onto one ring, each with as many virtual nodes as wanted, and starts their upkeep.</summary>
    /// <param name="world">An empty world.</param>
    /// <param name="hosts">How many processes.</param>
    /// <param name="virtualNodes">How many nodes each of them has.</param>
    /// <returns>The nodes in the order of their places.</returns>
    public static SimulatedChordNode[] Build(ChordSimulationWorld world, int hosts, int virtualNodes = 1)
    {
        var nodes = new SimulatedChordNode[hosts * virtualNodes];
        for (var i = 0; i < nodes.Length; i++)
        {
            nodes[i] = world.AddNode(ChordSimulationWorld.GetHostAddress(i / virtualNodes));
        }

        InitializeRoutingTables(world, nodes);
        return nodes;
    }

    /// <summary>Sorts nodes that are on no ring yet by their places, which differ, and puts them onto one.</summary>
    public static void InitializeRoutingTables(ChordSimulationWorld world, SimulatedChordNode[] nodes)
    {
        Array.Sort(nodes, static (left, right) => left.Self.Id.CompareTo(right.Self.Id));
        var refs = Array.ConvertAll(nodes, static node => node.Self);
        for (var i = 0; i < nodes.Length; i++)
        {
            var (index, machine) = (i, nodes[i].ChordNode);
            var successors = new NodeRef[Math.Min(world.Options.SuccessorListLength, nodes.Length - 1)];
            for (var j = 0; j < successors.Length; j++)
            {
                successors[j] = refs[(i + 1 + j) % refs.Length];
            }

            nodes[i]
                .InvokeAndDrainOutbox(
                    (node, now) =>
                        node.StartInPrecomputedRing(
                            now,
                            nodes.Length == 1 ? null : refs[(index + refs.Length - 1) % refs.Length],
                            successors,
                            ComputeFingers(world.Options.IdSpace, refs, machine.Self)
                        )
                );
        }
    }

    /// <summary>The first node at a place or behind it.</summary>
    public static NodeRef FindOwner(NodeRef[] sorted, RingId keyId)
    {
        var (low, high) = (0, sorted.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = sorted[middle].Id < keyId ? (middle + 1, high) : (low, middle);
        }

        return sorted[low % sorted.Length];
    }

    private static NodeRef[] ComputeFingers(IdSpace space, NodeRef[] sorted, NodeRef self)
    {
        var fingers = new NodeRef[space.Bits];
        for (var i = space.Bits - 1; i >= 0; i--)
        {
            fingers[i] = FindOwner(sorted, space.GetFingerStart(self.Id, i));
        }

        return fingers;
    }
}
