namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>
/// Simulates the registry, which keeps a table of the ring's nodes. Each node receives that table whenever it changes,
/// and also once per second. A terminated node is removed from the table after a delay.
/// </summary>
internal sealed class SimulatedRegistry(ChordSimulationWorld world)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeregistrationDelay = TimeSpan.FromSeconds(3);

    private readonly List<SimulatedChordNode> _registeredNodes = [];

    /// <summary>
    /// Registers a node. As in production, the node handles no messages until it has received the registry's table of
    /// nodes.
    /// </summary>
    public void Register(SimulatedChordNode node)
    {
        _registeredNodes.Add(node);
        world.Trace.WriteLine($"{node.Self.Address} is registered");
        node.Host.Pause();
        BroadcastRegistryTable();
        ScheduleRegistryTablePoll(node);
    }

    public void Deregister(SimulatedChordNode node)
    {
        if (_registeredNodes.Remove(node))
        {
            world.Trace.WriteLine($"{node.Self.Address} is deregistered");
            BroadcastRegistryTable();
        }
    }

    private void ScheduleRegistryTablePoll(SimulatedChordNode node) => world.Events.ScheduleAfter(PollInterval, () =>
        {
            if (!node.IsAlive)
            {
                world.Events.ScheduleAfter(DeregistrationDelay, () => Deregister(node));
            }
            else if (_registeredNodes.Contains(node))
            {
                SendRegistryTable(node);
                ScheduleRegistryTablePoll(node);
            }
        });

    private void BroadcastRegistryTable()
    {
        foreach (var node in _registeredNodes)
        {
            SendRegistryTable(node);
        }
    }

    private void SendRegistryTable(SimulatedChordNode node) =>
        world.Events.ScheduleAfter(world.Network.PickLatency() + node.Host.ExtraLatency, () =>
        {
            if (node.IsAlive && _registeredNodes.Contains(node))
            {
                var others = _registeredNodes.ConvertAll(registered => registered.Self);
                others.Remove(node.Self);
                others.Sort(static (left, right) => left.Id.CompareTo(right.Id));
                var predecessor = others.FindLast(other => other.Id < node.Self.Id)
                    ?? (others.Count > 0 ? others[^1] : null);
                var isFirst = node.ChordNode.State == Ordo.Systems.Labs.Chord.Core.Maintenance.NodeState.NotJoined;
                node.InvokeAndDrainOutbox((machine, now) => machine.ApplyRegistryTable(now, predecessor, others));
                if (isFirst)
                {
                    node.Host.Resume();
                }
            }
        });
}
