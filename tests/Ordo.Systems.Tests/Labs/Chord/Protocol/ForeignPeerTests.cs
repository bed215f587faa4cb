using Grpc.Core;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Tests.Labs.Chord.Client;
using Ordo.Systems.Tests.Labs.Chord.Node;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Protocol;

/// <summary>Tests that the original servers and Ordo's servers cannot form one ring.</summary>
[Kind(TestKind.RealTime)]
public sealed class ForeignPeerTests
{
    [Fact]
    public async Task Registry_rejects_an_original_node()
    {
        using var folder = new TemporaryFolder();
        await using var registry = await RegistryHarness.StartAsync(folder["data"]);
        using var channel = new PeerChannel(registry.Address, RegistryHarness.CallTimeout);
        var client = new ChordServices.ChordServicesClient(channel.Invoker);
        var request = new register_input { Ipaddr = "127.0.0.1", Port = "5001" };

        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await client.registerAsync(request, cancellationToken: TestContext.Current.CancellationToken)
        );

        Assert.StartsWith("Only Ordo nodes can join", failure.Status.Detail, StringComparison.Ordinal);
        Assert.Empty(registry.CurrentRegistryTable.Nodes);
    }

    [Fact]
    public async Task Node_does_not_register_with_an_original_registry()
    {
        await using var registry = await new FakePeer
        {
            GetConnectionTypeHandler = _ => Task.FromResult("Registry"),
        }.StartAsync();

        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            NodeHarness.StartAsync(address => new NodeServerOptions(address) { RegistryAddress = registry.Address })
        );

        Assert.StartsWith("it is not an Ordo registry", failure.Status.Detail, StringComparison.Ordinal);
    }
}
