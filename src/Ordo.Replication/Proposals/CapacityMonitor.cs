using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Collects the voters' capacities, and submits what <see cref="BudgetProposer"/> decides.</summary>
internal sealed class CapacityMonitor(
    StepContext step,
    AppliedState applied,
    HealthMonitor health,
    ClusterTracker cluster,
    RequestAdmission requests
)
{
    private readonly BudgetProposer _proposer = new(step.Options.MaxBudgetBytes, step.Options.MaxDiskBudgetBytes);

    public void ProposeIfNeeded()
    {
        if (cluster.OwnEntry is not { IsVoter: true })
        {
            return;
        }

        // Lowering a budget needs only this member's own capacity, so it is checked in every step. Raising one needs
        // the capacities of all voters. Collecting those is slower and not urgent, so it happens only when a status is
        // due.
        var smallest = step.IsStatusDue && health.IsCaughtUp ? GetSmallestCapacities() : null;
        if (
            health.Current.CommandRejection is null
            && _proposer.TryStartProposal(applied.State.Quotas, smallest) is { } command
            && requests.SubmitOwnCommand(command, _proposer) is { } failure
        )
        {
            _proposer.OnFailed(failure);
        }
    }

    /// <summary>
    /// Returns the current and future voters that keep the budget from rising. Such a voter either supports no larger
    /// budget, or has not reported its capacity.
    /// </summary>
    public IEnumerable<MemberId> GetLimitingMembers(BudgetKind kind)
    {
        var budget = kind == BudgetKind.Memory ? applied.State.Quotas.Memory : applied.State.Quotas.Disk;
        return cluster.CurrentAndFutureVoters.Where(voter => (GetCapacity(voter, kind) ?? 0) <= budget.Bytes);
    }

    /// <summary>
    /// Returns the largest budgets that every current and future voter supports, or null until they have all reported
    /// their capacities.
    /// </summary>
    private (long Memory, long Disk)? GetSmallestCapacities()
    {
        return GetSmallest(BudgetKind.Memory) is { } memory && GetSmallest(BudgetKind.Disk) is { } disk
            ? (memory, disk)
            : null;

        long? GetSmallest(BudgetKind kind)
        {
            var capacities = cluster.CurrentAndFutureVoters.Select(voter => GetCapacity(voter, kind)).ToList();
            return capacities.Contains(null) ? null : capacities.Min();
        }
    }

    private long? GetCapacity(MemberId member, BudgetKind kind)
    {
        if (member == step.Self)
        {
            return kind == BudgetKind.Memory ? step.Options.MaxBudgetBytes : step.Options.MaxDiskBudgetBytes;
        }

        var status = cluster.Peers.Find(member);
        return kind == BudgetKind.Memory ? status?.MaxBudgetBytes : status?.MaxDiskBudgetBytes;
    }
}
