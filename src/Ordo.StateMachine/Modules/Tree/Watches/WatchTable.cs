using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>The watches of one member's clients (ZooKeeper Programmer's Guide, "ZooKeeper Watches").</summary>
/// <remarks>
/// Watches are not replicated. A client that moves to another member sets them again with <see cref="Resume"/>. The
/// class is not thread-safe. It is in this project so that the server and the simulator run the same code.
/// </remarks>
public sealed class WatchTable
{
    /// <summary>
    /// Limits how long one command can keep the event loop busy with watches, which would otherwise grow with the
    /// product of its changes and their watchers. One unit is the work of notifying one watcher of one change.
    /// </summary>
    internal const int MaxWorkPerCommand = 500_000;

    /// <summary>Checking this many bytes of an ACL counts as one unit of work.</summary>
    private const int AclBytesPerWorkUnit = 16;

    private const WatchKinds OneTimeKinds = WatchKinds.Data | WatchKinds.Children;

    private readonly Dictionary<string, Dictionary<IWatcher, WatchKinds>> _watchersByPath = [];
    private readonly Dictionary<IWatcher, WatchedPaths> _pathsByWatcher = [];

    /// <summary>An index of the recursive watches, so that a change skips the other watches on its ancestors.</summary>
    private readonly Dictionary<string, HashSet<IWatcher>> _recursiveWatchersByPath = [];

    /// <summary>
    /// The watchers for which the current event has been handled. That happens once, even if several watches match.
    /// </summary>
    private readonly HashSet<IWatcher> _handledWatchers = [];

    private long _workForCommand;

    /// <summary>The number of pairs of a watcher and a path.</summary>
    public int Count { get; private set; }

    /// <summary>The number of paths that have a watch.</summary>
    public int PathCount => _watchersByPath.Count;

    /// <summary>The estimated memory of all watches.</summary>
    public long MemoryBytes { get; private set; }

