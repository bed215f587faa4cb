namespace Ordo.Chord.Simulator;

/// <summary>
/// The registry of specs/s08 as its nodes see it: each gets the table when it changes and every second, and who has
/// ended is dropped after a while.
/// </summary>
internal sealed class SimRegistry(World world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly HashSet<string> Classic = [];

    private readonly List<SimNode> _table = [];

    /// <summary>A node to which nobody in the table has answered yet; null when there is none.</summary>
    public SimNode? Deaf { get; set; }

    /// <summary>
    /// Gives a node its place. What others say to it waits until it has the table, as the ports of the product do it.
    /// </summary>
    public void Register(SimNode node, bool hearsOthers = true)
    {
        Deaf = hearsOthers ? Deaf : node;
        _table.Add(node);
        world.Trace.Line($"{node.Self.Address} is registered");
        node.Host.Pause();
        TellAll();
        Poll(node);
    }

    /// <summary>Takes a place back.</summary>
    public void Deregister(SimNode node)
    {
        if (_table.Remove(node))
        {
            world.Trace.Line($"{node.Self.Address} is in the registry no more");
            TellAll();
        }
    }

    private void Poll(SimNode node) => world.Events.After(Interval, () =>
        {
            if (!node.Exists)
            {
                world.Events.After(Patience, () => Deregister(node));
            }
            else if (_table.Contains(node))
            {
                Tell(node);
                Poll(node);
            }
        });

    private void TellAll()
    {
        foreach (var node in _table)
        {
            Tell(node);
        }
    }

    private void Tell(SimNode node) => world.Events.After(world.Network.Latency() + node.Host.Lag, () =>
        {
            if (node.Exists && _table.Contains(node))
            {
                var others = _table.ConvertAll(each => each.Self);
                others.Remove(node.Self);
                others.Sort(static (left, right) => left.Id.CompareTo(right.Id));
                var before = others.FindLast(other => other.Id < node.Self.Id)
                    ?? (others.Count > 0 ? others[^1] : null);
                var isFirst = node.Machine.Standing == Ordo.Chord.Core.Maintenance.Standing.Outside;
                node.Do(
                    (machine, now) =>
                        machine.Install(
                            now,
                            node == Deaf ? null : before,
                            node == Deaf ? [] : others,
                            Classic,
                            node == Deaf ? others : []
                        )
                );
                if (isFirst)
                {
                    node.Host.Resume();
                }
            }
        });
}
