using Ordo.Chord.Core.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Registry;

/// <summary>The startup options of a registry.</summary>
/// <param name="IdBits">The ID length, from 1 to 31 bits.</param>
internal sealed record RegistryOptions(HostAndPort Address, int IdBits, string DataDirectory)
{
    /// <summary>Whether to discard the stored table at startup if none of its nodes responds.</summary>
    /// <remarks>
    /// A reset restarts the ID sequence, as the lab's registry does at every start. Without it, the failure detector
    /// removes the dead nodes individually.
    /// </remarks>
    public bool ResetIfAllNodesDead { get; init; }

    public FailureDetectorOptions FailureDetectorOptions { get; init; } = new();

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
