using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

// Zab, from Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN 2011.
//
// Every server runs a ZabFollower. The winner of the election also runs a ZabLeader, which exchanges the same messages
// with its own follower as with all others. The protocol has three phases:
//
//   1. Discovery.        A quorum of followers promises to accept nothing from before the leader's new epoch.
//   2. Synchronization.  A quorum adopts the leader's history. The leader is then established.
//   3. Broadcast.        The leader proposes transactions, and commits each one when a quorum has logged it.
//
// Discovery begins once a quorum of followers has connected. Until then, the leader is in LeaderPhase.AwaitingQuorum.
//
// A committed transaction is on the disks of a quorum. That quorum overlaps the quorum of every later discovery, so the
// most recent history in a discovery contains the transaction. In the paper, the leader fetches that history. Here, as
// in ZooKeeper, the election picks the server that has it, and a leader that finds a more recent history resigns.
//
// The paper assumes that disks are never lost. This implementation allows disk loss, so a server with an empty disk
// does not count toward the quorum of an existing cluster. A quorum of empty servers bootstraps a new cluster only if
// it finds no server with a history. If a server with a history was unreachable at that time, two histories exist
// afterward. Neither history replaces the other, because a follower never discards transactions that it committed in a
// cluster.
//
// Both roles rely on two guarantees of their host. Messages within a session arrive in order and without gaps, and a
// message leaves the server only after the records of its step are durable.

/// <summary>The leader role of Zab. An instance serves one attempt to lead, and thus at most one epoch.</summary>
/// <remarks>
/// This class opens and closes the followers' sessions. It passes their messages to <see cref="LeaderDiscovery"/>,
/// <see cref="LeaderSynchronization"/> and <see cref="LeaderBroadcast"/>.
/// </remarks>
internal sealed class ZabLeader
{
    /// <summary>A leader or follower ends their session if it receives no message for this long.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The session timeout while the leader sends its history to a follower, like ZooKeeper's initLimit. It exceeds the
    /// normal timeout, because a long history takes time to adopt and an interrupted transfer starts over.
    /// </summary>
    public static readonly TimeSpan SessionTimeoutDuringReplay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    private readonly FilesNodeContext _context;
    private readonly LeaderState _state;
    private readonly LeaderDiscovery _discovery;
    private readonly LeaderSynchronization _synchronization;
    private readonly LeaderBroadcast _broadcast;

    /// <param name="context">The server.</param>
    /// <param name="ownHistory">The state of this server's follower role.</param>
    /// <param name="replayWindowBytes">
    /// How many bytes of history the leader sends to a follower before waiting for an acknowledgment.
    /// </param>
    public ZabLeader(FilesNodeContext context, ZabHistory ownHistory, int replayWindowBytes)
    {
        _context = context;
        _state = new LeaderState(context);
        _broadcast = new LeaderBroadcast(_state, ownHistory);
        _synchronization = new LeaderSynchronization(context, ownHistory, _state, _broadcast, replayWindowBytes);
        _discovery = new LeaderDiscovery(context, ownHistory, _state, _synchronization);
        NextTickAt = context.Now + HeartbeatInterval;
    }

    public Instant NextTickAt { get; private set; }

    /// <inheritdoc cref="LeaderState.ResignationReason"/>
    public string? ResignationReason => _state.ResignationReason;

    /// <inheritdoc cref="LeaderState.DisconnectedPeers"/>
    public IEnumerable<int> DisconnectedPeers => _state.DisconnectedPeers;

    public void Receive(int server, FollowerMessage message)
    {
        if (message is FollowerInfo info)
        {
            OnFollowerInfo(server, info);
            return;
        }

        if (!_state.Sessions.TryGetValue(server, out var session))
        {
            return;
        }

        session.LastSeenAt = _context.Now;
        switch (message)
        {
            case EpochAck when session.Stage == FollowerStage.EpochProposed:
                _discovery.OnEpochAck(session);
                break;
            case NewLeaderAck when session.Stage == FollowerStage.NewLeaderProposed:
                _synchronization.OnNewLeaderAck(session);
                break;
            case TransactionRequest request
                when session.Stage == FollowerStage.Synchronized && _state.Phase == LeaderPhase.Broadcast:
                _broadcast.Propose(request);
                break;
            case TransactionAck ack when session.Stage == FollowerStage.Synchronized:
                _broadcast.OnAck(session, ack.Zxid);
                break;
            case HeartbeatAck ack:
                _synchronization.OnHeartbeatAck(session, ack.Number);
                break;
        }
    }

    public void OnDisconnected(int server)
    {
        if (_state.Sessions.Remove(server, out var session))
        {
            _context.Print($"LEADER: Lost connection to server {server}");
            ResignIfQuorumIsLost(session);
        }
    }

    /// <summary>Drops the silent followers and sends a heartbeat to the others.</summary>
    public void Tick()
    {
        NextTickAt = _context.Now + HeartbeatInterval;
        _state.HeartbeatNumber++;
        foreach (var (server, session) in _state.Sessions.ToList())
        {
            var timeout = session.Stage is FollowerStage.Replaying or FollowerStage.NewLeaderProposed
                ? SessionTimeoutDuringReplay
                : SessionTimeout;
            if (server != _context.OwnServerNumber && _context.Now - session.LastSeenAt > timeout)
            {
                OnDisconnected(server);
            }
            else
            {
                _context.Send(server, new Heartbeat(_state.HeartbeatNumber));
            }
        }

        if (_state.Phase == LeaderPhase.AwaitingQuorum)
        {
            _discovery.ProposeEpochIfQuorumConnected(); // The wait before bootstrapping a new cluster may have ended.
        }
    }

    private void OnFollowerInfo(int server, FollowerInfo info)
    {
        OnDisconnected(server); // A new session ends the previous one.
        var session = new FollowerSession(server, info, _state.HeartbeatNumber) { LastSeenAt = _context.Now };
        _state.Sessions[server] = session;
        _context.Send(server, new LeaderInfo(info.SessionId));
        _discovery.OnFollowerJoined(session);
    }

    private void ResignIfQuorumIsLost(FollowerSession closedSession)
    {
        var isLost = _state.Phase switch
        {
            LeaderPhase.AwaitingQuorum => false,
            LeaderPhase.Discovery => closedSession.Stage >= FollowerStage.EpochProposed,
            _ => _state.Sessions.Values.Count(session => session.Stage >= FollowerStage.Replaying)
                < _context.QuorumSize,
        };
        if (isLost)
        {
            _state.ResignationReason = "the quorum is lost";
        }
    }
}
