using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>The startup options of a registry.</summary>
/// <param name="IdBits">The ID length, from 1 to 31 bits.</param>
internal sealed record RegistryOptions(HostAndPort Address, int IdBits, string DataDirectory)
{
    /// <summary>Whether to discard the stored table at startup if none of its nodes responds.</summary>
    /// <remarks>
    /// After a reset, the registry assigns node IDs from the beginning of its fixed ID sequence again. Without a reset,
    /// the registry keeps the table, and the failure detector removes the dead nodes one by one.
    /// </remarks>
    public bool ResetIfAllNodesDead { get; init; }

    public FailureDetectorOptions FailureDetectorOptions { get; init; } = new();

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
