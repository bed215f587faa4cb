using System;

namespace Ordo.StateMachine;

/// <summary>Whether a committed command was applied, or was dropped as a duplicate, out of order or outdated.</summary>
public enum ApplyOutcome
{
    /// <summary>The command was executed. It has a position and a result.</summary>
    Applied,

    /// <summary>
    /// The same command, as identified by its <see cref="Origin"/>, was applied before. Nothing changed.
    /// </summary>
    DuplicateOrigin,

    /// <summary>
    /// An earlier command from the same member process is missing. Nothing changed, and the member must send its
    /// pending commands again.
    /// </summary>
    OriginOutOfOrder,

    /// <summary>
    /// The member has restarted since it sent this command, and a command from after the restart has already been
    /// applied. Nothing changed.
    /// </summary>
    StaleIncarnation,
}

/// <summary>What <see cref="OrdoState.Apply"/> did.</summary>
/// <param name="Result">The result, if the outcome is <see cref="ApplyOutcome.Applied"/>.</param>
/// <param name="Position">
/// The state's count of applied commands (<see cref="IStateView.Position"/>) after the call.
/// </param>
public readonly record struct ApplyResult(ApplyOutcome Outcome, Origin Origin, CommandResult Result, ulong Position);

/// <summary>
/// A committed entry is not a valid command. The member must stop, because skipping the entry could make its state
/// diverge.
/// </summary>
public sealed class MalformedCommandException(ulong position, int length)
    : Exception(
        $"The entry of {length} bytes after position {position} is not a valid command. The log is corrupt, or a newer "
            + "version of Ordo wrote it."
    );
