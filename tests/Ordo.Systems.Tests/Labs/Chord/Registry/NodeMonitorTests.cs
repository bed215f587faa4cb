using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Tests.Labs.Chord.Node;

namespace Ordo.Systems.Tests.Labs.Chord.Registry;

/// <summary>Tests that the registry removes dead nodes automatically.</summary>
[Kind(TestKind.RealTime)]
public sealed class NodeMonitorTests : IDisposable
{
    private static readonly FailureDetectorOptions FastDetectorOptions = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(50),
        ProbeRetryDelay = TimeSpan.FromMilliseconds(10),
        ResponseTimeout = RegistryHarness.CallTimeout,
        StartupGracePeriod = TimeSpan.FromMinutes(10),
    };

    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Removes_only_the_dead_node()
    {
        await using var registry = await StartRegistryAsync();
        await using var liveNode = await StartAndRegisterFakeNodeAsync(registry);
        await using (var dyingNode = await StartAndRegisterFakeNodeAsync(registry))
        {
            await dyingNode.FirstProbeReceivedTask;
        }

        var table = await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 1);
        Assert.Equal(liveNode.ReportedNodeId, table.Nodes[0].Id);
        var errorLine = await registry.WaitForErrorLineAsync(line =>
            line.StartsWith("node 26 at 127.0.0.1:", StringComparison.Ordinal)
        );
        Assert.EndsWith("was removed from the ring: the connection failed.", errorLine, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Removes_an_unresponsive_node()
    {
        await using var registry = await StartRegistryAsync(
            FastDetectorOptions with
            {
                ResponseTimeout = TimeSpan.FromSeconds(0.3),
            }
        );
        await using var node = await StartAndRegisterFakeNodeAsync(registry);
        await RingWait.UntilAsync(
            () => node.SecondProbeReceivedTask.IsCompleted || registry.CurrentRegistryTable.Nodes.Count == 0,
            "The registry did not probe the node."
        ); // On a busy machine, the node may already have timed out and been removed.
        var responseGate = new TaskCompletionSource();
        node.ProbeResponseGateTask = responseGate.Task;
        await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 0);
        responseGate.SetResult();
    }

    [Fact]
    public async Task Keeps_a_node_that_has_not_started_listening()
    {
        await using var registry = await StartRegistryAsync();
        var address = FreeAddress.Allocate();
        var id = (await registry.Client.RegisterAsync(address, TestContext.Current.CancellationToken)).Id;
        await using var other = await StartAndRegisterFakeNodeAsync(registry);
        await other.FirstProbeReceivedTask;
        await using var lateNode = await FakeNode.StartAsync(address);
        lateNode.ReportedNodeId = id;
        await lateNode.FirstProbeReceivedTask;
        Assert.Equal(2, registry.CurrentRegistryTable.Nodes.Count);
    }

    [Fact]
    public async Task Node_restarted_at_the_same_address_keeps_only_its_new_ID()
    {
        await using var registry = await StartRegistryAsync();
        HostAndPort address;
        await using (var first = await StartAndRegisterFakeNodeAsync(registry))
        {
            await first.FirstProbeReceivedTask;
            address = first.Address;
        }

        await using var second = await FakeNode.StartAsync(address);
        second.ReportedNodeId = (
            await registry.Client.RegisterAsync(address, TestContext.Current.CancellationToken)
        ).Id;
        var table = await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 1);
        Assert.Equal(second.ReportedNodeId, table.Nodes[0].Id);
        Assert.NotEqual(24, second.ReportedNodeId);
    }

    private static async Task<FakeNode> StartAndRegisterFakeNodeAsync(RegistryHarness registry)
    {
        var node = await FakeNode.StartAsync();
        node.ReportedNodeId = (
            await registry.Client.RegisterAsync(node.Address, TestContext.Current.CancellationToken)
        ).Id;
        return node;
    }

    private Task<RegistryHarness> StartRegistryAsync(FailureDetectorOptions? detectorOptions = null) =>
        RegistryHarness.StartAsync(_tempFolder["data"], detectorOptions: detectorOptions ?? FastDetectorOptions);
}
