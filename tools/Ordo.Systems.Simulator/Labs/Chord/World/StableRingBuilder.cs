using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>
/// Builds converged rings by computing their routing tables directly. Simulating 10,000 joins would take longer than
/// the experiment itself.
/// </summary>
internal static class StableRingBuilder
{
    /// <summary>Creates the hosts of a converged ring, and starts their periodic maintenance.</summary>
    /// <param name="world">An empty world.</param>
    /// <param name="hosts">The number of hosts.</param>
    /// <param name="virtualNodes">The number of nodes on each host.</param>
    /// <returns>The nodes, sorted by ID.</returns>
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

    /// <summary>Sorts unjoined nodes by ID, and forms a ring from them. The IDs must be distinct.</summary>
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

    /// <summary>Returns the first node at or clockwise after an ID.</summary>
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
