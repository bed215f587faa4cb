using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>What a <see cref="ResumeSequenceCommand"/> would do. It would succeed if nothing is rejected.</summary>
/// <param name="Rejection">A rejection that does not concern a single number.</param>
/// <param name="WasRestored">Whether the sequence is or was suspended.</param>
public sealed record ResumePreview(CommandResult? Rejection = null, bool WasRestored = false)
{
    public List<NumberRejection> RejectedNumbers { get; } = [];

    public List<UsedCounter> Counters { get; } = [];
}

/// <param name="Index">The position of the number in the command.</param>
public sealed record NumberRejection(int Index, CommandResult Result);

/// <summary>Compares the highest used number of one period and series with the last issued one.</summary>
/// <param name="Ahead">By how many IDs the used number is ahead. It is negative if that number is behind.</param>
public sealed record UsedCounter(
    string Period,
    string Series,
    string Highest,
    long HighestId,
    string? Last,
    long Ahead
);
