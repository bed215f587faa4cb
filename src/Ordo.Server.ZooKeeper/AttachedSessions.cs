using System.Collections.Concurrent;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>The sessions that are connected to this member. It disconnects those that have ended.</summary>
/// <remarks>
/// As in ZooKeeper, a connection stays open when its session moves to another member. Its client would otherwise
/// reconnect at once and take the session back. The state machine rejects the writes of such a connection.
/// </remarks>
internal sealed class AttachedSessions : IStateListener
{
    private readonly ConcurrentDictionary<ulong, ZooKeeperSession> _sessionsById = [];

    public int Count => _sessionsById.Count;

    public List<ZooKeeperSession> ToList() => [.. _sessionsById.Values];

    /// <summary>Adds a session, unless it has ended or moved already. Call this method on the event loop.</summary>
    public bool TryAdd(ZooKeeperSession session, IStateView state)
    {
        if (FindLease(session, state)?.LastWrite.ConnectionId != session.ConnectionId)
        {
            return false;
        }

        if (_sessionsById.TryGetValue(session.Id, out var previous))
        {
            Disconnect(previous, "The session has moved to another connection.");
        }

        return _sessionsById.TryAdd(session.Id, session);
    }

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
            else if (events[i] is LeaseChanged changed && _sessionsById.TryGetValue(changed.LeaseId, out var session))
            {
                if (FindLease(session, state) is { } lease)
                {
                    session.OnLeaseChanged(lease.TtlMs);
                }
                else
                {
                    Disconnect(session, "The session has ended.");
                }
            }
        }
    }

    private static LeaseState? FindLease(ZooKeeperSession session, IStateView state) =>
        state.Leases.Find(session.Id) is { IsRevoked: false } lease ? lease : null;

    private void Disconnect(ZooKeeperSession session, string reason)
    {
        Remove(session);
        session.Client.Disconnect(reason);
    }
}
