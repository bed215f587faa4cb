using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Registry;

/// <summary>Tests the registry's console output and its implementation of document.proto.</summary>
[Kind(TestKind.RealTime)]
public sealed class RegistryServerTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Six_nodes_register_as_in_the_reference_session()
    {
        await using var registry = await StartRegistryAsync();
        for (var n = 0; n < 6; n++)
        {
            await registry.RegisterNodeAsync(n);
        }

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
        var info = await registry.Client.GetRegisteredNodesAsync(CancellationToken);
        Assert.Equal(
            [
                "(24, 127.0.0.1:5001)",
                "(26, 127.0.0.1:5002)",
                "(2, 127.0.0.1:5003)",
                "(16, 127.0.0.1:5004)",
                "(31, 127.0.0.1:5005)",
                "(25, 127.0.0.1:5006)",
            ],
            info.Info
        );
        var fingers = await registry.Client.GetFingerTableFromRegistryAsync(24, CancellationToken);
        Assert.Equal(16, fingers.Predecessor);
        Assert.Equal(
            [
                "(25, 127.0.0.1:5006)",
                "(26, 127.0.0.1:5002)",
                "(31, 127.0.0.1:5005)",
                "(2, 127.0.0.1:5003)",
                "(16, 127.0.0.1:5004)",
            ],
            fingers.FingerTable
        );
        Assert.Equal("Registry", await registry.Client.GetPeerTypeAsync(CancellationToken));
    }

    [Fact]
    public async Task Register_returns_the_ID_bit_count_or_a_ring_full_error()
    {
        await using var registry = await StartRegistryAsync(bits: 1);
        Assert.Equal("1", (await registry.Client.RegisterAsync(new HostAndPort("a", 1), CancellationToken)).M);
        await registry.RegisterNodeAsync(1);
        var rejected = await registry.Client.RegisterAsync(new HostAndPort("a", 3), CancellationToken);
        Assert.Equal((-1, "The chord is currently full"), (rejected.Id, rejected.M));
        Assert.Equal(2, registry.OutputLines.Length);
    }

    [Fact]
    public async Task Deregister_succeeds_only_once()
    {
        await using var registry = await StartRegistryAsync();
        await registry.RegisterNodeAsync(0);
        var firstResponse = await registry.Client.DeregisterAsync(24, CancellationToken);
        Assert.Equal((true, "Node 24 was deleted successfully"), (firstResponse.State, firstResponse.Message));
        var secondResponse = await registry.Client.DeregisterAsync(24, CancellationToken);
        Assert.Equal((false, "The node 24 is not in the chord."), (secondResponse.State, secondResponse.Message));
        Assert.Empty((await registry.Client.GetRegisteredNodesAsync(CancellationToken)).Info);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    [InlineData(int.MinValue)]
    public async Task An_unknown_id_is_not_found(int id)
    {
        await using var registry = await StartRegistryAsync();
        await registry.RegisterNodeAsync(0);
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            registry.Client.GetFingerTableFromRegistryAsync(id, CancellationToken)
        );
        Assert.Equal(
            (StatusCode.NotFound, $"The node {id} is not in the chord."),
            (failure.StatusCode, failure.Status.Detail)
        );
        Assert.False((await registry.Client.DeregisterAsync(id, CancellationToken)).State);
    }

    [Theory]
    [InlineData("", 5001, "The host must be a name or an IP address of 1 to 255 characters.")]
    [InlineData("a b", 5001, "The host must be a name or an IP address of 1 to 255 characters.")]
    [InlineData("a, 5)", 5001, "The host must be a name or an IP address of 1 to 255 characters.")]
    [InlineData("h", 0, "The port must be a number from 1 to 65535.")]
    [InlineData("h", -1, "The port must be a number from 1 to 65535.")]
    [InlineData("h", 65536, "The port must be a number from 1 to 65535.")]
    public async Task Rejects_an_invalid_address(string host, int port, string detail)
    {
        await using var registry = await StartRegistryAsync();
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            registry.Client.RegisterAsync(new HostAndPort(host, port), CancellationToken)
        );
        Assert.Equal((StatusCode.InvalidArgument, detail), (failure.StatusCode, failure.Status.Detail));
        Assert.Equal(24, await registry.RegisterNodeAsync(0));
    }

    [Fact]
    public async Task Rejects_node_only_methods()
    {
        await using var registry = await StartRegistryAsync();
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            registry.Client.SaveAsync("k", "t", CancellationToken)
        );
        Assert.Equal(
            (StatusCode.Unimplemented, "This server is a registry. Call save on a node."),
            (failure.StatusCode, failure.Status.Detail)
        );
        await Assert.ThrowsAsync<RpcException>(() => registry.Client.FindAsync("k", CancellationToken));
        await Assert.ThrowsAsync<RpcException>(() => registry.Client.RemoveAsync("k", CancellationToken));
        await Assert.ThrowsAsync<RpcException>(() => registry.Client.GetFingerTableAsync(CancellationToken));
    }

    [Fact]
    public async Task Concurrent_registrations_get_distinct_IDs()
    {
        await using var registry = await StartRegistryAsync(bits: 8);
        var ids = await Task.WhenAll(Enumerable.Range(0, 256).Select(registry.RegisterNodeAsync));
        Assert.Equal(Enumerable.Range(0, 256), ids.Order());
        Assert.Equal(256, registry.OutputLines.Length);
        Assert.Equal(-1, await registry.RegisterNodeAsync(256));
    }

    [Fact]
    public async Task Restart_restores_the_table_and_the_next_ID()
    {
        await using (var registry = await StartRegistryAsync())
        {
            await Task.WhenAll(registry.RegisterNodeAsync(0), registry.RegisterNodeAsync(1));
            await registry.RegisterNodeAsync(2);
            await registry.Client.DeregisterAsync(26, CancellationToken);
        }

        await using var restarted = await StartRegistryAsync();
        Assert.Equal([24, 2], restarted.CurrentRegistryTable.Nodes.Select(node => node.Id));
        Assert.Equal(4ul, restarted.CurrentRegistryTable.Version);
        Assert.Equal(16, await restarted.RegisterNodeAsync(3));
        Assert.Equal(31, await restarted.RegisterNodeAsync(4));
    }

    [Fact]
    public async Task Reset_option_discards_a_ring_with_no_live_nodes()
    {
        await using (var registry = await StartRegistryAsync())
        {
            await registry.RegisterNodeAsync(0);
        }

        await using var restarted = await RegistryHarness.StartAsync(
            _tempFolder["data"],
            bits: 4,
            resetIfAllNodesDead: true
        );
        Assert.Equal(
            $"starting a new ring, because no node listed in '{_tempFolder["data"]}' responded.",
            Assert.Single(restarted.ErrorLines)
        );
        Assert.Equal(12, await restarted.RegisterNodeAsync(0));
    }

    [Fact]
    public async Task Reset_option_keeps_a_ring_with_a_live_node()
    {
        await using var node = await FakeNode.StartAsync();
        await using (var registry = await StartRegistryAsync())
        {
            await registry.RegisterNodeAsync(0);
            node.ReportedNodeId = (await registry.Client.RegisterAsync(node.Address, CancellationToken)).Id;
        }

        await using var restarted = await RegistryHarness.StartAsync(_tempFolder["data"], resetIfAllNodesDead: true);
        Assert.Equal([24, 26], restarted.CurrentRegistryTable.Nodes.Select(entry => entry.Id));
    }

    [Fact]
    public async Task Reset_option_ignores_a_different_node_at_a_registered_address()
    {
        await using var node = await FakeNode.StartAsync();
        await using (var registry = await StartRegistryAsync())
        {
            node.ReportedNodeId = 1 + (await registry.Client.RegisterAsync(node.Address, CancellationToken)).Id;
        }

        await using var restarted = await RegistryHarness.StartAsync(
            _tempFolder["data"],
            bits: 4,
            resetIfAllNodesDead: true
        );
        Assert.Empty(restarted.CurrentRegistryTable.Nodes);
    }

    [Fact]
    public async Task Start_fails_when_the_stored_table_has_a_different_bit_count()
    {
        await using (var registry = await StartRegistryAsync())
        {
            await registry.RegisterNodeAsync(0);
        }

        var failure = await Assert.ThrowsAsync<CommandException>(() => StartRegistryAsync(bits: 6));
        Assert.Equal(
            $"'{_tempFolder["data"]}' holds a ring with 5-bit IDs. Start the registry with M = 5 (the ID length in bits), or choose another directory with --data.",
            failure.Message
        );
    }

    [Fact]
    public async Task Start_fails_when_the_stored_table_is_corrupt()
    {
        await using (var registry = await StartRegistryAsync())
        {
            await registry.RegisterNodeAsync(0);
        }

        var file = Path.Combine(_tempFolder["data"], "table");
        var bytes = await File.ReadAllBytesAsync(file, CancellationToken);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, CancellationToken);
        var failure = await Assert.ThrowsAsync<CommandException>(() => StartRegistryAsync());
        Assert.Contains(
            "is damaged: the checksum or content is invalid. Remove that directory",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain('\n', failure.Message);
    }

    [Fact]
    public async Task Data_directory_is_locked_while_a_registry_runs()
    {
        await using (var registry = await StartRegistryAsync())
        {
            var failure = await Assert.ThrowsAsync<CommandException>(() => StartRegistryAsync());
            Assert.Contains("is in use", failure.Message, StringComparison.Ordinal);
        }

        await using var restarted = await StartRegistryAsync();
    }

    [Fact]
    public async Task Start_fails_on_a_port_in_use_and_releases_the_directory()
    {
        await using var registry = await StartRegistryAsync();
        var options = new RegistryOptions(registry.Address, 5, _tempFolder["other"]);
        var failure = await Assert.ThrowsAsync<ListenException>(() =>
            RegistryServer.StartAsync(options, _ => { }, _ => { })
        );
        Assert.Equal(
            $"{registry.Address} is taken. Stop the process using it, or choose another port.",
            failure.Message
        );
        await using var other = await RegistryHarness.StartAsync(_tempFolder["other"]);
    }

    private Task<RegistryHarness> StartRegistryAsync(int bits = 5) =>
        RegistryHarness.StartAsync(_tempFolder["data"], bits);
}
