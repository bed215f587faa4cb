using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests;

/// <summary>Runs the shell commands in the documentation in order, and checks their output.</summary>
public sealed partial class DocumentedCommandsTests
{
    private const string OrdoUpCommandLine = "./ordo up";
    private const string BenchmarksCommandPrefix = "dotnet run -c Release --project tools/Ordo.Benchmarks --";

    /// <summary>
    /// The pages to test. Each test case runs their commands in order against a new cluster. A case can list several
    /// pages, separated by spaces, which then share the cluster. This shows that the quick start does not conflict with
    /// the guides that a reader follows next.
    /// </summary>
    public static TheoryData<string> MarkdownPagePaths =>
        [
            "README.md docs/concepts.md docs/tutorials/command-line.md docs/guides/document-numbers.md",
            "docs/reference/cli.md",
            "docs/reference/http-api.md",
            "docs/guides/migration.md",
        ];

    [Theory]
    [MemberData(nameof(MarkdownPagePaths))]
    public async Task Every_documented_command_succeeds_and_prints_the_documented_output(string pages)
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "ordo"), Repository.OrdoExecutablePath);
        await using var terminal = new TerminalSession(folder.Path, MemberPorts.AllocateBasePort(3));
        var blocks = pages.Split(' ').SelectMany(ReadShellBlocks).ToList();
        if (
            !blocks
                .SelectMany(block => block.Commands)
                .Any(command => command.StartsWith(OrdoUpCommandLine, StringComparison.Ordinal))
        )
        {
            // These pages assume that a cluster is running.
            await terminal.RunCommandAsync(OrdoUpCommandLine);
        }

        var commandCount = 0;
        foreach (var (commands, expectedOutput) in blocks)
        {
            var output = new List<string>();
            foreach (var command in commands.Where(ShouldRunCommand))
            {
                output.AddRange(await terminal.RunCommandAsync(command));
                commandCount++;
            }

            if (expectedOutput.Length > 0)
            {
                Assert.Equal(MaskTimestamps(expectedOutput), MaskTimestamps(string.Join('\n', output)));
            }
        }

        Assert.True(commandCount >= 3, $"Expected at least 3 commands in {pages}, but found {commandCount}.");
    }

    [Fact]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    public Task Commands_for_contributors_succeed_including_their_benchmark() =>
        Every_documented_command_succeeds_and_prints_the_documented_output("CONTRIBUTING.md");

    [Theory]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    [InlineData("./ordo bench next")]
    [InlineData($"{BenchmarksCommandPrefix} invoices")]
    public async Task Documented_benchmark_commands_run_with_shortened_durations(string commandPrefix)
    {
        var commands = ReadShellBlocks("docs/reference/benchmarks.md").SelectMany(block => block.Commands);
        var command = Assert.Single(commands, command =>
            command.StartsWith($"{commandPrefix} ", StringComparison.Ordinal)
        );
        var localCommand = command.Replace(
            BenchmarksCommandPrefix,
            Repository.GetExecutablePath("Ordo.Benchmarks", "Ordo.Benchmarks"),
            StringComparison.Ordinal
        );
        var withFewCallers = CallersOptionRegex().Replace(localCommand, "--callers 8");
        var shortened = DurationOptionRegex().Replace(withFewCallers, "--duration 1s --warm-up 0.1 --rounds 1");
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "ordo"), Repository.OrdoExecutablePath);
        var output = (
            await TestChildProcess.RunAsync(folder.Path, "/bin/sh", ["-c", $"{shortened} --data ."])
        ).AssertSuccess();
        Assert.Contains(output, line => line.Contains("lost or duplicated", StringComparison.Ordinal));
    }

    [Theory]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    [InlineData("compare --quick", "--seconds 0.1", "No ID was lost")]
    [InlineData("compare --growth", "--seconds 1", "The time is up")]
    [InlineData("compare --json", "--rounds 2 --seconds 0.1", "\"ratio\":1,")]
    [InlineData("interfaces --quick", "--seconds 0.01", "All calls returned correct results")]
    [InlineData("stages", "--keys 1000", "apply the entry")]
    [InlineData("lock-takeover", "--takeovers 1", "shutdown request")]
    [InlineData("failover", "--rounds 1", "frozen")]
    [InlineData("scale", "--max-members 3 --rounds 1 --seconds 0.1", "No ID was lost")]
    [InlineData("history", "--container-mib 512 --count 500000", "returned their numbers")]
    [InlineData("backups", "--members 1 --count 1000 --backups 1", "up to INV-2026-31000")]
    [InlineData("topic-capacity", "--mebibytes 32 --turnovers 1 --seconds 0.1", "messages are correct")]
    [InlineData("topic-capacity", "--members 1 --mebibytes 4 --turnovers 0 --seconds 0.1", "All 4,224 retained")]
    [InlineData("volume", "--mebibytes 512 --turnovers 1 --in-memory", "requests for a number succeeded")]
    public async Task Documented_long_benchmarks_run_with_smaller_loads(
        string name,
        string options,
        string expectedText
    )
    {
        Prerequisite.RequirePrograms("etcd", "java", "pg_config");
        if (name is "compare --quick" or "compare --growth")
        {
            Assert.SkipUnless(
                Prerequisite.IsOnPath("valkey-server") && Prerequisite.IsOnPath("nats-server"),
                "Install Valkey and NATS as the benchmarks page describes."
            );
        }

        var documented = ReadShellBlocks("docs/reference/benchmarks.md")
            .SelectMany(block => block.Commands)
            .Select(command => command.Replace($"{BenchmarksCommandPrefix} ", "", StringComparison.Ordinal))
            .First(command => command.StartsWith(name, StringComparison.Ordinal))
            .Split(' ');
        var usesOwnDirectories = name is "volume" or "interfaces --quick";
        string[] dataOption = usesOwnDirectories ? [] : ["--data", "."];
        using var folder = new TemporaryFolder();
        await using var benchmark = TestChildProcess.Start(
            folder.Path,
            Repository.GetExecutablePath("Ordo.Benchmarks", "Ordo.Benchmarks"),
            [.. documented, .. options.Split(' '), .. dataOption]
        );

        var exitCode = await benchmark.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(exitCode == 0, string.Join('\n', benchmark.ErrorLines));
        Assert.Contains(benchmark.OutputLines, line => line.Contains(expectedText, StringComparison.Ordinal));
    }

    /// <param name="expectedRow">
    /// Matches a row for one client. For each ID, the sequencer exchanges two messages with the client, and two with
    /// each of its three servers.
    /// </param>
    [Theory]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    [InlineData("sequencer", @"^1 +sequencer +3 .* sequencer .* 8\.\d\d \(")]
    [InlineData("primary", "^1 +multicast +3 ")]
    [InlineData("olympics", "^1 +no raffle +3 ")]
    public async Task Documented_measurements_of_reference_systems_write_a_table_and_a_chart(
        string name,
        string expectedRow
    )
    {
        var documented = $"{name} --charts docs/reference/charts";
        var commands = ReadShellBlocks("docs/reference/benchmarks.md").SelectMany(block => block.Commands);
        Assert.Contains($"{BenchmarksCommandPrefix} {documented}", commands);
        using var folder = new TemporaryFolder();
        await using var benchmark = TestChildProcess.Start(
            folder.Path,
            Repository.GetExecutablePath("Ordo.Benchmarks", "Ordo.Benchmarks"),
            $"{documented} --size 3 --warm-up-rounds 1 --rounds 3 --seconds 0.2 --data .".Split(' ')
        );

        var exitCode = await benchmark.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(exitCode == 0, string.Join('\n', benchmark.ErrorLines));
        Assert.Matches($"(?m){expectedRow}", string.Join('\n', benchmark.OutputLines));
        Assert.True(File.Exists(folder[$"docs/reference/charts/{name}.svg"]));
    }

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Documented_scripts_exist_and_accept_their_arguments()
    {
        var help = string.Join(
            '\n',
            (await TestChildProcess.RunAsync(Repository.Root, "/bin/bash", ["test", "--help"])).AssertSuccess()
        );
        var projects = Directory.GetDirectories(Path.Combine(Repository.Root, "tests"));
        foreach (
            var command in new[] { "README.md", "CONTRIBUTING.md" }
                .SelectMany(ReadShellBlocks)
                .SelectMany(block => block.Commands)
        )
        {
            // A command line may start with environment variable assignments, which are not arguments and must be
            // skipped.
            var arguments = command
                .Split(' ')
                .SkipWhile(argument => argument.Contains('=', StringComparison.Ordinal))
                .ToList();
            Assert.True(
                arguments[0] is "dotnet" or "curl" or "source"
                    || File.Exists(Path.Combine(Repository.Root, arguments[0])),
                $"There is no {arguments[0]}."
            );
            if (
                arguments is ["./test", var testArgument, ..]
                && !projects.Any(project => project.Contains(testArgument, StringComparison.OrdinalIgnoreCase))
            )
            {
                Assert.Contains(testArgument, help, StringComparison.Ordinal);
            }
        }
    }

    private static bool ShouldRunCommand(string command) => command.Split(' ')[0] is "./ordo" or "curl" or "printf";

    /// <summary>Returns the commands of each <c>sh</c> block, and the output block that follows it, if any.</summary>
    private static IEnumerable<(IReadOnlyList<string> Commands, string ExpectedOutput)> ReadShellBlocks(string page) =>
        from Match block in ShellBlockRegex()
            .Matches(File.ReadAllText(Path.Combine(Repository.Root, page)).ReplaceLineEndings("\n"))
        let lines = block
            .Groups["commands"]
            .Value.Split('\n')
            .Select(line => ShellCommentRegex().Replace(line, "").Trim())
        select (
            (IReadOnlyList<string>)[.. lines.Where(line => line.Length > 0)],
            block.Groups["output"].Value.TrimEnd('\n')
        );

    private static string MaskTimestamps(string text) => TimestampRegex().Replace(text, "TIME");

    [GeneratedRegex(
        @"^```sh\n(?<commands>.*?)^```\n(\n```\n(?<output>.*?)^```$)?",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex ShellBlockRegex();

    [GeneratedRegex(@"(^|\s)#.*$", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex ShellCommentRegex();

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT[\d:.]+Z", RegexOptions.None, RegexDefaults.TimeoutMs)]
    private static partial Regex TimestampRegex();

    [GeneratedRegex(@"localhost:74(?<offset>\d\d)", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex DefaultPortRegex();

    [GeneratedRegex(@"--duration \w+", RegexOptions.None, RegexDefaults.TimeoutMs)]
    private static partial Regex DurationOptionRegex();

    [GeneratedRegex(@"--callers [\d,]+", RegexOptions.None, RegexDefaults.TimeoutMs)]
    private static partial Regex CallersOptionRegex();

    /// <summary>Simulates a reader who runs the cluster in one terminal and all other commands in another.</summary>
    private sealed class TerminalSession(string folder, int basePort) : IAsyncDisposable
    {
        private TestChildProcess? _ordoUpProcess;

        private Dictionary<string, string> EnvironmentVariables =>
            new()
            {
                ["ORDO_SERVER"] = $"127.0.0.1:{basePort + 10},{basePort + 20},{basePort + 30}",
                ["HOME"] = folder, // Some commands write to the home directory.
            };

        /// <summary>
        /// Runs a command and returns its output. <c>up</c> keeps running in the background and returns no output.
        /// </summary>
        public async Task<IReadOnlyList<string>> RunCommandAsync(string command)
        {
            if (command.StartsWith(OrdoUpCommandLine, StringComparison.Ordinal))
            {
                await StopOrdoUpAsync();
                _ordoUpProcess = TestChildProcess.Start(
                    folder,
                    "/bin/sh",
                    ["-c", $"exec {command} --base-port {basePort}"]
                );
                await _ordoUpProcess.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
                return [];
            }

            var localCommand = DefaultPortRegex()
                .Replace(command, match => $"localhost:{basePort + int.Parse(match.Groups["offset"].Value)}");
            var result = await TestChildProcess.RunAsync(folder, "/bin/sh", ["-c", localCommand], EnvironmentVariables);
            return string.Join('\n', result.AssertSuccess()).TrimEnd('\n').Split('\n');
        }

        public async ValueTask DisposeAsync()
        {
            await StopOrdoUpAsync();
            await Eventually.TrueAsync("all ports are free", () => MemberPorts.AreFree(basePort, 3));
        }

        private async Task StopOrdoUpAsync()
        {
            if (_ordoUpProcess is not null)
            {
                Assert.Equal(0, await _ordoUpProcess.TerminateAndWaitAsync());
                await _ordoUpProcess.DisposeAsync();
                _ordoUpProcess = null;
            }
        }
    }
}
