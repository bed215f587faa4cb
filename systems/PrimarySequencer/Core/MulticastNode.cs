using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>One server of a sequencer that has no primary and orders requests by totally ordered multicast.</summary>
/// <remarks>
/// <para>
/// Each server multicasts the requests of its own clients. <see cref="TotallyOrderedMulticast{T}"/> delivers them in
/// the same order everywhere, so every server can count them: the n-th delivered request gets the n-th ID.
/// </para>
/// <para>
/// Lamport's algorithm assumes reliable FIFO channels and servers that never fail. This class runs the algorithm in
/// epochs, which are numbered intervals without a failure. A server starts a new epoch when it restarts, loses a
/// connection, misses a message or makes no progress. All servers then discard their queues and multicast their waiting
/// requests again. An epoch delivers nothing until every server has joined it, so no ID is issued while a server is
/// down.
/// </para>
/// <para>
/// A server cannot know which of its queued requests another server has already delivered. Before a server acknowledges
/// a request, it therefore reserves an ID on disk. The server joins a new epoch only if that epoch starts above all IDs
/// that the server has reserved. An ID is issued only after all servers have reserved it, so no later epoch can repeat
/// the ID.
/// </para>
/// </remarks>
internal sealed class MulticastNode(IdServerNodeSettings settings, PersistedServerState? storedState) : INode<Message>
{
    /// <summary>The maximum number of requests that this server has multicast but not yet delivered.</summary>
    private const int MaxInFlightRequests = 64;

    private const int MaxHoldBackQueueLength = 16_384;

    private readonly PendingRequestTable _pendingRequests = new(settings);

    /// <summary>Maps each peer that has joined the epoch to the sequence number expected in its next message.</summary>
    private readonly Dictionary<int, long> _expectedSequenceNumberByPeer = [];

    private TotallyOrderedMulticast<long> _multicast = CreateMulticast(settings);
    private MulticastEpoch _epoch;
    private long _nextOutgoingSequenceNumber;
    private int _ownUndeliveredRequestCount;
    private Instant _lastProgressAt;

    /// <summary>The ID of the last delivered request.</summary>
    private long _lastDeliveredId = storedState?.LastIssuedId ?? 0;

    /// <summary>
    /// How many servers had not joined this epoch when this server last printed a warning about them.
    /// </summary>
    private int _reportedMissingPeerCount;

    private bool _hasPrintedReadyMessage;

    public Instant NextTickAt { get; private set; }

    private int OwnServerNumber => settings.ServerNumber;

    /// <summary>
    /// The highest ID that this server has reserved. No server can have issued a higher ID in this epoch, because
    /// delivery needs this server's acknowledgment.
    /// </summary>
    private long HighestReservedId => _lastDeliveredId + _multicast.HoldBackQueue.Count;

    private IEnumerable<int> PeersNotYetInEpoch =>
        settings.PeerNumbers.Where(peer => !_expectedSequenceNumberByPeer.ContainsKey(peer));

    public void Start(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        StartEpochAfter(storedState?.View ?? 0, effects);
        ProcessRequests(now, effects);
    }

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        if (from.IsClient)
        {
            _pendingRequests.AddOrReject(from, now, effects);
        }
        else if (message is EpochMessage epochMessage)
        {
            OnEpochMessage((int)from.Number, epochMessage, effects);
        }

        ProcessRequests(now, effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects)
    {
        // Start a new epoch if a request or an acknowledgment may have been lost. A lost join message needs no new
        // epoch, because join messages are resent.
        if (_nextOutgoingSequenceNumber > 0)
        {
            StartEpochAfter(_epoch.Number, effects);
        }
    }

    public void Tick(Instant now, Effects<Message> effects)
    {
        NextTickAt = now + IdServerNodeSettings.TickInterval;
        _pendingRequests.FailExpired(
            now,
            "The multicast protocol can issue IDs only while all servers are reachable. Check that they "
                + "are all running.",
            effects
        );
        if (_multicast.HoldBackQueue.Count == 0)
        {
            _lastProgressAt = now;
        }

        if (now - _lastProgressAt >= settings.FailureTimeout)
        {
            StartEpochAfter(_epoch.Number, effects);
        }
        else
        {
            SendJoinToMissingPeers(effects);
            ReportMissingPeers(effects);
        }
    }

