using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests the interactive client's output against registries, nodes and misbehaving peers.</summary>
[Kind(TestKind.RealTime)]
public sealed class InteractiveClientTests
{
    [Fact]
    public async Task Commands_without_a_connection_report_not_connected() =>
        Assert.Equal(
            [
                "> You are not connected",
                "> You are not connected",
                "> You are not connected",
                "> You are not connected",
                "> > Commands: connect <ip>:<port>, get_info, save \"<key>\" <text>, find <key>, remove <key>, quit",
                "> Put the key in quotes: save \"<key>\" <text>",
                "> Shutting down",
            ],
            await RunClientAsync(
                "get_info",
                "save \"k\" t",
                "find k",
                "remove k",
                "",
                "help",
                "save k t",
                "quit",
                "find never"
            )
        );

    [Fact]
    public async Task Exits_at_the_end_of_input() => Assert.Equal(["> Shutting down"], await RunClientAsync());

    [Fact]
    public async Task Connects_to_the_registry_and_lists_its_nodes()
    {
        await using var ring = await InProcessRing.StartAsync(2);
        Assert.Equal(
            [
                "> Connected to registry",
                $"> 24: {ring.Nodes[0].Address}",
                $"26: {ring.Nodes[1].Address}",
                "> You are not connected with a node",
                "> You are not connected with a node",
                "> You are not connected with a node",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {ring.RegistryAddress}", "get_info", "save \"k\" t", "find k", "remove k")
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Works_with_a_Python_registry_and_nodes()
    {
        var (registry, nodes) = (
            FreeAddress.Allocate(),
            Enumerable.Range(0, 6).Select(_ => FreeAddress.Allocate()).ToArray()
        );
        await using var python = PythonPeer.Start(["ring", 5, registry, .. nodes]);
        await python.ReadJsonLineAsync();
        await AssertDocumentSessionAsync(registry, nodes);
    }

    [Fact]
    public async Task The_session_is_the_same_with_Ordo_servers()
    {
        await using var ring = await InProcessRing.StartAsync(6);
        await Eventually.TrueAsync("node 24 has learned of node 25", async () =>
            (await ring.Nodes[0].DescribeAsync(TestContext.Current.CancellationToken)).Table!.Successor.Id == 25
        );
        await AssertDocumentSessionAsync(ring.RegistryAddress, [.. ring.Nodes.Select(node => node.Address)]);
    }

    [Fact]
    public async Task Reports_a_stopped_node_and_keeps_running()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var ring = await InProcessRing.StartAsync(1);
        var connect = new ReplCommand.Connect($"{ring.Nodes[0].Address}");
        var find = new ReplCommand.Find("k");
        using var client = new InteractiveClient();
        await client.ExecuteAsync(connect, cancellation);

        await ring.KillAsync(ring.Nodes[0]);

        Assert.Matches($"^{connect.Address}: ", Assert.Single(await client.ExecuteAsync(find, cancellation)));
        Assert.Equal(["There is no Registry/Node on this address"], await client.ExecuteAsync(connect, cancellation));
        Assert.Equal(["You are not connected"], await client.ExecuteAsync(find, cancellation));
    }

    private static async Task AssertDocumentSessionAsync(HostAndPort registry, HostAndPort[] nodes)
    {
        Assert.Equal(
            [
                "> Connected to registry",
                $"> 24: {nodes[0]}",
                $"26: {nodes[1]}",
                $"2: {nodes[2]}",
                $"16: {nodes[3]}",
                $"31: {nodes[4]}",
                $"25: {nodes[5]}",
                "> Connected to node 24",
                "> Node id: 24",
                "Finger table:",
                $"25: {nodes[5]}",
                $"26: {nodes[1]}",
                $"31: {nodes[4]}",
                $"2: {nodes[2]}",
                $"16: {nodes[3]}",
                "> True, Kazan is saved in node 24",
                "> False, key Kazan already exists",
                "> True, some key is saved in node 31",
                "> True,  is saved in node 2",
                "> Connected to node 16",
                "> True, some key is saved in node 31",
                $"Address: {nodes[4]}",
                "> True,  is saved in node 2",
                $"Address: {nodes[2]}",
                "> False, other key does not exist in node 16",
                "> True, some key is removed from node 31",
                "> False, the key you are trying to remove doesn't exists",
                "> Shutting down",
            ],
            await RunClientAsync(
                $"connect {registry}",
                "get_info",
                $"connect {nodes[0]}",
                "get_info",
                "save \u201CKazan\u201D This is text for Kazan",
                "save \"Kazan\" again",
                "save \"some key\" some \"text\" here",
                "save \"\" of the empty key",
                $"connect {nodes[3]}",
                "find some key",
                "find",
                "find other key",
                "remove some key",
                "remove some key",
                "quit"
            )
        );
    }

    private static async Task<string[]> RunClientAsync(params string[] lines)
    {
        using var input = new StringReader(string.Join('\n', lines));
        var output = new StringWriter();
        using var client = new InteractiveClient();
        await client.RunAsync(server: null, input, output, TestContext.Current.CancellationToken);
        return output.ToString().TrimEnd('\n').Split('\n');
    }
}
