using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>The watches of some clients of one member (ZooKeeper Programmer's Guide, "ZooKeeper Watches").</summary>
/// <remarks>
/// Watches are not replicated. A client that moves to another member sets them again with <see cref="Resume"/>. The
/// class is not thread-safe. It is in this project so that the server and the simulator run the same code.
/// </remarks>
public sealed class WatchTable
{
    /// <summary>Processing this much of a path or an ACL is about as much work as notifying one watcher.</summary>
    private const int BytesPerWorkUnit = 16;

    /// <summary>The estimated memory of one watch, without the characters of its path.</summary>
    private const int WatchBytes = 384;

    /// <summary>The additional memory of a recursive watch, for its place in the index.</summary>
    private const int RecursiveWatchBytes = 256;

    private const int MaxVerdicts = 4096;
    private const WatchKinds OneTimeKinds = WatchKinds.Data | WatchKinds.Children;

    private readonly Dictionary<string, Dictionary<IWatcher, WatchKinds>> _watchersByPath = [];
    private readonly Dictionary<IWatcher, HashSet<string>> _pathsByWatcher = [];

    /// <summary>An index of the recursive watches, so that a change skips the other watches on its ancestors.</summary>
    private readonly Dictionary<string, HashSet<IWatcher>> _recursiveWatchersByPath = [];

    /// <summary>
    /// The watchers for which the current event has been handled. That happens once, even if several watches match.
    /// </summary>
    private readonly HashSet<IWatcher> _handledWatchers = [];

    /// <summary>Whether the ACLs that were checked recently let the owners of recursive watches read.</summary>
    private readonly Dictionary<(AclIdentity Identity, long AclId), bool> _verdicts = [];

    /// <summary>No recursive watch has a longer path. Long paths in unwatched subtrees thus cost little.</summary>
    private int _maxRecursivePathLength;

    /// <summary>The number of pairs of a watcher and a path.</summary>
    public int Count { get; private set; }

    /// <summary>The number of paths that have a watch.</summary>
    public int PathCount => _watchersByPath.Count;

    /// <summary>The watchers that have at least one watch.</summary>
    public IReadOnlyCollection<IWatcher> Watchers => _pathsByWatcher.Keys;

    public void Add(IWatcher watcher, string path, WatchKinds kinds)
    {
        if (!_watchersByPath.TryGetValue(path, out var watchers))
        {
            _watchersByPath[path] = watchers = [];
        }

        if (!_pathsByWatcher.TryGetValue(watcher, out var paths))
        {
            _pathsByWatcher[watcher] = paths = [];
        }

        var previousKinds = watchers.GetValueOrDefault(watcher);
        watchers[watcher] = previousKinds | kinds;
        if (paths.Add(path))
        {
            CountPath(watcher, path, sign: 1);
        }

        if (kinds.HasFlag(WatchKinds.Recursive) && !previousKinds.HasFlag(WatchKinds.Recursive))
        {
            watcher.OnMemoryChanged(RecursiveWatchBytes);
            (CollectionsMarshal.GetValueRefOrAddDefault(_recursiveWatchersByPath, path, out _) ??= []).Add(watcher);
            _maxRecursivePathLength = Math.Max(_maxRecursivePathLength, path.Length);
        }
    }

    /// <summary>Sets a watch again after a reconnect, or fires it at once if the client has missed a change.</summary>
    /// <remarks>As in ZooKeeper, a node that was both created and deleted in the meantime goes unnoticed.</remarks>
    /// <param name="seenPosition">The highest log position that the client has seen in a reply.</param>
    /// <param name="node">The node at <paramref name="position"/>, or null if it does not exist.</param>
    public void Resume(
        IWatcher watcher,
        string path,
        ResumedWatch watch,
        ulong seenPosition,
        NodeStat? node,
        ulong position
    )
    {
        var missed = (watch, node) switch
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
        var removedKinds = watchers[watcher] & kinds;
        watchers[watcher] &= ~kinds;
        if (watchers[watcher] == WatchKinds.None)
        {
            watchers.Remove(watcher);
            RemoveFromSet(_pathsByWatcher, watcher, path);
            CountPath(watcher, path, sign: -1);
        }

        if (watchers.Count == 0)
        {
            _watchersByPath.Remove(path);
        }

        if (removedKinds.HasFlag(WatchKinds.Recursive))
        {
            watcher.OnMemoryChanged(-RecursiveWatchBytes);
            _verdicts.Clear(); // They would keep the identity of a closed connection in memory.
            RemoveFromSet(_recursiveWatchersByPath, path, watcher);
        }

        TrimIfSparse(watchers);
        TrimIfSparse(_watchersByPath);
        return true;
    }

    /// <summary>Returns a copy of the paths on which a watcher has watches.</summary>
    public string[] GetPaths(IWatcher watcher) => [.. _pathsByWatcher.GetValueOrDefault(watcher) ?? []];

    /// <summary>Returns all pairs of a watcher and a path, in no particular order.</summary>
    public IEnumerable<(IWatcher Watcher, string Path)> Enumerate() =>
        _pathsByWatcher.SelectMany(entry => entry.Value.Select(path => (entry.Key, path)));

    /// <summary>Fires the watches that a command's changes match. A node's event precedes that of its parent.</summary>
    /// <remarks>
    /// The work grows with the product of changes and watchers, so it is done in small steps as the caller enumerates
    /// the result. Between two steps, the caller may remove watches, but must not add any or fire other changes.
    /// </remarks>
    /// <returns>The work of each step. One unit is the work of notifying one watcher.</returns>
    public IEnumerable<int> FireInSteps(IEnumerable<TreeChange> changes, ulong position)
    {
        foreach (var change in changes)
        {
            var (eventKind, kinds) = change.Kind switch
            {
                TreeChangeKind.Created => (WatchEventKind.Created, WatchKinds.AnyData),
                TreeChangeKind.Deleted => (WatchEventKind.Deleted, WatchKinds.Any),
                TreeChangeKind.DataChanged => (WatchEventKind.DataChanged, WatchKinds.AnyData),
                _ => throw new UnreachableException(),
            };
            var nodeEvent = new WatchEvent(eventKind, change.Path, position);
            yield return FireOnNode(nodeEvent, kinds);
            if (_recursiveWatchersByPath.Count > 0)
            {
                foreach (var work in FireOnAncestors(nodeEvent, change))
                {
                    yield return work;
                }
            }

            if (change.Kind != TreeChangeKind.DataChanged)
            {
                var parent = TreePath.GetParent(change.Path).ToString();
                var parentEvent = new WatchEvent(WatchEventKind.ChildrenChanged, parent, position);
                yield return FireOnNode(parentEvent, WatchKinds.AnyChildren);
            }
        }
    }

    private static void RemoveFromSet<TKey, TItem>(Dictionary<TKey, HashSet<TItem>> sets, TKey key, TItem item)
        where TKey : notnull
    {
        if (!sets.TryGetValue(key, out var set) || !set.Remove(item))
        {
            return;
        }

        if (set.Count == 0)
        {
            sets.Remove(key);
            TrimIfSparse(sets);
        }
        else if (set.Count < set.Capacity / 4)
        {
            set.TrimExcess();
        }
    }

    /// <summary>Frees the capacity that removed watches leave behind, because no watcher is charged for it.</summary>
    private static void TrimIfSparse<TKey, TValue>(Dictionary<TKey, TValue> dictionary)
        where TKey : notnull
    {
        if (dictionary.Count < dictionary.Capacity / 4)
        {
            dictionary.TrimExcess();
        }
    }

    private static int MeasureWork(string path) => 1 + (path.Length / BytesPerWorkUnit);

    /// <summary>Fires the watches on the event's own path, and returns the work.</summary>
    private int FireOnNode(in WatchEvent watchEvent, WatchKinds matchingKinds)
    {
        _handledWatchers.Clear();
        var watchers = _watchersByPath.GetValueOrDefault(watchEvent.Path)?.ToArray() ?? [];
        foreach (var (watcher, kinds) in watchers)
        {
            var firedKinds = kinds & matchingKinds;
            if (firedKinds == WatchKinds.None || watcher.Access?.MayReadStat(watchEvent.Path) != true)
            {
                continue;
            }

            _handledWatchers.Add(watcher);
            watcher.Notify(watchEvent);
            if ((firedKinds & OneTimeKinds) != WatchKinds.None)
            {
                Remove(watcher, watchEvent.Path, firedKinds & OneTimeKinds);
            }
        }

        return (1 + watchers.Length) * MeasureWork(watchEvent.Path);
    }

    /// <remarks>A watcher's deepest watch decides, because it has the fewest ACLs between it and the node.</remarks>
    private IEnumerable<int> FireOnAncestors(WatchEvent watchEvent, TreeChange change)
    {
        var watchersByPath = _recursiveWatchersByPath.GetAlternateLookup<ReadOnlySpan<char>>();
        var length = change.Path.Length;
        while (length > TreePath.Root.Length)
        {
            var ancestor = TreePath.GetParent(change.Path.AsSpan(0, length));
            length = ancestor.Length;
            if (length > _maxRecursivePathLength || !watchersByPath.TryGetValue(ancestor, out var watchers))
            {
                continue;
            }

            foreach (var watcher in watchers.ToArray())
            {
                var work = MeasureWork(change.Path);
                if (_handledWatchers.Add(watcher) && MayObserve(watcher, change, length, ref work))
                {
                    watcher.Notify(watchEvent);
                }

                yield return work;
            }
        }
    }

    /// <summary>Returns whether a watcher may read all nodes from the watched one down to the changed one.</summary>
    private bool MayObserve(IWatcher watcher, in TreeChange change, int watchedPathLength, ref int work)
    {
        if (watcher.Access is not { } access || !access.MayRead(change.Path))
        {
            return false;
        }

        ReadRestriction? highestDenial = null;
        for (var next = change.Restriction; next?.PathLength >= watchedPathLength; next = next.Above)
        {
            if (!AllowsReading(next.Acl, access.Identity, ref work))
            {
                highestDenial = next;
            }
        }

        // A client who bypasses the ACL of a node also bypasses those below it.
        return highestDenial is null || access.BypassesAcl(change.Path[..highestDenial.PathLength]);
    }

    private bool AllowsReading(SharedAcl acl, AclIdentity identity, ref int work)
    {
        work++;
        if (_verdicts.TryGetValue((identity, acl.Id), out var isAllowed))
        {
            return isAllowed;
        }

        if (_verdicts.Count == MaxVerdicts)
        {
            _verdicts.Clear();
        }

        work += acl.Value.SizeBytes / BytesPerWorkUnit;
        isAllowed = acl.Value.AllowsAny(NodePermissions.Read, identity);
        _verdicts.Add((identity, acl.Id), isAllowed);
        return isAllowed;
    }

    private void CountPath(IWatcher watcher, string path, int sign)
    {
        Count += sign;
        watcher.OnMemoryChanged(sign * (WatchBytes + (sizeof(char) * path.Length)));
    }
}
