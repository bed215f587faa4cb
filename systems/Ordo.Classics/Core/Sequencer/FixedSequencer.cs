using Ordo.Primitives;

namespace Ordo.Classics.Core.Sequencer;

// Total order broadcast with a fixed sequencer, in the unicast-broadcast variant. See section 4.1 of Défago, Schiper
// and Urbán, "Total Order Broadcast and Multicast Algorithms: Taxonomy and Survey", ACM Computing Surveys 36(4), 2004.
//
// A client sends a request to the sequencer. The sequencer assigns the next sequence number and broadcasts it. Each
// server holds numbers back in a priority queue and delivers them in order. In this system a request has no content, so
// its sequence number, called the ID, is the whole message.
//
// The paper assumes reliable channels. ServerDeliveryProgress provides them by resending what a server has missed.

/// <summary>The sequencer. It numbers requests, broadcasts the IDs, and answers the clients.</summary>
internal sealed class SequencerNode : INode<SequencerMessage>
{
    /// <summary>
    /// How long the sequencer waits for a silent server. After this time, the sequencer answers clients without that
    /// server's acknowledgment.
    /// </summary>
    public static readonly TimeSpan AcknowledgmentTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The sequencer remembers the progress of at most this many servers that were removed from the configuration. It
    /// keeps the servers that acknowledged the highest IDs.
    /// </summary>
    public const int MaxRememberedFormerServers = 1000;

    private readonly Dictionary<long, ServerDeliveryProgress> _progressByServerPort;

    /// <summary>
    /// The last acknowledged ID of each server that is no longer configured, by port. Without this record, a server
    /// that is added back would get all IDs again.
    /// </summary>
    private readonly Dictionary<int, long> _formerServerAcknowledgedIds;

    /// <summary>
    /// The clients that await a response, ordered by their assigned IDs. The host limits how many clients can wait.
    /// </summary>
    private readonly Queue<(Address Client, long Id)> _pendingRequests = [];

    private long _lastIssuedId;
    private long _lastRespondedId;

    /// <param name="ports">The ports of the servers, which are also their node numbers.</param>
    /// <param name="records">The persisted records.</param>
    /// <param name="window">How many IDs may await the acknowledgment of one server.</param>
    /// <exception cref="FormatException">The records are not those of a sequencer.</exception>
    public SequencerNode(
        IEnumerable<int> ports,
        IReadOnlyList<byte[]> records,
        int window = ServerDeliveryProgress.MaxInFlightIds
    )
    {
        var saved = SequencerStateRecord.ReadLatest(records);
        _lastIssuedId = saved.LastIssuedId;
        _lastRespondedId = saved.LastRespondedId;
        _progressByServerPort = ports.ToDictionary(
            port => (long)port,
            port => new ServerDeliveryProgress(port, saved.AcknowledgedIdByPort.GetValueOrDefault(port), window)
        );
        _formerServerAcknowledgedIds = saved
            .AcknowledgedIdByPort.Where(server => !_progressByServerPort.ContainsKey(server.Key))
            .OrderByDescending(server => server.Value)
            .Take(MaxRememberedFormerServers)
            .ToDictionary();
    }

    public Instant NextTickAt =>
        _progressByServerPort.Values.Aggregate(Instant.DistantFuture, (due, server) =>
            Instant.Min(due, GetNextDeadline(server))
        );

    /// <summary>Resends the unacknowledged IDs that were issued before the restart.</summary>
    public void Start(Instant now, Effects<SequencerMessage> effects)
    {
        foreach (var server in _progressByServerPort.Values)
        {
            server.IsLive = HasCaughtUp(server);
            server.SendPendingIds(_lastIssuedId, now, effects);
        }
    }