    public void Add(IWatcher watcher, string path, WatchKinds kinds)
    {
        if (!_watchersByPath.TryGetValue(path, out var watchers))
        {
            _watchersByPath[path] = watchers = [];
        }

        if (!_pathsByWatcher.TryGetValue(watcher, out var watched))
        {
            _pathsByWatcher[watcher] = watched = new WatchedPaths();
        }

        watchers[watcher] = watchers.GetValueOrDefault(watcher) | kinds;
        if (watched.Paths.Add(path))
        {
            CountPath(watched, path, sign: 1);
        }

        if (kinds.HasFlag(WatchKinds.Recursive))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_recursiveWatchersByPath, path, out _) ??= []).Add(watcher);
        }
    }

    /// <summary>Sets a watch again after a reconnect, or fires it at once if the client has missed a change.</summary>
    /// <remarks>As in ZooKeeper, a node that was both created and deleted in the meantime goes unnoticed.</remarks>
    /// <param name="seenPosition">The highest log position that the client has seen in a reply.</param>
    /// <param name="position">The log position of <paramref name="tree"/>.</param>
    public void Resume(
        IWatcher watcher,
        string path,
        ResumedWatch watch,
        ulong seenPosition,
        TreeVersion tree,
        ulong position
    )
    {
        var missed = (watch, tree.Find(path)?.Stat) switch
        {
            (ResumedWatch.Creation, not null) => WatchEventKind.Created,
            (ResumedWatch.Data or ResumedWatch.Children, null) => WatchEventKind.Deleted,
            (ResumedWatch.Data, { } stat) when stat.ModifiedPosition > seenPosition => WatchEventKind.DataChanged,
            (ResumedWatch.Children, { } stat) when stat.ChildrenChangedPosition > seenPosition =>
                WatchEventKind.ChildrenChanged,
            _ => WatchEventKind.None,
        };
        if (missed == WatchEventKind.None)
        {
            Add(watcher, path, watch == ResumedWatch.Children ? WatchKinds.Children : WatchKinds.Data);
        }
        else if (watcher.Access?.MayReadStat(path) == true)
        {
            watcher.Notify(new WatchEvent(missed, path, position));
        }
    }

    /// <summary>Returns whether the watcher has at least one of these kinds of watches on the path.</summary>
    public bool Contains(IWatcher watcher, string path, WatchKinds kinds) =>
        _watchersByPath.TryGetValue(path, out var watchers)
        && (watchers.GetValueOrDefault(watcher) & kinds) != WatchKinds.None;

    /// <summary>Removes watches. Returns false if the watcher had none of these kinds on the path.</summary>
    public bool Remove(IWatcher watcher, string path, WatchKinds kinds)
    {
        if (!Contains(watcher, path, kinds))
        {
            return false;
        }

        var watchers = _watchersByPath[path];
        watchers[watcher] &= ~kinds;
        if (watchers[watcher] == WatchKinds.None)
        {
            watchers.Remove(watcher);
            _pathsByWatcher[watcher].Paths.Remove(path);
            CountPath(_pathsByWatcher[watcher], path, sign: -1);
        }

        if (watchers.Count == 0)
        {
            _watchersByPath.Remove(path);
        }

        if (kinds.HasFlag(WatchKinds.Recursive) && _recursiveWatchersByPath.TryGetValue(path, out var recursive))
        {
            recursive.Remove(watcher);
            if (recursive.Count == 0)
            {
                _recursiveWatchersByPath.Remove(path);
            }
        }

        return true;
    }

    /// <summary>Removes a watcher with all its watches.</summary>
    public void Remove(IWatcher watcher)
    {
        foreach (var path in _pathsByWatcher.GetValueOrDefault(watcher)?.Paths ?? [])
        {
            Remove(watcher, path, WatchKinds.Any);
        }

        _pathsByWatcher.Remove(watcher);
    }

    /// <summary>Returns the watcher that uses the most memory. The table must not be empty.</summary>
    public IWatcher GetLargestWatcher() => _pathsByWatcher.MaxBy(entry => entry.Value.MemoryBytes).Key;

    /// <summary>Counts the watchers that have at least one watch.</summary>
    public int CountWatchers() => _pathsByWatcher.Values.Count(watched => watched.Paths.Count > 0);

    /// <summary>Returns all pairs of a watcher and a path, in no particular order.</summary>
    public IEnumerable<(IWatcher Watcher, string Path)> Enumerate() =>
        _pathsByWatcher.SelectMany(entry => entry.Value.Paths.Select(path => (entry.Key, path)));

    /// <summary>Fires the watches that a command's changes match. A node's event precedes that of its parent.</summary>
    public void Fire(TreeChanged changed)
    {
        _workForCommand = 0;
        for (var i = 0; i < changed.Changes.Count && Count > 0; i++)
        {
            var change = changed.Changes[i];
            var (eventKind, kinds) = change.Kind switch
            {
                TreeChangeKind.Created => (WatchEventKind.Created, WatchKinds.AnyData),
                TreeChangeKind.Deleted => (WatchEventKind.Deleted, WatchKinds.Any),
                TreeChangeKind.DataChanged => (WatchEventKind.DataChanged, WatchKinds.AnyData),
                _ => throw new UnreachableException(),
            };
            var nodeEvent = new WatchEvent(eventKind, change.Path, changed.Position);
            FireOnNode(nodeEvent, kinds);
            FireOnAncestors(nodeEvent, change);
            if (change.Kind != TreeChangeKind.DataChanged)
            {
                var parent = TreePath.GetParent(change.Path).ToString();
                FireOnNode(
                    new WatchEvent(WatchEventKind.ChildrenChanged, parent, changed.Position),
                    WatchKinds.AnyChildren
                );
            }
        }
    }

    private void FireOnNode(in WatchEvent watchEvent, WatchKinds matchingKinds)
    {
        _handledWatchers.Clear();
        if (!_watchersByPath.TryGetValue(watchEvent.Path, out var watchers))
        {
            return;
        }

        // A dictionary allows overwriting and removing entries while it is enumerated.
        foreach (var (watcher, kinds) in watchers)
        {
            if (
                (kinds & matchingKinds) != WatchKinds.None
                && CountWorkOrEvict(watcher, work: 1)
                && watcher.Access?.MayReadStat(watchEvent.Path) == true
            )
            {
                _handledWatchers.Add(watcher);
                watcher.Notify(watchEvent);
                Remove(watcher, watchEvent.Path, matchingKinds & OneTimeKinds);
            }
        }
    }

    private void FireOnAncestors(in WatchEvent watchEvent, in TreeChange change)
    {
        var work = 1 + (change.Acl.Encoded.Length / AclBytesPerWorkUnit);
        var watchersByPath = _recursiveWatchersByPath.GetAlternateLookup<ReadOnlySpan<char>>();
        var ancestor = change.Path.AsSpan();
        while (ancestor is not TreePath.Root && _recursiveWatchersByPath.Count > 0)
        {
            ancestor = TreePath.GetParent(ancestor);
            if (!watchersByPath.TryGetValue(ancestor, out var watchers))
            {
                continue;
            }

            foreach (var watcher in watchers)
            {
                if (
                    _handledWatchers.Add(watcher)
                    && CountWorkOrEvict(watcher, work)
                    && watcher.Access?.MayObserve(change) == true
                )
                {
                    watcher.Notify(watchEvent);
                }
            }
        }
    }

    /// <summary>Returns true if the command may do this work for a watcher. Otherwise, evicts the watcher.</summary>
    private bool CountWorkOrEvict(IWatcher watcher, int work)
    {
        _workForCommand += work;
        if (_workForCommand <= MaxWorkPerCommand)
        {
            return true;
        }

        Remove(watcher);
        watcher.OnEvicted();
        return false;
    }

    private void CountPath(WatchedPaths watched, string path, int sign)
    {
        const int entryBytes = 320;
        var bytes = sign * (entryBytes + (sizeof(char) * path.Length));
        Count += sign;
        MemoryBytes += bytes;
        watched.MemoryBytes += bytes;
    }

    private sealed class WatchedPaths
    {
        public HashSet<string> Paths { get; } = [];

        public long MemoryBytes { get; set; }
    }
}
