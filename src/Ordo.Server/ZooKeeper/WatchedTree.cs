using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>A version of the tree, and the log position from which the member has had it.</summary>
internal readonly record struct PublishedTree(TreeVersion Tree, ulong Position);

/// <summary>Shares the member's latest tree and the watches on it between the event loop and the connections.</summary>
/// <remarks>
/// The event loop fires the watches and publishes the new version under one lock. A connection that has obtained a
/// version therefore already has all events up to that version in its queue. A watch that it adds under the lock fires
/// for exactly the changes after that version. The tree itself is immutable, and is read outside the lock.
/// </remarks>
/// <param name="maxBytes">
/// The memory limit of all watches. The same limit applies separately to all unsent events.
/// </param>
internal sealed class WatchedTree(long maxBytes) : IStateListener
{
    private readonly long _maxWatchBytes = maxBytes;
    private readonly Lock _lock = new();
    private readonly WatchTable _watches = new();
    private PublishedTree _current;

    public UnsentEventLimiter UnsentEvents { get; } = new(maxBytes);

    /// <summary>The latest version. It is available once the member has started, and thus to every session.</summary>
    public PublishedTree Current
    {
        get
        {
            lock (_lock)
            {
                return _current;
            }
        }
    }

    /// <summary>Runs a short function that does not change the watches.</summary>
    public T ReadWatches<T>(Func<WatchTable, T> read)
    {
        lock (_lock)
        {
            return read(_watches);
        }
    }

    /// <summary>Runs a short action while no watch can fire, and returns the version that the action saw.</summary>
    public PublishedTree UseWatches(Action<WatchTable, PublishedTree> action)
    {
        lock (_lock)
        {
            action(_watches, _current);
            if (_watches.MemoryBytes > _maxWatchBytes && _watches.GetLargestWatcher() is EventQueue largest)
            {
                largest.Client.Disconnect("The member has too many watches, and this client has the most.");
                _watches.Remove(largest);
            }

            return _current;
        }
    }

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        lock (_lock)
        {
            var position = _current.Position;
            for (var i = 0; i < events.Count; i++)
            {
                if (events[i] is TreeChanged changed)
                {
                    _watches.Fire(changed);
                }

                if (events[i] is TreeChanged or SnapshotInstalled)
                {
                    position = events[i].Position;
                }
            }

            _current = new PublishedTree(state.Tree, position);
        }
    }
}
