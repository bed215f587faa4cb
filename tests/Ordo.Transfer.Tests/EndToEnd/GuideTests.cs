using System.Text.RegularExpressions;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Runs the guide's commands in order and checks their results.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GuideTests : IAsyncLifetime
{
    private const string GuideMarkdownPath = "systems/Ordo.Transfer/docs/GUIDE.md";

    private readonly TemporaryFolder _tempFolder = new();
    private readonly Dictionary<string, string> _portSubstitutions = new[] { "7600", "7601", "7610" }.ToDictionary(
        port => port,
        _ => $"{TestPortAllocator.AllocateUdp()}",
        StringComparer.Ordinal
    );
    private readonly List<TestChildProcess> _serverProcesses = [];

    public ValueTask InitializeAsync()
    {
        File.WriteAllText(_tempFolder["README.md"], "What is sent.");
        Directory.CreateDirectory(_tempFolder["docs"]);
        File.WriteAllText(_tempFolder["docs/PAGE.md"], "And a page.");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _serverProcesses)
        {
            await server.DisposeAsync();
        }

        _tempFolder.Dispose();
    }

    [Fact]
    public async Task Every_command_in_the_guide_works()
    {
        var commands = MarkdownGuide.ReadShellCommands(GuideMarkdownPath);
        Assert.Equal(3, commands.Count(command => command.IsServer));
        foreach (var (line, isServer) in commands)
        {
            await (isServer ? StartServerAsync(line) : RunGuideCommandAndVerifyAsync(line));
        }

        string[] expected =
        [
            "README.md",
            "README.md.1",
            "README.md.2",
            "classic-through-the-relay.md",
            "docs",
            "docs/PAGE.md",
            "notes.txt",
            "read-this.md",
            "through-the-relay.md",
        ];
        var inbox = _tempFolder["inbox"];
        Assert.Equal(
            expected,
            Directory
                .EnumerateFileSystemEntries(inbox, "*", SearchOption.AllDirectories)
                .Select(path => Path.GetRelativePath(inbox, path))
                .Order(StringComparer.Ordinal)
        );
    }

    private async Task StartServerAsync(string line)
    {
        var server = TestChildProcess.StartShellCommand(_tempFolder.Path, $"exec {SubstitutePorts(line)}");
        _serverProcesses.Add(server);
        await server.WaitForErrorLineAsync(error =>
            _portSubstitutions.Values.Any(port => error.Contains(port, StringComparison.Ordinal))
        );
    }

    private async Task RunGuideCommandAndVerifyAsync(string line)
    {
        await using var process = TestChildProcess.StartShellCommand(_tempFolder.Path, SubstitutePorts(line));
        var (exitCode, output, errors) = await process.WaitForResultAsync();
        Assert.True(exitCode == 0, $"{line}: {string.Join('\n', errors)}");
        if (line.EndsWith("notes.txt --classic", StringComparison.Ordinal))
        {
            // On a busy machine, the sender also prints timeouts and repeats lines. Remove those lines before comparing
            // the output with the guide.
            var lines = output.Where(text => !text.StartsWith("Timeout", StringComparison.Ordinal)).Distinct();
            var block = $"```text\n{string.Join('\n', lines.Select(text => text.TrimEnd()))}\n```";
            Assert.Contains(
                block,
                File.ReadAllText(Repository.GetFullPath(GuideMarkdownPath)),
                StringComparison.Ordinal
            );
        }
    }

    private string SubstitutePorts(string line) =>
        Regex.Replace(
            line,
            @"\b(7600|7601|7610)\b",
            match => _portSubstitutions[match.Value],
            RegexOptions.ExplicitCapture,
            TimeSpan.FromSeconds(1)
        );
}
