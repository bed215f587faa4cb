using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// Configures rings to resemble those in the Chord paper. Nodes use SHA-1 and do not retry unanswered requests. About
/// every 30 s, each node runs stabilization and refreshes one finger.
/// </summary>
internal static class ChordPaperSetup
{
    /// <summary>The mean maintenance interval. Each actual interval is a random 50% to 150% of this value.</summary>
    public static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(30);

    /// <summary>The one-way latency. It is constant, so no message can overtake another.</summary>
    public static readonly TimeSpan MessageLatency = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Returns the successor list length for a ring of N nodes, which is 2·log₂N. If half of all nodes fail, a list of
    /// this length very likely still contains a live node.
    /// </summary>
    public static int GetSuccessorListLength(int nodes) => (int)Math.Round(2 * Math.Log2(nodes));

    /// <summary>Creates the node options for an experiment.</summary>
    /// <param name="successors">The length of the successor list.</param>
    public static ChordOptions CreateOptions(int successors) =>
        new(IdSpace.FullWidthSha1)
        {
            SuccessorListLength = successors,
            ReplicationFactor = 1,
            StabilizeInterval = MaintenanceInterval,
            FixFingersInterval = MaintenanceInterval,
            ReplicaSyncInterval = TimeSpan.FromHours(1),
            ResponseTimeout = TimeSpan.FromMilliseconds(500),
            MaxRequestAttempts = 1,
            LeaseDuration = MaintenanceInterval * 2,
        };

    /// <summary>Creates a simulation with constant latency and no message loss.</summary>
    public static ChordSimulationWorld CreateWorld(ulong seed, ChordOptions options) =>
        new(
            seed,
            options,
            new NetworkProfile
            {
                MinLatency = MessageLatency,
                MaxLatency = MessageLatency,
                PreservesOrder = false,
            }
        );

    /// <summary>Returns a uniformly distributed 160-bit ID.</summary>
    public static RingId PickRandomRingId(Ordo.Primitives.SeededRandom random) =>
        new(new UInt128(random.NextUInt64(), random.NextUInt64()), (uint)random.NextUInt64());
}
