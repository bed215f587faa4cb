using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One command as it took effect: its position, what was ordered, and what came of it.</summary>
internal sealed record CommandExecution(ulong Position, CommandEnvelope Envelope, CommandResult Result)
{
    /// <summary>Whether ids were given now, and not repeated from an earlier execution.</summary>
    public bool IssuesNewIds =>
        Envelope.Command is NextIdsCommand && Result is { Status: CommandStatus.Ok, IsReplayed: false };
}
