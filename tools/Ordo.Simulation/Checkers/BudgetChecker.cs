using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that new document numbers fit into both budgets, that deleting history needs space only for its audit
/// record, and that no learner changes the budgets.
/// </summary>
internal static class BudgetChecker
{
    /// <summary>Checks a change of the budget that a member has proposed on its own.</summary>
    public static void CheckProposer(Origin origin, ClusterConfiguration configuration)
    {
        // An earlier generation of the learner may have proposed the command as a voter.
        if (
            configuration[origin.Member.Value] is { IsVoter: false } learner
            && origin.Incarnation >= IncarnationRecord.GetBaseIncarnation(learner.Id)
        )
        {
            throw new InvariantViolationException(
                nameof(BudgetChecker),
                $"M{origin.Member} changed the budgets, although it is a learner"
            );
        }
    }

    /// <param name="usedBefore">The bytes that were in use before the command, plus those of its audit record.</param>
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
            _ when result.Payload is ExceededQuota { Resource: QuotaResource.Audit } => usedAfter <= usedBefore,
            TrimRegisterCommand or ExpireSequenceKeysCommand or ExpireTopicKeysCommand => !result.ExceedsBudget
                && usedAfter <= usedBefore,
            _ => true,
        };
        if (!isValid)
        {
            throw new InvariantViolationException(
                nameof(BudgetChecker),
                $"{execution.Envelope.Command} returned {result.Status} at position {execution.Position}, and changed "
                    + $"the usage from {usedBefore} to {usedAfter} of {budgetBytes} bytes"
            );
        }
    }
}
