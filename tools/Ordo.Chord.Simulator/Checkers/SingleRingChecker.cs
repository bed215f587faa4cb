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
                ring.Nodes[i].Machine,
                ring.GetNodeAt(i - 1).Self,
                ring.GetNodeAt(i + 1).Self
            );
            var isAlone = ring.Nodes.Count == 1;
            if (node.Table.Successor != successor)
            {
                return $"{node.Self} has {node.Table.Successor} behind it instead of {successor}";
            }

            if (node.Table.Predecessor != (isAlone ? null : predecessor))
            {
                return $"{node.Self} has {node.Table.Predecessor} before it instead of {predecessor}";
            }

            if (node.Range.Start != predecessor.Id || !node.Range.HasLease || !node.Range.IsFullySynced)
            {
                return $"{node.Self} owns from {node.Range.Start} instead of {predecessor.Id}, lease {node.Range.HasLease}, settled {node.Range.IsFullySynced}";
            }
        }

        return null;
    }
}
