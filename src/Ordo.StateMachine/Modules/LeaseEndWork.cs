namespace Ordo.StateMachine;

/// <summary>Estimates the work of ending a lease, which also removes its records in other modules.</summary>
internal static class LeaseEndWork
{
    public static long Estimate(IStateView state, ulong leaseId) =>
        CommandWork.IndexChange * (1 + state.Locks.CountClaims(leaseId) + state.Tree.GetEphemerals(leaseId).Count);
}
