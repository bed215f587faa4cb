using Ordo.Chord.Core.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Registry;

/// <summary>What a registry is told at its start.</summary>
/// <param name="IdBits">m: the ring has 2^m places; 1 to 31.</param>
internal sealed record RegistryOptions(HostAndPort Address, int IdBits, string DataDirectory)
{
    /// <summary>
    /// Whether a table without living nodes is forgotten at the start, so that ids begin anew. Default false.
    /// </summary>
    /// <remarks>
    /// The original registry starts empty. Otherwise, the table stays, and its dead nodes go one by one.
    /// </remarks>
    public bool ResetIfAllNodesDead { get; init; }

    public FailureDetectorOptions FailureDetectorOptions { get; init; } = new();

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
