using Ordo.Classics.Core;
using Ordo.Classics.Core.Sequencer;
using Ordo.Primitives;

namespace Ordo.Classics.Simulator;

/// <summary>Runs the fixed sequencer with one to five servers, while clients request IDs in bursts.</summary>
/// <remarks>
/// Servers may lose their disks. In half of the runs, the last server imitates the original course project's server,
/// which stores nothing. The sequencer keeps its disk, because its counter exists nowhere else.
/// </remarks>
internal sealed class SequencerScenario
{
    public const int SequencerNodeNumber = 0;

    public const string UniqueIdsInvariant = "No ID is issued twice";
    public const string DeliveryOrderInvariant = "Servers deliver in order";
    public const string DurabilityInvariant = "No acknowledged delivery is lost";
    public const string DeliveryBeforeResponseInvariant = "Live servers deliver before the response";
    public const string ProgressInvariant = "Progress";

    private const int MaxBurstSize = 2 * ServerDeliveryProgress.MaxInFlightIds;

    private static readonly TimeSpan FaultPhaseDuration = TimeSpan.FromSeconds(20);

    /// <summary>
    /// How long the scenario runs after the faults end. The sequencer needs this time to notice that an ID is still
    /// unacknowledged, and to resend it.
    /// </summary>
    private static readonly TimeSpan RecoveryPhaseDuration = 3 * ServerDeliveryProgress.ResendTimeout;

    private readonly SeededRandom _random;
    private readonly SimulatedCluster<SequencerMessage> _cluster;
    private readonly Func<int, INode<SequencerMessage>, INode<SequencerMessage>> _decorateNode;
    private readonly int[] _serverNumbers;
    private readonly int? _legacyServerNumber;

    /// <summary>The last ID that each server has acknowledged since it last lost its disk.</summary>
    private readonly Dictionary<int, long> _lastDeliveredIdByServer;

    private long _lastRespondedId;
    private Phase _phase = Phase.Faults;

    private SequencerScenario(
        ulong seed,
        TextWriter? trace,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    )
    {
        _random = new SeededRandom(seed);
        _decorateNode = decorate;
        _serverNumbers = [.. Enumerable.Range(1, 1 + _random.Next(5))];
        _legacyServerNumber = _random.NextBool(0.5) ? _serverNumbers[^1] : null;
        _lastDeliveredIdByServer = _serverNumbers.ToDictionary(server => server, _ => 0L);
        _cluster = new SimulatedCluster<SequencerMessage>(
            _random,
            [SequencerNodeNumber, .. _serverNumbers],
            CreateNode,
            NetworkChannelKind.Unordered,
            trace
        )
        {
            OnStep = ObserveStep,
            CanLoseDisk = TryApproveDiskLoss,
        };
    }

    private enum Phase
    {
        Faults,
        Recovery,
        Healthy,
    }

    public static void Run(ulong seed, TextWriter? trace) => Run(seed, trace, (_, node) => node);

    /// <param name="decorate">
    /// Receives a node's ID and the node, and returns the node to run. Tests return a wrapper that injects a bug.
    /// </param>
    public static void Run(
        ulong seed,
        TextWriter? trace,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    ) => new SequencerScenario(seed, trace, decorate).Run();

