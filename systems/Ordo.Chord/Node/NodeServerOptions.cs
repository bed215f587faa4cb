using Ordo.Chord.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Node;

/// <summary>What the process of a node is told at its start.</summary>
/// <param name="Address">Where it listens and is reached.</param>
internal sealed record NodeServerOptions(HostAndPort Address)
{
    /// <summary>The registry that hands out places; null in a ring without one.</summary>
    public HostAndPort? RegistryAddress { get; init; }

    /// <summary>A node of the ring to join; null begins a ring.</summary>
    public HostAndPort? SeedAddress { get; init; }

    /// <summary>m, in a ring without a registry: 1 to 160.</summary>
    public int IdBits { get; init; } = RingId.BitCount;

    public int ReplicationFactor { get; init; } = 3;

    /// <summary>How many places the node has, in a ring without a registry.</summary>
    public int VirtualNodeCount { get; init; } = 1;

    /// <summary>The port of its page; null for none.</summary>
    public int? WebPort { get; init; }

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    public ChordOptions ToChordOptions(IdSpace space) =>
        new(space) { ReplicationFactor = ReplicationFactor, UsesRegistry = RegistryAddress is not null };
}
