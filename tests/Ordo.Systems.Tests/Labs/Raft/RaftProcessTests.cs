using Grpc.Core;
using Ordo.Systems.Labs.Raft;
using Ordo.Systems.Labs.Raft.Wire;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Labs.Raft;

/// <summary>Tests real processes. The Python programs share no code with Ordo.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class RaftProcessTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(3);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Commands_of_the_README_work()
    {
        var commands = MarkdownGuide.ReadShellCommands("systems/Labs/Raft/README.md");
        Assert.Equal([false, true, false], commands.Select(command => command.IsServer));
        Assert.Equal("./ordo systems raft demo", commands[0].Line);
        WriteConfig(0, 1, 2);
        await using var servers = SystemsProcess.StartShellCommand(_folder.Path, $"exec {commands[1].Line}");
        await servers.WaitForOutputLineAsync(line => line.Contains("| I am a leader", StringComparison.Ordinal));

        var session = commands[2].Line.Replace("5000", $"{_basePort}", StringComparison.Ordinal);
        await Eventually.TrueAsync("the client prints a leader", async () =>
        {
            await using var client = SystemsProcess.StartShellCommand(_folder.Path, session);
            var lines = (await client.WaitForResultAsync()).AssertSuccess();
            return lines is ["The client starts", var leader, "> The client ends"]
                && Enumerable.Range(0, 3).Any(id => leader == $"> > {id} {GetAddress(id)}");
        });
        Assert.Equal(0, await servers.InterruptAndWaitAsync());
    }

    [Fact]
    public async Task Serves_the_calls_of_the_original_client()
    {
        WriteConfig(2);
        await using var server = StartServer(2);
        await server.WaitForOutputLineAsync(line => line == "I am a leader. Term: 1");

        await using var client = StartPython("client", 2);
        Assert.Equal(
            [$"OK 2 {GetAddress(2)}", "OK", "UNAVAILABLE The server is currently suspended. Try again later."],
            (await client.WaitForResultAsync()).AssertSuccess()
        );

        string[] expected =
        [
            $"The server starts at {GetAddress(2)}",
            "I am a follower. Term: 0",
            "The leader is dead",
            "I am a candidate. Term: 1",
            "Voted for node 2",
            "Votes received",
            "I am a leader. Term: 1",
            "Command from client: getleader",
            $"2 {GetAddress(2)}",
            "Command from client: suspend 3600",
            "Sleeping for 3600 seconds",
        ];
        await server.WaitForOutputLineAsync(line => line == expected[^1]);
        Assert.Equal(0, await server.InterruptAndWaitAsync());
        Assert.Equal(expected, server.OutputLines);
        Assert.Empty(server.ErrorLines);
    }

    [Fact]
    public async Task Client_speaks_the_original_protocol()
    {
        await using var server = StartPython("server", 1);
        await server.WaitForOutputLineAsync(line => line == "listening");
        using var client = new RaftClient();

        Assert.Null(await client.ExecuteAsync($"connect {GetAddress(1)}", Cancellation));
        Assert.Equal($"1 {GetAddress(1)}", await client.ExecuteAsync("getleader", Cancellation));
        Assert.Null(await client.ExecuteAsync("suspend 2.5", Cancellation));
        await server.WaitForOutputLineAsync(line => line == "suspend 2.5");
    }

    [Fact]
    public async Task Foreign_peer_is_rejected_in_both_directions()
    {
        WriteConfig(0, 1);
        await using var foreignServer = StartPython("server", 1);
        await using var server = StartServer(0);
        await server.WaitForErrorLineAsync(line =>
            line.Contains("runs another implementation", StringComparison.Ordinal)
        );

        await using var peer = StartPython("peer", 0);
        const string Error = $"Rejected a server of another implementation. {RaftServer.ForeignPeerAdvice}";
        var responses = (await peer.WaitForResultAsync()).AssertSuccess();
        Assert.Equal(Enumerable.Repeat($"FAILED_PRECONDITION {Error}", 2), responses);
        await server.WaitForErrorLineAsync(line => line.Contains(Error, StringComparison.Ordinal));
        Assert.DoesNotContain(server.OutputLines, line => line.StartsWith("I am a leader", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Invalid_requests_have_no_effect()
    {
        WriteConfig(0, 1);
        await using var server = StartServer(0);
        await server.WaitForOutputLineAsync(line => line == "I am a follower. Term: 0");
        using var channel = GrpcChannelFactory.Create(new Uri($"http://{GetAddress(0)}"));
        var peer = new RaftPeerService.RaftPeerServiceClient(channel);
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await peer.AppendEntriesAsync(new() { Term = 1000, SenderId = 7 }, cancellationToken: Cancellation)
        );
        Assert.Equal(StatusCode.InvalidArgument, failure.StatusCode);

        using var client = new RaftClient();
        await client.ExecuteAsync($"connect {GetAddress(0)}", Cancellation);
        Assert.Equal(
            "Invalid period NaN. Use 0 to 86400 seconds.",
            await client.ExecuteAsync("suspend NaN", Cancellation)
        );
        Assert.Equal("None", await client.ExecuteAsync("getleader", Cancellation));
    }

    [Theory]
    [InlineData(1, "config.conf has no server 7", "7")]
    [InlineData(1, "missing.conf", "0", "--config", "missing.conf")]
    [InlineData(2, "'first'", "first")]
    public async Task Invalid_arguments_are_reported_in_one_line(int exitCode, string error, params string[] arguments)
    {
        WriteConfig(0);
        var result = await SystemsProcess.RunAsync(_folder.Path, ["raft", "server", .. arguments]);
        result.AssertFailedWithOneErrorLine(exitCode, error);
    }

    [Fact]
    public async Task Client_continues_after_invalid_commands_and_unreachable_servers()
    {
        await using var client = SystemsProcess.Start(_folder.Path, "raft", "client");
        await client.WriteAndCloseInputAsync($"getleader\n\nconnect {GetAddress(0)}\ngetleader\nput\nquit\nput\n");
        string[] expected =
        [
            "The client starts",
            "> Specify the target address: connect <address> <port>",
            $"> > > The server {GetAddress(0)} is unavailable",
            "> Commands: connect <address> <port>, getleader, suspend <seconds>, quit.",
            "> The client ends",
        ];
        Assert.Equal(expected, (await client.WaitForResultAsync()).AssertSuccess());
    }

    private string GetAddress(int id) => $"127.0.0.1:{_basePort + id}";

    private void WriteConfig(params int[] ids) =>
        File.WriteAllLines(_folder["config.conf"], ids.Select(id => $"{id} 127.0.0.1 {_basePort + id}"));

    private TestChildProcess StartServer(int id) => SystemsProcess.Start(_folder.Path, "raft", "server", $"{id}");

    private TestChildProcess StartPython(string role, int id) =>
        Python.StartScript("Labs/Raft/original_protocol.py", ["grpc", "grpc_tools.protoc"], role, GetAddress(id));
}
