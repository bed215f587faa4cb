using System.Text.Json;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Tests.Labs.Chord.Node;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Protocol;

/// <summary>Tests Ordo's servers against Python programs that use the Chord protocol in document.proto.</summary>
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
    public async Task Python_client_can_use_every_command()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await using var ring = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 1);
        await using var python = PythonPeer.Start("client", registry.Address, ring[0].Address);

        var result = await python.ReadJsonLineAsync();

        Assert.Equal(["Registry", "Node"], GetJsonStringArray(result, "types"));
        Assert.Equal([$"(24, {ring[0].Address})"], GetJsonStringArray(result, "info"));
        Assert.Equal([$"(24, {ring[0].Address})"], GetJsonStringArray(result, "fingers"));
        Assert.Equal(
            ["24", "True, Kazan is saved in node 24", "24", "False, Kazan does not exist in node 24"],
            GetJsonStringArray(result, "messages")
        );
    }

    private static IEnumerable<string?> GetJsonStringArray(JsonElement result, string name) =>
        result.GetProperty(name).EnumerateArray().Select(text => text.GetString());
}
