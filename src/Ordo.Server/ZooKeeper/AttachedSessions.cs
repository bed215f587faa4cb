using System.Collections.Concurrent;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>The sessions that are connected to this member. It disconnects those that have ended or moved.</summary>
internal sealed class AttachedSessions : IStateListener
{
    private readonly ConcurrentDictionary<ulong, ZooKeeperSession> _sessionsById = [];

    public int Count => _sessionsById.Count;

    public List<ZooKeeperSession> ToList() => [.. _sessionsById.Values];

    /// <summary>Adds a session, unless it has ended or moved already. Call this method on the event loop.</summary>
    public bool TryAdd(ZooKeeperSession session, IStateView state) =>
        IsAttached(session, state) && _sessionsById.TryAdd(session.Id, session);

    public void Remove(ZooKeeperSession session) => _sessionsById.TryRemove(KeyValuePair.Create(session.Id, session));

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        for (var i = 0; i < events.Count; i++)
        {
            if (events[i] is SnapshotInstalled)
            {
                // No watch has fired for the changes in the snapshot. Clients learn of them when they reconnect.
                foreach (var session in _sessionsById.Values)
                {
                    Disconnect(session, "The member has installed a snapshot.");
                }
            }
            else if (
                events[i] is LeaseChanged changed
                && _sessionsById.TryGetValue(changed.LeaseId, out var session)
                && !IsAttached(session, state)
            )
            {
                Disconnect(session, "The session has ended, or has moved to another connection.");
            }
        }
    }

    private static bool IsAttached(ZooKeeperSession session, IStateView state) =>
        state.Leases.Find(session.Id) is { IsRevoked: false } lease
        && lease.LastWrite.ConnectionId == session.ConnectionId;

    private void Disconnect(ZooKeeperSession session, string reason)
    {
        Remove(session);
        session.Client.Disconnect(reason);
    }
}
