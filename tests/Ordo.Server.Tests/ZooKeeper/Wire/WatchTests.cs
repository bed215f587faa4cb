using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests which events each kind of watch reports, and their order.</summary>
public abstract class WatchTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : WatchTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : WatchTests(servers.GetZooKeeperPortAsync());

    [Fact]
    public async Task Event_precedes_the_reply_to_its_write_and_follows_the_reply_that_set_the_watch()
    {
        var rounds = Enumerable
            .Range(0, 50)
            .Select(_ =>
                (Read: Client.SendAsync(GetData(Root, watch: true)), Write: Client.SendAsync(SetData(Root, [])))
            )
            .ToList();

        foreach (var (read, write) in rounds)
        {
            var watched = await Client.Events.ReadAsync(TestCancellationToken);
            Assert.InRange(watched.Order, (await read).Order, (await write).Order);
            Assert.Equal(new WatchedEvent(watched.Order, Zxid: -1, EventType.DataChanged, State: 3, Root), watched);
        }
    }

    [Fact]
    public async Task Create_and_delete_report_the_node_once_and_then_its_parent()
    {
        await Client.FailsAsync(ZkError.NoNode, Exists(Node, watch: true));
        await Client.SucceedsAsync(GetChildren(Root, watch: true), Create(Node));
        Assert.Equal([$"Created {Node}", $"ChildrenChanged {Root}"], await Client.ReceiveEventsAsync());

        await Client.SucceedsAsync(
            GetChildren(Root, watch: true),
            GetData(Node, watch: true),
            GetChildren(Node, watch: true),
            Delete(Node)
        );
        Assert.Equal([$"Deleted {Node}", $"ChildrenChanged {Root}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Standard_watch_fires_once()
    {
        await Client.SucceedsAsync(
            GetData(Root, watch: true),
            Exists(Root, watch: true),
            SetData(Root, []),
            SetData(Root, [])
        );

        Assert.Equal([$"DataChanged {Root}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Persistent_watch_reports_each_operation_of_a_multi()
    {
        await Client.SucceedsAsync(
            AddWatch(Node),
            Multi(Create(Node), Create(Child), SetData(Node, []), SetData(Child, []), Delete(Child), Delete(Node))
        );

        Assert.Equal(
            [
                $"Created {Node}",
                $"ChildrenChanged {Node}",
                $"DataChanged {Node}",
                $"ChildrenChanged {Node}",
                $"Deleted {Node}",
            ],
            await Client.ReceiveEventsAsync()
        );
    }

    [Fact]
    public async Task Recursive_watch_reports_the_nodes_of_its_subtree_but_no_child_lists()
    {
        await Client.SucceedsAsync(
            AddWatch(Node, recursive: true),
            Create(Node),
            Create($"{Node}2"),
            Create(Child),
            SetData(Child, []),
            Delete(Child)
        );

        Assert.Equal(
            [$"Created {Node}", $"Created {Child}", $"DataChanged {Child}", $"Deleted {Child}"],
            await Client.ReceiveEventsAsync()
        );
    }

    [Fact]
    public async Task SetAcl_fires_nothing()
    {
        await Client.SucceedsAsync(
            GetData(Root, watch: true),
            GetChildren(Root, watch: true),
            SetAcl(Root, [Acl.World(Perms.Read)])
        );

        Assert.Empty(await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Failed_read_sets_no_watch()
    {
        await Client.FailsAsync(ZkError.NoNode, GetData(Node, watch: true), GetChildren(Node, watch: true));

        await Client.SucceedsAsync(Create(Node), Delete(Node));

        Assert.Empty(await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task RemoveWatches_removes_only_the_given_type()
    {
        await Client.SucceedsAsync(GetData(Root, watch: true), GetChildren(Root, watch: true));

        await Client.SucceedsAsync(CheckWatches(Root, WatcherType.Data), RemoveWatches(Root, WatcherType.Data));

        await Client.FailsAsync(
            ZkError.NoWatcher,
            CheckWatches(Root, WatcherType.Data),
            RemoveWatches(Root, WatcherType.Data)
        );
        await Client.SucceedsAsync(CheckWatches(Root, WatcherType.Any), SetData(Root, []), Create(Node));
        Assert.Equal([$"ChildrenChanged {Root}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Watches_are_lost_on_resume()
    {
        await Client.SucceedsAsync(GetChildren(Root, watch: true), AddWatch(Node));
        var resumed = await ConnectAsync(Client.ResumeRequest);

        await resumed.SucceedsAsync(Create(Node));

        Assert.Empty(await resumed.ReceiveEventsAsync());
    }

    [Fact]
    public async Task SetWatches_sends_the_missed_events_before_its_reply()
    {
        await Client.SucceedsAsync(Create(Sibling));
        var lastZxid = Client.LastZxid;
        var resumed = await ConnectAsync(Client.ResumeRequest);
        await resumed.SucceedsAsync(SetData(Root, []), Delete(Sibling), Create(Node));

        var reply = await resumed.SucceedsAsync(
            SetWatches(lastZxid, data: [Root, Sibling], exists: [Node], children: [Root])
        );

        Assert.Equal(
            [$"DataChanged {Root}", $"Deleted {Sibling}", $"Created {Node}", $"ChildrenChanged {Root}"],
            resumed.DrainEvents().Where(watched => watched.Order < reply.Order).Select(watched => $"{watched}")
        );
    }

    [Fact]
    public async Task SetWatches2_restores_every_kind_of_watch()
    {
        var resumed = await ConnectAsync(Client.ResumeRequest);
        await resumed.SucceedsAsync(
            SetWatches2(
                Client.LastZxid,
                data: [Root],
                exists: [Node],
                children: [Root],
                persistent: [Sibling],
                recursive: [Child]
            )
        );
        Assert.Empty(await resumed.ReceiveEventsAsync());

        await resumed.SucceedsAsync(
            SetData(Root, []),
            Create(Node),
            Create(Sibling),
            Delete(Sibling),
            Create(Child),
            Create($"{Child}/a")
        );

        Assert.Equal(
            [
                $"DataChanged {Root}",
                $"Created {Node}",
                $"ChildrenChanged {Root}",
                $"Created {Sibling}",
                $"Deleted {Sibling}",
                $"Created {Child}",
                $"Created {Child}/a",
            ],
            await resumed.ReceiveEventsAsync()
        );
    }
}
