using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Tests.Labs.Chord.Protocol;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Client;

/// <summary>Tests the interactive client's output against registries, nodes and misbehaving peers.</summary>
[Kind(TestKind.RealTime)]
public sealed class InteractiveClientTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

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
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        await registry.RegisterNodeAsync(0);
        await registry.RegisterNodeAsync(1);
        Assert.Equal(
            [
                "> Connected to registry",
                "> 24: 127.0.0.1:5001",
                "26: 127.0.0.1:5002",
                "> You are not connected with a node",
                "> You are not connected with a node",
                "> You are not connected with a node",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {registry.Address}", "get_info", "save \"k\" t", "find k", "remove k")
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

    [Theory]
    [InlineData("nonsense")]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.1:0")]
    [InlineData("http://127.0.0.1:5000")]
    [InlineData(":5000")]
    public async Task Connect_fails_for_an_invalid_address(string address) =>
        Assert.Equal(
            ["> There is no Registry/Node on this address", "> You are not connected", "> Shutting down"],
            await RunClientAsync($"connect {address}", "get_info")
        );

    [Fact]
    public async Task Failed_connect_closes_the_previous_connection()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        Assert.Equal(
            [
                "> Connected to registry",
                "> There is no Registry/Node on this address",
                "> You are not connected",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {registry.Address}", $"connect {FreeAddress.Allocate()}", "get_info")
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Connect_fails_when_the_peer_never_reports_its_type()
    {
        await using var unresponsivePeer = await new FakePeer
        {
            GetConnectionTypeHandler = async context =>
            {
                await new TaskCompletionSource().Task.WaitAsync(context.CancellationToken);
                return "";
            },
        }.StartAsync();
        Assert.Equal(
            [
                "> There is no Registry/Node on this address: the server did not report its type "
                    + "(registry or node) in time",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {unresponsivePeer.Address}")
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Connects_to_a_node_that_is_still_joining()
    {
        await using var joiningNode = await new FakePeer
        {
            GetFingerTableHandler = async context =>
            {
                await new TaskCompletionSource().Task.WaitAsync(context.CancellationToken);
                return new gft_output();
            },
        }.StartAsync();
        Assert.Equal(
            ["> Connected to node", "> Shutting down"],
            await RunClientAsync($"connect {joiningNode.Address}")
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("Fridge")]
    public async Task Connect_reports_an_unknown_peer_type(string type)
    {
        await using var fakePeer = await new FakePeer
        {
            GetConnectionTypeHandler = _ => Task.FromResult(type),
        }.StartAsync();
        Assert.Equal(
            [
                $"> There is no Registry/Node on this address: the server reported its type as '{type}', "
                    + "which is neither a registry nor a node",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {fakePeer.Address}")
        );
    }

    [Fact]
    public async Task Connect_reports_a_server_that_does_not_speak_gRPC()
    {
        await using var webServer = WebApplication.CreateSlimBuilder().Build();
        var address = FreeAddress.Allocate();
        webServer.Urls.Add($"http://{address}");
        await webServer.StartAsync(TestContext.Current.CancellationToken);

        // The error text depends on timing. The web server may close the connection before the client sends its
        // request. The client then reports a connection error instead of the missing gRPC support.
        Assert.Matches(
            "^> There is no Registry/Node on this address: "
                + "(the server does not support gRPC$|An HTTP/2 connection could not be established"
                + "|Broken pipe|Connection reset by peer)",
            (await RunClientAsync($"connect {address}"))[0]
        );
    }

    [Fact]
    public async Task Prints_malformed_responses_and_keeps_running()
    {
        await using var fakePeer = await new FakePeer
        {
            GetFingerTableHandler = _ =>
                Task.FromResult(
                    new gft_output { Id = -7, FingerTable = { "", "(no entry", "(3, a:1)", "\u001b[2J\n" } }
                ),
            SaveHandler = _ => new save_output { State = false, Message = "no room\nTrue, k is saved in node 1" },
            FindHandler = () => new find_output(),
            RemoveHandler = () => throw new RpcException(new Status(StatusCode.Internal, "a bad day")),
        }.StartAsync();
        Assert.Equal(
            [
                "> Connected to node -7",
                "> Node id: -7",
                "Finger table:",
                "",
                "(no entry",
                "3: a:1",
                "\\u001b[2J ",
                "> False, no room True, k is saved in node 1",
                "> False, k was not found",
                $"> {fakePeer.Address}: Internal: a bad day",
                "> Shutting down",
            ],
            await RunClientAsync($"connect {fakePeer.Address}", "get_info", "save \"k\" t", "find k", "remove k")
        );
    }

    [Fact]
    public async Task Connects_to_the_initial_address()
    {
        await using var fakePeer = await new FakePeer().StartAsync();
        var output = new StringWriter();
        using var client = new InteractiveClient(TextReader.Null, output);
        await client.RunAsync($"{fakePeer.Address}", TestContext.Current.CancellationToken);
        Assert.Equal("Connected to node\n> Shutting down\n", output.ToString());
    }

    [Fact]
    public async Task Sends_Unicode_and_megabyte_texts_unchanged()
    {
        var savedTexts = new Dictionary<string, string>();
        await using var fakePeer = await new FakePeer
        {
            SaveHandler = request =>
            {
                savedTexts.Add(request.Key, request.Text);
                return new save_output { State = true, Message = "1" };
            },
        }.StartAsync();
        var (unicodeText, longText) = (
            "\ud83d\udc68\u200d\ud83d\udc69 \u202e \u00e9 e\u0301",
            new string('\u0436', 500_000)
        );
        var lines = await RunClientAsync(
            $"connect {fakePeer.Address}",
            $"save \"{unicodeText}\" {unicodeText}",
            $"save \"long\" {longText}",
            $"save \"huge\" {new string('x', 5_000_000)}",
            "save \"\\ \t\" \t"
        );
        var escaped = unicodeText
            .Replace("\u200d", "\\u200d", StringComparison.Ordinal)
            .Replace("\u202e", "\\u202e", StringComparison.Ordinal);
        Assert.Equal([$"> True, {escaped} is saved in node 1", "> True, long is saved in node 1"], lines[1..3]);
        Assert.StartsWith($"> {fakePeer.Address}: ResourceExhausted: ", lines[3], StringComparison.Ordinal);
        Assert.Equal(["> True, \\   is saved in node 1", "> Shutting down"], lines[4..]);
        Assert.Equal(
            new Dictionary<string, string>
            {
                [unicodeText] = unicodeText,
                ["long"] = longText,
                ["\\ \t"] = "\t",
            },
            savedTexts
        );
    }

    [Fact]
    public async Task Reports_a_stopped_node_and_keeps_running()
    {
        var fakePeer = await new FakePeer().StartAsync();
        await using var input = new FakeConsoleInput();
        var output = new StringWriter();
        using var client = new InteractiveClient(input, output);
        var runTask = client.RunAsync(initialAddress: null, TestContext.Current.CancellationToken);
        await input.WaitUntilReaderIsIdleAsync();
        input.EnqueueLine($"connect {fakePeer.Address}");
        await input.WaitUntilReaderIsIdleAsync();
        await fakePeer.DisposeAsync();
        input.EnqueueLine("find k");
        await input.WaitUntilReaderIsIdleAsync();
        input.SignalEndOfInput();
        await runTask;
        var lines = output.ToString().Split('\n');
        Assert.Equal("> Connected to node", lines[0]);

        // gRPC reports Internal if the request is sent before the client has noticed that the connection is closed.
        Assert.Matches($"^> {fakePeer.Address}: (Unavailable|Internal): ", lines[1]);
        Assert.Equal("> Shutting down", lines[2]);
    }

    [Fact]
    public async Task Cancellation_stops_the_client_while_it_waits_for_input()
    {
        using var stop = new CancellationTokenSource();
        await using var input = new FakeConsoleInput();
        var output = new StringWriter();
        using var client = new InteractiveClient(input, output);
        var runTask = client.RunAsync(initialAddress: null, stop.Token);
        await input.WaitUntilReaderIsIdleAsync();
        await stop.CancelAsync();
        await runTask;
        input.SignalEndOfInput();
        Assert.Equal("> \nShutting down\n", output.ToString());
    }

    private async Task<string[]> RunClientAsync(params string[] lines)
    {
        var output = new StringWriter();
        using var client = new InteractiveClient(new StringReader(string.Join('\n', lines)), output);
        await client.RunAsync(initialAddress: null, TestContext.Current.CancellationToken);
        return output.ToString().TrimEnd('\n').Split('\n');
    }
}
