using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// A command was rejected during a restore. The code that catches this exception explains the result to the user.
/// </summary>
public sealed class RestoreCommandRejectedException(Command command, CommandResult result)
    : Exception($"The restore could not apply {command}: {result.Status}.")
{
    public Command Command { get; } = command;

    public CommandResult Result { get; } = result;
}
