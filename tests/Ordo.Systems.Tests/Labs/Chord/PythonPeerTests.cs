using System.Text.Json;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests Ordo's servers against Python programs that use the Chord protocol in document.proto.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PythonPeerTests
{
    [Fact]
    public async Task Node_IDs_match_the_Python_generator_for_every_ring_size()
    {
        await using var python = PythonPeer.Start("ids", 700);
        for (var bits = 1; bits <= 31; bits++)
        {
            var result = await python.ReadJsonLineAsync();
            Assert.Equal(bits, result.GetProperty("bits").GetInt32());
            Assert.Equal(
                result.GetProperty("ids").EnumerateArray().Select(id => id.GetInt32()),
                new IdSpace(bits).DrawNodeIds().Take(700)
            );
        }
    }

    [Fact]
    public async Task Python_client_can_use_every_command()
    {
        await using var ring = await InProcessRing.StartAsync(1);
        await using var python = PythonPeer.Start("client", ring.RegistryAddress, ring.Nodes[0].Address);

        var result = await python.ReadJsonLineAsync();

        Assert.Equal(["Registry", "Node"], GetJsonStringArray(result, "types"));
        Assert.Equal([$"(24, {ring.Nodes[0].Address})"], GetJsonStringArray(result, "info"));
        Assert.Equal([$"(24, {ring.Nodes[0].Address})"], GetJsonStringArray(result, "fingers"));
        Assert.Equal(
            ["24", "True, Kazan is saved in node 24", "24", "False, Kazan does not exist in node 24"],
            GetJsonStringArray(result, "messages")
        );
    }

    private static IEnumerable<string?> GetJsonStringArray(JsonElement result, string name) =>
        result.GetProperty(name).EnumerateArray().Select(text => text.GetString());
}
