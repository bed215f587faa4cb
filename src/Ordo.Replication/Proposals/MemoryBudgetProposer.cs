using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Keeps the replicated memory budget equal to the lowest memory capacity among the voters.</summary>
/// <remarks>
/// A voter lowers the budget as soon as it exceeds its own capacity. It raises the budget only when it knows the
/// capacity of every current and future voter. This keeps the state from growing too large for a voter that is down or
/// is being replaced. A learner never changes the budget.
/// </remarks>
/// <param name="capacity">The largest budget, in bytes, that this member has enough memory for.</param>
internal sealed class MemoryBudgetProposer(long capacity) : ICommandCallback
{
    private bool _isProposalPending;
    private long? _lastSmallestCapacity;

    /// <summary>
    /// Returns a command that changes the budget, or null if no change is due. The caller must propose the command and
    /// report the outcome to this object.
    /// </summary>
    /// <param name="current">The budget in this member's state.</param>
    /// <param name="smallest">The smallest capacity among those voters, or null if it is not known.</param>
    public SetMemoryBudgetCommand? TryStartProposal(long current, long? smallest)
    {
        if (_isProposalPending)
        {
            return null;
        }

        if (current > capacity)
        {
            _isProposalPending = true;
            return new SetMemoryBudgetCommand(capacity, OnlyIfLower: true);
        }

        // Try to raise the budget only when the smallest known capacity changes. Otherwise a member with outdated
        // information would keep raising the budget while a member with less memory keeps lowering it.
        if (smallest is not { } target || target == _lastSmallestCapacity)
        {
            return null;
        }

        _lastSmallestCapacity = target;
        _isProposalPending = current < target;
        return _isProposalPending ? new SetMemoryBudgetCommand(target) : null;
    }

    public void OnCompleted(in CommandResult result, ulong position) => _isProposalPending = false;

    public void OnFailed(in Failure failure)
    {
        _isProposalPending = false;
        _lastSmallestCapacity = null;
    }
}
