using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>
/// Checks that all replicas of a key store the same version, and that no other node stores the key. Deleted keys are
/// not checked.
/// </summary>
internal sealed class ReplicaPlacementChecker : IRingChecker
{
    public string? Validate(GlobalRingState ring)
    {
        var expected = new Dictionary<SimulatedChordNode, long>();
        for (var i = 0; i < ring.Nodes.Count; i++)
        {
            var owner = ring.Nodes[i];
            var replicas = ring.GetReplicaSet(i);
            foreach (var entry in owner.ChordNode.Store.GetEntriesInRange(ring.GetNodeAt(i - 1).Self.Id, owner.Self.Id))
            {
                if (!entry.IsTombstone && ValidateReplicaVersions(replicas, entry) is { } error)
                {
                    return $"'{entry.Name.Key}' of {owner.Self} {error}";
                }
            }

            foreach (var replica in replicas)
            {
                expected[replica] =
                    expected.GetValueOrDefault(replica)
                    + owner.ChordNode.Store.CountLiveKeys(ring.GetNodeAt(i - 1).Self.Id, owner.Self.Id);
            }
        }

        foreach (var node in ring.Nodes)
        {
            if (node.ChordNode.Store.LiveKeyCount != expected.GetValueOrDefault(node))
            {
                return $"{node.Self} holds {node.ChordNode.Store.LiveKeyCount} keys instead of {expected.GetValueOrDefault(node)}";
            }
        }

        return null;
    }

    private static string? ValidateReplicaVersions(List<SimulatedChordNode> replicas, StoreEntry entry)
    {
        foreach (var replica in replicas)
        {
            if (GlobalRingState.GetLiveEntryVersion(replica, entry.Name) != entry.Version)
            {
                return $"is {GlobalRingState.GetLiveEntryVersion(replica, entry.Name)} at {replica.Self} instead of {entry.Version}";
            }
        }

        return null;
    }
}
