using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// An applied command and its result. <c>Position</c> is the command's place in the order of execution.
/// </summary>
internal sealed record CommandExecution(ulong Position, CommandEnvelope Envelope, CommandResult Result)
{
    /// <summary>How many commands precede this one in its batch. They all have the same origin.</summary>
    public int IndexInEntry { get; init; }

    /// <summary>
    /// Whether the command issued new IDs. This is false for a retry that received the IDs of an earlier attempt.
    /// </summary>
    public bool IssuesNewIds =>
        Envelope.Command is NextIdsCommand && Result is { Status: CommandStatus.Ok, IsReplayed: false };
}
