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
                Table.Fire(changed);
            }
            else if (stateEvent is SnapshotInstalled)
            {
                // The snapshot skips events. As on a real server, the clients must reconnect and resume their watches.
                Connections.ToList().ForEach(connection => connection.Close());
            }
        }
    }
}
