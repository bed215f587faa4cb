using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Differential;

/// <summary>Generates random requests for a subtree. It uses few names, so that the requests often conflict.</summary>
internal sealed class RequestGenerator(Random random, string root)
{
    /// <summary>Only nodes with this name get ACLs that can deny reading.</summary>
    private const string PrivateName = "private";

    private static readonly string[] Credentials = ["alice:one", "alice:two", "bob:one", "no-colon"];

    private readonly List<string> _createdPaths = [root];

    private enum WatchKind
    {
        Standard,
        Persistent,
        Recursive,
    }

    /// <summary>Remembers the nodes that a request created, so that later requests can refer to them.</summary>
    public void Observe(ZkReply reply)
    {
        if (reply is { OpCode: not OpCode.Sync, Path: { } path })
            _createdPaths.Add(path);
        foreach (var result in reply.Results)
            Observe(result);
    }

    public ZkRequest Next(int client) =>
        random.Next(100) switch
        {
            < 40 => NextWrite(),
            < 45 => NextSetAcl(NextPath()),
            < 55 => Multi(Repeat(() => OneIn(5) ? Check(NextPath(), NextVersion()) : NextWrite())),
            < 58 => MultiRead(Repeat(() => Pick(GetData(NextPath()), GetChildren(NextPath())))),
            < 70 => NextRead(Pick(root, NextPath(), NextPath())),
            < 97 => NextWatchRequest(client, NextWatchPath(client)),
            < 99 => Auth("digest", Pick(Credentials)),
            _ => CloseSession(),
        };

    /// <summary>Returns a function that builds a setWatches request from the last zxid that the client saw.</summary>
    public Func<long, ZkRequest> NextSetWatches(int client)
    {
        var data = NextPaths(WatchKind.Standard);
        var exists = NextPaths(WatchKind.Standard);
        var children = NextPaths(WatchKind.Standard);
        var persistent = NextPaths(WatchKind.Persistent);
        var recursive = NextPaths(WatchKind.Recursive);
        return OneIn(3)
            ? zxid => SetWatches(zxid, data, exists, children)
            : zxid => SetWatches2(zxid, data, exists, children, persistent, recursive);

        string[] NextPaths(WatchKind kind) =>
            [.. Repeat(() => NextWatchPath(client)).Distinct().Where(path => GetWatchKind(client, path) == kind)];
    }

    /// <summary>
    /// Assigns one kind of watch to each client and path. In ZooKeeper 3.8, a watch replaces one of another kind
    /// (ZOOKEEPER-4466), whereas Ordo keeps both.
    /// </summary>
    private static WatchKind GetWatchKind(int client, string path) =>
        ((client + path.Sum(character => character)) % 4) switch
        {
            0 => WatchKind.Persistent,
            1 => WatchKind.Recursive,
            _ => WatchKind.Standard,
        };

    private static bool IsPrivate(string path) => path.Split('/')[^1].StartsWith(PrivateName, StringComparison.Ordinal);

    private ZkRequest NextWrite() =>
        random.Next(10) switch
        {
            < 5 => NextCreate(NextNewPath()),
            < 8 => SetData(NextPath(), NextData(), NextVersion()),
            _ => Delete(NextPath(), NextVersion()),
        };

    private ZkRequest NextCreate(string path) =>
        random.Next(5) switch
        {
            < 2 => Create(path, NextData(), acl: NextAcl(path)),
            < 4 => Create(
                path,
                NextData(),
                (CreateMode)random.Next(7),
                NextAcl(path),
                ttlMs: OneIn(10) ? 0 : 86_400_000
            ),
            _ => Create2(path, NextData(), (CreateMode)random.Next(4), NextAcl(path)),
        };

    private ZkRequest NextSetAcl(string path) => SetAcl(path, NextAcl(path), NextVersion());

