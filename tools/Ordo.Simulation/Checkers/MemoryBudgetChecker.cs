using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that new document numbers fit into the memory budget, and that archiving works without additional memory.
/// </summary>
internal static class MemoryBudgetChecker
{
    /// <param name="usedBefore">The bytes of the budget that were in use before the command.</param>
    /// <param name="usedAfter">The bytes of the budget that are in use after the command.</param>
    public static void OnCommandApplied(CommandExecution execution, long usedBefore, long usedAfter, long budgetBytes)
    {
        if (execution.Envelope.SessionRequestId is not null)
        {
            return; // The stored response also takes memory, and has its own rules.
        }

        var result = execution.Result;
        var isValid = execution.Envelope.Command switch
        {
            IssueNumbersCommand when result is { Status: CommandStatus.Ok, IsReplayed: false } => usedAfter
                <= budgetBytes,
            ArchiveNumbersCommand or PurgeArchivedEntriesCommand => !result.ExceedsBudget && usedAfter <= usedBefore,
            _ => true,
        };
        if (!isValid)
        {
            throw new InvariantViolationException(
                nameof(MemoryBudgetChecker),
                $"{execution.Envelope.Command} returned {result.Status} at position {execution.Position}, and changed "
                    + $"the usage from {usedBefore} to {usedAfter} of {budgetBytes} bytes"
            );
        }
    }
}
