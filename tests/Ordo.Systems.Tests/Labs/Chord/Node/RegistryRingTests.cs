using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Registry;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Tests nodes that use Ordo's registry over real connections.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class RegistryRingTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Reproduces_the_reference_session_exactly()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 6);
        Assert.Equal(
            [
                "assigned node_id=24, successor_id=24, predecessor_id=24",
                "assigned node_id=26, successor_id=24, predecessor_id=24",
                "assigned node_id=2, successor_id=24, predecessor_id=26",
                "assigned node_id=16, successor_id=24, predecessor_id=2",
                "assigned node_id=31, successor_id=2, predecessor_id=26",
                "assigned node_id=25, successor_id=26, predecessor_id=24",
            ],
            registry.OutputLines
        );
        var (first, last) = (ring[0], ring[5]);
        await RingWait.UntilAsync(
            () => first.OutputLines.Length > 0 && last.OutputLines.Length > 0,
            "A node did not print its position in the ring."
        );
        Assert.Equal("predecessor = 24, my id = 24, successor = 24", first.OutputLines[0]);
        Assert.Equal("predecessor = 24, my id = 25, successor = 26", last.OutputLines[0]);

        var table = await first.DocumentClient.GetFingerTableAsync(CancellationToken);
        Assert.Equal(24, table.Id);
        Assert.Equal(
            [
                $"(25, {last.Address})",
                $"(26, {ring[1].Address})",
                $"(31, {ring[4].Address})",
                $"(2, {ring[2].Address})",
                $"(16, {ring[3].Address})",
            ],
            table.FingerTable
        );
        Assert.Equal("Node", await first.DocumentClient.GetPeerTypeAsync(CancellationToken));

        foreach (var node in ring.Nodes)
        {
            await AssertSaveFindRemoveAsync(node, $"{first.Address}");
        }

        await RingWait.UntilAsync(
            () => first.OutputLines.Count(line => line == "Save id Kazan") == 12,
            "The owner did not print each save request exactly once."
        );
        await RingWait.UntilAsync(
            () => ring[2].OutputLines.Count(line => line == "Save id Kazan") == 2,
            "A contacted node did not print each save request exactly once."
        );
    }

    [Fact]
    public async Task Node_rejects_registry_methods_and_unknown_IDs()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 2);
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            ring[0].DocumentClient.RegisterAsync(FreeAddress.Allocate(), CancellationToken)
        );
        Assert.Equal(
            (StatusCode.Unimplemented, "This server is a node. Call register on the registry."),
            (failure.StatusCode, failure.Status.Detail)
        );
        Assert.Equal(
            "The node 7 is not in the chord.",
            (
                await Assert.ThrowsAsync<RpcException>(() =>
                    registry.Client.GetFingerTableFromRegistryAsync(7, CancellationToken)
                )
            )
                .Status
                .Detail
        );
        Assert.Equal(
            StatusCode.NotFound,
            (
                await Assert.ThrowsAsync<RpcException>(() =>
                    ring[0].RingProtocolClient.DescribeNodeAsync(RingId.PowerOfTwo(3), CancellationToken)
                )
            ).StatusCode
        );
    }

    [Fact]
    public async Task Keys_stay_readable_as_nodes_join_leave_and_crash()
    {
        var random = new Random(TestSeed.Get());
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"], bits: 16);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 4);
        var keys = Enumerable.Range(0, 200).Select(i => $"{i} {random.Next():x}").ToList();
        await ring.SaveKeysAsync(keys, random);
        await RingWait.UntilAsync(() => ring.AreAllKeysReadableAsync(keys), () => "Not all keys are on their owners.");

        await ring.AddNodeAsync(random);
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "A node joined, and not all keys are on their owners."
        );
        await ring.RemoveNodeGracefullyAsync(ring[1]);
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "A node left, and not all keys are on their owners."
        );
        var crashed = ring[0];
        ring.Nodes.Remove(crashed);
        await crashed.DisposeAsync();
        var recoveryTime = await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "A node crashed, and not all keys are on their owners."
        );
        output.WriteLine($"healed within {recoveryTime}");
        await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 3);
    }

    [Fact]
    public async Task Full_ring_rejects_a_new_node()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"], bits: 1);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 2);
        var failure = await Assert.ThrowsAsync<RpcException>(() => ring.AddNodeAsync(new Random(1)));
        Assert.Equal(
            (StatusCode.FailedPrecondition, "The chord is currently full"),
            (failure.StatusCode, failure.Status.Detail)
        );
        Assert.True(
            (await ring[0].RingProtocolClient.PutAsync("Kazan", "t", onlyIfAbsent: true, CancellationToken)).Saved
        );
    }

    [Fact]
    public async Task Ring_survives_a_registry_outage_and_logs_each_transition_once()
    {
        var address = FreeAddress.Allocate();
        var registry = await StartRegistryAsync(address, "data");
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(address, 3);
        await registry.DisposeAsync();
        var (unreachableMessage, recoveredMessage) = (
            $"the registry at {address} is unavailable (",
            $"the registry at {address} is available again"
        );
        await RingWait.UntilAsync(
            () =>
                ring.Nodes.TrueForAll(node =>
                    node.ErrorLines is [.., var last] && last.StartsWith(unreachableMessage, StringComparison.Ordinal)
                ),
            "Some nodes did not report that the registry is unreachable."
        );
        string[] keys = ["Kazan", "some key", "alpha", "key1", "a", ""];
        await ring.SaveKeysAsync(keys, new Random(1));
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "Keys are unreadable while the registry is down."
        );

        await using var restarted = await StartRegistryAsync(address, "data");
        await RingWait.UntilAsync(
            () => ring.Nodes.TrueForAll(node => node.ErrorLines[^1] == recoveredMessage),
            "Some nodes did not report that the registry recovered."
        );
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "The registry is back, and keys are unreadable."
        );

        // Each node must alternately report that the registry is unreachable and that it has recovered. The test does
        // not count the reports, because a slow response on a busy machine can look like another outage.
        Assert.All(ring.Nodes.SelectMany(node => node.ErrorLines.Index()), line =>
            Assert.StartsWith(
                line.Index % 2 == 0 ? unreachableMessage : recoveredMessage,
                line.Item,
                StringComparison.Ordinal
            )
        );
        Assert.Equal(3, restarted.TableManager.Table.Nodes.Count);
    }

    [Fact]
    public async Task Nodes_reregister_with_an_empty_registry_without_losing_keys()
    {
        var address = FreeAddress.Allocate();
        var registry = await StartRegistryAsync(address, "data");
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(address, 4);
        string[] keys = ["Kazan", "some key", "alpha", "key1", "a", "", "24", "Казань", "omega", "b", "c", "d"];
        await ring.SaveKeysAsync(keys, new Random(1));
        await registry.DisposeAsync();

        await using var emptyRegistry = await StartRegistryAsync(address, "another");
        await RingWait.UntilAsync(
            () => emptyRegistry.TableManager.Table.Nodes.Count == 4,
            "Some nodes did not rejoin."
        );
        await ring.WaitUntilStableAsync();
        await RingWait.UntilAsync(() => ring.AreAllKeysReadableAsync(keys), () => "Keys are unreadable.");
        var ids = await Task.WhenAll(ring.Nodes.Select(node => node.GetNodeIdAsync()));
        Assert.Equal([2, 16, 24, 26], ids.Order());
    }

    [Fact]
    public async Task Deregistered_node_rejoins_with_its_keys()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 3);
        string[] keys = ["Kazan", "some key", "alpha", "key1", "a", "", "b", "c"];
        await ring.SaveKeysAsync(keys, new Random(1));
        await registry.Client.DeregisterAsync(24, CancellationToken);
        var expectedMessage =
            $"registered again as node 16, because the registry at {registry.Address} "
            + "no longer listed this node under its previous ID 24";
        await RingWait.UntilAsync(() => ring[0].ErrorLines.Contains(expectedMessage), "No new ID was reported.");
        await ring.WaitUntilStableAsync();
        await RingWait.UntilAsync(() => ring.AreAllKeysReadableAsync(keys), () => "Keys are unreadable.");
        Assert.Equal(3, registry.CurrentRegistryTable.Nodes.Count);
    }

    private static async Task AssertSaveFindRemoveAsync(NodeHarness node, string owner)
    {
        var saved = await node.DocumentClient.SaveAsync("Kazan", "This is text for Kazan", CancellationToken);
        Assert.Equal((true, "24"), (saved.State, saved.Message));
        var duplicate = await node.DocumentClient.SaveAsync("Kazan", "another", CancellationToken);
        Assert.Equal((false, "24"), (duplicate.State, duplicate.Message));
        var found = await node.DocumentClient.FindAsync("Kazan", CancellationToken);
        Assert.Equal(
            (true, 24, owner, "True, Kazan is saved in node 24"),
            (found.State, found.Id, found.Addr, found.Message)
        );
        Assert.Equal(
            "This is text for Kazan",
            (await node.RingProtocolClient.GetAsync("Kazan", CancellationToken)).Text
        );
        var removed = await node.DocumentClient.RemoveAsync("Kazan", CancellationToken);
        Assert.Equal((true, "24"), (removed.State, removed.Message));
        var absent = await node.DocumentClient.RemoveAsync("Kazan", CancellationToken);
        Assert.Equal((false, "the key you are trying to remove doesn't exists"), (absent.State, absent.Message));
        var notFound = await node.DocumentClient.FindAsync("Kazan", CancellationToken);
        Assert.Equal(
            (false, 24, owner, "False, Kazan does not exist in node 24"),
            (notFound.State, notFound.Id, notFound.Addr, notFound.Message)
        );
    }

    private Task<RegistryServer> StartRegistryAsync(HostAndPort address, string directoryName) =>
        RegistryServer.StartAsync(
            new RegistryOptions(address, 5, _tempFolder[directoryName])
            {
                FailureDetectorOptions = RegistryHarness.LenientFailureDetectorOptions,
            },
            _ => { },
            _ => { }
        );
}
