using System.Net.Sockets;
using System.Text;
using Ordo.Classics.Files;
using Ordo.Classics.Tests.Primary;

namespace Ordo.Classics.Tests.Hosting;

/// <summary>Ports receive more silent connections than the server's process has file descriptors.</summary>
[Tier(TestTier.Integration)]
public sealed class FloodTests : IDisposable
{
    private const int FileDescriptors = 600;

    private readonly TemporaryFolder _folder = new();
    private readonly List<TcpClient> _flood = [];

    [Fact]
    public async Task The_sequencer_issues_IDs_while_silent_connections_exceed_its_file_descriptors()
    {
        var port = FreePorts.Range(3);
        File.WriteAllLines(
            _folder["config.py"],
            ["HOST = \"127.0.0.1\"", $"sequencer_port = {port}", $"start_port = {port + 1}", "process_count = 2"]
        );
        await using var sequencer = Start(_folder, "sequencer --config config.py");
        await sequencer.LineAsync(line => line.StartsWith("Sequencer is now accepting", StringComparison.Ordinal));

        await FloodAsync(port + 1, port + 2);
        Assert.Equal("1", await RequestAsync(port, "get"));
        await sequencer.LineAsync(line => line == $"{port + 1} Server is sending the id b'1'");
        await sequencer.LineAsync(line => line == $"{port + 2} Server is sending the id b'1'");
        Assert.Equal(0, await sequencer.StopAsync());
        Assert.Empty(sequencer.Errors);
    }

    [Theory]
    [InlineData("sequencer --servers 48", 976)]
    [InlineData("primary", 1900)]
    public async Task Too_many_servers_are_rejected_with_the_limit_that_they_need(string arguments, int limit)
    {
        File.WriteAllText(_folder["config.json"], """{"NO_OF_SERVERS": 25}""");
        await using var program = Start(_folder, arguments);
        Assert.Equal(1, await program.ExitAsync());
        Assert.Contains($"'ulimit -n {limit}'", Assert.Single(program.Errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_primary_issues_IDs_while_silent_connections_exceed_its_file_descriptors()
    {
        await using var cluster = new PrimaryCluster();
        cluster.Configure(servers: 2);
        var servers = cluster.Track(Start(cluster.Folder, $"primary {string.Join(' ', PrimaryCluster.LongTimeout)}"));
        await PrimaryCluster.WaitForAsync(servers, "Server 1 is READY");
        await PrimaryCluster.WaitForAsync(servers, "Server 2 is READY");

        await FloodAsync(cluster.ControllerPort, cluster.InternalPort(1), cluster.ClientPort(2));
        Assert.Equal(1, await cluster.GetIdAsync(2));
        Assert.Equal(0, await servers.StopAsync());
        Assert.Empty(servers.Errors);
    }

    [Fact]
    public async Task A_file_server_gains_a_follower_while_silent_connections_exceed_its_file_descriptors()
    {
        var port = FreePorts.Range(6);
        File.WriteAllLines(
            _folder["servers.config"],
            [$"0 127.0.0.1 {port} {port + 1} {port + 2}", $"1 127.0.0.1 {port + 3} {port + 4} {port + 5}"]
        );
        await using var leader = Start(_folder, "files 1 servers.config");
        await leader.LineAsync(line => line.StartsWith("CLIENT_LISTENER: LISTENING", StringComparison.Ordinal));

        await FloodAsync(port + 3, port + 4, port + 5);
        await using var follower = Start(_folder, "files 0 servers.config");
        await Until.TrueAsync("the leader creates the file", async () =>
        {
            var response = await RequestAsync(port + 5, Base64Message.Encode("create a"));
            return Encoding.UTF8.GetString(Convert.FromBase64String(response)).Contains("FILE 'a'");
        });
        Assert.Equal(0, await leader.StopAsync());
        Assert.Empty(leader.Errors);
    }

    public void Dispose()
    {
        _flood.ForEach(connection => connection.Dispose());
        _folder.Dispose();
    }

    private static RunningProgram Start(TemporaryFolder folder, string arguments) =>
        RunningProgram.Shell(folder.Path, $"ulimit -n {FileDescriptors}; exec ./ordo classic {arguments}");

    private static async Task<string> RequestAsync(int port, string request)
    {
        using var client = new TcpClient("127.0.0.1", port);
        using var reader = new StreamReader(client.GetStream());
        client.Client.Send(Encoding.ASCII.GetBytes(request));
        client.Client.Shutdown(SocketShutdown.Send);
        var cancellation = TestContext.Current.CancellationToken;
        return await reader.ReadToEndAsync(cancellation).WaitAsync(Until.Limit, cancellation);
    }

    private async Task FloodAsync(params int[] ports)
    {
        foreach (var port in ports)
        {
            for (var count = 0; count < FileDescriptors; count++)
            {
                _flood.Add(new TcpClient());
                await _flood[^1].ConnectAsync("127.0.0.1", port, TestContext.Current.CancellationToken);
            }
        }
    }
}
