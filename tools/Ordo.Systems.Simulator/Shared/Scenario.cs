using Ordo.Systems.Simulator.FileSystem;
using Ordo.Systems.Simulator.Labs.Chord;
using Ordo.Systems.Simulator.Labs.Raft;
using Ordo.Systems.Simulator.PrimarySequencer;
using Ordo.Systems.Simulator.Sequencer;

namespace Ordo.Systems.Simulator.Shared;

/// <summary>One algorithm together with its workload and its checkers.</summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="Run">
/// Simulates one seed and records its steps if it gets a recording. It throws an
/// <see cref="InvariantViolationException"/> if a checker fails.
/// </param>
internal sealed record Scenario(string Name, Action<ulong, Recording?> Run)
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("sequencer", SequencerScenario.Run),
        new("primary", PrimaryBackupScenario.RunPrimaryProtocol),
        new("multicast", PrimaryBackupScenario.RunMulticastProtocol),
        new("files", FilesScenario.Run),
        new("chord", ChordScenario.Run),
        new("raft", RaftScenario.Run),
    ];

    /// <returns>The reason why the seed has failed, or null if it has passed.</returns>
    public string? FindFailure(ulong seed, Recording? recording)
    {
        try
        {
            Run(seed, recording);
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            recording?.AddFailure($"The run has failed. {error.Message}");
            return error is InvariantViolationException ? error.Message : error.ToString();
        }
    }
}

/// <summary>A checker has found a violation.</summary>
/// <param name="invariant">The name of the invariant.</param>
/// <param name="details">What was observed.</param>
internal sealed class InvariantViolationException(string invariant, string details)
    : Exception($"{invariant}: {details}")
{
    public string InvariantName { get; } = invariant;
}
