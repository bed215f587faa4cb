using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Keeps the memory and disk budgets equal to the lowest capacities among the voters.</summary>
/// <remarks>
/// A voter lowers a budget as soon as it exceeds its own capacity. It raises the budget only when it knows the
/// capacity of every current and future voter. This keeps the state from growing too large for a voter that is down or
/// is being replaced. A learner never changes the budget.
/// </remarks>
internal sealed class BudgetProposer(long memoryCapacity, long diskCapacity) : ICommandCallback
{
    private bool _isProposalPending;
    private (long Memory, long Disk)? _lastSmallestCapacity;

    /// <summary>
    /// Returns a command that changes the budget, or null if no change is due. The caller must propose the command and
    /// report the outcome to this object.
    /// </summary>
    /// <param name="current">The budgets in this member's state.</param>
    /// <param name="smallest">
    /// The smallest capacities among all current and future voters, or null if they are not known.
    /// </param>
    public SetBudgetsCommand? TryStartProposal(IQuotasView current, (long Memory, long Disk)? smallest)
    {
        if (_isProposalPending)
        {
            return null;
        }

        if (current.Memory.Bytes > memoryCapacity || current.Disk.Bytes > diskCapacity)
        {
            _isProposalPending = true;
            return new SetBudgetsCommand(memoryCapacity, diskCapacity, OnlyIfLower: true);
        }

        // Try to raise the budget only when the smallest known capacity changes. Otherwise a member with outdated
        // information would keep raising the budget while a member with less capacity keeps lowering it.
        if (smallest is not { } target || target == _lastSmallestCapacity)
        {
            return null;
        }

        _lastSmallestCapacity = target;
        _isProposalPending = current.Memory.Bytes < target.Memory || current.Disk.Bytes < target.Disk;
        return _isProposalPending ? new SetBudgetsCommand(target.Memory, target.Disk) : null;
    }

    public void OnCompleted(in CommandResult result, ulong position) => _isProposalPending = false;

    public void OnFailed(in Failure failure)
    {
        _isProposalPending = false;
        _lastSmallestCapacity = null;
    }
}
