using Ordo.Primitives;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.Sequencer;

/// <summary>Runs the fixed sequencer with one to five servers, while clients request IDs in bursts.</summary>
/// <remarks>
/// Servers may lose their disks. The sequencer keeps its disk, because it also issues IDs while no server is live.
/// </remarks>
internal sealed class SequencerScenario
{
    public const int SequencerNodeNumber = 0;

    public const string UniqueIdsInvariant = "No ID is issued twice";
    public const string DeliveryOrderInvariant = "Servers deliver in order";
    public const string DurabilityInvariant = "No acknowledged delivery is lost";
    public const string DeliveryBeforeResponseInvariant = "Live servers deliver before the response";
    public const string ProgressInvariant = "Progress";

    private const int MaxBurstSize = 20;

    private static readonly TimeSpan FaultPhaseDuration = TimeSpan.FromSeconds(20);

    /// <summary>
    /// How long the scenario runs after the faults end. The sequencer needs this time to notice that an ID is still
    /// unacknowledged, and to resend it.
    /// </summary>
    private static readonly TimeSpan RecoveryPhaseDuration = 10 * ServerProgress.AcknowledgmentTimeout;

    private readonly SeededRandom _random;
    private readonly SimulatedCluster<SequencerMessage> _cluster;
    private readonly Func<int, INode<SequencerMessage>, INode<SequencerMessage>> _decorateNode;
    private readonly int[] _serverNumbers;

    /// <summary>The last ID that each server has acknowledged since it last lost its disk.</summary>
    private readonly Dictionary<int, long> _lastDeliveredIdByServer;

    private long _lastRespondedId;
    private Phase _phase = Phase.Faults;

    private SequencerScenario(
        ulong seed,
        Recording? recording,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    )
    {
        _random = new SeededRandom(seed);
        _decorateNode = decorate;
        recording?.NameProcess(SequencerNodeNumber, "Sequencer");
        _serverNumbers = [.. Enumerable.Range(1, 1 + _random.Next(5))];
        _lastDeliveredIdByServer = _serverNumbers.ToDictionary(server => server, _ => 0L);
        _cluster = new SimulatedCluster<SequencerMessage>(
            _random,
            [SequencerNodeNumber, .. _serverNumbers],
            CreateNode,
            _random.NextBool(0.5) ? NetworkChannelKind.Fifo : NetworkChannelKind.Unordered,
            recording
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

    public static void Run(ulong seed, Recording? recording) => Run(seed, recording, (_, node) => node);

    /// <param name="decorate">
    /// Receives a node's ID and the node, and returns the node to run. Tests return a wrapper that injects a bug.
    /// </param>
    public static void Run(
        ulong seed,
        Recording? recording,
        Func<int, INode<SequencerMessage>, INode<SequencerMessage>> decorate
    ) => new SequencerScenario(seed, recording, decorate).Run();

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

        _phase = Phase.Healthy;
        var responses = 0;
        for (var count = 0; count < MaxBurstSize; count++)
        {
            _cluster.SendRequest(SequencerNodeNumber, SequencerMessage.Request, _ => responses++);
        }

        _cluster.HealAndRunWithoutFaults(ServerProgress.AcknowledgmentTimeout / 2);
        CheckInvariant(responses == MaxBurstSize, ProgressInvariant, () =>
            $"Only {responses} of {MaxBurstSize} final requests were answered."
        );
        foreach (var (server, delivered) in _lastDeliveredIdByServer)
        {
            CheckInvariant(delivered >= _lastRespondedId, ProgressInvariant, () =>
                $"Server {server} has delivered {delivered} of {_lastRespondedId} IDs, long after the last fault."
            );
        }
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
            return _decorateNode(number, new SequencerNode(_serverNumbers, records));
        }

        var server = new DeliveryServerNode(records);
        CheckInvariant(server.LastDeliveredId >= _lastDeliveredIdByServer[number], DurabilityInvariant, () =>
            $"Server {number} acknowledged {_lastDeliveredIdByServer[number]}, but restarted at {server.LastDeliveredId}."
        );
        return new DeliveryOrderChecker(_decorateNode(number, server), server.LastDeliveredId);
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
                ObserveResponse(message.LastId);
            }
            else if (message.Kind == SequencerMessageKind.Acknowledgment)
            {
                ObserveAcknowledgment(number, message.LastId);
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
        _lastDeliveredIdByServer[server] = Math.Max(_lastDeliveredIdByServer[server], id);
    }

    /// <summary>Checks that a server acknowledges an ID only after it has received that ID and all lower IDs.</summary>
    private sealed class DeliveryOrderChecker(INode<SequencerMessage> server, long position) : INode<SequencerMessage>
    {
        private readonly HashSet<long> _receivedIds = [];
        private long _firstMissingId = position + 1;

        public Instant NextTickAt => server.NextTickAt;

        public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
        {
            for (var id = message.FirstId; id <= message.LastId; id++)
            {
                _receivedIds.Add(id);
            }

            while (_receivedIds.Contains(_firstMissingId))
            {
                _firstMissingId++;
            }

            server.Receive(from, message, now, effects);
            foreach (var (_, acknowledgment) in effects.OutgoingMessages)
            {
                CheckInvariant(acknowledgment.LastId < _firstMissingId, DeliveryOrderInvariant, () =>
                    $"A server acknowledged {acknowledgment.LastId} before it received {_firstMissingId}."
                );
            }
        }

        public IReadOnlyList<string> DescribeState() => server.DescribeState();

        public void Start(Instant now, Effects<SequencerMessage> effects) => server.Start(now, effects);

        public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects) =>
            server.OnDisconnected(peer, now, effects);

        public void Tick(Instant now, Effects<SequencerMessage> effects) => server.Tick(now, effects);
    }
}
