using System.Text.Json;
using Ordo.Chord.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Legacy;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>Tests Ordo nodes with Python nodes, registries and clients that mimic other implementations.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ReferenceImplementationInteropTests(ITestOutputHelper output) : IDisposable
{
    private static readonly IdSpace IdSpace = new(5, KeyHashAlgorithm.Adler32);

    /// <summary>
    /// One key for each ID on the ring. The keys contain only letters, because the Python nodes that mimic the
    /// reference implementation treat any other key as a numeric ID.
    /// </summary>
    private static readonly string[] OneKeyPerRingId =
    [
        .. Enumerable
            .Range(0, 32)
            .Select(id => EnumerateThreeLetterKeys().First(word => IdSpace.HashKey(word) == IdSpace.NumberToId(id))),
    ];

    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Keys_move_between_Ordo_and_reference_nodes_on_join_and_leave()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 1);
        foreach (var key in OneKeyPerRingId)
        {
            Assert.True((await ring[0].LegacyClient.SaveAsync(key, $"text of {key}", CancellationToken)).State);
        }

        // Keys must move in both directions between the implementations. Joining Python nodes take over the ring IDs 25
        // and 26 from an Ordo node, and then the IDs 3 to 16. A joining Ordo node then takes over ID 25 from a Python
        // node.
        var (second, fourth) = (FreeAddress.Allocate(), FreeAddress.Allocate());
        await using var python26 = PythonPeer.Start("reference", registry.Address, second);
        await python26.WaitForJsonLineWithValueAsync("id", 26);
        await WaitUntilKeysFoundAsync(registry, "A reference node joined", ring[0].Address, second);
        var ordo2 = await ring.AddNodeAsync(new Random(1));
        await using var python16 = PythonPeer.Start("reference", registry.Address, fourth);
        await python16.WaitForJsonLineWithValueAsync("id", 16);
        await WaitUntilKeysFoundAsync(
            registry,
            "Another reference node joined",
            ring[0].Address,
            second,
            ordo2.Address,
            fourth
        );
        var ordo31 = await ring.AddNodeAsync(new Random(1));
        var ordo25 = await ring.AddNodeAsync(new Random(1));
        HostAndPort[] all = [ring[0].Address, second, ordo2.Address, fourth, ordo31.Address, ordo25.Address];
        await WaitUntilKeysFoundAsync(registry, "All six nodes joined", all);

        await AssertRemoveAndResaveWorkAsync(all);
        await WaitUntilKeysFoundAsync(registry, "All keys were removed and saved again", all);

        await ring.RemoveNodeGracefullyAsync(ordo25);
        await WaitUntilKeysFoundAsync(
            registry,
            "An Ordo node left, and its successor is a reference node",
            [.. all.Except([ordo25.Address])]
        );
        python16.CloseInputToRequestStop();
        await python16.WaitForJsonLineWithValueAsync("left", 16);
        await python16.WaitForJsonLineWithValueAsync("saved", 14);
        await WaitUntilKeysFoundAsync(
            registry,
            "A reference node left, and its successor is an Ordo node",
            ring[0].Address,
            second,
            ordo2.Address,
            ordo31.Address
        );

        // The keys with ring IDs 25 and 26 exist only on the Python node that is killed here. All other keys must
        // survive.
        await python26.KillAsync();
        await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 3);
        await WaitUntilKeysFoundAsync(
            registry,
            "A reference node was killed",
            OneKeyPerRingId.Where(key => IdSpace.ToLegacyId(IdSpace.HashKey(key)) is not (25 or 26)),
            [.. ring.Nodes.Select(node => node.Address)]
        );

        // A former replica offers its copies to the new owner, and rescues them if the owner already has those IDs.
        Assert.All(ring.Nodes.SelectMany(node => node.UnexpectedErrorLines), line =>
            Assert.Contains("may not have stored some keys", line, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Ordo_nodes_work_with_a_Python_registry()
    {
        var address = FreeAddress.Allocate();
        await using var registry = PythonPeer.Start("ring", 5, address);
        await registry.ReadJsonLineAsync();
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(address, 4);
        var ids = await Task.WhenAll(ring.Nodes.Select(node => node.GetLegacyNodeIdAsync()));
        Assert.Equal([24, 26, 2, 16], ids);
        await ring.SaveKeysAsync(OneKeyPerRingId, new Random(1));
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(OneKeyPerRingId),
            () => "Not all keys are on their owners."
        );

        await ring.RemoveNodeGracefullyAsync(ring[0]);
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(OneKeyPerRingId),
            () => "A node left, and keys are unreadable."
        );

        // This registry does not detect failures, so the remaining nodes must route around the crashed node.
        var crashed = ring[0];
        ring.Nodes.Remove(crashed);
        await crashed.DisposeAsync();
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(OneKeyPerRingId),
            () => "A node crashed, and keys are unreadable."
        );

        // This registry returns an error for an unknown node ID. The deregistered node must register again.
        using var client = new LegacyProtocolClient(address, RingWait.ConditionTimeout);
        await client.DeregisterAsync(await ring[0].GetLegacyNodeIdAsync(), CancellationToken);
        await RingWait.UntilAsync(
            () => ring[0].ErrorLines.Length > 0,
            "The node did not detect that it was deregistered."
        );
        await RingWait.UntilAsync(
            () => ring.AreAllKeysReadableAsync(OneKeyPerRingId),
            () => "A node rejoined, and keys are unreadable."
        );
    }

    [Fact]
    public async Task Python_client_works_with_the_compatibility_services()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 6);
        await using var python = PythonPeer.Start("facade", registry.Address, ring[5].Address);
        var result = await python.ReadJsonLineAsync();
        Assert.Equal(["registry", "node 25"], GetJsonStringArray(result, "types"));
        Assert.Equal(["24", "26", "2", "16", "31", "25"], GetJsonStringArray(result, "ring"));
        Assert.Equal(["26", "31", "2", "16"], GetJsonStringArray(result, "table"));
        Assert.Equal(["24", "False", "24", "24", "False", "True", "False"], GetJsonStringArray(result, "actions"));
    }

    private static IEnumerable<string> EnumerateThreeLetterKeys() =>
        Enumerable
            .Range(0, 26 * 26 * 26)
            .Select(i => $"{(char)('a' + (i / 676))}{(char)('a' + (i / 26 % 26))}{(char)('a' + (i % 26))}");

    private static IEnumerable<string?> GetJsonStringArray(JsonElement result, string name) =>
        result.GetProperty(name).EnumerateArray().Select(text => text.GetString());

    private Task WaitUntilKeysFoundAsync(RegistryHarness registry, string stage, params HostAndPort[] nodes) =>
        WaitUntilKeysFoundAsync(registry, stage, OneKeyPerRingId, nodes);

    /// <summary>Waits until each given node finds every key on its owner.</summary>
    private async Task WaitUntilKeysFoundAsync(
        RegistryHarness registry,
        string stage,
        IEnumerable<string> keys,
        params HostAndPort[] nodes
    )
    {
        var clients = nodes.Select(node => new LegacyProtocolClient(node, RegistryHarness.CallTimeout)).ToList();
        var lastError = "";
        var elapsed = await RingWait.UntilAsync(
            async () =>
            {
                foreach (var key in keys)
                {
                    var owner = registry.CurrentRegistryTable.FindSuccessor(IdSpace.ToLegacyId(IdSpace.HashKey(key)));
                    foreach (var client in clients)
                    {
                        lastError =
                            $"{key} at {IdSpace.ToLegacyId(IdSpace.HashKey(key))} through {client.Address}: no answer";
                        var found = await client.FindAsync(key, CancellationToken);
                        lastError =
                            $"{key} at {IdSpace.ToLegacyId(IdSpace.HashKey(key))} through {client.Address}: {found}, and not {owner}";
                        if (!found.State || found.Id != owner.Id || found.Addr != owner.Address)
                        {
                            return false;
                        }
                    }
                }

                return true;
            },
            () => $"{stage}: {lastError}"
        );
        output.WriteLine($"{stage}: found after {elapsed}");
        clients.ForEach(client => client.Dispose());
    }

    private static async Task AssertRemoveAndResaveWorkAsync(HostAndPort[] nodes)
    {
        var clients = nodes.Select(node => new LegacyProtocolClient(node, RegistryHarness.CallTimeout)).ToList();
        for (var i = 0; i < OneKeyPerRingId.Length; i++)
        {
            var (first, second) = (clients[i % clients.Count], clients[(i + 1) % clients.Count]);
            Assert.True((await first.RemoveAsync(OneKeyPerRingId[i], CancellationToken)).State);
            Assert.False((await second.FindAsync(OneKeyPerRingId[i], CancellationToken)).State);
            Assert.True(
                (await second.SaveAsync(OneKeyPerRingId[i], $"text of {OneKeyPerRingId[i]}", CancellationToken)).State
            );
            Assert.False((await first.SaveAsync(OneKeyPerRingId[i], "another", CancellationToken)).State);
        }

        clients.ForEach(client => client.Dispose());
    }
}
