using Grpc.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.Chord.Tests.Client;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>Tests delayed and incomplete handovers between an Ordo node and its non-Ordo successor.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class LegacyKeyHandoverTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task A_node_does_not_join_if_its_range_is_too_large_to_fetch()
    {
        // With 31 bits, the registry assigns IDs that are many millions apart.
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"], bits: 31);
        await using var successor = await new FakePeer().StartAsync();
        await registry.Client.RegisterAsync(successor.Address, CancellationToken);

        var failure = await Assert.ThrowsAsync<CommandException>(() =>
            RingWait.UntilAsync(JoinRequestsKeysAsync, () => "No node detected its successor.")
        );

        Assert.Contains("at most 20 bits", failure.Message, StringComparison.Ordinal);
        Assert.Equal($"{successor.Address}", Assert.Single(registry.CurrentRegistryTable.Nodes).Address);

        // On a busy machine, a node may not detect its successor in time and then postpones the handover.
        async Task<bool> JoinRequestsKeysAsync()
        {
            var node = await StartNodeAsync(registry);
            await node.LeaveRingAndDisposeAsync();

            // The fake peer fails every request for keys, which causes this warning.
            return node.ErrorLines.Any(line => line.Contains("did not hand over", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_leaving_node_rescues_a_refused_key_and_still_saves_the_others()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var node = await StartNodeAsync(registry);
        foreach (var key in new[] { "a", "alpha", "Kazan" })
        {
            Assert.True((await node.LegacyClient.SaveAsync(key, "text", CancellationToken)).State);
        }

        await using var successor = new FakePeer
        {
            SaveHandler = save => new save_output { State = save.Key != "alpha" },
        };
        await successor.StartAsync();
        await registry.Client.RegisterAsync(successor.Address, CancellationToken);
        await RingWait.UntilAsync(
            async () => (await node.GetVirtualNodeNeighborsAsync())[0].Successor.Address == $"{successor.Address}",
            () => "The node did not detect its successor."
        );

        var failure = await Assert.ThrowsAsync<CommandException>(node.Server.LeaveRingAndStopListeningAsync);

        Assert.Contains("accepted only 2 of 3", failure.Message, StringComparison.Ordinal);
        Assert.Equal(
            ["""{"id":7,"key":"alpha","text":"text","reason":"unaccepted"}"""],
            File.ReadLines(node.RescueFilePath)
        );
    }

    [Fact]
    public async Task Keys_that_a_joining_node_fetches_are_rescued_in_case_the_response_is_lost()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var node = await StartNodeAsync(registry);
        foreach (var key in new[] { "x", "X", "y" })
        {
            Assert.True((await node.LegacyClient.SaveAsync(key, $"text {key}", CancellationToken)).State);
        }

        await using var joiner = await new FakePeer().StartAsync();
        await registry.Client.RegisterAsync(joiner.Address, CancellationToken);
        await WaitForOwnedKeyCountAsync(node, 0);

        var response = await node.LegacyClient.RequestKeyHandoverAsync(
            new deligate_input { Ids = { 25, 26 } },
            CancellationToken
        );

        Assert.Equal([25, 25, 26], response.Key);
        Assert.Equal(
            [
                """{"id":25,"key":"X","text":"text X","reason":"unacknowledged"}""",
                """{"id":25,"key":"x","text":"text x","reason":"unacknowledged"}""",
                """{"id":26,"key":"y","text":"text y","reason":"unacknowledged"}""",
            ],
            File.ReadLines(node.RescueFilePath)
        );
    }

    [Fact]
    public async Task A_node_repeats_a_failed_request_for_its_keys()
    {
        var callCount = 0;
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var successor = new FakePeer
        {
            KeyHandoverHandler = request =>
                Interlocked.Increment(ref callCount) == 1
                    ? throw new RpcException(new Status(StatusCode.Unavailable, "busy"))
                    : HandOverEveryRequestedId(request),
        };
        await successor.StartAsync();
        await registry.Client.RegisterAsync(successor.Address, CancellationToken);

        await using var node = await StartNodeAsync(registry);

        await WaitForOwnedKeyCountAsync(node, 2);
    }

    [Fact]
    public async Task A_node_takes_over_keys_from_a_successor_whose_first_probe_timed_out()
    {
        var probeGate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var successor = new FakePeer
        {
            KeyHandoverHandler = HandOverEveryRequestedId,
            ProtocolProbeGateTask = probeGate.Task,
        };
        await successor.StartAsync();
        await registry.Client.RegisterAsync(successor.Address, CancellationToken);
        await using var node = await StartNodeAsync(registry);

        probeGate.SetResult();

        await WaitForOwnedKeyCountAsync(node, 2); // The node owns (24, 26].
    }

    [Fact]
    public async Task A_node_takes_over_the_keys_of_its_new_range_after_it_registers_again()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var successor = await new FakePeer { KeyHandoverHandler = HandOverEveryRequestedId }.StartAsync();
        await registry.Client.RegisterAsync(successor.Address, CancellationToken);
        await using var node = await StartNodeAsync(registry);

        await registry.Client.DeregisterAsync(26, CancellationToken);

        await WaitForOwnedKeyCountAsync(node, 10); // The node now owns (24, 2] in a ring of 32 IDs.
    }

    private static deligate_output HandOverEveryRequestedId(deligate_input request) =>
        new() { Key = { request.Ids }, Text = { request.Ids.Select(_ => "text") } };

    private static Task<TimeSpan> WaitForOwnedKeyCountAsync(NodeHarness node, int count) =>
        RingWait.UntilAsync(
            async () => (await node.GetOwnedKeysAsync()).Length == count,
            () => $"The node did not take over {count} keys."
        );

    private static Task<NodeHarness> StartNodeAsync(RegistryHarness registry) =>
        NodeHarness.StartAsync(address => new NodeServerOptions(address) { RegistryAddress = registry.Address });
}
