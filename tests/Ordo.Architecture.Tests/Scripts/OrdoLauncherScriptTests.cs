using System.Globalization;

namespace Ordo.Architecture.Tests.Scripts;

/// <summary>
/// Tests the <c>./ordo</c> script in a sandbox. To keep the tests fast, a fake <c>dotnet</c> builds the program by
/// copying its source file.
/// </summary>
[Collection(ScriptSandbox.SerialProcessTestCollectionName)]
[Tier(TestTier.Integration)]
public sealed class OrdoLauncherScriptTests : IDisposable
{
    private const string FakeProgramSourcePath = "src/Ordo.Cli/Program.cs";

    private const string FakeDotnetScript = """
        echo "$*" >> "$FAKE_LOG"
        if grep -q broken src/Ordo.Cli/Program.cs; then
          echo 'src/Ordo.Cli/Program.cs(1,1): error CS0001: it is broken'
          exit 1
        fi
        [[ $2 == systems/* ]] && program=Ordo.Systems || program=ordo
        while [[ $1 != -o ]]; do shift; done
        mkdir -p "$2"
        cp src/Ordo.Cli/Program.cs "$2/$program"
        : > "$2/$program.dll"
        chmod +x "$2/$program"
        """;

    private const string FakeProgramScript = """
        #!/usr/bin/env bash
        echo "$PWD|$*|$FAKE_WORD|$(cat)|$$"
        exit "${FAKE_CODE:-0}"
        """;

    private readonly ScriptSandbox _sandbox = new("ordo", "eng/dotnet-env");

    public OrdoLauncherScriptTests()
    {
        _sandbox.WriteBashScript("bin/dotnet", FakeDotnetScript);
        _sandbox.WriteFile(FakeProgramSourcePath, FakeProgramScript);
        _sandbox.WriteFile("src/Ordo.Cli/Other.cs", "other");
        _sandbox.WriteFile("Directory.Build.props", "<Project />");
        _sandbox.EnvironmentVariables["FAKE_LOG"] = _sandbox.GetFullPath("log");
        _sandbox.EnvironmentVariables["PATH"] =
            $"{_sandbox.GetFullPath("bin")}:{Environment.GetEnvironmentVariable("PATH")}";
    }

    private int DotnetPublishCallCount =>
        File.ReadAllLines(_sandbox.GetFullPath("log"))
            .Count(line => line.StartsWith("publish ", StringComparison.Ordinal));

    private IEnumerable<string> BuildFolderNames =>
        Directory
            .GetDirectories(_sandbox.GetFullPath("artifacts/run"), "build-*")
            .Select(folder => Path.GetFileName(folder))
            .Order(StringComparer.Ordinal);

    public void Dispose() => _sandbox.Dispose();

    [Fact]
    public async Task Builds_on_the_first_run_and_adds_no_output_on_the_second()
    {
        var first = await _sandbox.RunScriptAsync("next");
        Assert.Equal(0, first.ExitCode);
        Assert.StartsWith($"{_sandbox.RootDirectory}|next||", first.OutputLines[0], StringComparison.Ordinal);
        Assert.StartsWith("ordo: building", first.ErrorLines[0], StringComparison.Ordinal);

        var second = await _sandbox.RunScriptAsync("next");
        Assert.Empty(second.ErrorLines);
        Assert.Single(second.OutputLines);
        Assert.Equal(1, DotnetPublishCallCount);
    }

    [Fact]
    public async Task Preserves_directory_arguments_environment_stdin_exit_code_and_pid()
    {
        await _sandbox.RunScriptAsync();
        var otherDirectory = Directory.CreateDirectory(_sandbox.GetFullPath("else where")).FullName;
        var link = File.CreateSymbolicLink(Path.Combine(otherDirectory, "linked"), "../ordo").FullName;
        (_sandbox.EnvironmentVariables["FAKE_WORD"], _sandbox.EnvironmentVariables["FAKE_CODE"]) = ("word", "42");

        foreach (var path in new[] { _sandbox.GetFullPath("ordo"), link })
        {
            await using var process = _sandbox.StartScript(path, otherDirectory, "next", "a  b", "--count");
            var id = process.ProcessId;
            await process.WriteAndCloseInputAsync("typed");
            var result = await process.WaitForResultAsync();
            Assert.Equal(42, result.ExitCode);
            Assert.Equal([$"{otherDirectory}|next a  b --count|word|typed|{id}"], result.OutputLines);
            Assert.Empty(result.ErrorLines);
        }

        Assert.Equal(1, DotnetPublishCallCount);
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("added")]
    [InlineData("deleted")]
    [InlineData("renamed")]
    [InlineData("changed with an old time")]
    [InlineData("changed beside src")]
    [InlineData("first proto")]
    [InlineData("build gone")]
    public async Task Rebuilds_after_a_change(string change)
    {
        await _sandbox.RunScriptAsync();
        ApplyFileChange(change);
        var secondRun = await _sandbox.RunScriptAsync();
        Assert.Equal((0, 2), (secondRun.ExitCode, DotnetPublishCallCount));
        Assert.Empty((await _sandbox.RunScriptAsync()).ErrorLines);
        Assert.Equal(2, DotnetPublishCallCount);
    }

