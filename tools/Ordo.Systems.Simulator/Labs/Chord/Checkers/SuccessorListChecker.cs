namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>Checks that each successor list has the expected length, is in ring order and skips no node.</summary>
internal sealed class SuccessorListChecker : IRingChecker
{
    public string? Validate(GlobalRingState ring)
    {
        for (var i = 0; i < ring.Nodes.Count; i++)
        {
            var successors = ring.Nodes[i].ChordNode.RoutingTable.Successors;
            var expected = Math.Min(ring.World.Options.SuccessorListLength, ring.Nodes.Count - 1);
            if (successors.Count != expected)
            {
                return $"{ring.Nodes[i].Self} knows {successors.Count} successors instead of {expected}";
            }

            for (var j = 0; j < expected; j++)
            {
                if (successors[j] != ring.GetNodeAt(i + 1 + j).Self)
                {
                    return $"{ring.Nodes[i].Self} has {successors[j]} at {j} instead of {ring.GetNodeAt(i + 1 + j).Self}";
                }
            }
        }

        return null;
    }
}
