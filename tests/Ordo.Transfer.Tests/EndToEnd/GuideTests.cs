using System.Text.RegularExpressions;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>What the guide tells a reader to type works, typed in a shell in the order of the page.</summary>
[Tier(TestTier.Integration)]
public sealed class GuideTests : IAsyncLifetime
{
    private const string GuidePath = "systems/Ordo.Transfer/docs/GUIDE.md";

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _portSubstitutions = new[] { "7600", "7601", "7610" }.ToDictionary(
        port => port,
        _ => $"{FreePorts.AllocateUdp()}",
        StringComparer.Ordinal
    );
    private readonly List<TestProcess> _servers = [];

    public ValueTask InitializeAsync()
    {
        File.WriteAllText(_folder["README.md"], "What is sent.");
        Directory.CreateDirectory(_folder["docs"]);
        File.WriteAllText(_folder["docs/PAGE.md"], "And a page.");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task Every_command_in_the_guide_works()
    {
        var commands = MarkdownGuide.ReadShellCommands(GuidePath);
        Assert.Equal(3, commands.Count(command => command.IsServer));
        foreach (var (line, isServer) in commands)
        {
            await (isServer ? StartServerAsync(line) : RunCommandAsync(line));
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
        var inbox = _folder["inbox"];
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
        var server = TestProcess.StartShell(_folder.Path, $"exec {SubstitutePorts(line)}");
        _servers.Add(server);
        await server.WaitForErrorLineAsync(error =>
            _portSubstitutions.Values.Any(port => error.Contains(port, StringComparison.Ordinal))
        );
    }

    private async Task RunCommandAsync(string line)
    {
        await using var process = TestProcess.StartShell(_folder.Path, SubstitutePorts(line));
        var (exitCode, output, errors) = await process.WaitForResultAsync();
        Assert.True(exitCode == 0, $"{line}: {string.Join('\n', errors)}");
        if (line.EndsWith("notes.txt --classic", StringComparison.Ordinal))
        {
            // A busy machine adds timeouts and repeated lines to the output that the page shows.
            var lines = output.Where(text => !text.StartsWith("Timeout", StringComparison.Ordinal)).Distinct();
            var block = $"```text\n{string.Join('\n', lines.Select(text => text.TrimEnd()))}\n```";
            Assert.Contains(block, File.ReadAllText(Repository.GetFullPath(GuidePath)), StringComparison.Ordinal);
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