    [Fact]
    public async Task Builds_the_reference_systems_separately_and_only_when_they_are_used()
    {
        await _sandbox.RunScriptAsync("next");
        var systems = await _sandbox.RunScriptAsync("systems", "demo");
        Assert.Contains("|systems demo|", systems.OutputLines[0], StringComparison.Ordinal);
        await _sandbox.RunScriptAsync("systems");
        Assert.Equal(2, DotnetPublishCallCount);

        _sandbox.WriteFile("systems/Program.cs", "changed");
        await _sandbox.RunScriptAsync("next");
        Assert.Equal(2, DotnetPublishCallCount);
        await _sandbox.RunScriptAsync("systems");
        Assert.Equal(3, DotnetPublishCallCount);
    }

    [Fact]
    public async Task Reports_a_compile_error_and_does_not_run_the_previous_build()
    {
        await _sandbox.RunScriptAsync();
        _sandbox.WriteFile(FakeProgramSourcePath, "broken");
        var result = await _sandbox.RunScriptAsync();
        Assert.Equal(1, result.ExitCode);
        Assert.Empty(result.OutputLines);
        Assert.Contains("src/Ordo.Cli/Program.cs(1,1): error CS0001: it is broken", result.ErrorLines);

        _sandbox.WriteFile(FakeProgramSourcePath, FakeProgramScript);
        Assert.Equal(0, (await _sandbox.RunScriptAsync()).ExitCode);
        Assert.Equal(["build-1", "build-2"], BuildFolderNames);
    }

    [Fact]
    public async Task Concurrent_runs_build_once_without_flock()
    {
        _sandbox.ImitateMacOS();

        var results = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => _sandbox.RunScriptAsync()));

        Assert.All(results, result => result.AssertSuccess());
        Assert.Equal(1, DotnetPublishCallCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keeps_only_the_last_two_builds_and_builds_in_use(bool imitatesMacOS)
    {
        if (imitatesMacOS)
        {
            _sandbox.ImitateMacOS();
        }

        // The script deletes an old build unless a process has mapped one of the build's files into memory. The fake
        // program must therefore be a real binary. Use cat, which runs until its input is closed.
        File.Copy("/bin/cat", _sandbox.GetFullPath(FakeProgramSourcePath), overwrite: true);
        await using var running = _sandbox.StartScript();
        await running.WriteInputLineAsync("alive");
        Assert.Equal("alive", await running.WaitForOutputLineAsync(_ => true));

        await ChangeSourceAndRebuildAsync(3);
        Assert.Equal(["build-1", "build-3", "build-4"], BuildFolderNames);

        await running.CloseInputAndWaitAsync();
        await ChangeSourceAndRebuildAsync(1);
        Assert.Equal(["build-4", "build-5"], BuildFolderNames);
    }

    private void ApplyFileChange(string change)
    {
        var other = _sandbox.GetFullPath("src/Ordo.Cli/Other.cs");
        switch (change)
        {
            case "changed":
                File.WriteAllText(other, "changed");
                break;
            case "added":
                _sandbox.WriteFile("src/Ordo.Cli/New.cs", "new");
                break;
            case "deleted":
                File.Delete(other);
                break;
            case "renamed":
                File.Move(other, _sandbox.GetFullPath("src/Ordo.Cli/Renamed.cs"));
                break;
            case "changed with an old time":
                File.WriteAllText(other, "changed");
                File.SetLastWriteTimeUtc(other, DateTime.Parse("2001-01-01", CultureInfo.InvariantCulture));
                break;
            case "changed beside src":
                File.WriteAllText(_sandbox.GetFullPath("Directory.Build.props"), "<Project></Project>");
                break;
            case "first proto":
                _sandbox.WriteFile("proto/ordo/v1/ordo.proto", "");
                break;
            case "build gone":
                Directory.Delete(_sandbox.GetFullPath("artifacts/run/build-1"), recursive: true);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(change), change, "No such change.");
        }
    }

    private async Task ChangeSourceAndRebuildAsync(int count)
    {
        for (; count > 0; count--)
        {
            File.AppendAllText(_sandbox.GetFullPath("src/Ordo.Cli/Other.cs"), "more");
            Assert.Equal(0, (await _sandbox.RunScriptAsync()).ExitCode);
        }
    }
}
