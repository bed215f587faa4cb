using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>
/// The parameters of one simulation in which nodes join, leave and crash. The random seed determines them.
/// </summary>
/// <param name="Mode">The set of possible faults.</param>
/// <param name="ChordOptions">The options of every node.</param>
/// <param name="NetworkProfile">The latency and loss of the network.</param>
/// <param name="InitialHostCount">The number of hosts at the start.</param>
/// <param name="MaxHosts">The maximum number of active hosts.</param>
/// <param name="VirtualNodesPerHost">The number of nodes on each host.</param>
/// <param name="ClientCount">The number of concurrent clients.</param>
/// <param name="FaultCount">The number of faults to inject.</param>
internal sealed record ChurnProfile(
    ChurnMode Mode,
    ChordOptions ChordOptions,
    NetworkProfile NetworkProfile,
    int InitialHostCount,
    int MaxHosts,
    int VirtualNodesPerHost,
    int ClientCount,
    int FaultCount
)
{
    private static readonly int[] IdBitWidths = [12, 32, 160, 160, 160];

    /// <summary>Whether the ring starts with a single host. That host then holds the only copy of every key.</summary>
    public bool StartsWithOneHost { get; init; }

    /// <summary>A one-line description for failure messages.</summary>
    public string Summary =>
        $"{Mode}, {(StartsWithOneHost ? 1 : InitialHostCount)} hosts with {VirtualNodesPerHost} nodes each, "
        + $"{ChordOptions.ReplicationFactor} replicas, {ChordOptions.SuccessorListLength} successors, "
        + $"{ChordOptions.IdSpace.Bits} bits, {ClientCount} clients";

    /// <summary>Derives a random profile from a seed.</summary>
    public static ChurnProfile CreateRandom(ulong seed, ChurnMode? mode = null)
    {
        var random = new SeededRandom(seed ^ 0x9E37);
        var chosen = mode ?? (ChurnMode)random.Next(3);
        var replicas = 1 + random.Next(4);
        var hosts =
            random.NextBool(0.2) ? 1 + random.Next(3)
            : random.NextBool(0.1) ? 40
            : 4 + random.Next(10);
        var virtualNodes = random.NextBool(0.3) ? 2 + random.Next(3) : 1;
        var options = new ChordOptions(new IdSpace(IdBitWidths[random.Next(IdBitWidths.Length)], KeyHashAlgorithm.Sha1))
        {
            ReplicationFactor = replicas,
            SuccessorListLength = ((replicas + 1) * virtualNodes) + random.Next(8),
            TombstoneRetention = random.NextBool(0.5) ? TimeSpan.FromHours(24) : TimeSpan.FromSeconds(40),
        };
        var network =
            chosen == ChurnMode.Reliable
                ? new NetworkProfile()
                : new NetworkProfile
                {
                    LossChance = random.NextBool(0.5) ? 0.01 : 0,
                    LatencySpikeChance = random.NextBool(0.5) ? 0.01 : 0,
                };
        return new ChurnProfile(
            chosen,
            options,
            network,
            hosts,
            Math.Min(40, hosts + 6),
            virtualNodes,
            2 + random.Next(6),
            6 + random.Next(10)
        )
        {
            StartsWithOneHost = virtualNodes > 1 && random.NextBool(0.3),
        };
    }
}
