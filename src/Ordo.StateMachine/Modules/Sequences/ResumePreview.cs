using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>
/// What a <see cref="ResumeSequenceCommand"/> would do. The command would succeed if there is no <c>Rejection</c> and
/// <see cref="RejectedNumbers"/> is empty.
/// </summary>
/// <param name="Rejection">
/// Why the command would be rejected as a whole, for example because the sequence does not exist, or null.
/// </param>
/// <param name="WasRestored">
/// Whether a restore has suspended the sequence, even if it has resumed since. For a deleted sequence, whether a resume
/// has yet to name it.
/// </param>
public sealed record ResumePreview(CommandResult? Rejection = null, bool WasRestored = false)
{
    /// <summary>Whether the sequence stays deleted, so that the command changes only its remembered ID.</summary>
    public bool IsDeleted { get; init; }

    public List<NumberRejection> RejectedNumbers { get; } = [];

    public List<UsedCounter> Counters { get; } = [];
}

/// <param name="Index">The position of the number in the command.</param>
public sealed record NumberRejection(int Index, CommandResult Result);

/// <summary>
/// Compares two numbers of one period and series. One is the highest number that the operator reports as in use. The
/// other is the last number that the cluster knows it has issued.
/// </summary>
/// <param name="Ahead">
/// The distance from the last issued number to the highest used one. For example, it is 2 if the backup ends at 40 and
/// 42 is in use. It is negative if the operator's list ends before the last issued number.
/// </param>
public sealed record UsedCounter(
    string Period,
    string Series,
    string Highest,
    long HighestId,
    string? Last,
    long Ahead
);
