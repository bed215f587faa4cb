using System.Text.Json;
using Ordo.Chord.Core.Registry;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Registry;

namespace Ordo.Chord.Tests.Legacy;

/// <summary>Tests Ordo's registry against Python programs that use the Chord protocol in classic.proto.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PythonPeerTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Node_IDs_match_the_Python_generator_for_every_ring_size()
    {
        await using var python = PythonPeer.Start("ids", 700);
        for (var bits = 1; bits <= 31; bits++)
        {
            var result = await python.ReadJsonLineAsync();
            var generator = new NodeIdGenerator(bits);
            Assert.Equal(bits, result.GetProperty("bits").GetInt32());
            Assert.Equal(
                result.GetProperty("ids").EnumerateArray().Select(id => id.GetInt32()),
                Enumerable.Range(0, 700).Select(_ => generator.Next())
            );
        }
    }

    [Fact]
    public async Task Python_client_reproduces_the_reference_session()
    {
        await using var registry = await StartRegistryAsync();
        await using var python = PythonPeer.Start("session", registry.Address, 6, 5001);
        var result = await python.ReadJsonLineAsync();
        Assert.Equal([24, 26, 2, 16, 31, 25], GetJsonIntArray(result, "ids"));
        Assert.Equal(["5", "5", "5", "5", "5", "5"], GetJsonStringArray(result, "m"));
        Assert.Equal("Registry", result.GetProperty("type").GetString());
        Assert.Equal(
            [
                "(24, 127.0.0.1:5001)",
                "(26, 127.0.0.1:5002)",
                "(2, 127.0.0.1:5003)",
                "(16, 127.0.0.1:5004)",
                "(31, 127.0.0.1:5005)",
                "(25, 127.0.0.1:5006)",
            ],
            GetJsonStringArray(result, "info")
        );
        Assert.Equal([16, 25, 31, 2, 26, 24], GetJsonIntArray(result, "predecessors"));
        Assert.Equal(
            [
                "(25, 127.0.0.1:5006)",
                "(26, 127.0.0.1:5002)",
                "(31, 127.0.0.1:5005)",
                "(2, 127.0.0.1:5003)",
                "(16, 127.0.0.1:5004)",
            ],
            result.GetProperty("fingers")[0].EnumerateArray().Select(text => text.GetString())
        );
        Assert.Equal(["NOT_FOUND", "The node -5 is not in the chord."], GetJsonStringArray(result, "unknown"));
        Assert.Equal(
            ["INVALID_ARGUMENT", "The host must be a name or an IP address of 1 to 255 characters."],
            GetJsonStringArray(result, "invalid_host")
        );
        Assert.Equal(
            ["UNIMPLEMENTED", "This server is a registry. Call save on a node."],
            GetJsonStringArray(result, "save")
        );
        Assert.Equal(
            ["Node 24 was deleted successfully", "The node 24 is not in the chord."],
            GetJsonStringArray(result, "left")
        );
    }

    [Fact]
    public async Task Full_ring_rejects_a_Python_registration()
    {
        await using var registry = await StartRegistryAsync(bits: 2);
        await using var python = PythonPeer.Start("session", registry.Address, 5, 5001);
        var result = await python.ReadJsonLineAsync();
        Assert.Equal([0, 1, 2, 3], GetJsonIntArray(result, "ids").Take(4).Order());
        Assert.Equal(-1, GetJsonIntArray(result, "ids").Last());
        Assert.Equal("The chord is currently full", GetJsonStringArray(result, "m").Last());
    }

    [Fact]
    public async Task Registry_tracks_Python_nodes_that_join_leave_and_crash()
    {
        await using var registry = await StartRegistryAsync();
        await using var first = PythonPeer.Start("node", registry.Address, FreeAddress.Allocate());
        var firstStatus = await first.ReadJsonLineAsync();
        Assert.Equal(
            (24, 5, 24),
            (
                firstStatus.GetProperty("id").GetInt32(),
                firstStatus.GetProperty("m").GetInt32(),
                firstStatus.GetProperty("predecessor").GetInt32()
            )
        );

        await using var second = PythonPeer.Start("node", registry.Address, FreeAddress.Allocate());
        await second.WaitForJsonLineWithValueAsync("id", 26);
        await first.WaitForJsonLineWithValueAsync("predecessor", 26);

        await using var third = PythonPeer.Start("node", registry.Address, FreeAddress.Allocate());
        await third.WaitForJsonLineWithValueAsync("probed", 2);
        await first.WaitForJsonLineWithValueAsync("predecessor", 2);

        second.CloseInputToRequestStop();
        await second.WaitForJsonLineWithValueAsync("left", 26);
        await registry.WaitForTableConditionAsync(table => table.Nodes.Count == 2);

        await third.KillAsync();
        await first.WaitForJsonLineWithValueAsync("predecessor", 24);
        Assert.Equal([24], registry.CurrentRegistryTable.Nodes.Select(node => node.Id));
    }

    private static IEnumerable<int> GetJsonIntArray(JsonElement result, string name) =>
        result.GetProperty(name).EnumerateArray().Select(number => number.GetInt32());

    private static IEnumerable<string?> GetJsonStringArray(JsonElement result, string name) =>
        result.GetProperty(name).EnumerateArray().Select(text => text.GetString());

    private Task<RegistryHarness> StartRegistryAsync(int bits = 5) =>
        RegistryHarness.StartAsync(_tempFolder["data"], bits);
}
