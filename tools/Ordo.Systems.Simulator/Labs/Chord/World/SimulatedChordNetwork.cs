using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>
/// Simulates latency, per-link ordering, loss and partitions. A message to a terminated host either causes a connection
/// reset or is dropped silently.
/// </summary>
internal sealed class SimulatedChordNetwork(ChordSimulationWorld world, NetworkProfile profile, SeededRandom random)
{
    /// <summary>
    /// The factor that combines two host indexes into one dictionary key. It exceeds any host count, so each pair of
    /// hosts gets a unique key.
    /// </summary>
    private const long LinkKeyMultiplier = 1_000_003;

    private static readonly TimeSpan LoopbackLatency = TimeSpan.FromMicroseconds(20);

    private readonly Dictionary<long, long> _lastArrivalTimeByLink = [];
    private readonly Stack<InFlightMessage> _messagePool = new();

    /// <summary>The network conditions, which may change during a run.</summary>
    public NetworkProfile Profile { get; set; } = profile;

    /// <summary>How many messages were sent.</summary>
    public long SentCount { get; private set; }

    /// <summary>The number of messages dropped at random or by a partition.</summary>
    public long LostCount { get; private set; }

    public long LatencySpikeCount { get; private set; }

    /// <summary>An optional observer of every sent message.</summary>
    public Action<Envelope>? OnMessageSent { get; set; }

    /// <summary>Returns true unless a network partition separates the two hosts.</summary>
    public static bool CanCommunicate(SimulatedChordHost from, SimulatedChordHost to) =>
        from == to || from.PartitionSide == to.PartitionSide;

    /// <summary>Schedules the delivery of a message, unless the network drops it.</summary>
    public void Send(SimulatedChordHost from, in Envelope envelope)
    {
        SentCount++;
        OnMessageSent?.Invoke(envelope);
        if (!world.TryFindHost(envelope.To.Address, out var to))
        {
            world.ScheduleConnectionLostEvent(from, envelope.To.Address);
            return;
        }

        if (
            from != to
            && (!CanCommunicate(from, to) || (Profile.LossChance > 0 && random.NextBool(Profile.LossChance)))
        )
        {
            LostCount++;
            world.Trace.WriteLine(
                $"lost {envelope.From.Address} → {envelope.To.Address}: {MessageFormatter.Format(envelope.Message)}"
            );
            return;
        }

        var message = _messagePool.TryPop(out var pooled) ? pooled : new InFlightMessage(this);
        message.Initialize(from, to, envelope);
        world.Events.ScheduleAt(ComputeArrivalTime(from, to), message.ArrivalCallback);
    }

    /// <summary>Returns a random latency according to the current profile.</summary>
    public TimeSpan PickLatency()
    {
        if (Profile.LatencySpikeChance > 0 && random.NextBool(Profile.LatencySpikeChance))
        {
            LatencySpikeCount++;
            return random.NextInRange(Profile.MaxLatency, Profile.MaxSpikeLatency);
        }

        return random.NextInRange(Profile.MinLatency, Profile.MaxLatency);
    }

    private Instant ComputeArrivalTime(SimulatedChordHost from, SimulatedChordHost to)
    {
        if (from == to)
        {
            return world.Events.Now + LoopbackLatency;
        }

        var arrivesAt = world.Events.Now + PickLatency() + from.ExtraLatency + to.ExtraLatency;
        if (Profile.PreservesOrder)
        {
            ref var last = ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
                _lastArrivalTimeByLink,
                (from.Index * LinkKeyMultiplier) + to.Index,
                out _
            );
            arrivesAt = new Instant(last = Math.Max(last, arrivesAt.Microseconds));
        }

        return arrivesAt;
    }

    private void HandleArrival(InFlightMessage message)
    {
        var (from, to, incarnation, envelope) = (
            message.SourceHost,
            message.TargetHost,
            message.TargetIncarnation,
            message.Envelope
        );
        message.Clear();
        _messagePool.Push(message);
        if (!to.IsRunning || to.Incarnation != incarnation)
        {
            if (to.ResetsConnectionsWhenDown)
            {
                world.ScheduleConnectionLostEvent(from, to.Address);
            }
        }
        else
        {
            to.Receive(envelope);
        }
    }

    /// <summary>A message in transit. Instances are pooled because a run sends millions of messages.</summary>
    private sealed class InFlightMessage
    {
        private readonly SimulatedChordNetwork _network;
        private SimulatedChordHost? _sourceHost;
        private SimulatedChordHost? _targetHost;

        public InFlightMessage(SimulatedChordNetwork network)
        {
            _network = network;
            ArrivalCallback = OnArrival;
        }

        public Action ArrivalCallback { get; }

        public SimulatedChordHost SourceHost => _sourceHost!;

        public SimulatedChordHost TargetHost => _targetHost!;

        public int TargetIncarnation { get; private set; }

        public Envelope Envelope { get; private set; }

        public void Initialize(SimulatedChordHost from, SimulatedChordHost to, in Envelope envelope)
        {
            (_sourceHost, _targetHost, TargetIncarnation, Envelope) = (from, to, to.Incarnation, envelope);
        }

        public void Clear()
        {
            (_sourceHost, _targetHost, Envelope) = (null, null, default);
        }

        private void OnArrival() => _network.HandleArrival(this);
    }
}
