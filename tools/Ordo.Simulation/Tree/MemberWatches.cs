using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Passes the events of one member process to the production <see cref="WatchTable"/>.</summary>
/// <param name="checker">Sees each event first.</param>
internal sealed class MemberWatches(EventOrderChecker checker) : IStateListener
{
    public WatchTable Table { get; } = new();

    public List<TreeConnection> Connections { get; } = [];

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        checker.OnEvents(events, state);
        foreach (var stateEvent in events)
        {
            if (stateEvent is TreeChanged changed)
            {
                // Counting runs all steps.
                _ = Table.FireInSteps(changed.Changes.Select(IgnoreAncestors), changed.Position).Count();
            }
            else if (stateEvent is SnapshotInstalled)
            {
                // The snapshot skips events. As on a real server, the clients must reconnect and resume their watches.
                Connections.ToList().ForEach(connection => connection.Close());
            }
        }
    }

    /// <summary>The model does not cover the ACLs of ancestors, so they count as open.</summary>
    private static TreeChange IgnoreAncestors(TreeChange change) =>
        change.Restriction is { } own && own.PathLength == change.Path.Length
            ? new TreeChange(change.Kind, change.Path, own with { Above = null })
            : new TreeChange(change.Kind, change.Path);
}
