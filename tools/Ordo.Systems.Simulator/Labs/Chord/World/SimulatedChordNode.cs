using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>Drives a production node state machine with simulated time and the simulated network.</summary>
internal sealed class SimulatedChordNode
{
    /// <summary>
    /// How often a node's timer may fire at one simulated instant. A node that exceeds this limit is in an endless
    /// loop, which would keep simulated time from advancing.
    /// </summary>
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

    public SimulatedChordHost Host { get; }

    public ChordNode ChordNode { get; }

    public NodeRef Self => ChordNode.Self;

    /// <summary>Whether the host is running and has not restarted since this node was created.</summary>
    public bool IsAlive => Host.IsRunning && Host.Incarnation == _hostIncarnationAtCreation;

    public bool IsOnRing => IsAlive && ChordNode.State is NodeState.Member or NodeState.Leaving;

    /// <summary>Creates a ring that contains only this node.</summary>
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

    /// <summary>Starts a graceful leave.</summary>
    public void Leave()
    {
        _world.Trace.WriteLine($"{Self.Address} leaves");
        ChordNode.Leave(_world.Now);
        DrainOutbox();
    }

    /// <summary>Begins a client's operation.</summary>
    /// <param name="kind">The kind of operation.</param>
    /// <param name="key">The key.</param>
    /// <param name="text">The text to be saved.</param>
    /// <param name="onCompleted">Receives the outcome. It is not called if the node terminates first.</param>
    public void SubmitOperation(OperationKind kind, string key, string? text, Action<OperationOutcome> onCompleted)
    {
        var requestId = ChordNode.SubmitOperation(_world.Now, kind, key, text);
        _callbacksByRequestId.Add(requestId, onCompleted);
        DrainOutbox();
    }

    /// <summary>Starts an iterative lookup of an ID.</summary>
    public void FindSuccessor(RingId keyId, Action<LookupResult> onCompleted)
    {
        ChordNode.FindSuccessor(_world.Now, keyId, onCompleted);
        DrainOutbox();
    }

    public void Receive(in Envelope envelope)
    {
        _world.Trace.WriteLine(
            $"{envelope.From.Address} → {envelope.To.Address}: {MessageFormatter.Format(envelope.Message)}"
        );
        ChordNode.Receive(_world.Now, envelope.From, envelope.Message);
        DrainOutbox();
    }

    public void OnConnectionLost(string address)
    {
        ChordNode.OnConnectionLost(_world.Now, address);
        DrainOutbox();
    }

    /// <summary>Runs an action on the state machine, and then dispatches the resulting messages and outcomes.</summary>
    public void InvokeAndDrainOutbox(Action<ChordNode, Instant> action)
    {
        action(ChordNode, _world.Now);
        DrainOutbox();
    }

    /// <summary>Sets the timer for the state machine's next deadline.</summary>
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
        // Skip the tick if this timer was superseded, or if the host is terminated or paused.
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
                $"{Self.Address} keeps requesting ticks at {_world.Now}"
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