    public IReadOnlyList<string> DescribeState()
    {
        var queue = string.Join(' ', _multicast.HoldBackQueue.Select(message => message.Timestamp));
        return
        [
            $"epoch {_epoch.Number}",
            $"clock {_multicast.LamportClock}",
            $"queue [{queue}]",
            $"last ID {_lastDeliveredId}",
        ];
    }

    private static TotallyOrderedMulticast<long> CreateMulticast(IdServerNodeSettings settings) =>
        new(Enumerable.Range(1, settings.ServerCount), settings.ServerNumber);

    private void OnEpochMessage(int sender, EpochMessage message, Effects<Message> effects)
    {
        if (_epoch.IsAfter(message.Epoch))
        {
            // If the sender joined this epoch earlier but now reports an older epoch, it has lost its disk.
            if (_expectedSequenceNumberByPeer.ContainsKey(sender))
            {
                StartEpochAfter(_epoch.Number, effects);
            }

            return;
        }

        if (message.Epoch.IsAfter(_epoch))
        {
            if (message.Epoch.BaseId < HighestReservedId)
            {
                StartEpochAfter(message.Epoch.Number, effects);
                return;
            }

            JoinEpoch(message.Epoch, effects);
        }

        _expectedSequenceNumberByPeer.TryAdd(sender, 0);
        if (message is JoinEpochMessage { IsResponse: false })
        {
            effects.Send(Address.ForNode(sender), new JoinEpochMessage(_epoch, IsResponse: true));
        }
        else if (message is FifoMessage fifoMessage)
        {
            OnFifoMessage(sender, fifoMessage, effects);
        }
    }

    private void OnFifoMessage(int sender, FifoMessage message, Effects<Message> effects)
    {
        if (
            message.SequenceNumber != _expectedSequenceNumberByPeer[sender]
            || _multicast.HoldBackQueue.Count >= MaxHoldBackQueueLength
        )
        {
            StartEpochAfter(_epoch.Number, effects);
            return;
        }

        _expectedSequenceNumberByPeer[sender]++;
        switch (message)
        {
            case MulticastRequest request:
                var timestamp = new LamportTimestamp(request.LogicalTime, sender);
                var clock = _multicast
                    .ReceiveMessage(new MulticastMessage<long>(timestamp, request.RequestId))
                    .LamportClock;
                PersistState(effects);
                SendToPeers(
                    new MulticastRequestAck(_epoch, _nextOutgoingSequenceNumber++, clock, request.LogicalTime, sender),
                    effects
                );
                break;
            case MulticastRequestAck ack:
                var acknowledged = new LamportTimestamp(ack.RequestLogicalTime, ack.RequestingServerNumber);
                _multicast.ReceiveAck(new MulticastAck(sender, ack.SenderLogicalTime, acknowledged));
                break;
        }
    }

    private void ProcessRequests(Instant now, Effects<Message> effects)
    {
        do
        {
            DeliverRequests(now, effects);
        } while (TryMulticastRequest(now, effects));
    }

    private bool TryMulticastRequest(Instant now, Effects<Message> effects)
    {
        // Requests wait until all servers have joined the epoch. Multicasting a request reserves an ID, and that ID
        // would be skipped if the epoch had to be abandoned.
        if (_expectedSequenceNumberByPeer.Count < settings.PeerNumbers.Count)
        {
            return false;
        }

        if (!_hasPrintedReadyMessage)
        {
            _hasPrintedReadyMessage = true;
            effects.Print($"Server {OwnServerNumber} is READY");
        }

        if (
            _ownUndeliveredRequestCount == MaxInFlightRequests
            || _pendingRequests.All.FirstOrDefault(candidate => candidate.ForwardedOrMulticastAt is null)
                is not { } request
        )
        {
            return false;
        }

        _ownUndeliveredRequestCount++;
        request.ForwardedOrMulticastAt = now;
        var time = _multicast.StampAndEnqueueOwnMessage(request.Id).Timestamp.Time;
        PersistState(effects);
        SendToPeers(new MulticastRequest(_epoch, _nextOutgoingSequenceNumber++, time, request.Id), effects);
        return true;
    }

