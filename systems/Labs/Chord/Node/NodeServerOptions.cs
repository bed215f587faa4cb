using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>The startup options of a node process.</summary>
/// <param name="Address">The address that the node listens on and advertises.</param>
internal sealed record NodeServerOptions(HostAndPort Address)
{
    /// <summary>The registry that assigns IDs, or null for a ring without a registry.</summary>
    public HostAndPort? RegistryAddress { get; init; }

    /// <summary>The node to join through, or null to create a ring.</summary>
    public HostAndPort? SeedAddress { get; init; }

    /// <summary>The ID length in a ring without a registry, from 1 to 160 bits.</summary>
    public int IdBits { get; init; } = RingId.BitCount;

    public int ReplicationFactor { get; init; } = 3;

    /// <summary>
    /// How many virtual nodes the process runs, each with its own ID. Applies only to a ring without a registry.
    /// </summary>
    public int VirtualNodeCount { get; init; } = 1;

    /// <summary>The port of the web page, or null to disable it.</summary>
    public int? WebPort { get; init; }

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    public ChordOptions ToChordOptions(IdSpace space) =>
        new(space) { ReplicationFactor = ReplicationFactor, UsesRegistry = RegistryAddress is not null };
}
