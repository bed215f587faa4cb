using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// An applied command and its result. The position is the command's number in the order of all executed commands.
/// </summary>
internal sealed record CommandExecution(ulong Position, CommandEnvelope Envelope, CommandResult Result)
{
    /// <summary>Whether the command issued new IDs instead of replaying a stored result.</summary>
    public bool IssuesNewIds =>
        Envelope.Command is NextIdsCommand && Result is { Status: CommandStatus.Ok, IsReplayed: false };
}
