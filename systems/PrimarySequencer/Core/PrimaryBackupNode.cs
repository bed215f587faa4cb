using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>
/// One server of the primary-based sequencer. It passes each input to <see cref="PrimaryBroadcast"/>, which is the
/// document's algorithm, or to <see cref="Failover"/>.
/// </summary>
internal sealed class PrimaryBackupNode : INode<Message>
{
    private readonly long _incarnation;
    private readonly Replica _replica;
    private readonly PendingRequestTable _pendingRequests;
    private readonly PrimaryBroadcast _broadcast;
    private readonly Failover _failover;

    public PrimaryBackupNode(IdServerNodeSettings settings, PersistedServerState? storedState)
    {
        var peers = new PeerTable(settings);
        _incarnation = settings.Incarnation;
        _replica = new Replica(settings, storedState);
        _pendingRequests = new PendingRequestTable(settings);
        _broadcast = new PrimaryBroadcast(settings, _replica, peers, _pendingRequests);
        _failover = new Failover(settings, _replica, peers, _pendingRequests, _broadcast);
    }

    public Instant NextTickAt { get; private set; }

    /// <remarks>
    /// A candidate also queues requests. Backups forward their requests as soon as they accept the candidate, which can
    /// be before the candidate has a quorum.
    /// </remarks>
    private bool QueuesRequests => _replica.Role is Role.Primary or Role.Candidate;

    public void Start(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        _failover.StartPrimarySearch(now, effects);
    }

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        if (from.IsClient)
        {
            _broadcast.OnClientRequest(from, now, effects);
            return;
        }

        var sender = (int)from.Number;
        switch (message)
        {
            case StatusRequest probe:
                _failover.OnStatusRequest(sender, probe, effects);
                break;
            case StatusResponse status when status.RequesterIncarnation == _incarnation:
                _failover.OnStatusResponse(sender, status, now, effects);
                break;
            case var _ when !_replica.HasStoredState:
                // This server may have lost its disk, and so may have forgotten which primary and which IDs it
                // accepted. It ignores the message, so that no quorum counts this server.
                break;
            case InsertIntoQueueMessage insert when insert.View == _replica.View && QueuesRequests:
                _broadcast.InsertIntoQueue(sender, insert.RequestId, now, effects);
                break;
            case UpdateIdMessage update:
                if (_failover.TryAcceptUpdate(sender, update, now, effects))
                {
                    _broadcast.OnUpdateId(update, effects);
                }

                break;
            case UpdateAck ack:
                if (_failover.TryAcceptAck(sender, ack, now, effects))
                {
                    _broadcast.OnUpdateAck(sender, ack, now, effects);
                }

                break;
            case Prepare prepare:
                _failover.OnPrepare(sender, prepare, now, effects);
                break;
            case Promise promise:
                _failover.OnPromise(sender, promise, now, effects);
                break;
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects) =>
        _failover.OnDisconnected((int)peer.Number, now, effects);

    public void Tick(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        _pendingRequests.FailExpired(now, "Check that the primary and a quorum of the servers are running.", effects);
        _failover.Tick(now, effects);
    }

    public IReadOnlyList<string> DescribeState() =>
        [$"{_replica.Role}", $"view {_replica.View}", $"last ID {_replica.LastIssuedId}"];
}
