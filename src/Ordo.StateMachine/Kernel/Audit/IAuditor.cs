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

    /// <summary>
    /// Records a change that is not a command, such as a membership change in the Raft log. Such a change cannot be
    /// rejected anymore, so its record is stored even if that exceeds a quota.
    /// </summary>
    void Append(AuditRecord record, CommandContext context);
}

/// <summary>
/// How full the disk budget may be before an administrative change is rejected, because its audit record needs space.
/// The limit does not apply to cluster admins.
/// </summary>
/// <remarks>
/// A user cannot delete its audit records. An application that repeats a change in a loop would therefore fill the disk
/// budget, until no document number could be issued. To prevent that, most changes are rejected at the same early limit
/// as messages.
/// </remarks>
internal enum AuditLimit
{
    /// <summary>The change stops at <see cref="Budget.EarlyLimitPercent"/>.</summary>
    Early,

    /// <summary>
    /// The change stops only at <see cref="Budget.MarginLimitPercent"/>. This is for changes that correct document
    /// numbering depends on, such as voiding a number or closing a period.
    /// </summary>
    Margin,

    /// <summary>
    /// The change is never rejected for lack of space, because it deletes data from the disk. It must work even above a
    /// limit, for example after an admin has lowered the user's quota. Repeating it cannot fill the disk with audit
    /// records. It leaves a record only if it deletes something, and above the limit the user cannot add that data
    /// again.
    /// </summary>
    Unlimited,
}
