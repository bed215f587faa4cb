namespace Ordo.StateMachine;

/// <summary>The module through which the kernel records administrative changes.</summary>
internal interface IAuditor
{
    /// <summary>Executes an authorized command, and records it in the same step if it is administrative.</summary>
    CommandResult Execute(
        CommandRegistration registration,
        in EncodedCommand command,
        IStateView state,
        CommandContext context
    );

    /// <summary>Records a change that is not a command. It ignores the quota.</summary>
    void Append(AuditRecord record, CommandContext context);
}
