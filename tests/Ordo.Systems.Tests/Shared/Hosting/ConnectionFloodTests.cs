using System.Net.Sockets;
using System.Text;
using System.Xml.Linq;
using Ordo.Systems.FileSystem;

namespace Ordo.Systems.Tests.Shared.Hosting;

/// <summary>Tests servers that receive more idle connections than their process has file descriptors.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ConnectionFloodTests : IDisposable
{
    private const int FileDescriptorLimit = 600;

    private readonly TemporaryFolder _tempFolder = new();
    private readonly List<TcpClient> _idleConnections = [];

    [Fact]
    public async Task Sequencer_issues_IDs_while_idle_connections_exceed_the_descriptor_limit()
    {
        var port = TestPortAllocator.AllocateTcpRange(3);
        File.WriteAllLines(
            _tempFolder["config.py"],
            ["HOST = \"127.0.0.1\"", $"sequencer_port = {port}", $"start_port = {port + 1}", "process_count = 2"]
        );
        await using var sequencer = StartWithDescriptorLimit("sequencer up --config config.py");
        await sequencer.WaitForOutputLineAsync(line =>
            line.StartsWith("Sequencer is now accepting", StringComparison.Ordinal)
        );

        await OpenIdleConnectionsAsync(port + 1, port + 2);
        Assert.Equal("1", await SendTcpRequestAsync(port, "get"));
        await sequencer.WaitForOutputLineAsync(line => line == $"{port + 1} Server is sending the id b'1'");
        await sequencer.WaitForOutputLineAsync(line => line == $"{port + 2} Server is sending the id b'1'");
        Assert.Equal(0, await sequencer.TerminateAndWaitAsync());
        AssertOnlyEvictionsWereReported(sequencer);
    }

    [Theory]
    [InlineData("sequencer up --servers 48", 976)]
    [InlineData("primary up", 1900)]
    public async Task Rejects_too_many_servers_and_reports_the_required_descriptor_limit(string arguments, int limit)
    {
        File.WriteAllText(_tempFolder["config.json"], """{"NO_OF_SERVERS": 25}""");
        await using var process = StartWithDescriptorLimit(arguments);
        Assert.Equal(1, await process.WaitForExitAsync());
        Assert.Contains($"'ulimit -n {limit}'", Assert.Single(process.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Primary_issues_IDs_while_idle_connections_exceed_the_descriptor_limit()
    {
        var peerPort = TestPortAllocator.AllocateTcpRange(5);
        var clientPort = peerPort + 2;
        var controllerPort = clientPort + 2;
        File.WriteAllText(
            _tempFolder["config.json"],
            $$"""{"MASTER_PORT": {{controllerPort}}, "NO_OF_SERVERS": 2, "PORT_START_RANGE": {{peerPort}}, "CLIENT_PORT_OFFSET": 2}"""
        );
        await using var servers = StartWithDescriptorLimit("primary up --failure-timeout 60");
        await servers.WaitForOutputLineAsync(line => line.EndsWith("Server 1 is READY", StringComparison.Ordinal));
        await servers.WaitForOutputLineAsync(line => line.EndsWith("Server 2 is READY", StringComparison.Ordinal));

        await OpenIdleConnectionsAsync(controllerPort, peerPort, clientPort + 1);
        Assert.Equal("1", await CallGetIdAsync(clientPort + 1));
        Assert.Equal(0, await servers.TerminateAndWaitAsync());
        AssertOnlyEvictionsWereReported(servers);
    }

    [Fact]
    public async Task File_server_accepts_a_follower_while_idle_connections_exceed_the_descriptor_limit()
    {
        var port = TestPortAllocator.AllocateTcpRange(6);
        File.WriteAllLines(
            _tempFolder["servers.config"],
            [$"0 127.0.0.1 {port} {port + 1} {port + 2}", $"1 127.0.0.1 {port + 3} {port + 4} {port + 5}"]
        );
        await using var leader = StartWithDescriptorLimit("files server 1 servers.config");
        await leader.WaitForOutputLineAsync(line =>
            line.StartsWith("CLIENT_LISTENER: LISTENING", StringComparison.Ordinal)
        );

        await OpenIdleConnectionsAsync(port + 3, port + 4, port + 5);
        await using var follower = StartWithDescriptorLimit("files server 0 servers.config");
        await Eventually.TrueAsync("the leader creates the file", async () =>
        {
            var response = await SendTcpRequestAsync(port + 5, Base64StringListCodec.Encode("create a"));
            return Encoding.UTF8.GetString(Convert.FromBase64String(response)).Contains("FILE 'a'");
        });
        Assert.Equal(0, await leader.TerminateAndWaitAsync());
        AssertOnlyEvictionsWereReported(leader);
    }

    public void Dispose()
    {
        _idleConnections.ForEach(connection => connection.Dispose());
        _tempFolder.Dispose();
    }

    private TestChildProcess StartWithDescriptorLimit(string arguments) =>
        SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            $"ulimit -n {FileDescriptorLimit}; exec ./ordo systems {arguments}"
        );

    private static void AssertOnlyEvictionsWereReported(TestChildProcess server)
    {
        Assert.InRange(server.ErrorLines.Count, 1, 20);
        Assert.All(server.ErrorLines, line => Assert.StartsWith("Closed a connection", line, StringComparison.Ordinal));
    }

    private static async Task<string> CallGetIdAsync(int port)
    {
        const string Call = "<methodCall><methodName>get_id</methodName><params></params></methodCall>";
        var cancellationToken = TestContext.Current.CancellationToken;
        using var client = new HttpClient();
        using var request = new StringContent(Call, Encoding.UTF8, "text/xml");
        using var response = await client.PostAsync(
            new Uri($"http://127.0.0.1:{port}/RPC2"),
            request,
            cancellationToken
        );
        return XElement.Parse(await response.Content.ReadAsStringAsync(cancellationToken)).Value;
    }

    private static async Task<string> SendTcpRequestAsync(int port, string request)
    {
        using var client = new TcpClient("127.0.0.1", port);
        using var reader = new StreamReader(client.GetStream());
        client.Client.Send(Encoding.ASCII.GetBytes(request));
        client.Client.Shutdown(SocketShutdown.Send);
        var cancellationToken = TestContext.Current.CancellationToken;
        return await reader.ReadToEndAsync(cancellationToken).WaitAsync(Eventually.DefaultTimeout, cancellationToken);
    }

    private async Task OpenIdleConnectionsAsync(params int[] ports)
    {
        foreach (var port in ports)
        {
            for (var count = 0; count < FileDescriptorLimit; count++)
            {
                _idleConnections.Add(new TcpClient());
                await _idleConnections[^1].ConnectAsync("127.0.0.1", port, TestContext.Current.CancellationToken);
            }
        }
    }
}
