using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>
/// A simulated process with one address and one or more virtual nodes. It can be paused, terminated and restarted.
/// </summary>
internal sealed class SimulatedChordHost(ChordSimulationWorld world, int number, string address)
{
    private readonly List<SimulatedChordNode> _nodes = [];
    private readonly Queue<Envelope> _messagesReceivedWhilePaused = new();

    /// <summary>The position in the simulation's list of hosts.</summary>
    public int Index { get; } = number;

    public string Address { get; } = address;

    public IReadOnlyList<SimulatedChordNode> Nodes => _nodes;

    /// <summary>Whether the process exists. This is also true while it is paused.</summary>
    public bool IsRunning { get; private set; } = true;

    /// <summary>Whether the process is paused. Incoming messages are queued while time continues to pass.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>
    /// Whether a message to the terminated process causes a connection reset. If false, the message is dropped
    /// silently.
    /// </summary>
    public bool ResetsConnectionsWhenDown { get; private set; }

    /// <summary>
    /// The number of times that the host has restarted. The network uses it to drop messages that were sent before the
    /// latest restart.
    /// </summary>
    public int Incarnation { get; private set; }

    /// <summary>
    /// The side of the network partition that this host is on. Only hosts on the same side can communicate.
    /// </summary>
    public int PartitionSide { get; set; }

    /// <summary>The delay added to incoming and outgoing messages to simulate an overloaded process.</summary>
    public TimeSpan ExtraLatency { get; set; }

    /// <summary>Delivers a message, or queues it if the host is paused.</summary>
    public void Receive(in Envelope envelope)
    {
        if (IsPaused)
        {
            _messagesReceivedWhilePaused.Enqueue(envelope);
        }
        else
        {
            DispatchToNode(envelope);
        }
    }

    public void AddNode(SimulatedChordNode node) => _nodes.Add(node);

    /// <summary>Ends the process.</summary>
    /// <param name="resetsConnections">Whether peers see a connection reset.</param>
    public void Terminate(bool resetsConnections)
    {
        IsRunning = false;
        IsPaused = false;
        ResetsConnectionsWhenDown = resetsConnections;
        _messagesReceivedWhilePaused.Clear();
        _nodes.Clear();
    }

    /// <summary>
    /// Starts the process again, without any nodes. Messages that were sent to the previous process are dropped.
    /// </summary>
    public void Restart()
    {
        Incarnation++;
        IsRunning = true;
    }

    public void Pause() => IsPaused = true;

    /// <summary>
    /// Resumes the process. Queued messages are delivered before timers fire, as if read from socket buffers.
    /// </summary>
    public void Resume()
    {
        IsPaused = false;
        while (!IsPaused && _messagesReceivedWhilePaused.TryDequeue(out var envelope))
        {
            DispatchToNode(envelope);
        }

        foreach (var node in _nodes)
        {
            node.ScheduleNextTick();
        }
    }

    /// <summary>
    /// Passes a message to the virtual node with the destination ID, as the real host does. A request for ID zero goes
    /// to any node on this host that has joined the ring. A request for an unknown node gets a
    /// <see cref="NotOnRingResponse"/>.
    /// </summary>
    private void DispatchToNode(in Envelope envelope)
    {
        var isForAnyNode = envelope.To.Id == RingId.Zero && envelope.Message is RingRequest;
        foreach (var node in _nodes)
        {
            if (node.Self.Id == envelope.To.Id || (isForAnyNode && node.ChordNode.State == NodeState.Member))
            {
                node.Receive(envelope);
                return;
            }
        }

        if (envelope.Message is RingRequest request)
        {
            world.Network.Send(
                this,
                new Envelope(envelope.To, envelope.From, new NotOnRingResponse(request.RequestId))
            );
        }
    }
}
