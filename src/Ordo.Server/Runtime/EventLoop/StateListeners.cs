using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Delivers the state machine's events to several listeners, one after the other.</summary>
internal sealed class StateListeners(params IStateListener[] listeners) : IStateListener
{
    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        foreach (var listener in listeners)
        {
            listener.OnEvents(events, state);
        }
    }
}