    private ZkRequest NextRead(string path) =>
        Pick(
            Exists(path),
            GetData(path),
            GetChildren2(path),
            GetAcl(path),
            GetAllChildrenNumber(path),
            GetEphemerals(path),
            // ZooKeeper 3.8.0 garbles characters above U+FFFF when it echoes the path. Ordo returns them unchanged.
            Pick(Sync(path.Replace("😀", "", StringComparison.Ordinal)), WhoAmI(), Ping())
        );

    private ZkRequest NextWatchRequest(int client, string path)
    {
        var kind = GetWatchKind(client, path);
        if (OneIn(4))
        {
            // ZooKeeper 3.8 also counts a recursive watch as a child watch, and could remove half of it.
            var type = Pick(WatcherType.Children, WatcherType.Data, WatcherType.Any);
            return RemoveWatches(path, kind == WatchKind.Recursive ? WatcherType.Any : type);
        }

        return kind == WatchKind.Standard
            ? Pick(
                Exists(path, watch: true),
                GetData(path, watch: true),
                GetChildren(path, watch: true),
                GetChildren2(path, watch: true)
            )
            : AddWatch(path, recursive: kind == WatchKind.Recursive);
    }

    /// <summary>Avoids nodes that the client may not read. ZooKeeper drops their events, but Ordo sends them.</summary>
    private string NextWatchPath(int client)
    {
        var path = OneIn(12) ? root : NextValidPath();
        return IsPrivate(path) && client != ObservedServer.SuperClient ? root : path;
    }

    private string NextPath() => OneIn(20) ? NextInvalidPath() : NextValidPath();

    private string NextNewPath() => OneIn(20) ? NextInvalidPath() : NextChild(Pick(root, NextParent()));

    /// <summary>Never returns the root, because deleting or locking it would make all later requests fail.</summary>
    private string NextValidPath()
    {
        var path = OneIn(5) ? root : NextRecentPath();
        return path == root || OneIn(8) ? NextChild(path) : path;
    }

    private string NextInvalidPath() =>
        OneIn(5)
            ? Pick("relative", "relative/a")
            : NextParent()
                + Pick(
                    "/",
                    "//a",
                    "/.",
                    "/..",
                    "/./a",
                    "/../a",
                    "/\0",
                    "\0/a",
                    "/\u001f",
                    "/\u009f",
                    "/\ue000",
                    "/\uffff",
                    "/😀"
                );

    private string NextRecentPath() => _createdPaths[^random.Next(1, Math.Min(_createdPaths.Count, 8) + 1)];

    /// <summary>A private node gets no children, because only Ordo would hide them from recursive watches.</summary>
    private string NextParent() => NextRecentPath() is var path && IsPrivate(path) ? root : path;

    private string NextChild(string parent) => $"{parent}/{Pick("a", "a-b", "ä", "...", PrivateName)}";

    private byte[]? NextData() => OneIn(6) ? null : Repeat(() => (byte)random.Next());

    private int NextVersion() => OneIn(3) ? random.Next(-2, 3) : AnyVersion;

    private Acl[] NextAcl(string path)
    {
        if (IsPrivate(path))
            return Repeat(NextAclEntry);
        return OneIn(4) ? [.. Repeat(NextAclEntry), Acl.World(Perms.Read)] : [Acl.World()];
    }

    private Acl NextAclEntry()
    {
        var perms = Pick(Perms.All, (Perms)random.Next(32));
        if (OneIn(15))
            return new Acl(
                perms,
                Pick("world", "digest", "ip", "super", "unknown"),
                Pick("", "a", "a:", ":b", "a:b:c", "1.2.3", "1.2.3.4/33")
            );

        var address = Pick("127.0.0.1", "127.1.2.3/8", "10.0.0.0/8");
        return Pick(
            Acl.World(perms),
            Acl.Creator(perms),
            Acl.Digest(Pick(Credentials), perms),
            new Acl(perms, "ip", address)
        );
    }

    private bool OneIn(int count) => random.Next(count) == 0;

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private T[] Repeat<T>(Func<T> next) => [.. Enumerable.Range(0, random.Next(5)).Select(_ => next())];
}
