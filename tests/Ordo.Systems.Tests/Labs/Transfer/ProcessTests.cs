using System.Net;
using Ordo.Systems.Labs.Transfer;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ProcessTests : IDisposable
{
    private const string PeerScript = "Labs/Transfer/peer.py";

    private static readonly string Content = string.Join(" | ", Enumerable.Range(0, 3000));

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = TestPortAllocator.AllocateUdp();

    public ProcessTests() => File.WriteAllText(_folder["README.md"], Content);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_commands_in_the_readme_work()
    {
        var commands = MarkdownGuide
            .ReadShellCommands("systems/Labs/Transfer/README.md")
            .Select(command => command.Line.Replace("7600", $"{_port}", StringComparison.Ordinal))
            .Where(line => !line.EndsWith(" demo", StringComparison.Ordinal))
            .ToList();
        await using var server = SystemsProcess.StartShellCommand(_folder.Path, $"exec {commands[0]}");
        await WaitUntilReadyAsync(server);

        foreach (var line in commands.Skip(1))
        {
            await using var client = SystemsProcess.StartShellCommand(_folder.Path, line);
            Assert.Equal(TransferClient.SuccessLine, (await client.WaitForResultAsync()).AssertSuccess()[^1]);
        }

        AssertStored("ordo-data/transfer/first.md");
        AssertStored("ordo-data/transfer/second.md");
        Assert.Equal(0, await server.TerminateAndWaitAsync());
    }

    [Fact]
    public async Task A_killed_server_keeps_exactly_the_acknowledged_files()
    {
        await using var server = SystemsProcess.Start(_folder.Path, "transfer", "server", $"{_port}");
        await WaitUntilReadyAsync(server);
        await using var client = Python.StartScript(
            PeerScript,
            [],
            "client",
            $"127.0.0.1:{_port}",
            _folder["README.md"],
            "copy"
        );
        (await client.WaitForResultAsync()).AssertSuccess();
        using var socket = new DatagramSocket(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Send(new IPEndPoint(IPAddress.Loopback, _port), new StartMessage(0, "unfinished", 10));
        await socket.ReceiveAsync(TestContext.Current.CancellationToken);

        await server.KillAndWaitAsync();
        await using var restarted = SystemsProcess.Start(
            _folder.Path,
            "transfer",
            "up",
            "--port",
            $"{_port}",
            "--data",
            "."
        );
        await WaitUntilReadyAsync(restarted);

        AssertStored("copy");
        Assert.Equal(["README.md", "copy"], _folder.FileAndFolderNames);
    }

    [Fact]
    public async Task A_window_falls_back_to_stop_and_wait_with_a_Python_server()
    {
        await using var server = Python.StartScript(PeerScript, [], "server", $"{_port}", _folder.Path);
        await server.WaitForOutputLineAsync(line => line == "ready");

        var result = await RunClientAsync("README.md", "copy", "--window", "16");

        Assert.Contains("The server does not support a window. Using stop-and-wait.", result.AssertSuccess());
        AssertStored("copy");
    }

    [Fact]
    public async Task The_client_fails_without_a_server()
    {
        var result = await RunClientAsync("README.md", "copy");

        Assert.Equal(1, result.ExitCode);
        Assert.Equal(TransferClient.GaveUpLine, result.OutputLines[^1]);
    }

    private static Task<string> WaitUntilReadyAsync(TestChildProcess server) =>
        server.WaitForOutputLineAsync(line => line == TransferServer.ReadyLine);

    private Task<ProcessResult> RunClientAsync(params string[] arguments) =>
        SystemsProcess.RunAsync(_folder.Path, ["transfer", "client", $"localhost:{_port}", .. arguments]);

    private void AssertStored(string path) => Assert.Equal(Content, File.ReadAllText(_folder[path]));
}
