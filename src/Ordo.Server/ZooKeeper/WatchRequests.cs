using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Executes a connection's requests that only add, remove or look for watches.</summary>
/// <remarks>
/// None of them needs a permission. The <see cref="WatchTable"/> checks permissions when a watch fires.
/// </remarks>
internal sealed class WatchRequests(WatchedTree tree, IWatcher watcher)
{
    public ZooKeeperError AddWatch(JuteReader request, JuteWriter reply)
    {
        var path = request.ReadString();
        var kinds = request.ReadInt32() switch
        {
            0 => WatchKinds.Persistent,
            1 => WatchKinds.Recursive,
            _ => WatchKinds.None,
        };
        if (kinds == WatchKinds.None)
        {
            return ZooKeeperError.BadArguments;
        }

        tree.UseWatches((watches, _) => watches.Add(watcher, path, kinds));
        reply.WriteInt32((int)ZooKeeperError.Ok);
        return ZooKeeperError.Ok;
    }

    public ZooKeeperError CheckWatches(JuteReader request, bool shouldRemove)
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
        tree.UseWatches(
            (watches, _) =>
                isFound = shouldRemove ? watches.Remove(watcher, path, kinds) : watches.Contains(watcher, path, kinds)
        );
        return isFound ? ZooKeeperError.Ok : ZooKeeperError.NoWatcher;
    }

    /// <summary>Sets the watches that the client had on its previous connection.</summary>
    /// <remarks>The lock is taken once for each path, so that a long list does not block the event loop.</remarks>
    public ZooKeeperError SetWatches(JuteReader request, bool includesPersistent)
    {
        var seenPosition = (ulong)Math.Max(request.ReadInt64(), 0);
        ResumeList(ResumedWatch.Data);
        ResumeList(ResumedWatch.Creation);
        ResumeList(ResumedWatch.Children);
        if (includesPersistent)
        {
            AddList(WatchKinds.Persistent);
            AddList(WatchKinds.Recursive);
        }

        return ZooKeeperError.Ok;

        void ResumeList(ResumedWatch watch)
        {
            foreach (var path in request.ReadList(item => item.ReadString()))
            {
                tree.UseWatches(
                    (watches, current) =>
                        watches.Resume(watcher, path, watch, seenPosition, current.Tree, current.Position)
                );
            }
        }

        void AddList(WatchKinds kinds)
        {
            foreach (var path in request.ReadList(item => item.ReadString()))
            {
                tree.UseWatches((watches, _) => watches.Add(watcher, path, kinds));
            }
        }
    }
}
