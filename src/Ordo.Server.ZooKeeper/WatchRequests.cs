using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Executes a connection's requests that only add, remove or look for watches.</summary>
/// <remarks>
/// A watch needs the same permission as <c>exists</c>. The <see cref="WatchTable"/> checks again when it fires.
/// </remarks>
internal sealed class WatchRequests(WatchedTree tree, EventQueue watcher)
{
    private const int PathsPerTurn = 200;

    /// <summary>Sets a persistent watch. The reply must be sent at the returned position, before any event.</summary>
    public async Task<(ulong Position, ZooKeeperError Error)> AddWatchAsync(JuteReader request, JuteWriter reply)
    {
        var path = request.ReadString();
        var kinds = request.ReadInt32() switch
        {
            0 => WatchKinds.Persistent,
            1 => WatchKinds.Recursive,
            _ => WatchKinds.None,
        };
        if (kinds == WatchKinds.None || !TreePath.IsValid(path))
        {
            return (0, ZooKeeperError.BadArguments);
        }

        if (!await watcher.Client.IsPermittedAsync(access => access.MayReadStat(path)))
        {
            watcher.Client.LogDeniedRead("WatchNode", path);
            return (0, ZooKeeperError.NoAuth);
        }

        reply.WriteInt32((int)ZooKeeperError.Ok);
        return (await UseWatchesAsync(watches => watches.Add(watcher, path, kinds)), ZooKeeperError.Ok);
    }

    public async Task<ZooKeeperError> CheckWatchesAsync(JuteReader request, bool shouldRemove)
    {
        var path = request.ReadString();
        var kinds = request.ReadInt32() switch
        {
            1 => WatchKinds.AnyChildren,
            2 => WatchKinds.AnyData,
            3 => WatchKinds.Any,
            _ => WatchKinds.None,
        };
        var isFound = false;
        await UseWatchesAsync(watches =>
            isFound = shouldRemove ? watches.Remove(watcher, path, kinds) : watches.Contains(watcher, path, kinds)
        );
        return isFound ? ZooKeeperError.Ok : ZooKeeperError.NoWatcher;
    }

    /// <summary>Sets the watches that the client had on its previous connection.</summary>
    public async Task SetWatchesAsync(JuteReader request, bool includesPersistent)
    {
        var seenPosition = (ulong)Math.Max(request.ReadInt64(), 0);
        foreach (var watch in new[] { ResumedWatch.Data, ResumedWatch.Creation, ResumedWatch.Children })
        {
            await SetListAsync(request, (watches, node) =>
                watches.Resume(watcher, node.Path, watch, seenPosition, node.Stat, node.Position)
            );
        }

        if (includesPersistent)
        {
            await SetListAsync(request, (watches, node) => watches.Add(watcher, node.Path, WatchKinds.Persistent));
            await SetListAsync(request, (watches, node) => watches.Add(watcher, node.Path, WatchKinds.Recursive));
        }
    }

    /// <summary>Uses the watches at the position of the latest tree, and returns that position.</summary>
    private ValueTask<ulong> UseWatchesAsync(Action<WatchTable> use) =>
        tree.UseWatchesAsync(
            watcher,
            current => current.Position,
            (watches, _) => use(watches),
            watcher.Client.Disconnected
        );

    /// <summary>Reads a list of paths, and sets a watch on those that are valid and permitted.</summary>
    /// <remarks>The other paths are skipped, because client libraries ignore an error from this request.</remarks>
    private async Task SetListAsync(JuteReader request, Action<WatchTable, FoundNode> setWatch)
    {
        var client = watcher.Client;
        var hasCaughtUp = false;
        var allPaths = Enumerable.Range(0, Math.Max(request.ReadInt32(), 0)).Select(_ => request.ReadString());
        foreach (var paths in allPaths.Chunk(PathsPerTurn))
        {
            if (!hasCaughtUp && !paths.All(client.GetAccess().MayReadStat))
            {
                await client.CatchUpAsync();
                hasCaughtUp = true;
            }

            var permitted = paths.Where(TreePath.IsValid).Where(client.GetAccess().MayReadStat).ToList();
            await tree.UseWatchesAsync(
                watcher,
                latest =>
                    permitted.ConvertAll(path => new FoundNode(path, latest.Tree.Find(path)?.Stat, latest.Position)),
                (watches, nodes) => nodes.ForEach(node => setWatch(watches, node)),
                client.Disconnected
            );
            await Task.Yield();
        }
    }

    /// <summary>A node at a log position. The stat is null if the node does not exist.</summary>
    private sealed record FoundNode(string Path, NodeStat? Stat, ulong Position);
}
