namespace Ordo.Chord.Simulator;

/// <summary>
/// All nodes stand on one ring: each has the next one behind it and the one before it before it, and owns exactly what
/// lies between.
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
                return $"{node.Self} has {node.RoutingTable.Successor} behind it instead of {successor}";
            }

            if (node.RoutingTable.Predecessor != (isAlone ? null : predecessor))
            {
                return $"{node.Self} has {node.RoutingTable.Predecessor} before it instead of {predecessor}";
            }

            if (node.OwnedRange.Start != predecessor.Id || !node.OwnedRange.HasLease || !node.OwnedRange.IsFullySynced)
            {
                return $"{node.Self} owns from {node.OwnedRange.Start} instead of {predecessor.Id}, lease {node.OwnedRange.HasLease}, settled {node.OwnedRange.IsFullySynced}";
            }
        }

        return null;
    }
}
