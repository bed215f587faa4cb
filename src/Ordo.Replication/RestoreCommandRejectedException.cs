using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>A command that was to be applied to the state of a backup was rejected. The caller explains why.</summary>
public sealed class RestoreCommandRejectedException(Command command, CommandResult result)
    : Exception($"The restore could not apply {command}: {result.Status}.")
{
    public Command Command { get; } = command;

    public CommandResult Result { get; } = result;
}
