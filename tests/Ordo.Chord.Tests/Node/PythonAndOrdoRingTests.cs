using Ordo.Chord.Legacy;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Legacy;
using Ordo.Chord.Tests.Registry;

namespace Ordo.Chord.Tests.Node;

/// <summary>Tests rings that mix Ordo nodes with Python nodes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PythonAndOrdoRingTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Keys_are_found_through_every_node_with_the_Ordo_registry()
    {
        await using var registry = await RegistryHarness.StartAsync(
            _tempFolder["data"],
            PythonAndOrdoRingHarness.IdBits
        );
        await using var ring = new PythonAndOrdoRingHarness(registry.Address);
        await ring.StartOrdoNodeAsync();
        await using var second = PythonPeer.Start("node", registry.Address, FreeAddress.Allocate());
        await second.WaitForJsonLineWithValueAsync("id", 26);
        await ring.StartOrdoNodeAsync();
        await using var fourth = PythonPeer.Start("node", registry.Address, FreeAddress.Allocate());
        await fourth.WaitForJsonLineWithValueAsync("id", 16);
        await ring.StartOrdoNodeAsync();
        await ring.WaitUntilStableAsync(5);
        var keys = await SaveKeysAsync(ring, 60);
        await AssertKeysFoundAsync(ring, keys);
    }

    [Fact]
    public async Task Keys_are_found_through_every_node_with_a_Python_registry()
    {
        var registry = FreeAddress.Allocate();
        await using var python = PythonPeer.Start(
            "ring",
            PythonAndOrdoRingHarness.IdBits,
            registry,
            FreeAddress.Allocate(),
            FreeAddress.Allocate()
        );
        await python.ReadJsonLineAsync();
        await using var ring = new PythonAndOrdoRingHarness(registry);
        await ring.StartOrdoNodeAsync();
        await ring.StartOrdoNodeAsync();
        await ring.WaitUntilStableAsync(4);
        var keys = await SaveKeysAsync(ring, 60);
        await AssertKeysFoundAsync(ring, keys);
    }

    [Fact]
    public async Task Ordo_node_takes_over_its_range_from_a_Python_node_and_returns_it()
    {
        var registry = FreeAddress.Allocate();
        await using var python = PythonPeer.Start(
            "ring",
            PythonAndOrdoRingHarness.IdBits,
            registry,
            FreeAddress.Allocate(),
            FreeAddress.Allocate()
        );
        await python.ReadJsonLineAsync();
        await using var ring = new PythonAndOrdoRingHarness(registry);
        await ring.WaitUntilStableAsync(2);
        var keys = await SaveKeysAsync(ring, 60);

        var node = await ring.StartOrdoNodeAsync();
        await ring.WaitUntilStableAsync(3);
        await AssertKeysFoundAsync(ring, keys);

        await node.LeaveRingAndStopListeningAsync();
        await ring.WaitUntilStableAsync(2);
        await AssertKeysFoundAsync(ring, keys);
    }

    /// <summary>
    /// Saves alphabetic keys through arbitrary nodes, and checks that each response names the correct owner.
    /// </summary>
    private static async Task<IReadOnlyList<string>> SaveKeysAsync(PythonAndOrdoRingHarness ring, int count)
    {
        var random = new Random(TestSeed.Get());
        var keys = Enumerable
            .Range(0, count)
            .Select(_ => new string(random.GetItems("abcdefghijklmnopqrstuvwxyz".AsSpan(), 12)))
            .ToList();
        foreach (var key in keys)
        {
            var saved = await ring
                .LegacyNodeClients.ElementAt(random.Next(ring.LegacyNodeClients.Count))
                .SaveAsync(key, $"text of {key}", CancellationToken);
            Assert.Equal((true, $"{(await ring.FindKeyOwnerAsync(key)).Id}"), (saved.State, saved.Message));
        }

        return keys;
    }

    private static async Task AssertKeysFoundAsync(PythonAndOrdoRingHarness ring, IReadOnlyList<string> keys)
    {
        foreach (var key in keys)
        {
            var owner = await ring.FindKeyOwnerAsync(key);
            foreach (var client in ring.LegacyNodeClients)
            {
                var found = await client.FindAsync(key, CancellationToken);
                Assert.Equal(
                    (true, owner.Id, owner.Address, LegacyProtocolStrings.FormatKeyFound(key, owner.Id)),
                    (found.State, found.Id, found.Addr, found.Message)
                );
            }
        }
    }
}
