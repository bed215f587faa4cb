using System.Security.Cryptography;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests node modes, versions and stats.</summary>
public abstract class NodeTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : NodeTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : NodeTests(servers.GetZooKeeperPortAsync());

    [Fact]
    public async Task Stat_reflects_each_kind_of_change()
    {
        var created = await Client.SucceedsAsync(Create2(Node, [1]));
        var written = await Client.SucceedsAsync(SetData(Node, [1, 2, 3]));
        var child = await Client.SucceedsAsync(Create(Child));
        await Client.SucceedsAsync(SetAcl(Node, [Acl.World()]));

        var listed = await Client.SucceedsAsync(GetChildren2(Node));

        var expected = new Stat(
            Czxid: created.Zxid,
            Mzxid: written.Zxid,
            Ctime: created.Stat.Mtime,
            Mtime: written.Stat.Mtime,
            Version: 1,
            Cversion: 1,
            Aversion: 1,
            EphemeralOwner: 0,
            DataLength: 3,
            NumChildren: 1,
            Pzxid: child.Zxid
        );
        Assert.Equal(expected, listed.Stat);
        Assert.Equal(["child"], listed.Names);
        Assert.Equal(
            DateTimeOffset.UtcNow,
            DateTimeOffset.FromUnixTimeMilliseconds(expected.Ctime),
            TimeSpan.FromHours(1)
        );
    }

    [Fact]
    public async Task Sequential_suffix_counts_creates_and_cversion_counts_deletes_too()
    {
        await Client.SucceedsAsync(Create(Node), Create(Sibling), Delete(Sibling));
        await Client.FailsAsync(ZkError.NodeExists, Create(Node));

        var named = await Client.SucceedsAsync(Create(Node, mode: CreateMode.PersistentSequential));
        var unnamed = await Client.SucceedsAsync(Create($"{Root}/", mode: CreateMode.EphemeralSequential));

        Assert.Equal(($"{Node}0000000002", $"{Root}/0000000003"), (named.Path, unnamed.Path));
        Assert.Equal(5, (await Client.GetStatAsync(Root)).Cversion);
    }

    [Fact]
    public async Task Ephemeral_node_has_no_children_and_is_listed_only_for_its_session()
    {
        await Client.SucceedsAsync(
            Create(Node, mode: CreateMode.Ephemeral),
            Create(Sibling, mode: CreateMode.Ephemeral)
        );
        var other = await ConnectAsync();

        await Client.FailsAsync(ZkError.NoChildrenForEphemerals, Create(Child));
        Assert.Equal([Node], (await Client.SucceedsAsync(GetEphemerals($"{Root}/no"))).Names);
        Assert.Empty((await other.SucceedsAsync(GetEphemerals("/"))).Names);
    }

    [Theory]
    [InlineData(CreateMode.Container, "")]
    [InlineData(CreateMode.Ttl, "")]
    [InlineData(CreateMode.TtlSequential, "0000000000")]
    public async Task Container_and_TTL_nodes_return_a_stat_without_an_owner(CreateMode mode, string suffix)
    {
        var reply = await Client.SucceedsAsync(Create(Node, mode: mode, ttlMs: (1L << 40) - 1));
        var multi = await Client.SucceedsAsync(Multi(Create(Sibling, mode: mode, ttlMs: 1)));

        Assert.Equal((Node + suffix, reply.Zxid, 0L), (reply.Path, reply.Stat.Czxid, reply.Stat.EphemeralOwner));
        Assert.Equal((OpCode.Create2, multi.Zxid), (multi.Results[0].OpCode, multi.Results[0].Stat.Czxid));
    }

    [Theory]
    [InlineData(-1L)]
    [InlineData(0L)]
    [InlineData(1L << 40)]
    public Task TTL_out_of_range_is_rejected(long ttlMs) =>
        Client.FailsAsync(ZkError.BadArguments, Create(Node, mode: CreateMode.Ttl, ttlMs: ttlMs));

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(-1)]
    public Task Plain_create_rejects_TTL_flags_and_unknown_flags(int flags) =>
        Client.FailsAsync(ZkError.BadArguments, new ZkRequest(OpCode.Create, Node, null, new[] { Acl.World() }, flags));

    [Fact]
    public async Task Null_data_differs_from_empty_data()
    {
        Assert.Null((await Client.SucceedsAsync(Create(Node, null), GetData(Node))).Data);
        Assert.Empty((await Client.SucceedsAsync(SetData(Node, []), GetData(Node))).Data!);
        Assert.Null((await Client.SucceedsAsync(SetData(Node, null), GetData(Node))).Data);
    }

    [Fact]
    public async Task Value_just_below_the_packet_limit_is_stored()
    {
        var data = RandomNumberGenerator.GetBytes(1_040_000);

        Assert.Equal(data, (await Client.SucceedsAsync(Create(Node, data), GetData(Node))).Data);
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(1)]
    public async Task Write_requires_the_current_version(int version)
    {
        await Client.FailsAsync(
            ZkError.BadVersion,
            SetData(Root, [], version),
            SetAcl(Root, [Acl.World()], version),
            Delete(Root, version)
        );

        await Client.SucceedsAsync(SetData(Root, [], 0), SetAcl(Root, [Acl.World()], 0), Delete(Root, 1));
    }

    [Fact]
    public async Task Delete_checks_the_version_before_the_children()
    {
        await Client.SucceedsAsync(Create(Node));

        await Client.FailsAsync(ZkError.BadVersion, Delete(Root, 7));
        await Client.FailsAsync(ZkError.NotEmpty, Delete(Root, 0));
    }

    [Fact]
    public async Task GetAllChildrenNumber_counts_all_descendants()
    {
        await Client.SucceedsAsync(Create(Node), Create(Child), Create($"{Node}2"));

        Assert.Equal(3, (await Client.SucceedsAsync(GetAllChildrenNumber(Root))).Count);
        Assert.Equal(1, (await Client.SucceedsAsync(GetAllChildrenNumber(Node))).Count);
    }

    [Fact]
    public Task System_nodes_cannot_be_deleted() =>
        Client.FailsAsync(ZkError.BadArguments, Delete("/"), Delete("/zookeeper"), Delete("/zookeeper/quota"));

    [Fact]
    public async Task Configuration_lists_no_addresses_and_cannot_be_changed()
    {
        Assert.Empty((await Client.SucceedsAsync(GetData("/zookeeper/config"))).Data!);
        await Client.FailsAsync(ZkError.ReconfigDisabled, Reconfig(joining: null, leaving: "1"));
    }
}
