using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Follows the tutorial in an empty folder, with the packages that <c>eng/release</c> has built.</summary>
[Part(TestPart.Release)]
[Collection(nameof(ReleaseFixture))]
[Kind(TestKind.Exclusive)]
public sealed partial class InvoiceTutorialTests(ReleaseFixture release) : IAsyncDisposable
{
    private const int MaxLinesThatMentionOrdo = 10;

    private readonly TemporaryFolder _project = new();
    private readonly TemporaryFolder _packageCache = new();
    private readonly int _basePort = MemberPorts.AllocateBasePort(3);
    private readonly int _applicationPort = TestPortAllocator.AllocateTcp();
    private readonly Stack<TestChildProcess> _servers = [];
    private IReadOnlyList<string> _lastOutput = [];

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Tutorial_issues_invoices_embedded_and_then_on_a_cluster()
    {
        var page = await File.ReadAllTextAsync(
            Repository.GetFullPath("docs/tutorials/invoice-api.md"),
            TestCancellationToken
        );
        var steps = StepRegex().Matches(PortRegex().Replace(page, ReplacePort));

        // The fixture has done the first step.
        Assert.Contains("eng/release", steps[0].Value, StringComparison.Ordinal);
        foreach (var step in steps.Skip(1))
        {
            await FollowStepAsync(step.Groups["kind"].Value, step.Groups["text"].Value);
        }

        Assert.Contains(_lastOutput, line => line.Contains("INV-2027-00001", StringComparison.Ordinal));
        string[] sources = [_project["Program.cs"], _project["Invoices.csproj"], _project["appsettings.json"]];
        var mentions = sources
            .SelectMany(File.ReadLines)
            .Count(line => line.Contains("ordo", StringComparison.OrdinalIgnoreCase));
        Assert.InRange(mentions, 1, MaxLinesThatMentionOrdo);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            // Signal the whole process group, because "dotnet run" starts the application as a child process.
            if (!server.ExitCodeTask.IsCompleted)
            {
                await server.InterruptGroupAndWaitAsync();
            }

            await server.DisposeAsync();
        }

        _project.Dispose();
        _packageCache.Dispose();
    }

    [GeneratedRegex(@"```(?<kind>[a-z ]+)\n(?<text>.*?)\n```|(?<kind>Ctrl-C)", RegexOptions.Singleline, 10_000)]
    private static partial Regex StepRegex();

    [GeneratedRegex(@"\b(?:5080|74[0-3]0)\b", RegexOptions.None, 10_000)]
    private static partial Regex PortRegex();

    private string ReplacePort(Match port) =>
        port.Value == "5080" ? $"{_applicationPort}" : $"{int.Parse(port.Value, provider: null) - 7400 + _basePort}";

    private async Task FollowStepAsync(string kind, string text)
    {
        switch (kind)
        {
            case "sh":
                await using (var shell = StartShell(text))
                {
                    var exitCode = await shell.ExitCodeTask.WaitAsync(TimeSpan.FromMinutes(10), TestCancellationToken);
                    Assert.True(exitCode == 0, string.Join('\n', [text, .. shell.OutputLines, .. shell.ErrorLines]));
                    _lastOutput = shell.OutputLines;
                }

                break;
            case "text":
                Assert.Equal(text.Split('\n'), _lastOutput);
                break;
            case "sh server":
                _servers.Push(StartShell($"exec {text}"));
                var readyText = text.StartsWith("dotnet", StringComparison.Ordinal) ? "Application started" : "ready: ";
                await _servers
                    .Peek()
                    .WaitForOutputLineAsync(line => line.Contains(readyText, StringComparison.Ordinal));
                break;
            case "Ctrl-C":
                await _servers.Peek().InterruptGroupAndWaitAsync();
                break;
            case "csharp":
                await File.WriteAllTextAsync(_project["Program.cs"], text, TestCancellationToken);
                await FollowStepAsync("sh", "dotnet build"); // A build can take longer than a server may take to start.
                break;
            case "diff" when text.Split('\n') is [['-', .. var removed], ['+', .. var added]]:
                var source = await File.ReadAllTextAsync(_project["Program.cs"], TestCancellationToken);
                Assert.Contains(removed, source, StringComparison.Ordinal);
                await FollowStepAsync("csharp", source.Replace(removed, added, StringComparison.Ordinal));
                break;
            default:
                Assert.Fail($"The test cannot follow this '{kind}' block: {text}");
                break;
        }
    }

    private TestChildProcess StartShell(string script) =>
        TestChildProcess.Start(
            _project.Path,
            "/usr/bin/setsid",
            [
                "env",
                "--default-signal=INT",
                "bash",
                "-ec",
                $"packages='{release.Folder}' version={ReleaseFixture.Version}\n{script}",
            ],
            new Dictionary<string, string>
            {
                ["ORDO_SERVER"] = $"localhost:{_basePort + 10}",
                ["Ordo__Timeout"] = "00:01:30",
                ["NUGET_PACKAGES"] = _packageCache.Path,
                // Build servers that outlive a command would keep its output pipe open.
                ["MSBUILDDISABLENODEREUSE"] = "1",
                ["UseSharedCompilation"] = "false",
            }
        );
}
