using Ordo.Chord.Core;
using Ordo.Primitives;

namespace Ordo.Chord.Simulator;

/// <summary>The character of a seed.</summary>
/// <param name="Mode">What may go wrong.</param>
/// <param name="ChordOptions">How the ring is kept.</param>
/// <param name="NetworkProfile">How messages travel.</param>
/// <param name="InitialHostCount">How many processes there are at first.</param>
/// <param name="MaxHosts">How many there may be at once.</param>
/// <param name="VirtualNodesPerHost">How many nodes each of them has.</param>
/// <param name="ClientCount">How many clients ask at the same time.</param>
/// <param name="FaultCount">How many faults happen.</param>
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

    /// <summary>Whether only the first host starts, so that one process holds the only copy of every key.</summary>
    public bool StartsWithOneHost { get; init; }

    /// <summary>In a few words.</summary>
    public string Summary =>
        $"{Mode}, {(StartsWithOneHost ? 1 : InitialHostCount)} hosts of {VirtualNodesPerHost}, {ChordOptions.ReplicationFactor} replicas, {ChordOptions.SuccessorListLength} successors, {ChordOptions.IdSpace.Bits} bits, {ClientCount} clients";

    /// <summary>Draws a profile.</summary>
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
