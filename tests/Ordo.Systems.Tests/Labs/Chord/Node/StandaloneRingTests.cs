using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Node;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Tests rings without a registry over real connections.</summary>
[Kind(TestKind.RealTime)]
public sealed class StandaloneRingTests
{
    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(6, 1)]
    public async Task Every_key_is_found_at_its_owner_through_every_node(int nodeCount, int virtualNodes)
    {
        var random = CreateSeededRandom();
        await using var ring = await InProcessRingHarness.StartStandaloneAsync(
            nodeCount,
            random,
            virtualNodes: virtualNodes
        );
        var keys = CreateRandomKeys(random, 200 / nodeCount)
            .Concat(["", " ", "0", "24", "\"quoted\" 'key'", "línea\nдве 𝄞 \u202e\0", new string('ж', 32 * 1024)])
            .ToList();
        await ring.SaveKeysAsync(keys, random);
        await RingWait.UntilAsync(() => ring.AreAllKeysReadableAsync(keys), () => "Not all keys are on their owners.");

        var (key, node) = (keys[0], ring[random.Next(nodeCount)]);
        Assert.False(
            (await node.RingProtocolClient.PutAsync(key, "another", onlyIfAbsent: true, CancellationToken)).Saved
        );
        Assert.True(
            (await node.RingProtocolClient.PutAsync(key, "another", onlyIfAbsent: false, CancellationToken)).Saved
        );
        Assert.Equal("another", (await ring[0].RingProtocolClient.GetAsync(key, CancellationToken)).Text);
        Assert.True((await ring[0].RingProtocolClient.RemoveAsync(key, CancellationToken)).Removed);
        Assert.False((await node.RingProtocolClient.RemoveAsync(key, CancellationToken)).Removed);
        Assert.Equal(
            StatusCode.NotFound,
            (
                await Assert.ThrowsAsync<RpcException>(() => node.RingProtocolClient.GetAsync(key, CancellationToken))
            ).StatusCode
        );
        Assert.All(ring.Nodes, ringNode => Assert.Empty(ringNode.UnexpectedErrorLines));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Key_ranges_are_transferred_on_join_and_leave(int replicas)
    {
        var random = CreateSeededRandom();
        await using var ring = await InProcessRingHarness.StartStandaloneAsync(4, random, replicas);
        var keys = CreateRandomKeys(random, 200);
        await ring.SaveKeysAsync(keys, random);
        var before = await GetOwnerAddressesByKeyAsync(ring);

        var joiner = await ring.AddNodeAsync(random);
        var ownedKeys = await joiner.GetOwnedKeysAsync();
        await ring.WaitUntilStableAsync();
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(keys),
            () => "A node joined, and not all keys are on their owners."
        );
        var after = await GetOwnerAddressesByKeyAsync(ring);
        var successor = (await joiner.GetVirtualNodeNeighborsAsync()).Single().Successor.Address;
        Assert.Equal(
            ownedKeys.Order(StringComparer.Ordinal),
            keys.Where(key => after[key] == $"{joiner.Address}").Order(StringComparer.Ordinal)
        );
        Assert.All(keys, key =>
            Assert.True(after[key] == before[key] || (after[key] == $"{joiner.Address}" && before[key] == successor))
        );
        if (replicas == 1)
        {
            Assert.Equal(
                ownedKeys.Order(StringComparer.Ordinal),
                (await joiner.GetStoredKeysAsync()).Order(StringComparer.Ordinal)
            );
        }

        while (ring.Nodes.Count > 1)
        {
            await ring.RemoveNodeGracefullyAsync(ring[random.Next(ring.Nodes.Count)]);
            await RingWait.UntilAsync(
                () => ring.AreAllKeysReadableAsync(keys),
                () => $"Keys are unreadable with {ring.Nodes.Count} nodes remaining."
            );
        }
    }

    [Fact]
    public async Task Rejects_oversized_keys_and_texts_and_keeps_serving()
    {
        await using var ring = await InProcessRingHarness.StartStandaloneAsync(3, CreateSeededRandom());
        var (longKey, longText) = (
            new string('k', ChordOptions.MaxKeyBytes),
            new string('é', ChordOptions.MaxTextBytes / 2)
        );
        Assert.True(
            (await ring[0].RingProtocolClient.PutAsync(longKey, longText, onlyIfAbsent: false, CancellationToken)).Saved
        );
        Assert.Equal(longText, (await ring[1].RingProtocolClient.GetAsync(longKey, CancellationToken)).Text);
        Assert.True((await ring[2].DocumentClient.FindAsync(longKey, CancellationToken)).State);

        await AssertRejectedAsync(
            () => ring[1].RingProtocolClient.PutAsync("k", $"{longText}x", onlyIfAbsent: false, CancellationToken),
            "the value has 1048577 bytes, but the limit is 1048576"
        );
        await AssertRejectedAsync(
            () => ring[1].DocumentClient.SaveAsync("k", $"{longText}x", CancellationToken),
            "the value has 1048577 bytes, but the limit is 1048576"
        );
        await AssertRejectedAsync(
            () => ring[1].RingProtocolClient.GetAsync($"{longKey}x", CancellationToken),
            "the key has 65537 bytes, but the limit is 65536"
        );
        await AssertRejectedAsync(
            () => ring[1].DocumentClient.FindAsync($"{longKey}x", CancellationToken),
            "the key has 65537 bytes, but the limit is 65536"
        );
        Assert.Equal(longText, (await ring[1].RingProtocolClient.GetAsync(longKey, CancellationToken)).Text);
    }

    [Fact]
    public async Task Large_keys_and_texts_are_replicated_to_joining_nodes()
    {
        var random = CreateSeededRandom();
        await using var ring = await InProcessRingHarness.StartStandaloneAsync(1, random);
        for (var i = 0; i < 100; i++)
        {
            await ring[0]
                .RingProtocolClient.PutAsync(
                    $"{i:000}{new string('k', ChordOptions.MaxKeyBytes - 3)}",
                    i % 10 == 0 ? new string('t', ChordOptions.MaxTextBytes) : "t",
                    onlyIfAbsent: false,
                    CancellationToken
                );
        }

        await ring.AddNodeAsync(random);
        await ring.AddNodeAsync(random);
        await RingWait.UntilAsync(
            async () =>
                (await Task.WhenAll(ring.Nodes.Select(node => node.GetStoredKeysAsync()))).All(storedKeys =>
                    storedKeys.Length == 100
                ),
            () => "Not every node gets a copy of every key."
        );
        Assert.All(ring.Nodes, node => Assert.Empty(node.UnexpectedErrorLines));
    }

    [Fact]
    public async Task Rejects_a_join_through_itself_or_with_mismatched_settings()
    {
        var address = FreeAddress.Allocate();
        await Assert.ThrowsAsync<CommandException>(() =>
            NodeServer.StartAndJoinRingAsync(
                new NodeServerOptions(address) { SeedAddress = address },
                TextWriter.Null,
                _ => { },
                CancellationToken
            )
        );
        await using var node = await NodeHarness.StartAsync(address => new NodeServerOptions(address) { IdBits = 20 });
        var failure = await Assert.ThrowsAsync<CommandException>(() =>
            NodeHarness.StartAsync(address => new NodeServerOptions(address)
            {
                IdBits = 30,
                SeedAddress = node.Address,
            })
        );
        Assert.Contains("ring settings 20/sha1", failure.Message, StringComparison.Ordinal);

        // A node with a replication factor of 1 would leave its keys unreplicated, so it must be rejected.
        failure = await Assert.ThrowsAsync<CommandException>(() =>
            NodeHarness.StartAsync(address => new NodeServerOptions(address)
            {
                IdBits = 20,
                ReplicationFactor = 1,
                SeedAddress = node.Address,
            })
        );
        Assert.Contains("--replicas", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Virtual_nodes_with_the_same_ID_are_deduplicated()
    {
        await using var node = await NodeHarness.StartAsync(address => new NodeServerOptions(address)
        {
            IdBits = 1,
            VirtualNodeCount = 8,
        });
        Assert.InRange((await node.GetVirtualNodeNeighborsAsync()).Length, 1, 2);
        Assert.True((await node.RingProtocolClient.PutAsync("k", "t", onlyIfAbsent: true, CancellationToken)).Saved);
    }

    private static async Task AssertRejectedAsync(Func<Task> call, string expectedDetail)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(call);
        Assert.Equal((StatusCode.InvalidArgument, expectedDetail), (failure.StatusCode, failure.Status.Detail));
    }

    private static async Task<Dictionary<string, string>> GetOwnerAddressesByKeyAsync(InProcessRingHarness ring)
    {
        var owners = new Dictionary<string, string>();
        foreach (var node in ring.Nodes)
        {
            foreach (var key in await node.GetOwnedKeysAsync())
            {
                owners.Add(key, $"{node.Address}");
            }
        }

        return owners;
    }

    private static List<string> CreateRandomKeys(Random random, int count) =>
        [.. Enumerable.Range(0, count).Select(i => $"{i} {random.Next():x}")];

    private Random CreateSeededRandom()
    {
        return new Random(TestSeed.Get());
    }
}