    private static void CheckInvariant(bool condition, string invariant, Func<string> details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details());
        }
    }

    private void Run()
    {
        SendRequestBurstAndReschedule();
        _cluster.StartNodesAndRunWithFaults(FaultPhaseDuration);

        // Clients keep requesting IDs during recovery. The sequencer notices that a server has lost its disk only when
        // it sends that server an ID.
        _phase = Phase.Recovery;
        _cluster.HealAndRunWithoutFaults(RecoveryPhaseDuration);
        foreach (var (server, delivered) in _lastDeliveredIdByServer)
        {
            CheckInvariant(delivered >= _lastRespondedId, ProgressInvariant, () =>
                $"Server {server} has delivered {delivered} of {_lastRespondedId} IDs, long after the last fault."
            );
        }

        _phase = Phase.Healthy;
        var responses = 0;
        for (var count = 0; count < MaxBurstSize; count++)
        {
            _cluster.SendRequest(SequencerNodeNumber, SequencerMessage.Request, _ => responses++);
        }

        _cluster.HealAndRunWithoutFaults(SequencerNode.AcknowledgmentTimeout / 2);
        CheckInvariant(responses == MaxBurstSize, ProgressInvariant, () =>
            $"Only {responses} of {MaxBurstSize} final requests were answered."
        );
    }

    private void SendRequestBurstAndReschedule()
    {
        if (_phase == Phase.Healthy)
        {
            return;
        }

        var burst = _phase == Phase.Faults && _random.NextBool(0.1) ? 1 + _random.Next(MaxBurstSize) : 1;
        for (var count = 0; count < burst; count++)
        {
            _cluster.SendRequest(SequencerNodeNumber, SequencerMessage.Request, _ => { });
        }

        var maxDelay = TimeSpan.FromSeconds(_phase == Phase.Faults ? 0.6 : 2);
        _cluster.ScheduleAfter(_random.NextInRange(TimeSpan.Zero, maxDelay), SendRequestBurstAndReschedule);
    }

    private INode<SequencerMessage> CreateNode(int number, IReadOnlyList<byte[]> records)
    {
        if (number == SequencerNodeNumber)
        {
            var window = _random.NextBool(0.2) ? 2 : ServerDeliveryProgress.MaxInFlightIds;
            return _decorateNode(number, new SequencerNode(_serverNumbers, records, window));
        }

        if (number == _legacyServerNumber)
        {
            _lastDeliveredIdByServer[number] = 0;
            return new FakeLegacyServer();
        }

        var server = new DeliveryServerNode(records);
        CheckInvariant(server.LastDeliveredId >= _lastDeliveredIdByServer[number], DurabilityInvariant, () =>
            $"Server {number} acknowledged {_lastDeliveredIdByServer[number]}, but restarted at {server.LastDeliveredId}."
        );
        return _decorateNode(number, server);
    }

    private bool TryApproveDiskLoss(int number)
    {
        if (number == SequencerNodeNumber)
        {
            return false;
        }

        _lastDeliveredIdByServer[number] = 0;
        return true;
    }

    private void ObserveStep(int number, Effects<SequencerMessage> effects)
    {
        foreach (var (_, message) in effects.OutgoingMessages)
        {
            if (message.Kind == SequencerMessageKind.Response)
            {
                ObserveResponse(message.Id);
            }
            else if (message.Kind == SequencerMessageKind.Acknowledgment)
            {
                ObserveAcknowledgment(number, message.Id);
            }
        }
    }

    private void ObserveResponse(long id)
    {
        CheckInvariant(id > _lastRespondedId, UniqueIdsInvariant, () =>
            $"ID {id} was returned after ID {_lastRespondedId}."
        );
        _lastRespondedId = id;
        if (_phase == Phase.Healthy)
        {
            CheckInvariant(_lastDeliveredIdByServer.Values.Min() >= id, DeliveryBeforeResponseInvariant, () =>
                $"ID {id} was returned when the servers had delivered {string.Join(", ", _lastDeliveredIdByServer.Values)}."
            );
        }
    }

    private void ObserveAcknowledgment(int server, long id)
    {
        // A server must not skip an ID. The imitation of the course project's server is exempt, because it acknowledges
        // several IDs in one message.
        CheckInvariant(
            id <= _lastDeliveredIdByServer[server] + 1 || server == _legacyServerNumber,
            DeliveryOrderInvariant,
            () => $"Server {server} delivered {id} after {_lastDeliveredIdByServer[server]}."
        );
        _lastDeliveredIdByServer[server] = Math.Max(_lastDeliveredIdByServer[server], id);
    }

    /// <summary>
    /// Imitates a server of the original course project. If ID 5 arrives before ID 4, the server closes the connection
    /// without responding. It acknowledges ID 5 after ID 4 has arrived. Unlike the original server, it tolerates
    /// duplicates.
    /// </summary>
    private sealed class FakeLegacyServer : INode<SequencerMessage>
    {
        private readonly HashSet<long> _receivedIds = [];
        private long _lastDeliveredId;

        public Instant NextTickAt => Instant.DistantFuture;

        public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
        {
            _receivedIds.Add(message.Id);
            if (message.Id <= _lastDeliveredId)
            {
                effects.Send(from, SequencerMessage.Acknowledgment(message.Id));
            }
            else if (message.Id > _lastDeliveredId + 1)
            {
                effects.Send(from, SequencerMessage.ClosedWithoutAck(message.Id));
            }
            else
            {
                while (_receivedIds.Contains(_lastDeliveredId + 1))
                {
                    _lastDeliveredId++;
                }

                effects.Send(from, SequencerMessage.Acknowledgment(_lastDeliveredId));
            }
        }

        public void Start(Instant now, Effects<SequencerMessage> effects) { }

        public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects) { }

        public void Tick(Instant now, Effects<SequencerMessage> effects) { }
    }
}
