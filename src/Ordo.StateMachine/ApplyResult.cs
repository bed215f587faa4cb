using System;

namespace Ordo.StateMachine;

/// <summary>What became of one delivered command (INVARIANTS 12).</summary>
public enum ApplyOutcome
{
    /// <summary>The command was executed, took one position and has a result.</summary>
    Applied,

    /// <summary>The origin was applied before; nothing changed. Its answer was given when it was applied.</summary>
    DuplicateOrigin,

    /// <summary>
    /// A command of this boot is missing before it; nothing changed. The member sends again from its last applied one.
    /// </summary>
    OriginOutOfOrder,

    /// <summary>The member has since started again under a higher boot number; nothing changed.</summary>
    StaleIncarnation,
}

/// <summary>
/// What <see cref="OrdoState.Apply"/> did. Only an outcome of <see cref="ApplyOutcome.Applied"/> has a result.
/// </summary>
public readonly record struct ApplyResult(
    ApplyOutcome Outcome,
    Origin Origin,
    CommandResult Result,
    int IssuedIdCount,
    int PublishedMessageCount
);

/// <summary>
/// A committed entry is no valid command, so the log is damaged or newer: the member must stop and must not skip it.
/// </summary>
public sealed class MalformedCommandException(ulong position, int length)
    : Exception(
        $"The entry of {length} bytes after position {position} is no valid command; the log is damaged or of a newer version."
    )
{
    public ulong LastAppliedPosition { get; } = position;
}