    private void DeliverRequests(Instant now, Effects<Message> effects)
    {
        while (_multicast.TryDeliver(out var message))
        {
            _lastProgressAt = now;
            effects.Print($"Server {OwnServerNumber} delivered request {message.Timestamp} of epoch {_epoch.Number}");
            effects.Print($"Updated id from {_lastDeliveredId} to {_lastDeliveredId + 1} on server {OwnServerNumber}");
            _lastDeliveredId++;
            if (message.Timestamp.Sender == OwnServerNumber)
            {
                _ownUndeliveredRequestCount--;
                _pendingRequests.Respond(message.Payload, new IdIssuedResponse(_lastDeliveredId), effects);
            }
        }
    }

    private void StartEpochAfter(long number, Effects<Message> effects) =>
        JoinEpoch(new MulticastEpoch(number + 1, HighestReservedId), effects);

    private void JoinEpoch(MulticastEpoch epoch, Effects<Message> effects)
    {
        _epoch = epoch;
        _multicast = CreateMulticast(settings);
        _expectedSequenceNumberByPeer.Clear();
        _nextOutgoingSequenceNumber = 0;
        _ownUndeliveredRequestCount = 0;
        _reportedMissingPeerCount = 0;
        foreach (var request in _pendingRequests.All)
        {
            request.ForwardedOrMulticastAt = null;
        }

        SkipIdsOfEarlierEpochs(effects);

        // A server that started without data writes nothing until it has an ID to store. It may have lost its disk, and
        // a record with ID 0 would later be mistaken for a valid copy of the cluster's state.
        if (storedState is not null || HighestReservedId > 0)
        {
            PersistState(effects);
        }

        SendJoinToMissingPeers(effects);
    }

    private void SendJoinToMissingPeers(Effects<Message> effects)
    {
        foreach (var peer in PeersNotYetInEpoch)
        {
            effects.Send(Address.ForNode(peer), new JoinEpochMessage(_epoch, IsResponse: false));
        }
    }

    /// <summary>
    /// Prints which servers have not joined the epoch while clients are waiting. Within an epoch, the line is repeated
    /// only when the number of missing servers changes.
    /// </summary>
    private void ReportMissingPeers(Effects<Message> effects)
    {
        var missing = PeersNotYetInEpoch.ToList();
        if (missing.Count == 0 || missing.Count == _reportedMissingPeerCount || !_pendingRequests.All.Any())
        {
            return;
        }

        _reportedMissingPeerCount = missing.Count;
        var servers = missing is [var missingServer]
            ? $"server {missingServer}"
            : $"servers {string.Join(", ", missing)}";
        effects.Print($"Server {OwnServerNumber} is waiting for {servers}, because multicast needs all servers");
    }

    /// <summary>
    /// Skips the IDs that were reserved in earlier epochs. Another server may already have issued them.
    /// </summary>
    private void SkipIdsOfEarlierEpochs(Effects<Message> effects)
    {
        if (_epoch.BaseId <= _lastDeliveredId)
        {
            return;
        }

        var first = _lastDeliveredId + 1;
        var ids = first == _epoch.BaseId ? $"ID {first}" : $"IDs {first} to {_epoch.BaseId}";
        effects.Print(
            $"Server {OwnServerNumber} skipped {ids} to avoid duplicates. A failure interrupted the multicast, and "
                + $"another server may already have issued {ids}"
        );
        _lastDeliveredId = _epoch.BaseId;
    }

    /// <summary>
    /// Stores the state in the record that both protocols use. The epoch takes the place of the view. Every reserved ID
    /// counts as issued, because another server may already have delivered its request.
    /// </summary>
    private void PersistState(Effects<Message> effects) =>
        effects.PersistSnapshot(
            new PersistedServerState(
                OrderingProtocol.Multicast,
                settings.ServerCount,
                View: _epoch.Number,
                LastIssuedId: HighestReservedId
            ).Encode()
        );

    private void SendToPeers(Message message, Effects<Message> effects)
    {
        foreach (var peer in settings.PeerNumbers)
        {
            effects.Send(Address.ForNode(peer), message);
        }
    }
}
