using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Holds the checkers for leases, locks and the tree, and passes each of them its observations.</summary>
internal sealed class LockCheckers
{
    private readonly SortedDictionary<string, LockQueueChecker> _queueCheckers = new(StringComparer.Ordinal);
    private readonly FencedWriteChecker _fencedWriteChecker;

    public LockCheckers(SimulationCounters counters)
    {
        FullTtlChecker = new FullTtlChecker(counters);
        LeaseChecker = new LeaseChecker(FullTtlChecker, counters);
        TreeChecker = new TreeChecker(LeaseChecker, counters);
        _fencedWriteChecker = new FencedWriteChecker(counters);
        foreach (var (name, limit) in LockWorkload.Locks)
        {
            _queueCheckers[name] = new LockQueueChecker(name, limit, LeaseChecker, counters);
        }
    }

    public LeaseChecker LeaseChecker { get; }

    public TreeChecker TreeChecker { get; }

    public FullTtlChecker FullTtlChecker { get; }

    public MutualExclusionChecker MutualExclusionChecker { get; } = new();

    /// <summary>Prepares new checkers for a restored cluster.</summary>
    /// <param name="backup">The state in the backup, before the restore changed it.</param>
    /// <param name="restoredPosition">The position at which the restored cluster starts.</param>
    /// <param name="lostCluster">The checkers of the cluster that the restored one replaces.</param>
    public void OnRestore(IStateView backup, ulong restoredPosition, LockCheckers lostCluster)
    {
        LeaseChecker.OnRestore(backup.Leases.EnumerateAfter(0), restoredPosition);
        TreeChecker.OnRestore(lostCluster.TreeChecker, backup.Position);
        var holders = LockWorkload.ListHolders(backup);
        foreach (var (name, checker) in _queueCheckers)
        {
            checker.OnRestore(
                holders.Where(holder => holder.LockName == name),
                lostCluster._queueCheckers[name].LastToken
            );
        }
    }

    /// <summary>Checks a command, the events that it has emitted, and the state after it.</summary>
    public void OnCommandApplied(
        CommandExecution execution,
        IReadOnlyList<StateEvent> events,
        IStateView state,
        Instant now
    )
    {
        var holders = LockWorkload.ListHolders(state);
        MutualExclusionChecker.OnHoldersObserved(holders.Select(holder => holder.LeaseId), now);
        LeaseChecker.OnCommandApplied(execution, now);
        LeaseChecker.CheckState(state.Leases.EnumerateAfter(0));
        TreeChecker.OnCommandApplied(execution, events, state);
        foreach (var (name, checker) in _queueCheckers)
        {
            var wakeUps = events.OfType<LockWaiterChanged>().Where(wakeUp => wakeUp.LockName == name);
            checker.OnCommandApplied(
                execution,
                holders.FindAll(holder => holder.LockName == name),
                wakeUps.Select(wakeUp => wakeUp.LeaseId),
                state.ClusterTimeMs
            );
        }

        if (execution.Envelope.Command.Fence is { } fence)
        {
            _fencedWriteChecker.OnWriteApplied(execution, _queueCheckers[fence.LockName].IsHeld(fence.Token));
        }
    }
}
