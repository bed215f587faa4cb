using System.Collections.Immutable;
using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Compares the results, events and nodes of the tree with the <see cref="TreeModel"/>. An ephemeral node must
/// disappear together with its lease, and a sweep must delete exactly the nodes that are due.
/// </summary>
/// <param name="leases">Decides which leases exist and which writes they accept. It sees each command first.</param>
internal sealed class TreeChecker(LeaseChecker leases, SimulationCounters counters)
{
    private readonly List<(ulong Position, ImmutableSortedDictionary<string, ModelNode> Nodes)> _history =
    [
        (0, TreeModel.InitialNodes),
    ];

    private readonly List<ModelEvent> _events = [];
    private readonly Dictionary<ConnectionWrite, CommandExecution> _executionsByWrite = [];
    private TreeVersion? _lastCheckedTree;

    /// <summary>The nodes after the latest command.</summary>
    public ImmutableSortedDictionary<string, ModelNode> Nodes => _history[^1].Nodes;

    /// <summary>All events of the model, in order. The list grows during the run.</summary>
    public IReadOnlyList<ModelEvent> Events => _events;

    /// <summary>Continues with the nodes that the model of the lost cluster had when the backup was taken.</summary>
    public void OnRestore(TreeChecker lostCluster, ulong backupPosition) =>
        _history[0] = (0, lostCluster.GetNodesAt(backupPosition));

    /// <summary>Checks a command, the events that it has emitted, and the state after it.</summary>
    public void OnCommandApplied(CommandExecution execution, IReadOnlyList<StateEvent> events, IStateView state)
    {
        var model = new TreeModel(Nodes, execution.Position, state.ClusterTimeMs, execution.Envelope.WallClockMs);
        var changes = events.OfType<TreeChanged>().SelectMany(ToWatchEvents).ToList();
        switch (execution.Envelope.Command)
        {
            case UpdateTreeCommand update:
                CheckUpdate(model, update, execution);
                break;
            case SweepTreeCommand:
                CheckSweep(model, changes, state.ClusterTimeMs);
                break;
            case DeleteLeaseCommand or ExpireLeaseCommand:
                DeleteOrphanedEphemerals(model);
                break;
        }

        var expectedChanges = model.Events.Where(item => item.Kind != WatchEventKind.ChildrenChanged);
        CheckEqual("events", execution.Position, expectedChanges.Select(item => item.ToWatchEvent()), changes);
        if (model.Nodes != Nodes || !ReferenceEquals(state.Tree, _lastCheckedTree))
        {
            _events.AddRange(model.Events);
            _history.Add((execution.Position, model.Nodes));
            _lastCheckedTree = state.Tree;
            CheckTree(state.Tree, execution.Position);
        }
    }

    /// <summary>Checks that a client has received the result and the position of its own write.</summary>
    public void CheckReply(ConnectionWrite write, CommandResult result, ulong position)
    {
        var execution = _executionsByWrite.GetValueOrDefault(write);
        if (execution?.Position != position || execution.Result != result)
        {
            throw CreateViolation($"{write} returned {result} at position {position}, but was applied as {execution}");
        }
    }

    /// <summary>Checks all nodes and indexes of a tree.</summary>
    public void CheckTree(TreeVersion tree, ulong position)
    {
        var nodes = GetNodesAt(position).Values.ToList();
        var paths = ListSubtree(tree, TreePath.Root).Order(StringComparer.Ordinal);
        CheckEqual("paths", position, nodes.Select(node => node.Path), paths);
        if (nodes.Find(node => !node.Matches(tree.Find(node.Path)!)) is { } expected)
        {
            throw CreateViolation($"at position {position}, the tree has {tree.Find(expected.Path)}, not {expected}");
        }

        var ephemerals = nodes.Select(node => (node.Stat.LeaseId, node.Path)).Where(node => node.LeaseId != 0);
        CheckEqual(
            "ephemeral nodes",
            position,
            ephemerals.OrderBy(node => node.LeaseId),
            tree.LeaseIds.SelectMany(id => tree.GetEphemerals(id).Select(path => (id, path)))
        );
        CheckEqual<long?>(
            "node count, descendant count and next sweep time",
            position,
            [nodes.Count, nodes.Count - 1, nodes.Min(node => node.SweepAtMs)],
            [tree.NodeCount, tree.CountDescendants(TreePath.Root), tree.NextSweepAtMs]
        );
    }

