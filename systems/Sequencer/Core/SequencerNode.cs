using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Sequencer.Core;

// Total order broadcast with a fixed sequencer, in the unicast-broadcast variant. See section 4.1 of Défago, Schiper
// and Urbán, "Total Order Broadcast and Multicast Algorithms: Taxonomy and Survey", ACM Computing Surveys 36(4), 2004.
//
// A client sends a request to the sequencer. The sequencer assigns the next sequence number and broadcasts it. Each
// server holds numbers back in a priority queue and delivers them in order. In this system a request has no content, so
// its sequence number, called the ID, is the whole message.
//
// The paper assumes reliable channels. ServerProgress provides them by resending what a server has missed.

/// <summary>The sequencer. It numbers requests, broadcasts the IDs, and responds to the clients.</summary>
internal sealed class SequencerNode : INode<SequencerMessage>
{
    public const string ReadyLine = "Sequencer is now accepting connections...";

    /// <summary>
    /// The sequencer stores one batch while the servers store the previous one. Further requests wait and form the next
    /// batch, so batches grow with the load. A deeper pipeline would only spread the same IDs over more flushes.
    /// </summary>
    public const int MaxInFlightBatches = 2;

    private readonly Dictionary<long, ServerProgress> _serversByPort;

    /// <summary>The clients that have no ID yet. The host limits how many clients can wait.</summary>
    private readonly List<Address> _waitingClients = [];
    private readonly Queue<Batch> _inFlightBatches = [];
    private readonly bool _needsAllPositions;
    private long _lastIssuedId;
    private bool _isReady;

    /// <param name="ports">The ports of the servers, which are also their node numbers.</param>
    /// <param name="records">The persisted records.</param>
    /// <param name="areAllServersRunning">Whether the start can wait for every server without a time limit.</param>
    /// <exception cref="FormatException">The records belong to another system.</exception>
    public SequencerNode(IEnumerable<int> ports, IReadOnlyList<byte[]> records, bool areAllServersRunning = false)
    {
        _serversByPort = ports.ToDictionary(port => (long)port, port => new ServerProgress(port));
        _lastIssuedId = LastIdRecord.Read(records);

        // A lost counter looks like a first start, and any one server may be the only one that has the last ID.
        _needsAllPositions = areAllServersRunning || records.Count == 0;
    }

    /// <remarks>A batch is issued in a tick, because the host first hands over all requests that it has.</remarks>
    public Instant NextTickAt =>
        CanIssueBatch
            ? default
            : _serversByPort.Values.Aggregate(Instant.DistantFuture, (due, server) =>
                Instant.Min(due, server.NextTickAt)
            );

    private bool CanIssueBatch => _isReady && _waitingClients.Count > 0 && _inFlightBatches.Count < MaxInFlightBatches;

    public void Start(Instant now, Effects<SequencerMessage> effects)
    {
        if (_needsAllPositions)
        {
            effects.Print("Waiting for every server to report its last ID.");
        }

        foreach (var server in _serversByPort.Values)
        {
            server.QueryPosition(now, effects);
        }
    }

    public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
    {
        switch (message.Kind)
        {
            case SequencerMessageKind.Request:
                _waitingClients.Add(from);
                break;
            case SequencerMessageKind.Acknowledgment:
                OnAcknowledgment(from.Number, message.LastId, now, effects);
                break;
            default:
                throw new ArgumentException($"The sequencer cannot receive {message}.", nameof(message));
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects)
    {
        _serversByPort[peer.Number].OnDisconnected(now, effects);
        MaybeBecomeReady(effects);
        RespondToClients(effects);
    }

    public void Tick(Instant now, Effects<SequencerMessage> effects)
    {
        foreach (var server in _serversByPort.Values)
        {
            server.Tick(now, effects);
        }

        MaybeBecomeReady(effects);
        RespondToClients(effects);
        if (CanIssueBatch)
        {
            IssueBatch(now, effects);
        }
    }

    public IReadOnlyList<string> DescribeState() => [$"last ID {_lastIssuedId}", $"queue {_waitingClients.Count}"];

    private void IssueBatch(Instant now, Effects<SequencerMessage> effects)
    {
        var batch = new Batch(_lastIssuedId + 1, [.. _waitingClients]);
        _waitingClients.Clear();
        _inFlightBatches.Enqueue(batch);
        BroadcastUpTo(batch.LastId, now, effects);

        // If no server is live, no acknowledgment will trigger the responses.
        RespondToClients(effects);
    }

    private void BroadcastUpTo(long lastId, Instant now, Effects<SequencerMessage> effects)
    {
        // The counter is durable before an ID leaves this node, so no restart can issue that ID again.
        _lastIssuedId = lastId;
        effects.PersistSnapshot(LastIdRecord.Encode(lastId));
        foreach (var server in _serversByPort.Values)
        {
            server.SendPendingIds(lastId, now, effects);
        }
    }

    private void OnAcknowledgment(long port, long id, Instant now, Effects<SequencerMessage> effects)
    {
        _serversByPort[port].OnAcknowledgment(id, _lastIssuedId, now, effects);
        if (id > _lastIssuedId)
        {
            // The counter was lost or rolled back. It is stored only with the next batch. If it were stored now, a
            // restart would trust it, although another server may have a higher ID.
            effects.Print($"Raised the counter from {_lastIssuedId} to {id}, which server {port} has delivered.");
            _lastIssuedId = id;
        }

        MaybeBecomeReady(effects);
        RespondToClients(effects);
    }

    private void MaybeBecomeReady(Effects<SequencerMessage> effects)
    {
        if (!_isReady && !_serversByPort.Values.Any(IsPositionAwaited))
        {
            _isReady = true;
            effects.Print(ReadyLine);
        }
    }

    private bool IsPositionAwaited(ServerProgress server) =>
        !server.HasReported && (server.IsLive || _needsAllPositions);

    private void RespondToClients(Effects<SequencerMessage> effects)
    {
        while (_inFlightBatches.TryPeek(out var batch) && IsDeliveredByLiveServers(batch.LastId))
        {
            _inFlightBatches.Dequeue();
            foreach (var (index, client) in batch.Clients.Index())
            {
                effects.Send(client, SequencerMessage.Response(batch.FirstId + index));
            }
        }
    }

    private bool IsDeliveredByLiveServers(long id) =>
        _serversByPort.Values.All(server => !server.IsLive || server.LastAcknowledgedId >= id);

    /// <summary>Requests with consecutive IDs. They share one flush per node and one message per server.</summary>
    private sealed record Batch(long FirstId, IReadOnlyList<Address> Clients)
    {
        public long LastId => FirstId + Clients.Count - 1;
    }
}
