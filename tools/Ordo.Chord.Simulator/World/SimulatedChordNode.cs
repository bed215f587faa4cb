using Ordo.Chord.Core;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>
/// One node in the world: the machine of the product, driven by simulated time and the simulated network.
/// </summary>
internal sealed class SimulatedChordNode
{
    /// <summary>A machine that wants this many ticks at one instant would never let time pass.</summary>
    private const int MaxTicksPerInstant = 64;

    private readonly ChordSimulationWorld _world;
    private readonly Action _timerCallback;
    private readonly Dictionary<ulong, Action<OperationOutcome>> _callbacksByRequestId = [];
    private readonly int _hostIncarnationAtCreation;
    private Instant _timerDueAt = Instant.DistantFuture;
    private Instant _lastTickAt = Instant.DistantPast;
    private int _ticksAtSameInstant;

    public SimulatedChordNode(ChordSimulationWorld world, SimulatedChordHost host, ChordNode machine)
    {
        (_world, Host, ChordNode) = (world, host, machine);
        _hostIncarnationAtCreation = host.Incarnation;
        _timerCallback = OnTimer;
    }

    /// <summary>The process it is in.</summary>
    public SimulatedChordHost Host { get; }

    /// <summary>The machine itself.</summary>
    public ChordNode ChordNode { get; }

    /// <summary>Who it is.</summary>
    public NodeRef Self => ChordNode.Self;

    /// <summary>Whether its process runs in the life in which this node began.</summary>
    public bool IsAlive => Host.IsRunning && Host.Incarnation == _hostIncarnationAtCreation;

    /// <summary>Whether it is on the ring.</summary>
    public bool IsOnRing => IsAlive && ChordNode.State is NodeState.Member or NodeState.Leaving;

    /// <summary>Begins a ring of one.</summary>
    public void CreateRing()
    {
        ChordNode.CreateRing(_world.Now);
        DrainOutbox();
    }

    /// <summary>Joins the ring that another node is on.</summary>
    public void Join(NodeRef seedNode)
    {
        _world.Trace.WriteLine($"{Self.Address} joins through {seedNode.Address}");
        ChordNode.Join(_world.Now, seedNode);
        DrainOutbox();
    }

    /// <summary>Leaves in order.</summary>
    public void Leave()
    {
        _world.Trace.WriteLine($"{Self.Address} leaves");
        ChordNode.Leave(_world.Now);
        DrainOutbox();
    }

    /// <summary>Begins a client's operation.</summary>
    /// <param name="kind">What is wanted.</param>
    /// <param name="key">The key.</param>
    /// <param name="text">The text to be saved.</param>
    /// <param name="onCompleted">Called with the outcome; never, if the node ends before.</param>
    public void SubmitOperation(OperationKind kind, string key, string? text, Action<OperationOutcome> onCompleted)
    {
        var requestId = ChordNode.SubmitOperation(_world.Now, kind, key, text);
        _callbacksByRequestId.Add(requestId, onCompleted);
        DrainOutbox();
    }

    /// <summary>Looks a place up step by step.</summary>
    public void FindSuccessor(RingId keyId, Action<LookupResult> onCompleted)
    {
        ChordNode.FindSuccessor(_world.Now, keyId, onCompleted);
        DrainOutbox();
    }

    /// <summary>Takes a message.</summary>
    public void Receive(in Envelope envelope)
    {
        _world.Trace.WriteLine(
            $"{envelope.From.Address} → {envelope.To.Address}: {MessageFormatter.Format(envelope.Message)}"
        );
        ChordNode.Receive(_world.Now, envelope.From, envelope.Message);
        DrainOutbox();
    }

    /// <summary>The connection to an address broke.</summary>
    public void OnConnectionLost(string address)
    {
        ChordNode.OnConnectionLost(_world.Now, address);
        DrainOutbox();
    }

    /// <summary>Lets the machine do whatever needs to be driven from outside, and takes what follows.</summary>
    public void InvokeAndDrainOutbox(Action<ChordNode, Instant> action)
    {
        action(ChordNode, _world.Now);
        DrainOutbox();
    }

    /// <summary>Sees to it that the machine is called when it wants to be.</summary>
    public void ScheduleNextTick()
    {
        var next = Instant.Max(ChordNode.NextTickAt, _world.Now);
        if (ChordNode.NextTickAt != Instant.DistantFuture && (next < _timerDueAt || _timerDueAt < _world.Now))
        {
            _timerDueAt = next;
            _world.Events.ScheduleAt(next, _timerCallback);
        }
    }

    private void OnTimer()
    {
        // An earlier wake-up has replaced this one, or the process does not get on.
        if (_timerDueAt != _world.Now || !IsAlive || Host.IsPaused)
        {
            return;
        }

        _ticksAtSameInstant = _lastTickAt == _world.Now ? _ticksAtSameInstant + 1 : 0;
        _lastTickAt = _world.Now;
        if (_ticksAtSameInstant > MaxTicksPerInstant)
        {
            throw new InvariantViolationException(
                "NoTimerLivelock",
                $"{Self.Address} wants to be called for ever at {_world.Now}"
            );
        }

        _timerDueAt = Instant.DistantFuture;
        ChordNode.Tick(_world.Now);
        DrainOutbox();
    }

    private void DrainOutbox()
    {
        var outbox = ChordNode.Outbox;
        foreach (var envelope in outbox.Messages)
        {
            _world.Network.Send(Host, envelope);
        }

        if (outbox.Outcomes.Count == 0)
        {
            outbox.Clear();
            ScheduleNextTick();
            return;
        }

        OperationOutcome[] outcomes = [.. outbox.Outcomes];
        outbox.Clear();
        ScheduleNextTick();
        foreach (var outcome in outcomes)
        {
            if (_callbacksByRequestId.Remove(outcome.RequestId, out var onCompleted))
            {
                onCompleted(outcome);
            }
        }
    }
}
