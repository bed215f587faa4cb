using System.Text.RegularExpressions;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.EndToEnd;

/// <summary>
/// Runs the commands from guides such as PRIMES.md in a shell. The output must match what the guide shows.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed partial class GuideTests : IAsyncLifetime
{
    private readonly Dictionary<string, string> _portSubstitutions = [];
    private readonly List<TestChildProcess> _serverProcesses = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _serverProcesses)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public Task Prime_server_guide_commands_print_the_documented_output() => RunGuideCommandsAsync("PRIMES.md");

    [Fact]
    public Task Text_service_guide_commands_print_the_documented_output() => RunGuideCommandsAsync("TEXT.md");

    [Fact]
    public Task Broker_guide_commands_print_the_documented_output()
    {
        Prerequisite.Require(Record.Exception(LibzmqLoader.EnsureLoaded) is null, "the package libzmq5");
        return RunGuideCommandsAsync("BROKER.md");
    }

    private async Task RunGuideCommandsAsync(string name)
    {
        var path = $"systems/Ordo.Workers/docs/{name}";
        var page = ReplaceDocumentedPortsWithFreeOnes(
            File.ReadAllText(Repository.GetFullPath(path)).ReplaceLineEndings("\n")
        );
        var commands = MarkdownGuide.ReadShellCommands(path);
        Assert.Contains(commands, command => !command.IsServer);
        foreach (var (line, isServer) in commands)
        {
            await (
                isServer
                    ? StartServerAsync(ReplaceDocumentedPortsWithFreeOnes(line))
                    : AssertDocumentedOutputAsync(ReplaceDocumentedPortsWithFreeOnes(line), page)
            );
        }
    }

    private async Task StartServerAsync(string line)
    {
        var server = TestChildProcess.StartShellCommand(Path.GetTempPath(), $"exec {line}");
        _serverProcesses.Add(server);
        string[] readyMarkers = ["listens on", "connected to the broker"];
        await server.WaitForErrorLineAsync(error =>
            readyMarkers.Any(marker => error.Contains(marker, StringComparison.Ordinal))
        );
    }

    /// <summary>
    /// Repeats a command until its output matches an output block in the guide. One attempt can fail on a busy machine,
    /// because the broker drops a request or a result whose receiver has not subscribed yet.
    /// </summary>
    private static async Task AssertDocumentedOutputAsync(string line, string page)
    {
        var output = "";
        await Eventually.TrueAsync(
            () => $"the page shows the output of '{line}':\n{output}",
            async () =>
            {
                await using var program = TestChildProcess.StartShellCommand(Path.GetTempPath(), line);
                var result = await program.WaitForResultAsync();
                output = string.Join('\n', result.OutputLines.Select(text => text.TrimEnd()));
                return result.ExitCode == 0 && page.Contains($"```text\n{output}\n```", StringComparison.Ordinal);
            }
        );
    }

    private string ReplaceDocumentedPortsWithFreeOnes(string text) =>
        DocumentedPortsRegex()
            .Replace(text, port =>
            {
                if (!_portSubstitutions.TryGetValue(port.Value, out var freePort))
                {
                    freePort = $"{TestPortAllocator.AllocateTcp()}";
                    _portSubstitutions.Add(port.Value, freePort);
                }

                return freePort;
            });

    [GeneratedRegex(@"\b(7700|7720|500[0-3])\b", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex DocumentedPortsRegex();
}
