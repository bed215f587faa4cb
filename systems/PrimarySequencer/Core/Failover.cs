using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>Keeps <see cref="PrimaryBroadcast"/> running when servers fail, and replaces a failed primary.</summary>
/// <remarks>
/// <para>
/// Failover uses the numbered views of Liskov and Cowling, "Viewstamped Replication Revisited" (2012), and starts a
/// view with the first phase of Lamport's "Paxos Made Simple" (2001). Three rules ensure that no ID is issued twice:
/// </para>
/// <list type="number">
/// <item>Each view belongs to one server, which starts it at most once.</item>
/// <item>An ID reaches a client only after a quorum has stored it durably under the primary's view.</item>
/// <item>A new primary first gets a quorum to promise to reject older views. It then continues after the highest ID
/// that this quorum has stored.</item>
/// </list>
/// <para>
/// The quorums of the old and the new primary share at least one server. If that server stored an ID before it made its
/// promise, the new primary learns of the ID. If the server made its promise first, the old primary cannot commit the
/// ID. No log is needed, because the state is one number that only grows. The drawback is that an ID is skipped if its
/// broadcast is interrupted.
/// </para>
/// </remarks>
internal sealed class Failover(
    IdServerNodeSettings settings,
    Replica replica,
    PeerTable peers,
    PendingRequestTable pendingRequests,
    PrimaryBroadcast broadcast
)
{
    private const int InitialPrimaryNumber = 1;

    private readonly StateRecovery _recovery = new(settings, replica, peers);

    /// <summary>
    /// The latest status of each peer. This server collects the statuses while it recovers or searches for a primary.
    /// </summary>
    private readonly Dictionary<int, StatusResponse> _peerStatuses = [];

    /// <summary>
    /// The servers that have accepted this candidate as the next primary, and have agreed to reject updates from
    /// earlier primaries.
    /// </summary>
    private readonly HashSet<int> _serversThatPromisedView = [];

    /// <summary>
    /// The time from which the failure timeout is measured. For a backup, this is the time of the last message from the
    /// primary. In every other role, it is the time at which the server entered the role.
    /// </summary>
    private Instant _roleTimeoutStartedAt;

    // Detecting failures: a server counts as down when its connection closes or it is silent for too long.

    public void OnDisconnected(int server, Instant now, Effects<Message> effects)
    {
        MarkServerDown(server, effects);
        if (replica.Role == Role.Backup && server == replica.PrimaryNumber)
        {
            StartPrimarySearch(now, effects);
        }
        else if (replica.Role == Role.Primary)
        {
            broadcast.RunBroadcasts(now, effects);
        }
    }

    public void Tick(Instant now, Effects<Message> effects)
    {
        var hasTimedOut = now - _roleTimeoutStartedAt >= settings.FailureTimeout;
        switch (replica.Role)
        {
            case Role.Recovering or Role.SearchingForPrimary:
                peers.SendToAll(new StatusRequest(settings.Incarnation), effects);
                EvaluatePeerStatuses(now, effects);
                break;
            case Role.Candidate when hasTimedOut:
                StartPrimarySearch(now, effects);
                break;
            case Role.Candidate:
                peers.SendToAll(new Prepare(replica.View), effects);
                break;
            case Role.Primary:
                SkipUnresponsiveBackups(now, effects);
                SendHeartbeats(effects);
                break;
            case Role.Backup when hasTimedOut:
                MarkServerDown(replica.PrimaryNumber, effects);
                StartPrimarySearch(now, effects);
                break;
            case Role.Backup:
                // Forward overdue requests again, because either the request or the primary's update was lost. If the
                // primary assigns two IDs to one request, the client gets only one and the other is skipped.
                ForwardRequests(
                    request => now - request.ForwardedOrMulticastAt >= settings.FailureTimeout,
                    now,
                    effects
                );
                break;
        }
    }

    private void SkipUnresponsiveBackups(Instant now, Effects<Message> effects)
    {
        if (broadcast.Pending is not null && now - broadcast.Pending.StartedAt >= settings.FailureTimeout)
        {
            foreach (var backup in broadcast.Pending.AwaitedBackups.ToList())
            {
                MarkServerDown(backup, effects);
            }

            broadcast.RunBroadcasts(now, effects);
        }
    }

    /// <summary>
    /// Sends a heartbeat to every backup. A heartbeat carries the latest ID, so it also replaces a lost update. A
    /// backup that was considered down counts as live again when it acknowledges the heartbeat.
    /// </summary>
    private void SendHeartbeats(Effects<Message> effects)
    {
        foreach (var backup in settings.PeerNumbers)
        {
            var heartbeat = new UpdateIdMessage(
                replica.View,
                replica.LastIssuedId,
                settings.ServerNumber,
                RequestIds: [],
                IsCommitted: false
            );
            if (broadcast.Pending is { Update: var update })
            {
                // Repeat the pending update, but do not reveal its IDs to the requesting server ahead of its turn.
                var mustWait = backup == update.RequestingServerNumber && !broadcast.Pending.WasSentToRequester;
                heartbeat = mustWait ? heartbeat with { LastAssignedId = update.FirstIssuedId - 1 } : update;
            }

            effects.Send(Address.ForNode(backup), heartbeat);
        }
    }

    private void MarkServerDown(int server, Effects<Message> effects)
    {
        peers.MarkDown(server, effects);
        broadcast.Pending?.AwaitedBackups.Remove(server);
    }

    // Searching: a server without a primary asks the other servers for their status. It tries to become the primary
    // only if a quorum of servers has no primary. A server that restarts or is cut off therefore does not depose a
    // working primary.

    public void StartPrimarySearch(Instant now, Effects<Message> effects)
    {
        EnterRole(replica.View == 0 ? Role.Recovering : Role.SearchingForPrimary, now);
        peers.SendToAll(new StatusRequest(settings.Incarnation), effects);
        EvaluatePeerStatuses(now, effects);
    }

    public void OnStatusRequest(int sender, StatusRequest probe, Effects<Message> effects)
    {
        var hasPrimary = replica.Role is not (Role.Recovering or Role.SearchingForPrimary);
        effects.Send(
            Address.ForNode(sender),
            new StatusResponse(
                probe.RequesterIncarnation,
                replica.HasStoredState,
                hasPrimary,
                replica.View,
                replica.LastIssuedId
            )
        );
    }

    public void OnStatusResponse(int sender, StatusResponse status, Instant now, Effects<Message> effects)
    {
        if (replica.Role is not (Role.Recovering or Role.SearchingForPrimary))
        {
            return;
        }

        _peerStatuses[sender] = status;
        if (status.HasStoredState)
        {
            peers.MarkLive(sender);
        }
        else
        {
            MarkServerDown(sender, effects);
        }

        EvaluatePeerStatuses(now, effects);
    }

    private void EvaluatePeerStatuses(Instant now, Effects<Message> effects)
    {
        var elapsed = now - _roleTimeoutStartedAt;
        if (replica.Role == Role.Recovering && _recovery.TryRecover(_peerStatuses.Values, elapsed, effects))
        {
            replica.Role = Role.SearchingForPrimary;
            _roleTimeoutStartedAt = now;
        }

        var countWithoutPrimary =
            1 + _peerStatuses.Values.Count(status => status is { HasStoredState: true, HasPrimary: false });
        if (
            replica.Role == Role.SearchingForPrimary
            && countWithoutPrimary >= settings.QuorumSize
            && ShouldTakeOver(now)
        )
        {
            StartCandidacyForNewView(now, effects);
        }
    }

    /// <summary>
    /// Returns whether this server should try to become the primary now. The lowest-numbered live server goes first,
    /// but a takeover by any other server would be safe too.
    /// </summary>
    private bool ShouldTakeOver(Instant now)
    {
        if (settings.ServerNumber == InitialPrimaryNumber)
        {
            return true;
        }

        // Take over at once if all lower-numbered servers are down, but not during startup. At that time, a server that
        // refuses connections has probably just not started listening yet.
        var lowerServersAreDown =
            replica.HasBeenReady && Enumerable.Range(1, settings.ServerNumber - 1).All(peers.IsDown);

        // A lower-numbered server may be running but unable to reach a quorum. Every server therefore tries to take
        // over after a delay. The delay grows with the server number, so that they do not all try at once.
        var takeoverDelay = settings.FailureTimeout + ((settings.ServerNumber - 2) * IdServerNodeSettings.TickInterval);
        return lowerServersAreDown || now - _roleTimeoutStartedAt >= takeoverDelay;
    }

    // Taking over: the candidate asks a quorum to reject earlier primaries and to report their highest IDs.

    private void StartCandidacyForNewView(Instant now, Effects<Message> effects)
    {
        var view = _peerStatuses.Values.Select(status => status.View).Append(replica.View).Max() + 1;
        while (replica.GetPrimaryNumberForView(view) != settings.ServerNumber)
        {
            view++;
        }

        // This server stores the view number before announcing it, so that it chooses a higher number after a restart.
        replica.JoinView(view, effects);
        EnterRole(Role.Candidate, now);
        peers.SendToAll(new Prepare(view), effects);
        OnPromise(settings.ServerNumber, new Promise(view, replica.LastIssuedId), now, effects);
    }

    public void OnPrepare(int candidate, Prepare prepare, Instant now, Effects<Message> effects)
    {
        if (prepare.View >= replica.View)
        {
            FollowPrimary(prepare.View, now, effects);
            effects.Send(Address.ForNode(candidate), new Promise(replica.View, replica.LastIssuedId));
        }
    }

    public void OnPromise(int sender, Promise promise, Instant now, Effects<Message> effects)
    {
        if (replica.Role != Role.Candidate || promise.View != replica.View)
        {
            return;
        }

        peers.MarkLive(sender);
        _serversThatPromisedView.Add(sender);
        replica.RaiseLastIssuedId(promise.LastStoredId, effects);
        if (_serversThatPromisedView.Count < settings.QuorumSize)
        {
            return;
        }

        replica.Role = Role.Primary;
        effects.Print($"Server {settings.ServerNumber} is the primary server");

        // The first broadcast issues no ID. It only sends the new primary's last ID to all servers.
        broadcast.StartBroadcast(settings.ServerNumber, requestIds: [], now, effects);
        broadcast.RunBroadcasts(now, effects);
        ForwardRequests(_ => true, now, effects);
    }

    // Enforcing the view: only updates and acknowledgments of the current view reach the broadcast.

    /// <summary>Follows the sender of an update, or rejects the update if it is from an earlier view.</summary>
    public bool TryAcceptUpdate(int primary, UpdateIdMessage update, Instant now, Effects<Message> effects)
    {
        if (update.View < replica.View)
        {
            effects.Send(
                Address.ForNode(primary),
                new UpdateAck(replica.View, AcknowledgedId: 0, replica.LastIssuedId)
            );
            return false;
        }

        FollowPrimary(update.View, now, effects);
        return true;
    }

    /// <summary>Accepts an acknowledgment for this primary's view. A later view deposes this primary.</summary>
    public bool TryAcceptAck(int backup, UpdateAck ack, Instant now, Effects<Message> effects)
    {
        if (ack.View > replica.View)
        {
            replica.JoinView(ack.View, effects);
            StartPrimarySearch(now, effects);
            return false;
        }

        if (replica.Role != Role.Primary || ack.View < replica.View)
        {
            return false;
        }

        peers.MarkBackupConnected(backup, effects);

        // A backup can have a higher ID if an earlier primary was interrupted during a broadcast. Stored IDs never
        // decrease, so the primary skips ahead. The backup's stored ID does not count as an acknowledgment of the
        // current update, because the backup may have stored that ID earlier.
        replica.RaiseLastIssuedId(ack.LastStoredId, effects);
        return true;
    }

    private void FollowPrimary(long view, Instant now, Effects<Message> effects)
    {
        var isNewPrimary = replica.Role != Role.Backup || view > replica.View;
        replica.JoinView(view, effects);
        peers.MarkLive(replica.GetPrimaryNumberForView(view));
        _roleTimeoutStartedAt = now;
        if (isNewPrimary)
        {
            EnterRole(Role.Backup, now);
            ForwardRequests(_ => true, now, effects);
        }
    }

    private void ForwardRequests(
        Func<PendingRequestTable.PendingRequest, bool> isDue,
        Instant now,
        Effects<Message> effects
    )
    {
        foreach (var request in pendingRequests.All.Where(isDue).ToList())
        {
            broadcast.ForwardRequest(request, now, effects);
        }
    }

    private void EnterRole(Role role, Instant now)
    {
        replica.Role = role;
        _roleTimeoutStartedAt = now;
        _peerStatuses.Clear();
        _serversThatPromisedView.Clear();
        peers.ForgetConnectedBackups();
        broadcast.Abandon();
    }
}
