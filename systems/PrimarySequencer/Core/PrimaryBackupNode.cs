using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>One server of the primary-based total order broadcast, with failover.</summary>
/// <remarks>
/// <para>
/// The broadcast follows Rushikesh Pharate, "Distributed Sequencer" (Indiana University, 2023). A backup forwards each
/// client request to the primary (<see cref="InsertIntoQueueMessage"/>). The primary increments its value and updates
/// every server (<see cref="UpdateIdMessage"/>), the requesting server last. That server then answers its client.
/// </para>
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
internal sealed class PrimaryBackupNode(IdServerNodeSettings settings, PersistedServerState? storedState)
    : INode<Message>
{
    private const int InitialPrimaryNumber = 1;

    private readonly PendingRequestTable _pendingRequests = new(settings);

    /// <summary>The servers that failed to respond. A broadcast does not wait for them.</summary>
    private readonly HashSet<int> _downServers = [];

    /// <summary>
    /// The latest status of each peer. This server collects the statuses while it recovers or searches for a primary.
    /// </summary>
    private readonly Dictionary<int, StatusResponse> _peerStatuses = [];

    /// <summary>
    /// The servers that have accepted this candidate as the next primary, and have agreed to reject updates from
    /// earlier primaries.
    /// </summary>
    private readonly HashSet<int> _serversThatPromisedView = [];

    /// <summary>The backups that have responded to this primary and have not been considered down since.</summary>
    private readonly HashSet<int> _connectedBackups = [];

    private readonly RoundRobinRequestQueue _requestQueue = new();
    private PendingBroadcast? _pendingBroadcast;

    private long _viewNumber = storedState?.View ?? 0;
    private long _lastIssuedId = storedState?.LastIssuedId ?? 0;
    private bool _hasStoredState = storedState is not null;

    private Role _role;

    /// <summary>
    /// The time from which the failure timeout is measured. For a backup, this is the time of the last message from the
    /// primary. In every other role, it is the time at which the server entered the role.
    /// </summary>
    private Instant _roleTimeoutStartedAt;

    private bool _hasPrintedReadyMessage;
    private bool _hasPrintedRecoveryWaitMessage;
    private bool _hasReportedAllBackupsConnected;

    private enum Role
    {
        /// <summary>
        /// The server waits to learn the state of its peers. Either its data directory was empty, or the cluster has
        /// never had a primary.
        /// </summary>
        Recovering,

        /// <summary>The server knows no primary and probes the others.</summary>
        SearchingForPrimary,

        /// <summary>
        /// The server asks the other servers to accept it as the next primary, and waits for a quorum.
        /// </summary>
        Candidate,
        Primary,
        Backup,
    }

    public Instant NextTickAt { get; private set; }

    private int OwnServerNumber => settings.ServerNumber;

    /// <summary>
    /// Returns the primary of a view. A view is like a Raft term, but its primary is fixed in advance. Views 1, 2, 3,
    /// ... belong to servers 1, 2, 3, ... in rotation.
    /// </summary>
    private int GetPrimaryNumberForView(long view) => (int)((view - 1) % settings.ServerCount) + 1;

    public void Start(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        StartPrimarySearch(now, effects);
    }

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        if (from.IsClient)
        {
            if (_pendingRequests.AddOrReject(from, now, effects) is { } request)
            {
                ForwardRequest(request, now, effects);
            }

            return;
        }

        var sender = (int)from.Number;
        switch (message)
        {
            case StatusRequest probe:
                OnStatusRequest(sender, probe, effects);
                break;
            case StatusResponse status when status.RequesterIncarnation == settings.Incarnation:
                OnStatusResponse(sender, status, now, effects);
                break;
            case var _ when !_hasStoredState:
                // This server may have lost its disk, and so may have forgotten which primary and which IDs it
                // accepted. It ignores the message, so that no quorum counts this server.
                break;
            case var _ when _role == Role.Recovering:
                // A recovering server learns whether the cluster has ever had a primary only from status responses. If
                // it adopted a view number from a forged message, the empty servers of a new cluster would conclude
                // that they had lost their data, and would wait forever to recover it.
                break;
            case InsertIntoQueueMessage insert when insert.View == _viewNumber:
                EnqueueRequestAndRunBroadcasts(sender, insert.RequestId, now, effects);
                break;
            case UpdateIdMessage update when sender == GetPrimaryNumberForView(update.View):
                OnUpdateId(sender, update, now, effects);
                break;
            case UpdateAck ack:
                OnUpdateAck(sender, ack, now, effects);
                break;
            case Prepare prepare when sender == GetPrimaryNumberForView(prepare.View):
                OnPrepare(sender, prepare, now, effects);
                break;
            case Promise promise:
                OnPromise(sender, promise, now, effects);
                break;
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects)
    {
        var server = (int)peer.Number;
        MarkServerDown(server, effects);
        if (_role == Role.Backup && server == GetPrimaryNumberForView(_viewNumber))
        {
            StartPrimarySearch(now, effects);
        }
        else if (_role == Role.Primary)
        {
            RunBroadcasts(now, effects);
        }
    }

    public void Tick(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        _pendingRequests.FailExpired(now, "Check that the primary and a quorum of the servers are running.", effects);
        var hasTimedOut = now - _roleTimeoutStartedAt >= settings.FailureTimeout;
        switch (_role)
        {
            case Role.Recovering or Role.SearchingForPrimary:
                SendToPeers(new StatusRequest(settings.Incarnation), effects);
                EvaluatePeerStatuses(now, effects);
                break;
            case Role.Candidate when hasTimedOut:
                StartPrimarySearch(now, effects);
                break;
            case Role.Candidate:
                SendToPeers(new Prepare(_viewNumber), effects);
                break;
            case Role.Primary:
                SkipUnresponsiveBackups(now, effects);
                SendHeartbeats(effects);
                break;
            case Role.Backup when hasTimedOut:
                MarkServerDown(GetPrimaryNumberForView(_viewNumber), effects);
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

    // The broadcast, step 1: the server that a client has called forwards the request to the primary.

    private void ForwardRequest(PendingRequestTable.PendingRequest request, Instant now, Effects<Message> effects)
    {
        switch (_role)
        {
            case Role.Primary:
                EnqueueRequestAndRunBroadcasts(OwnServerNumber, request.Id, now, effects);
                break;
            case Role.Backup:
                request.ForwardedOrMulticastAt = now;
                effects.Send(
                    Address.ForNode(GetPrimaryNumberForView(_viewNumber)),
                    new InsertIntoQueueMessage(_viewNumber, request.Id)
                );
                break;
        }
    }

    private void ForwardRequests(
        Func<PendingRequestTable.PendingRequest, bool> isDue,
        Instant now,
        Effects<Message> effects
    )
    {
        foreach (var request in _pendingRequests.All.Where(isDue).ToList())
        {
            ForwardRequest(request, now, effects);
        }
    }

    // The broadcast, step 2: the primary queues the requests and runs one broadcast at a time.

    private void EnqueueRequestAndRunBroadcasts(int requester, long requestId, Instant now, Effects<Message> effects)
    {
        // A candidate also queues requests. Backups forward their requests as soon as they accept the candidate, which
        // can be before the candidate has a quorum.
        var acceptsRequests = _role is Role.Primary or Role.Candidate;
        var isInBroadcast =
            _pendingBroadcast?.Update is { } update
            && update.RequestingServerNumber == requester
            && update.RequestIds.Contains(requestId);
        if (acceptsRequests && !isInBroadcast && _requestQueue.TryEnqueue(requester, requestId))
        {
            effects.Print($"Primary server received an message from server {requester}");
            RunBroadcasts(now, effects);
        }
    }

    private void RunBroadcasts(Instant now, Effects<Message> effects)
    {
        while (_role == Role.Primary)
        {
            if (_pendingBroadcast is not null && !TryCommitBroadcast(_pendingBroadcast, effects))
            {
                return;
            }

            _pendingBroadcast = null;
            if (_requestQueue.IsEmpty)
            {
                return;
            }

            var (requester, requestIds) = _requestQueue.DequeueBatch();
            StartBroadcast(requester, requestIds, now, effects);
        }
    }

    private void StartBroadcast(int requester, IReadOnlyList<long> requestIds, Instant now, Effects<Message> effects)
    {
        var update = new UpdateIdMessage(
            _viewNumber,
            _lastIssuedId + requestIds.Count,
            requester,
            requestIds,
            IsCommitted: false
        );
        ApplyUpdate(update, effects);
        _pendingBroadcast = new PendingBroadcast(update, now) { ServersThatStoredUpdate = { OwnServerNumber } };
        foreach (
            var backup in settings.PeerNumbers.Where(backup => backup != requester && !_downServers.Contains(backup))
        )
        {
            _pendingBroadcast.AwaitedBackups.Add(backup);
            effects.Send(Address.ForNode(backup), update);
        }
    }

    // The broadcast, step 3: each backup stores the update. The requesting server also answers its clients.

    private void OnUpdateId(int primary, UpdateIdMessage update, Instant now, Effects<Message> effects)
    {
        if (update.View < _viewNumber)
        {
            effects.Send(Address.ForNode(primary), new UpdateAck(_viewNumber, AcknowledgedId: 0, _lastIssuedId));
            return;
        }

        FollowPrimary(update.View, now, effects);
        ApplyUpdate(update, effects);
        PrintReadyMessageOnce(effects);
        if (update.IsCommitted)
        {
            RespondToClients(update, effects);
        }
        else
        {
            effects.Send(Address.ForNode(primary), new UpdateAck(_viewNumber, update.LastAssignedId, _lastIssuedId));
        }
    }

    private void ApplyUpdate(UpdateIdMessage update, Effects<Message> effects)
    {
        // A server that missed earlier updates first jumps to the ID just before this update. It then prints each of
        // the update's IDs, but stores only the last one.
        RaiseLastIssuedId(update.FirstIssuedId - 1, effects);
        while (_lastIssuedId + 1 < update.LastAssignedId)
        {
            SetLastIssuedId(_lastIssuedId + 1, effects);
        }

        RaiseLastIssuedId(update.LastAssignedId, effects);
    }

    private void RespondToClients(UpdateIdMessage update, Effects<Message> effects)
    {
        foreach (var (index, requestId) in update.RequestIds.Index())
        {
            _pendingRequests.RemoveAndRespond(requestId, new IdIssuedResponse(update.FirstIssuedId + index), effects);
        }
    }

    // The broadcast, step 4: once the other backups have acknowledged, the primary updates the requesting server.

    private void OnUpdateAck(int backup, UpdateAck ack, Instant now, Effects<Message> effects)
    {
        if (ack.View > _viewNumber)
        {
            JoinView(ack.View, effects);
            StartPrimarySearch(now, effects);
            return;
        }

        if (_role != Role.Primary || ack.View < _viewNumber)
        {
            return;
        }

        MarkBackupConnected(backup, effects);

        // A backup can have a higher ID if an earlier primary was interrupted during a broadcast. Stored IDs never
        // decrease, so the primary skips ahead. The backup's stored ID does not count as an acknowledgment of the
        // current update, because the backup may have stored that ID earlier.
        RaiseLastIssuedId(ack.LastStoredId, effects);
        if (_pendingBroadcast is not null && ack.AcknowledgedId == _pendingBroadcast.Update.LastAssignedId)
        {
            _pendingBroadcast.ServersThatStoredUpdate.Add(backup);
            _pendingBroadcast.AwaitedBackups.Remove(backup);
            RunBroadcasts(now, effects);
        }
    }

    private bool TryCommitBroadcast(PendingBroadcast broadcast, Effects<Message> effects)
    {
        if (broadcast.AwaitedBackups.Count > 0)
        {
            return false;
        }

        var update = broadcast.Update;
        if (broadcast.ServersThatStoredUpdate.Count < settings.QuorumSize)
        {
            // The quorum needs the server that forwarded the request, so send it the update now. That server must not
            // answer its client until the primary confirms the commit. It cannot assume that the primary still has the
            // update, because the primary may have lost its disk.
            if (update.RequestingServerNumber != OwnServerNumber && !broadcast.WasSentToRequester)
            {
                broadcast.WasSentToRequester = true;
                effects.Send(Address.ForNode(update.RequestingServerNumber), update);
            }

            return false;
        }

        PrintReadyMessageOnce(effects);
        if (update.RequestingServerNumber == OwnServerNumber)
        {
            RespondToClients(update, effects);
        }
        else
        {
            effects.Send(Address.ForNode(update.RequestingServerNumber), update with { IsCommitted = true });
        }

        return true;
    }

    private void SkipUnresponsiveBackups(Instant now, Effects<Message> effects)
    {
        if (_pendingBroadcast is not null && now - _pendingBroadcast.StartedAt >= settings.FailureTimeout)
        {
            foreach (var backup in _pendingBroadcast.AwaitedBackups.ToList())
            {
                MarkServerDown(backup, effects);
            }

            RunBroadcasts(now, effects);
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
                _viewNumber,
                _lastIssuedId,
                OwnServerNumber,
                RequestIds: [],
                IsCommitted: false
            );
            if (_pendingBroadcast is { Update: var update })
            {
                var mustWait = backup == update.RequestingServerNumber && !_pendingBroadcast.WasSentToRequester;
                heartbeat = mustWait ? heartbeat with { LastAssignedId = update.FirstIssuedId - 1 } : update;
            }

            effects.Send(Address.ForNode(backup), heartbeat);
        }
    }

    // Failover, step 1: a server without a primary asks the other servers for their status. It tries to become the
    // primary only if a quorum of servers has no primary. A server that restarts or is cut off therefore does not
    // depose a working primary.

    private void StartPrimarySearch(Instant now, Effects<Message> effects)
    {
        EnterRole(_viewNumber == 0 ? Role.Recovering : Role.SearchingForPrimary, now);
        SendToPeers(new StatusRequest(settings.Incarnation), effects);
        EvaluatePeerStatuses(now, effects);
    }

    private void OnStatusRequest(int sender, StatusRequest probe, Effects<Message> effects)
    {
        var hasPrimary = _role is not (Role.Recovering or Role.SearchingForPrimary);
        effects.Send(
            Address.ForNode(sender),
            new StatusResponse(probe.RequesterIncarnation, _hasStoredState, hasPrimary, _viewNumber, _lastIssuedId)
        );
    }

    private void OnStatusResponse(int sender, StatusResponse status, Instant now, Effects<Message> effects)
    {
        if (_role is not (Role.Recovering or Role.SearchingForPrimary))
        {
            return;
        }

        _peerStatuses[sender] = status;
        if (status.HasStoredState)
        {
            _downServers.Remove(sender);
        }
        else
        {
            MarkServerDown(sender, effects);
        }

        EvaluatePeerStatuses(now, effects);
    }

    private void EvaluatePeerStatuses(Instant now, Effects<Message> effects)
    {
        if (_role == Role.Recovering)
        {
            RecoverStateFromPeers(now, effects);
        }

        var countWithoutPrimary =
            1 + _peerStatuses.Values.Count(status => status is { HasStoredState: true, HasPrimary: false });
        if (_role == Role.SearchingForPrimary && countWithoutPrimary >= settings.QuorumSize && ShouldTakeOver(now))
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
        if (OwnServerNumber == InitialPrimaryNumber)
        {
            return true;
        }

        // Take over at once if all lower-numbered servers are down, but not during startup. At that time, a server that
        // refuses connections has probably just not started listening yet.
        var lowerServersAreDown =
            _hasPrintedReadyMessage && Enumerable.Range(1, OwnServerNumber - 1).All(_downServers.Contains);

        // A lower-numbered server may be running but unable to reach a quorum. Every server therefore tries to take
        // over after a delay. The delay grows with the server number, so that they do not all try at once.
        var takeoverDelay = settings.FailureTimeout + ((OwnServerNumber - 2) * IdServerNodeSettings.TickInterval);
        return lowerServersAreDown || now - _roleTimeoutStartedAt >= takeoverDelay;
    }

    // Failover, step 2: the candidate asks a quorum to reject earlier primaries and to report their highest IDs.

    private void StartCandidacyForNewView(Instant now, Effects<Message> effects)
    {
        var view = _peerStatuses.Values.Select(status => status.View).Append(_viewNumber).Max() + 1;
        while (GetPrimaryNumberForView(view) != OwnServerNumber)
        {
            view++;
        }

        // This server stores the view number before announcing it, so that it chooses a higher number after a restart.
        JoinView(view, effects);
        EnterRole(Role.Candidate, now);
        SendToPeers(new Prepare(view), effects);
        OnPromise(OwnServerNumber, new Promise(view, _lastIssuedId), now, effects);
    }

    private void OnPrepare(int candidate, Prepare prepare, Instant now, Effects<Message> effects)
    {
        if (prepare.View >= _viewNumber)
        {
            FollowPrimary(prepare.View, now, effects);
            effects.Send(Address.ForNode(candidate), new Promise(_viewNumber, _lastIssuedId));
        }
    }

    private void OnPromise(int sender, Promise promise, Instant now, Effects<Message> effects)
    {
        if (_role != Role.Candidate || promise.View != _viewNumber)
        {
            return;
        }

        _downServers.Remove(sender);
        _serversThatPromisedView.Add(sender);
        RaiseLastIssuedId(promise.LastStoredId, effects);
        if (_serversThatPromisedView.Count < settings.QuorumSize)
        {
            return;
        }

        _role = Role.Primary;
        effects.Print($"Server {OwnServerNumber} is the primary server");

        // The first broadcast issues no ID. It only sends the new primary's last ID to all servers.
        StartBroadcast(OwnServerNumber, requestIds: [], now, effects);
        RunBroadcasts(now, effects);
        ForwardRequests(_ => true, now, effects);
    }

    private void FollowPrimary(long view, Instant now, Effects<Message> effects)
    {
        var isNewPrimary = _role != Role.Backup || view > _viewNumber;
        JoinView(view, effects);
        _downServers.Remove(GetPrimaryNumberForView(view));
        _roleTimeoutStartedAt = now;
        if (isNewPrimary)
        {
            EnterRole(Role.Backup, now);
            ForwardRequests(_ => true, now, effects);
        }
    }

    // Recovery: a server with an empty directory cannot know whether it is new or has lost its disk.

    /// <summary>
    /// Adopts the highest view and the highest ID that the other servers report, or initializes a new cluster.
    /// </summary>
    /// <remarks>
    /// Recovery needs a response from every server, not just from a quorum. Before it lost its disk, this server may
    /// have sent a promise to a candidate. That candidate may be the only server that knows the new view, and may still
    /// count the promise. A server stores each view and ID before announcing it, so all responses together cover
    /// everything that this server has lost.
    /// </remarks>
    private void RecoverStateFromPeers(Instant now, Effects<Message> effects)
    {
        var statuses = _peerStatuses.Values;
        if (_hasStoredState && statuses.Any(status => status.View > 0))
        {
            // This server still has its data. It only missed the election of the first primary.
            _role = Role.SearchingForPrimary;
            _roleTimeoutStartedAt = now;
            return;
        }

        var isNewCluster = statuses.All(status => status.View == 0);
        var survivorCount = statuses.Count(status => status.HasStoredState);
        var hasEnoughCopies =
            isNewCluster || survivorCount >= IdServerNodeSettings.GetMinSizeToOverlapEveryQuorum(settings.ServerCount);
        if (statuses.Count < settings.PeerNumbers.Count || !(_hasStoredState || hasEnoughCopies))
        {
            PrintRecoveryWaitMessageOnce(now, effects);
            return;
        }

        if (!_hasStoredState)
        {
            _hasStoredState = true;
            PersistState(effects);
            JoinView(statuses.Select(status => status.View).DefaultIfEmpty().Max(), effects);
            RaiseLastIssuedId(statuses.Select(status => status.LastStoredId).DefaultIfEmpty().Max(), effects);
            SendToPeers(new StatusRequest(settings.Incarnation), effects);
        }

        // A new cluster chooses its first primary only after every server has stored its initial state. Otherwise a
        // slow server would find a running cluster, and wrongly conclude that it had lost its disk.
        if (_viewNumber > 0 || statuses.All(status => status.HasStoredState))
        {
            _role = Role.SearchingForPrimary;
            _roleTimeoutStartedAt = now;
        }
    }

    private void PrintRecoveryWaitMessageOnce(Instant now, Effects<Message> effects)
    {
        if (
            !_hasPrintedRecoveryWaitMessage
            && !_hasStoredState
            && now - _roleTimeoutStartedAt >= 5 * settings.FailureTimeout
        )
        {
            _hasPrintedRecoveryWaitMessage = true;
            effects.Print(
                $"Server {OwnServerNumber} has no saved state, so it is waiting for all other servers to respond. "
                    + "It needs to learn the last issued ID from them. It can continue only if the whole cluster "
                    + "is new, or if at least "
                    + $"{IdServerNodeSettings.GetMinSizeToOverlapEveryQuorum(settings.ServerCount)} of the other "
                    + "servers still have their saved state"
            );
        }
    }

    private void EnterRole(Role role, Instant now)
    {
        _role = role;
        _roleTimeoutStartedAt = now;
        _peerStatuses.Clear();
        _serversThatPromisedView.Clear();
        _connectedBackups.Clear();
        _requestQueue.Clear();
        _pendingBroadcast = null;
        _hasReportedAllBackupsConnected = false;
    }

    private void JoinView(long view, Effects<Message> effects)
    {
        if (view > _viewNumber)
        {
            _viewNumber = view;
            PersistState(effects);
        }
    }

    private void RaiseLastIssuedId(long id, Effects<Message> effects)
    {
        if (id > _lastIssuedId)
        {
            SetLastIssuedId(id, effects);
            PersistState(effects);
        }
    }

    private void SetLastIssuedId(long id, Effects<Message> effects)
    {
        effects.Print($"Updated id from {_lastIssuedId} to {id} on server {OwnServerNumber}");
        _lastIssuedId = id;
    }

    private void PersistState(Effects<Message> effects) =>
        effects.PersistSnapshot(
            new PersistedServerState(
                OrderingProtocol.Primary,
                settings.ServerCount,
                _viewNumber,
                _lastIssuedId
            ).Encode()
        );

    private void MarkBackupConnected(int backup, Effects<Message> effects)
    {
        _downServers.Remove(backup);
        if (_connectedBackups.Add(backup))
        {
            effects.Print($"Primary Server created an connection to server {backup}");
        }

        if (_connectedBackups.Count == settings.PeerNumbers.Count && !_hasReportedAllBackupsConnected)
        {
            _hasReportedAllBackupsConnected = true;
            effects.Print("Primary server got details of all other servers");
        }
    }

    private void MarkServerDown(int server, Effects<Message> effects)
    {
        _downServers.Add(server);
        _pendingBroadcast?.AwaitedBackups.Remove(server);
        if (_connectedBackups.Remove(server))
        {
            effects.Print($"Primary server lost its connection to server {server}");
        }
    }

    private void PrintReadyMessageOnce(Effects<Message> effects)
    {
        if (!_hasPrintedReadyMessage)
        {
            _hasPrintedReadyMessage = true;
            effects.Print($"Server {OwnServerNumber} is READY");
        }
    }

    private void SendToPeers(Message message, Effects<Message> effects)
    {
        foreach (var peer in settings.PeerNumbers)
        {
            effects.Send(Address.ForNode(peer), message);
        }
    }

    /// <summary>The update that the primary is broadcasting. There is at most one at a time.</summary>
    private sealed record PendingBroadcast(UpdateIdMessage Update, Instant StartedAt)
    {
        public HashSet<int> ServersThatStoredUpdate { get; } = [];

        /// <summary>
        /// The live backups whose acknowledgments are still missing. The primary waits for them before it updates the
        /// server that forwarded the requests.
        /// </summary>
        public HashSet<int> AwaitedBackups { get; } = [];

        /// <summary>Whether the primary has asked the requesting server to store the uncommitted update.</summary>
        public bool WasSentToRequester { get; set; }
    }
}
