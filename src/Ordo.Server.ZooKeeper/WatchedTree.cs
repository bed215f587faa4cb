using Ordo.Server.FlowControl;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Holds the watches of one user, and fires them in that user's flow. It is thread-safe.</summary>
/// <remarks>
/// The watches lag behind the tree, so a connection lets them catch up before it sends a reply or sets a watch. A new
/// watch thus fires for exactly the changes after the version that its read saw. The event loop never takes the lock.
/// </remarks>
internal sealed class WatchedTree
{
    /// <summary>How much a turn may do, in the units of <see cref="WatchTable.FireInSteps"/>.</summary>
    private const int WorkPerTurn = 8192;

    private const int RemovalsPerTurn = 1000;

    private readonly Lock _lock = new();
    private readonly WatchTable _watches = new();
    private readonly TreeFeed.Subscription _changes;
    private readonly Flow _flow;

    /// <summary>The positions at which watchers are about to use the table. Firing stops at the first one.</summary>
    private readonly LinkedList<Stop> _stops = [];

    /// <summary>The remaining steps for the oldest unread batch, or null if that batch has not been started.</summary>
    private IEnumerator<int>? _steps;
    private bool _isFiringScheduled;

    public WatchedTree(TreeFeed feed, Flow flow)
    {
        _changes = new TreeFeed.Subscription(feed, ScheduleFiring);
        _flow = flow;
    }

    public int WatchCount => _watches.Count;

    /// <summary>Runs a short function that does not change the watches.</summary>
    public T ReadWatches<T>(Func<WatchTable, T> read)
    {
        lock (_lock)
        {
            return read(_watches);
        }
    }

    /// <summary>Reads the latest tree, and uses the watches once they have fired for exactly that version.</summary>
    /// <param name="read">Runs at once, outside the lock. Its result must not refer to the tree.</param>
    /// <param name="use">Runs under the lock. Changes that are made after the read do not delay it.</param>
    public async ValueTask<T> UseWatchesAsync<T>(
        IWatcher watcher,
        Func<PublishedTree, T> read,
        Action<WatchTable, T> use,
        CancellationToken cancellation
    )
    {
        var stop = new LinkedListNode<Stop>(new Stop(watcher, Position: 0));
        try
        {
            var result = read(AddAtLatestVersion(stop));
            await FireUpToAsync(stop.Value.Position, cancellation);
            lock (_lock)
            {
                cancellation.ThrowIfCancellationRequested();
                use(_watches, result);
                return result;
            }
        }
        finally
        {
            lock (_lock)
            {
                _stops.Remove(stop);
            }
        }
    }

    /// <summary>Waits until the watches have fired for all changes up to a log position.</summary>
    public async ValueTask FireUpToAsync(ulong position, CancellationToken cancellation)
    {
        while (!TryFireUpTo(position))
        {
            cancellation.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    /// <summary>Does the work of one turn. Returns false if that was not enough to reach the position.</summary>
    public bool TryFireUpTo(ulong position) => !_changes.IsBehind(position, out _) || TryCatchUp(position);

    /// <summary>Removes all watches of a connection that has ended.</summary>
    public async Task RemoveAsync(IWatcher watcher)
    {
        foreach (var paths in ReadWatches(watches => watches.GetPaths(watcher)).Chunk(RemovalsPerTurn))
        {
            await Task.Yield();
            lock (_lock)
            {
                Array.ForEach(paths, path => _watches.Remove(watcher, path, WatchKinds.Any));
            }
        }
    }

    private PublishedTree AddAtLatestVersion(LinkedListNode<Stop> stop)
    {
        lock (_lock)
        {
            PublishedTree current;
            while (!_changes.TryStart(out current))
            {
                Unsubscribe();
            }

            stop.Value = stop.Value with { Position = current.Position };
            _stops.AddLast(stop);
            return current;
        }
    }

    private void ScheduleFiring()
    {
        if (!Interlocked.Exchange(ref _isFiringScheduled, true))
        {
            _ = FireInNextTurnAsync();
        }
    }

    private async Task FireInNextTurnAsync()
    {
        await _flow.WaitForTurn();
        Volatile.Write(ref _isFiringScheduled, false);
        if (!TryFireUpTo(ulong.MaxValue))
        {
            ScheduleFiring();
        }
    }

    private bool TryCatchUp(ulong position)
    {
        lock (_lock)
        {
            var work = 0;
            while (_changes.IsBehind(position, out var batch))
            {
                if (batch is null || (_watches.Count == 0 && _stops.Count == 0))
                {
                    Unsubscribe();
                    break;
                }

                if (batch.Position > _stops.First?.Value.Position)
                {
                    return false;
                }

                _steps ??= _watches.FireInSteps(batch.Changes, batch.Position).GetEnumerator();
                while (_steps.MoveNext())
                {
                    work += _steps.Current;
                    if (work >= WorkPerTurn)
                    {
                        return false;
                    }
                }

                _steps = null;
                _changes.Advance();
            }

            return true;
        }
    }

    /// <summary>Skips all changes until the next watch is set.</summary>
    private void Unsubscribe()
    {
        foreach (var watcher in _watches.Watchers.Concat(_stops.Select(stop => stop.Watcher)))
        {
            watcher.OnEventsMissed();
        }

        _steps = null;
        _changes.Stop();
    }

    private readonly record struct Stop(IWatcher Watcher, ulong Position);
}
