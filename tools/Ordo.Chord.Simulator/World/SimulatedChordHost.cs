using Ordo.Chord.Core;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;

namespace Ordo.Chord.Simulator;

/// <summary>
/// One process: an address with one node or several (virtual nodes). It runs, stands still, or has ended, and may begin
/// a new life.
/// </summary>
internal sealed class SimulatedChordHost(ChordSimulationWorld world, int number, string address)
{
    private readonly List<SimulatedChordNode> _nodes = [];
    private readonly Queue<Envelope> _messagesReceivedWhilePaused = new();

    /// <summary>Its number in the world, from 0.</summary>
    public int Index { get; } = number;

    /// <summary>Where it is reached.</summary>
    public string Address { get; } = address;

    /// <summary>Its nodes.</summary>
    public IReadOnlyList<SimulatedChordNode> Nodes => _nodes;

    /// <summary>Whether the process exists; it may stand still.</summary>
    public bool IsRunning { get; private set; } = true;

    /// <summary>Whether it exists and does not get on: messages wait, time-outs pass.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>
    /// Whether a message to the ended process comes back as a broken connection; else it is lost without a sign.
    /// </summary>
    public bool ResetsConnectionsWhenDown { get; private set; }

    /// <summary>Which life it lives: what was sent to an earlier one does not arrive.</summary>
    public int Incarnation { get; private set; }

    /// <summary>The side of a partition that it is on.</summary>
    public int PartitionSide { get; set; }

    /// <summary>By how much everything that comes and goes is late, because the process hardly gets on.</summary>
    public TimeSpan ExtraLatency { get; set; }

    /// <summary>Takes a message.</summary>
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

    /// <summary>Gives the process one more node.</summary>
    public void AddNode(SimulatedChordNode node) => _nodes.Add(node);

    /// <summary>Ends the process.</summary>
    /// <param name="resetsConnections">Whether others notice at once, by their connections.</param>
    public void Terminate(bool resetsConnections)
    {
        IsRunning = false;
        IsPaused = false;
        ResetsConnectionsWhenDown = resetsConnections;
        _messagesReceivedWhilePaused.Clear();
        _nodes.Clear();
    }

    /// <summary>Begins a new life without nodes.</summary>
    public void Restart()
    {
        Incarnation++;
        IsRunning = true;
    }

    /// <summary>Lets the process stand still.</summary>
    public void Pause() => IsPaused = true;

    /// <summary>Lets it go on: what came meanwhile comes first, as its sockets hold it.</summary>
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
    /// As the product does: to the node of that id; whoever knows only the address means any that is on the ring. A
    /// node that is not here is on no ring.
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
