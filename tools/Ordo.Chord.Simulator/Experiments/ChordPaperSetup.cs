using Ordo.Chord.Core;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>
/// Rings as the paper has them: SHA-1, a look at the neighbours and at one finger every 30 s, and no second question to
/// a node that did not answer the first.
/// </summary>
internal static class ChordPaperSetup
{
    /// <summary>
    /// How often neighbours and fingers are looked at; the machine makes it half as long to half as long again, at
    /// random.
    /// </summary>
    public static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a message travels. The same for all, so that they keep their order without being watched.
    /// </summary>
    public static readonly TimeSpan MessageLatency = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How many nodes behind it a node knows, so that the death of half of them leaves one with high probability:
    /// 2·log₂N.
    /// </summary>
    public static int GetSuccessorListLength(int nodes) => (int)Math.Round(2 * Math.Log2(nodes));

    /// <summary>The options of a ring.</summary>
    /// <param name="successors">How many nodes behind it each node knows.</param>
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

    /// <summary>A world of such rings.</summary>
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

    /// <summary>A place like that of any key, by chance.</summary>
    public static RingId PickRandomRingId(Ordo.Primitives.SeededRandom random) =>
        new(new UInt128(random.NextUInt64(), random.NextUInt64()), (uint)random.NextUInt64());
}
