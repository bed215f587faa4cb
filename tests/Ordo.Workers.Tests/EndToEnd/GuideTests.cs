using System.Text.RegularExpressions;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.EndToEnd;

/// <summary>Runs the commands of each page in a shell, and compares their output with the page.</summary>
[Tier(TestTier.Integration)]
public sealed partial class GuideTests : IAsyncLifetime
{
    private readonly Dictionary<string, string> _ports = [];
    private readonly List<RunningProgram> _servers = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public Task The_session_of_the_prime_server_prints_what_its_page_shows() => RunPageAsync("PRIMES.md");

    [Fact]
    public Task The_session_of_the_text_service_prints_what_its_page_shows() => RunPageAsync("TEXT.md");

    [Fact]
    public Task The_session_of_the_broker_prints_what_its_page_shows()
    {
        Prerequisite.Require(Record.Exception(LibzmqLibrary.Require) is null, "the package libzmq5");
        return RunPageAsync("BROKER.md");
    }

    private async Task RunPageAsync(string name)
    {
        var path = $"systems/Ordo.Workers/docs/{name}";
        var page = WithFreePorts(File.ReadAllText(Repository.PathOf(path)).ReplaceLineEndings("\n"));
        var commands = Guide.Commands(path);
        Assert.Contains(commands, command => !command.IsServer);
        foreach (var (line, isServer) in commands)
        {
            await (isServer ? StartAsync(WithFreePorts(line)) : RunAsync(WithFreePorts(line), page));
        }
    }

    private async Task StartAsync(string line)
    {
        var server = RunningProgram.Shell(Path.GetTempPath(), $"exec {line}");
        _servers.Add(server);
        string[] readyWords = ["listens on", "is served on", "connected to the broker"];
        await server.ErrorAsync(error => readyWords.Any(words => error.Contains(words, StringComparison.Ordinal)));
    }

    /// <summary>
    /// Waits until a command prints one of the output blocks of the page. It is repeated because the broker's client
    /// waits only one second for an answer, which a busy machine can miss.
    /// </summary>
    private static async Task RunAsync(string line, string page)
    {
        var output = "";
        await Until.TrueAsync(
            () => $"the page shows the output of '{line}':\n{output}",
            async () =>
            {
                await using var program = RunningProgram.Shell(Path.GetTempPath(), line);
                output = string.Join('\n', (await program.FinishedAsync()).Succeeded().Select(text => text.TrimEnd()));
                return page.Contains($"```text\n{output}\n```", StringComparison.Ordinal);
            }
        );
    }

    private string WithFreePorts(string text) =>
        PublishedPorts()
            .Replace(text, port =>
            {
                if (!_ports.TryGetValue(port.Value, out var free))
                {
                    free = $"{FreePorts.Tcp()}";
                    _ports.Add(port.Value, free);
                }

                return free;
            });

    [GeneratedRegex(@"\b(7700|7720|500[0-3])\b", RegexOptions.ExplicitCapture, Patterns.LimitMs)]
    private static partial Regex PublishedPorts();
}
