using Ordo.Server.Features;
using Ordo.Server.FlowControl;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;

namespace Ordo.Server.Tests.FlowControl;

[Kind(TestKind.RealTime)]
public sealed class SubtreeMemoryTests
{
    [Fact]
    public async Task Subtree_is_built_only_if_its_memory_can_be_reserved()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        await using var client = cluster.CreateClient(1);
        await client.CreateAllAsync(["/app", "/app/wide", .. Enumerable.Range(0, 50).Select(i => $"/app/wide/{i}")]);
        Assert.NotNull(await client.GetNode("/app/wide/49").GetAsync(Cancellation));
        var (tree, position) = cluster.GetHost(1).TreeFeed.Current;
        var read = new TreeRead(tree, position, new TreeAccess(User: null, AclIdentity.Anyone));

        Assert.Equal(FlowController.BusyError, read.GetSubtree("/app", bytes => bytes <= 10_000).Error);
        Assert.Equal(52, read.GetSubtree("/app", bytes => bytes <= 1_000_000).Value!.Nodes.Count);
    }
}
