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

/// <summary>How full the disk budget may be for a change by a user who is not a cluster admin.</summary>
/// <remarks>
/// A user cannot delete its audit records, so an application that keeps repeating a change would in the end stop the
/// document numbers. Most changes therefore stop early, like messages.
/// </remarks>
internal enum AuditLimit
{
    /// <summary>The change stops at <see cref="Budget.EarlyLimitPercent"/>.</summary>
    Early,

    /// <summary>The change stops at <see cref="Budget.MarginLimitPercent"/>, because numbering needs it.</summary>
    Margin,

    /// <summary>
    /// The change deletes data from the disk, if it changes anything at all. It must work even above a limit, for
    /// example after an admin has lowered the user's quota. It cannot add records without end, because the data that it
    /// deletes cannot be added again above the limit.
    /// </summary>
    Unlimited,
}
