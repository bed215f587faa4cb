using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests input that Ordo handles differently from ZooKeeper, or that would harm ZooKeeper.</summary>
public sealed class RobustnessTests(WireServers servers) : WireTest(servers.GetOrdoPortAsync())
{
    private const int MaxPathDepth = 64;
    private const int MaxPathBytes = 4_096;
    private const int MaxMultiOperations = 2_048;

    [Fact]
    public async Task Watch_on_the_node_itself_fires_without_the_read_permission()
    {
        await Client.SucceedsAsync(
            Create(Node, acl: [Acl.World(Perms.Write)]),
            Exists(Node, watch: true),
            Delete(Node)
        );

        Assert.Equal([$"Deleted {Node}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Close_deletes_the_ephemeral_nodes_in_path_order()
    {
        var owner = await ConnectAsync();
        string[] paths = [$"{Root}/z", Child, $"{Root}/a"];
        await Client.SucceedsAsync(Create(Node));
        await owner.SucceedsAsync(paths.Select(path => Create(path, mode: CreateMode.Ephemeral)));
        await Client.SucceedsAsync(AddWatch(Root, recursive: true));

        await owner.SucceedsAsync(CloseSession());

        Assert.Equal([$"Deleted {Root}/a", $"Deleted {Child}", $"Deleted {Root}/z"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task DeleteContainer_removes_a_container_only_if_it_is_empty()
    {
        await Client.SucceedsAsync(Create(Node, mode: CreateMode.Container), Create(Child, mode: CreateMode.Container));

        await Client.FailsAsync(ZkError.NotEmpty, DeleteContainer(Node));
        await Client.SucceedsAsync(DeleteContainer(Child));

        await Client.FailsAsync(ZkError.NoNode, Exists(Child));
    }

    [Fact]
    public Task Check_outside_a_multi_is_unimplemented() => Client.FailsAsync(ZkError.Unimplemented, Check(Root));

    [Fact]
    public async Task Wrong_password_does_not_disconnect_the_owner()
    {
        await AssertReportedAsExpiredAsync(Client.ResumeRequest with { Password = new byte[16] });

        await Client.SucceedsAsync(Create(Node));
    }

    [Fact]
    public async Task Standard_watch_does_not_replace_a_persistent_watch_on_the_same_path()
    {
        await Client.SucceedsAsync(AddWatch(Root), GetData(Root, watch: true), SetData(Root, []), SetData(Root, []));

        Assert.Equal([$"DataChanged {Root}", $"DataChanged {Root}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Depth_and_length_of_a_path_are_limited()
    {
        List<string> paths = [];
        for (var path = $"{Root}/aa"; path.AsSpan().Count('/') <= MaxPathDepth; path += "/a")
            paths.Add(path);
        await Client.SucceedsAsync(paths.Select(path => Create(path)));

        await Client.FailsAsync(
            ZkError.BadArguments,
            Create($"{paths[^1]}/a"),
            Create(paths[^1].PadRight(MaxPathBytes + 1, 'a'))
        );
        Assert.Equal(paths.Count, (await Client.SucceedsAsync(GetAllChildrenNumber(Root))).Count);
        await Client.SucceedsAsync(AddWatch(Root, recursive: true), Delete(paths[^1]));
        Assert.Equal([$"Deleted {paths[^1]}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Multi_with_too_many_operations_is_rejected()
    {
        await Client.FailsAsync(ZkError.BadArguments, Multi(Enumerable.Repeat(Check("/"), MaxMultiOperations + 1)));
        await Client.SucceedsAsync(Multi(Enumerable.Repeat(Check("/"), MaxMultiOperations)));
    }

    [Fact]
    public async Task Reply_may_exceed_the_packet_limit_but_a_multiRead_is_bounded()
    {
        var createChild = Create($"{Root}/{new string('a', 4_000)}", mode: CreateMode.PersistentSequential);
        await Client.SucceedsAsync([.. Enumerable.Repeat(createChild, 700), SetData(Root, new byte[1_000_000])]);

        await Client.FailsAsync(ZkError.MarshallingError, MultiRead(Enumerable.Repeat(GetData(Root), 5_000)));

        Assert.Equal(700, (await Client.SucceedsAsync(GetChildren2(Root, watch: true))).Names.Count);
        await Client.SucceedsAsync(createChild);
        Assert.Equal([$"ChildrenChanged {Root}"], await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Corrupted_requests_get_a_reply_or_close_only_their_connection()
    {
        ZkRequest[] samples =
        [
            Create(Node, [1], CreateMode.TtlSequential, [Acl.Digest("a:b")], 1_000),
            SetData(Node, [1]),
            SetAcl(Node, [new(Perms.All, "ip", "127.0.0.0/8")]),
            Multi(Create(Node), Check(Node), Delete(Node)),
            MultiRead(GetData(Node), GetChildren(Root)),
            SetWatches2(0, [Node], [Node], [Node], [Node], [Node]),
            AddWatch(Node),
            RemoveWatches(Node, WatcherType.Any),
            GetEphemerals(Root),
            Auth("digest", "a:b"),
        ];
        var random = new Random(TestSeed.Get());
        var connection = await ConnectAsync();

        foreach (var sample in random.GetItems(samples, TestRun.ChooseCount(200, 1_000)))
        {
            var request = new ZkRequest(sample.OpCode)
            {
                Xid = sample.Xid,
                Body = Corrupt(sample.Body.ToArray(), random),
            };
            try
            {
                await connection.SendAsync(request);
                await connection.SucceedsAsync(Exists(Root));
            }
            catch (IOException)
            {
                connection = await ConnectAsync(connection.ResumeRequest);
            }
        }

        await Client.SucceedsAsync(Create(Sibling));
    }

    /// <summary>Truncates the body, or overwrites four bytes with a number that is troublesome as a length.</summary>
    private static byte[] Corrupt(byte[] body, Random random)
    {
        var offset = random.Next(body.Length - sizeof(int) + 1);
        if (random.Next(5) == 0)
            return body[..offset];

        int[] numbers = [0, -1, -2, 99, int.MaxValue, int.MinValue];
        Jute.Encode(numbers[random.Next(numbers.Length)]).CopyTo(body, offset);
        return body;
    }
}
