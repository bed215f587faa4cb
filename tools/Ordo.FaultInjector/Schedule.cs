namespace Ordo.FaultInjector;

/// <summary>Something that the tool does to the cluster. It undoes its own faults before it returns.</summary>
/// <param name="Weight">How often the action occurs in one pass through its list.</param>
/// <param name="RunsAlone">Whether its round has no faults.</param>
internal sealed record ClusterAction(
    string Name,
    int Weight,
    Func<ActionContext, Task> RunAsync,
    bool RunsAlone = false,
    bool NeedsEtcd = false
);

/// <summary>An action, and the seed from which it chooses its victims and its timing.</summary>
internal sealed record PlannedAction(ClusterAction Action, int Seed);

/// <summary>Actions that run concurrently. The cluster must recover before the next round begins.</summary>
internal sealed record Round(IReadOnlyList<PlannedAction> Faults, PlannedAction? Operation)
{
    /// <summary>Returns the names of the actions in the form that <c>--only</c> accepts.</summary>
    public override string ToString() =>
        string.Join(' ', Faults.Append(Operation).OfType<PlannedAction>().Select(planned => planned.Action.Name));
}

/// <summary>Derives the rounds of a run from a seed.</summary>
internal static class Schedule
{
    private const int MaxFaultsPerRound = 3;

    private static readonly ClusterAction Upgrade = new("upgrade", 1, Maintenance.UpgradeAsync);

    /// <summary>These destroy no flushed data, so Ordo must tolerate them in any combination.</summary>
    private static readonly ClusterAction[] Faults =
    [
        new("kill", 7, ProcessFaults.KillAsync),
        new("power-loss", 3, ProcessFaults.LosePowerAsync),
        new("pause", 1, ProcessFaults.PauseAsync),
        new("clock-jump", 1, ProcessFaults.JumpClockAsync),
        new("partition", 2, NetworkFaults.PartitionAsync),
        new("one-way-partition", 2, NetworkFaults.PartitionOneWayAsync),
        new("flapping-partition", 2, NetworkFaults.FlapAsync),
        new("isolated-restart", 2, NetworkFaults.RestartInIsolationAsync),
        new("packet-loss", 1, NetworkFaults.LosePacketsAsync),
        new("full-disk", 1, DiskFaults.FillAsync),
        new("slow-disk", 1, DiskFaults.DelayFlushesAsync),
        new("failed-flush", 1, DiskFaults.FailFlushesAsync),
    ];

    /// <summary>
    /// Administrative operations, and the faults that need an operator. A round has only one of these, because two
    /// together could destroy the data of a quorum, for example.
    /// </summary>
    private static readonly ClusterAction[] Operations =
    [
        new("flip-bit", 4, FileDamage.FlipBitAsync),
        new("truncate", 3, FileDamage.TruncateAsync),
        new("delete-file", 2, FileDamage.DeleteAsync),
        new("bit-rot", 2, FileDamage.RotAsync),
        new("resize", 3, Membership.ResizeAsync),
        new("replace", 1, Membership.ReplaceAsync),
        new(Initialization.ActionName, 1, Initialization.RepeatByMistakeAsync),
        new("rotate-certificates", 1, Maintenance.RotateCertificatesAsync),
        new("restore", 1, BackupAndRestore.RunAsync),
        new("memory-limit", 1, Maintenance.LimitMemoryAsync, RunsAlone: true),
        new("etcd-replace", 1, EtcdOperations.ReplaceServerAsync, RunsAlone: true, NeedsEtcd: true),
        new("etcd-no-space", 1, EtcdOperations.RaiseNoSpaceAlarmAsync, NeedsEtcd: true),
        Upgrade,
    ];

    public static IEnumerable<string> ActionNames => Faults.Concat(Operations).Select(action => action.Name);

    /// <summary>Returns an endless series of rounds.</summary>
    /// <param name="only">The names of the actions to use. An empty list selects all.</param>
    /// <param name="upgradeFirst">Whether the operation of the first round is the upgrade.</param>
    public static IEnumerable<Round> Generate(int seed, Backend backend, IReadOnlyList<string> only, bool upgradeFirst)
    {
        var random = new Random(seed);
        var faults = new Deck([.. Faults.Where(IsSelected)], random);
        var operations = new Deck([.. Operations.Where(IsSelected)], random);
        var operation = upgradeFirst ? new PlannedAction(Upgrade, seed) : operations.Draw();
        while (true)
        {
            var count = operation is { Action.RunsAlone: true } ? 0 : random.Next(1, MaxFaultsPerRound + 1);
            var drawn = Enumerable.Range(0, count).Select(_ => faults.Draw()).OfType<PlannedAction>();

            // No fault occurs twice in a round. Two clock jumps could move the clocks of a quorum, for example.
            yield return new Round([.. drawn.DistinctBy(planned => planned.Action)], operation);
            operation = operations.Draw();
        }

        bool IsSelected(ClusterAction action) =>
            (backend == Backend.Etcd || !action.NeedsEtcd) && (only.Count == 0 || only.Contains(action.Name));
    }

    /// <summary>Returns the rounds of a soak. None of their actions has to restart every member.</summary>
    public static IEnumerable<Round> GenerateSoak(int seed, Backend backend)
    {
        const int RoundsPerOperation = 8;
        string[] faults = [.. Faults.Select(fault => fault.Name).Except(["isolated-restart", "failed-flush"])];
        string[] operations = ["replace", "delete-file", "rotate-certificates", "etcd-replace"];

        // A member that has lost data needs minutes to copy a large state, so operations are rare and run alone.
        using var operationRounds = Generate(seed, backend, operations, upgradeFirst: false).GetEnumerator();
        foreach (var (index, round) in Generate(seed, backend, faults, upgradeFirst: false).Index())
        {
            var isOperation = (index + 1) % RoundsPerOperation == 0 && operationRounds.MoveNext();
            yield return isOperation ? operationRounds.Current : round;
        }
    }

    /// <summary>
    /// Draws without replacement, and draws each action once before any repeats, which suits short runs.
    /// </summary>
    private sealed class Deck(ClusterAction[] actions, Random random)
    {
        private Queue<ClusterAction> _remaining = new(random.Shuffled(actions));

        public PlannedAction? Draw()
        {
            if (_remaining.Count == 0)
            {
                _remaining = new(
                    random.Shuffled(actions.SelectMany(action => Enumerable.Repeat(action, action.Weight)))
                );
            }

            return _remaining.TryDequeue(out var next) ? new PlannedAction(next, random.Next()) : null;
        }
    }
}
