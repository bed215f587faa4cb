namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>
/// Checks that all nodes form one ring. Each node must have the correct successor and predecessor, and own exactly the
/// range from its predecessor to itself.
/// </summary>
internal sealed class SingleRingChecker : IRingChecker
{
    public string? Validate(GlobalRingState ring)
    {
        for (var i = 0; i < ring.Nodes.Count; i++)
        {
            var (node, predecessor, successor) = (
                ring.Nodes[i].ChordNode,
                ring.GetNodeAt(i - 1).Self,
                ring.GetNodeAt(i + 1).Self
            );
            var isAlone = ring.Nodes.Count == 1;
            if (node.RoutingTable.Successor != successor)
            {
                return $"{node.Self} has {node.RoutingTable.Successor} as its successor instead of {successor}";
            }

            if (node.RoutingTable.Predecessor != (isAlone ? null : predecessor))
            {
                return $"{node.Self} has {node.RoutingTable.Predecessor} as its predecessor instead of {predecessor}";
            }

            if (node.OwnedRange.Start != predecessor.Id || !node.OwnedRange.HasLease || !node.OwnedRange.IsFullySynced)
            {
                return $"{node.Self} must own a leased, synced range from {predecessor.Id}, but has start "
                    + $"{node.OwnedRange.Start}, lease {node.OwnedRange.HasLease}, "
                    + $"synced {node.OwnedRange.IsFullySynced}";
            }
        }

        return null;
    }
}