    private static IEnumerable<string> ListSubtree(TreeVersion tree, string path) =>
        tree.EnumerateChildren(path)
            .SelectMany(name => ListSubtree(tree, ModelNode.GetChildPath(path, name)))
            .Prepend(path);

    private static IEnumerable<WatchEvent> ToWatchEvents(TreeChanged changed) =>
        changed.Changes.Select(change => new WatchEvent(ToEventKind(change.Kind), change.Path, changed.Position));

    private static WatchEventKind ToEventKind(TreeChangeKind kind) =>
        kind switch
        {
            TreeChangeKind.Created => WatchEventKind.Created,
            TreeChangeKind.Deleted => WatchEventKind.Deleted,
            TreeChangeKind.DataChanged => WatchEventKind.DataChanged,
            _ => throw new UnreachableException(),
        };

    private static void CheckEqual<T>(string subject, ulong position, IEnumerable<T> expected, IEnumerable<T> actual)
    {
        var (expectedItems, actualItems) = (expected.ToList(), actual.ToList());
        if (!actualItems.SequenceEqual(expectedItems))
        {
            throw CreateViolation(
                $"at position {position}, the {subject} are [{string.Join(", ", actualItems)}] "
                    + $"instead of [{string.Join(", ", expectedItems)}]"
            );
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(TreeChecker), description);

    private ImmutableSortedDictionary<string, ModelNode> GetNodesAt(ulong position) =>
        _history.FindLast(version => version.Position <= position).Nodes;

    private void CheckUpdate(TreeModel model, UpdateTreeCommand update, CommandExecution execution)
    {
        _executionsByWrite.Add(update.ConnectionWrite!.Value, execution);
        var result = execution.Result;
        if (result.Status is CommandStatus.LeaseNotFound or CommandStatus.StaleConnection)
        {
            return; // The lease checker has confirmed the rejection.
        }

        var expected = model.Update(update);
        if (expected.Payload is UpdatedTree expectedTree && result.Payload is UpdatedTree actualTree)
        {
            CheckEqual("results", execution.Position, expectedTree.Results, actualTree.Results);
        }

        if (result != expected)
        {
            throw CreateViolation($"[{string.Join(", ", update.Operations)}] returned {result} instead of {expected}");
        }

        counters.TreeUpdatesApplied += result.Status == CommandStatus.Ok ? 1 : 0;
        counters.TreeUpdatesRolledBack += result.Payload is FailedTreeOperation { Index: > 0 } ? 1 : 0;
    }

    /// <summary>Repeats the deletions of a sweep, which may come in any order.</summary>
    private void CheckSweep(TreeModel model, List<WatchEvent> deletions, long clusterTimeMs)
    {
        foreach (var node in deletions.Select(deletion => model.Nodes[deletion.Path]))
        {
            if (!IsDue(node))
            {
                throw CreateViolation($"a sweep at cluster time {clusterTimeMs} deleted {node} too early");
            }

            model.Delete(node.Path);
            counters.ContainersSwept += node.Lifetime == NodeLifetime.Container ? 1 : 0;
            counters.TtlNodesSwept += node.Lifetime == NodeLifetime.Ttl ? 1 : 0;
        }

        if (model.Nodes.Values.FirstOrDefault(IsDue) is { } overdue)
        {
            throw CreateViolation($"a sweep at cluster time {clusterTimeMs} did not delete {overdue}");
        }

        bool IsDue(ModelNode node) => node.SweepAtMs <= clusterTimeMs;
    }

    private void DeleteOrphanedEphemerals(TreeModel model)
    {
        foreach (var node in Nodes.Values.Where(node => node.Stat.LeaseId != 0 && !leases.Exists(node.Stat.LeaseId)))
        {
            model.Delete(node.Path);
            counters.EphemeralsEndedWithLease++;
        }
    }
}
