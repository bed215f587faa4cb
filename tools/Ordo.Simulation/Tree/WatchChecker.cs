using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A watch as the client remembers it.</summary>
/// <param name="AwaitsCreation">Whether this is a one-time data watch on a node that did not exist.</param>
internal sealed record ClientWatch(string Path, WatchKinds Kind, bool AwaitsCreation = false)
{
    public bool IsOneTime => Kind is WatchKinds.Data or WatchKinds.Children;
}

/// <summary>
/// Checks the watch events of one ZooKeeper session. The client must receive exactly those events of the model that
/// match its watches, in order, and before any reply that shows the change.
/// </summary>
/// <param name="modelEvents">All events of the model. The list grows during the run.</param>
internal sealed class WatchChecker(
    IReadOnlyList<ModelEvent> modelEvents,
    AclIdentity identity,
    SimulationCounters counters
)
{
    private readonly List<ClientWatch> _watches = [];

    /// <summary>The index of the first model event that the client could still receive.</summary>
    private int _nextEventIndex;

    /// <summary>The persistent watches, and the one-time watches that have not fired.</summary>
    public IReadOnlyList<ClientWatch> Watches => _watches;

    /// <summary>Records a watch that was set at the position of the latest reply.</summary>
    public void OnWatchAdded(ClientWatch watch)
    {
        if (!_watches.Contains(watch))
        {
            _watches.Add(watch);
        }
    }

    public void OnWatchRemoved(ClientWatch watch) => _watches.Remove(watch);

    public void OnEvent(WatchEvent received)
    {
        var expected = TakeEventsUpTo(received.Position).FirstOrDefault(IsWatched)
            ?? throw CreateViolation($"a client received {received} without a cause");
        if (received != expected.ToWatchEvent())
        {
            throw CreateViolation($"a client received {received} instead of {expected.ToWatchEvent()}");
        }

        _watches.RemoveAll(watch => watch.IsOneTime && Matches(watch, expected));
        counters.WatchEventsReceived++;
    }

    public void OnReply(ulong position)
    {
        if (TakeEventsUpTo(position).FirstOrDefault(IsWatched) is { } missed)
        {
            throw CreateViolation($"a client received a reply at position {position} before {missed.ToWatchEvent()}");
        }
    }

    /// <summary>Checks the events that a new connection sends when it sets the <see cref="Watches"/> again.</summary>
    /// <remarks>
    /// Each one-time watch must fire if it has missed a change. ZooKeeper makes two exceptions. A node that was created
    /// and deleted again goes unnoticed, and persistent watches do not report what they have missed.
    /// </remarks>
    public void OnResumed(IReadOnlyList<WatchEvent> received, ulong position)
    {
        var missed = TakeEventsUpTo(position).ToList();
        var expected = new List<WatchEvent>();
        foreach (var watch in _watches.FindAll(watch => watch.IsOneTime))
        {
            var isDeleted = missed.FindLast(item => item.Node.Path == watch.Path)?.Kind == WatchEventKind.Deleted;
            if (missed.Exists(item => Matches(watch, item)) && !(watch.AwaitsCreation && isDeleted))
            {
                var kind = watch switch
                {
                    _ when isDeleted => WatchEventKind.Deleted,
                    { AwaitsCreation: true } => WatchEventKind.Created,
                    { Kind: WatchKinds.Data } => WatchEventKind.DataChanged,
                    _ => WatchEventKind.ChildrenChanged,
                };
                expected.Add(new WatchEvent(kind, watch.Path, position));
                _watches.Remove(watch);
            }
        }

        if (!received.SequenceEqual(expected))
        {
            throw CreateViolation(
                $"a client received [{string.Join(", ", received)}] after a reconnect, "
                    + $"instead of [{string.Join(", ", expected)}]"
            );
        }

        counters.WatchesFiredOnReconnect += received.Count;
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(WatchChecker), description);

    /// <summary>Returns the next model events. An event is consumed only when the caller enumerates it.</summary>
    private IEnumerable<ModelEvent> TakeEventsUpTo(ulong position)
    {
        while (_nextEventIndex < modelEvents.Count && modelEvents[_nextEventIndex].Position <= position)
        {
            yield return modelEvents[_nextEventIndex++];
        }
    }

    private bool IsWatched(ModelEvent modelEvent) => _watches.Exists(watch => Matches(watch, modelEvent));

    private bool Matches(ClientWatch watch, ModelEvent modelEvent)
    {
        var (kind, node, _) = modelEvent;
        var coversNode =
            node.Path == watch.Path
            || (
                watch.Kind == WatchKinds.Recursive
                && node.IsBelow(watch.Path)
                && node.Allows(NodePermissions.Read, identity)
            );
        var coversKind = watch.Kind switch
        {
            WatchKinds.Persistent => true,
            WatchKinds.Children => kind is WatchEventKind.ChildrenChanged or WatchEventKind.Deleted,
            _ => kind != WatchEventKind.ChildrenChanged,
        };
        return coversNode && coversKind;
    }
}
