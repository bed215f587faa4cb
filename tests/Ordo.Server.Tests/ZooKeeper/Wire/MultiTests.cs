using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests multi and multiRead.</summary>
public abstract class MultiTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : MultiTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : MultiTests(servers.GetZooKeeperPortAsync());

    [Fact]
    public async Task Create2_is_answered_like_create()
    {
        var result = Assert.Single((await Client.SucceedsAsync(Multi(Create2(Node)))).Results);

        Assert.Equal((OpCode.Create, Node), (result.OpCode, result.Path));
    }

    [Fact]
    public async Task Operations_see_each_other_and_share_one_zxid()
    {
        var reply = await Client.SucceedsAsync(
            Multi(Create(Node), SetData(Node, [1], 0), Check(Node, 1), Create(Child), Delete(Child))
        );

        Assert.Equal(
            [OpCode.Create, OpCode.SetData, OpCode.Check, OpCode.Create, OpCode.Delete],
            reply.Results.Select(result => result.OpCode)
        );
        var stat = await Client.GetStatAsync(Node);
        Assert.Equal((reply.Zxid, reply.Zxid, reply.Zxid), (stat.Czxid, stat.Mzxid, stat.Pzxid));
    }

    [Fact]
    public async Task Failed_multi_reports_an_error_per_operation_and_changes_nothing()
    {
        var before = await Client.SucceedsAsync(GetChildren2(Root, watch: true));

        var reply = await Client.SendAsync(Multi(Create(Node), Check(Root, 7), Delete(Node)));

        Assert.Equal(ZkError.Ok, reply.Error);
        Assert.Equal(
            [ZkError.Ok, ZkError.BadVersion, ZkError.RuntimeInconsistency],
            reply.Results.Select(result => result.Error)
        );
        Assert.All(reply.Results, result => Assert.Equal(OpCode.Error, result.OpCode));
        Assert.Equal(before.Stat, await Client.GetStatAsync(Root));
        Assert.Empty(await Client.ReceiveEventsAsync());
    }

    [Fact]
    public async Task Empty_multi_succeeds()
    {
        Assert.Empty((await Client.SucceedsAsync(Multi())).Results);
        Assert.Empty((await Client.SucceedsAsync(MultiRead())).Results);
    }

    [Fact]
    public async Task MultiRead_fails_per_operation()
    {
        await Client.SucceedsAsync(Create(Node, [7]));

        var results = (await Client.SendAsync(MultiRead(GetData(Node), GetData(Child), GetChildren(Root)))).Results;

        Assert.Equal([7], results[0].Data);
        Assert.Equal(ZkError.NoNode, results[1].Error);
        Assert.Equal(["node"], results[2].Names);
    }
}