    public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
    {
        switch (message.Kind)
        {
            case SequencerMessageKind.Request:
                OnRequest(from, now, effects);
                break;
            case SequencerMessageKind.Acknowledgment:
                OnAcknowledgment(_progressByServerPort[from.Number], message.Id, now, effects);
                break;
            case SequencerMessageKind.ClosedWithoutAck:
                _progressByServerPort[from.Number].OnClosedWithoutAck(message.Id, now, effects);
                MarkServerNotLiveIfFailed(_progressByServerPort[from.Number], now, effects);
                break;
            default:
                throw new ArgumentException($"The sequencer cannot receive {message}.", nameof(message));
        }

        RespondToClients(effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects)
    {
        _progressByServerPort[peer.Number].OnDisconnected(now);
        MarkServerNotLiveIfFailed(_progressByServerPort[peer.Number], now, effects);
        RespondToClients(effects);
    }

    public void Tick(Instant now, Effects<SequencerMessage> effects)
    {
        foreach (var server in _progressByServerPort.Values)
        {
            server.Tick(now, effects);
            MarkServerNotLiveIfFailed(server, now, effects);
        }

        RespondToClients(effects);
    }

    private static Instant GetNextDeadline(ServerDeliveryProgress server) =>
        server.IsLive
            ? Instant.Min(server.NextTickAt, server.WaitStartedAt + AcknowledgmentTimeout)
            : server.NextTickAt;

    private static void MarkServerNotLiveIfFailed(
        ServerDeliveryProgress server,
        Instant now,
        Effects<SequencerMessage> effects
    )
    {
        var hasTimedOut = server.WaitStartedAt + AcknowledgmentTimeout <= now;
        if (server.IsLive && (server.IsRecovering || hasTimedOut))
        {
            server.IsLive = false;
            effects.Print(
                $"Server {server.Port} has not acknowledged an ID. The sequencer will now respond to clients "
                    + $"without waiting for server {server.Port}, until that server catches up."
            );
        }
    }

    private void OnRequest(Address client, Instant now, Effects<SequencerMessage> effects)
    {
        // The counter is durable before the ID leaves this node, so no restart can issue the ID again.
        _lastIssuedId++;
        PersistState(effects);
        _pendingRequests.Enqueue((client, _lastIssuedId));
        foreach (var server in _progressByServerPort.Values)
        {
            server.SendPendingIds(_lastIssuedId, now, effects);
        }
    }

    private void OnAcknowledgment(
        ServerDeliveryProgress server,
        long id,
        Instant now,
        Effects<SequencerMessage> effects
    )
    {
        // Cap the acknowledged ID. Anyone can send IDs to a server, so the server may acknowledge an ID that the
        // sequencer has not issued yet.
        server.OnAcknowledgment(Math.Min(id, _lastIssuedId), now);
        server.SendPendingIds(_lastIssuedId, now, effects);
        if (!server.IsLive && HasCaughtUp(server))
        {
            server.IsLive = true;
            PersistState(effects);
            effects.Print(
                $"Server {server.Port} has caught up. From now on, the sequencer will wait for this server to "
                    + "acknowledge each ID."
            );
        }
    }

    /// <summary>
    /// The sequencer resumes waiting for a server only once that server has every ID already sent to a client.
    /// Otherwise the next client would have to wait while the server catches up.
    /// </summary>
    private bool HasCaughtUp(ServerDeliveryProgress server) =>
        !server.IsRecovering && server.LastAcknowledgedId >= _lastRespondedId;

    /// <summary>Sends each waiting client its ID once every live server has acknowledged that ID.</summary>
    private void RespondToClients(Effects<SequencerMessage> effects)
    {
        var deliveredByAll = _progressByServerPort.Values.Min(server =>
            server.IsLive ? server.LastAcknowledgedId : _lastIssuedId
        );
        var previousRespondedId = _lastRespondedId;
        while (_pendingRequests.TryPeek(out var next) && next.Id <= deliveredByAll)
        {
            _pendingRequests.Dequeue();
            _lastRespondedId = next.Id;
            effects.Send(next.Client, SequencerMessage.Response(next.Id));
        }

        // Save the acknowledgments, so that the sequencer resends only unacknowledged IDs after a restart. IDs would be
        // unique without this write, but a duplicate blocks a server of the original course project.
        if (_lastRespondedId > previousRespondedId)
        {
            PersistState(effects);
        }
    }

    private void PersistState(Effects<SequencerMessage> effects)
    {
        var acknowledged = new Dictionary<int, long>(_formerServerAcknowledgedIds);
        foreach (var server in _progressByServerPort.Values)
        {
            acknowledged[server.Port] = server.LastAcknowledgedId;
        }

        effects.PersistSnapshot(new SequencerStateRecord(_lastIssuedId, _lastRespondedId, acknowledged).ToBytes());
    }
}

/// <summary>
/// A server that receives IDs from the sequencer. It delivers them in the order 1, 2, 3, ..., even if they arrive out
/// of order.
/// </summary>
/// <remarks>To deliver an ID, the server stores it durably as the last delivered ID and then acknowledges it.</remarks>
/// <param name="records">The persisted records.</param>
internal sealed class DeliveryServerNode(IReadOnlyList<byte[]> records) : INode<SequencerMessage>
{
    public const int MaxHoldBackQueueLength = 1024;

    /// <summary>The IDs that arrived early, lowest first, each with the connection that carried it.</summary>
    private readonly PriorityQueue<(Address Sender, long Id), long> _holdBackQueue = new();

    /// <summary>The last ID that was delivered, or 0.</summary>
    public long LastDeliveredId { get; private set; } = DeliveryServerStateRecord.ReadLatest(records).LastDeliveredId;

    public Instant NextTickAt => Instant.DistantFuture;

    public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
    {
        _holdBackQueue.Enqueue((from, message.Id), message.Id);
        while (_holdBackQueue.TryPeek(out var lowest, out _) && lowest.Id <= LastDeliveredId + 1)
        {
            _holdBackQueue.Dequeue();
            if (lowest.Id == LastDeliveredId + 1)
            {
                LastDeliveredId = lowest.Id;
                effects.PersistSnapshot(new DeliveryServerStateRecord(LastDeliveredId).ToBytes());
            }

            // A duplicate is acknowledged too, because the first acknowledgment may have been lost.
            effects.Send(lowest.Sender, SequencerMessage.Acknowledgment(lowest.Id));
        }

        if (_holdBackQueue.Count > MaxHoldBackQueueLength)
        {
            DropHighestHeldBackId(effects);
        }
    }

    public void Start(Instant now, Effects<SequencerMessage> effects) { }

    public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects) { }

    public void Tick(Instant now, Effects<SequencerMessage> effects) { }

    /// <summary>
    /// Drops the highest ID from the full queue. If the queue dropped the latest arrival, a flood of very high IDs
    /// could keep out the IDs that the server needs next.
    /// </summary>
    private void DropHighestHeldBackId(Effects<SequencerMessage> effects)
    {
        var highest = _holdBackQueue.UnorderedItems.MaxBy(item => item.Priority).Element;
        _holdBackQueue.Remove(highest, out _, out _);
        effects.Send(highest.Sender, SequencerMessage.ClosedWithoutAck(highest.Id));
    }
}
