namespace Ordo.Chord.Simulator;

/// <summary>
/// The registry of specs/s08 as its nodes see it: each gets the table when it changes and every second, and who has
/// ended is dropped after a while.
/// </summary>
internal sealed class SimulatedRegistry(ChordSimulationWorld world)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeregistrationDelay = TimeSpan.FromSeconds(3);
    private static readonly HashSet<string> NoLegacyAddresses = [];

    private readonly List<SimulatedChordNode> _registeredNodes = [];

    /// <summary>A node to which nobody in the table has answered yet; null when there is none.</summary>
    public SimulatedChordNode? NodeWithUnreachablePeers { get; set; }

    /// <summary>
    /// Gives a node its place. What others say to it waits until it has the table, as the ports of the product do it.
    /// </summary>
    public void Register(SimulatedChordNode node, bool canReachPeers = true)
    {
        NodeWithUnreachablePeers = canReachPeers ? NodeWithUnreachablePeers : node;
        _registeredNodes.Add(node);
        world.Trace.WriteLine($"{node.Self.Address} is registered");
        node.Host.Pause();
        BroadcastRegistryTable();
        ScheduleRegistryTablePoll(node);
    }

    /// <summary>Takes a place back.</summary>
    public void Deregister(SimulatedChordNode node)
    {
        if (_registeredNodes.Remove(node))
        {
            world.Trace.WriteLine($"{node.Self.Address} is in the registry no more");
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
                var isFirst = node.ChordNode.State == Ordo.Chord.Core.Maintenance.NodeState.NotJoined;
                node.InvokeAndDrainOutbox(
                    (machine, now) =>
                        machine.ApplyRegistryTable(
                            now,
                            node == NodeWithUnreachablePeers ? null : predecessor,
                            node == NodeWithUnreachablePeers ? [] : others,
                            NoLegacyAddresses,
                            node == NodeWithUnreachablePeers ? others : []
                        )
                );
                if (isFirst)
                {
                    node.Host.Resume();
                }
            }
        });
}
