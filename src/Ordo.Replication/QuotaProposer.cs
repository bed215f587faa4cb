using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Keeps the replicated quotas equal to the lowest memory capacity among the members.</summary>
/// <remarks>
/// A member lowers the quotas as soon as they exceed its own capacity. A member raises the quotas only when it knows
/// the capacity of every member. This keeps the state from growing too large for a member that is currently down.
/// </remarks>
/// <param name="capacity">The largest quotas that this member has enough memory for.</param>
internal sealed class QuotaProposer(Quotas capacity) : ICommandCallback
{
    private bool _isProposalPending;
    private Quotas? _lastSmallestCapacity;

    /// <summary>
    /// Returns a command that changes the quotas, or null if no change is due. The caller must propose the command and
    /// report the outcome to this object.
    /// </summary>
    /// <param name="current">The quotas in this member's state.</param>
    /// <param name="smallest">The smallest capacity among all members, or null if it is not known.</param>
    public SetQuotasCommand? TryStartProposal(Quotas current, Quotas? smallest)
    {
        if (_isProposalPending)
        {
            return null;
        }

        if (Quotas.Min(current, capacity) != current)
        {
            _isProposalPending = true;
            return new SetQuotasCommand(capacity, OnlyIfLower: true);
        }

        // Try to raise the quotas only when the smallest known capacity changes. Otherwise a member with outdated
        // information would keep raising the quotas while a member with less memory keeps lowering them.
        if (smallest is not { } target || target == _lastSmallestCapacity)
        {
            return null;
        }

        _lastSmallestCapacity = target;
        _isProposalPending = Quotas.Min(current, target) != target;
        return _isProposalPending ? new SetQuotasCommand(target) : null;
    }

    public void OnCompleted(in CommandResult result, ulong position) => _isProposalPending = false;

    public void OnFailed(in Failure failure)
    {
        _isProposalPending = false;
        _lastSmallestCapacity = null;
    }
}
