using System.Text.Json;

namespace Ordo.Architecture.Tests.Scripts;

/// <summary>
/// Checks that <c>./test</c> cannot report success after a failure. A fake <c>dotnet</c> executable simulates the test
/// run.
/// </summary>
[Collection(ScriptSandbox.SerialProcessTestCollectionName)]
[Tier(TestTier.Integration)]
public sealed class TestScriptTests : IDisposable
{
    private readonly ScriptSandbox _sandbox = new(
        "test",
        "eng/dotnet-env",
        "tests/Ordo.TestSupport/Framework/TestPart.cs"
    );

    public TestScriptTests() => _sandbox.ImitateMacOS();

    public void Dispose() => _sandbox.Dispose();

    [Theory]
    [InlineData("failed: 0, succeeded: 5, skipped: 1", 0, "5 passed, 0 failed, 1 skipped")]
    [InlineData("failed: 2, succeeded: 5, skipped: 0", 2, "5 passed, 2 failed, 0 skipped")]
    [InlineData("failed: 0, succeeded: 5, skipped: 0", 134, "5 passed, 1 failed, 0 skipped")] // A test program crashed.
    [InlineData("failed: 2, succeeded: 5, skipped: 0", 0, "5 passed, 2 failed, 0 skipped")]
    [InlineData("total: 0, failed: 0, succeeded: 0", 0, "0 passed, 1 failed, 0 skipped")] // No test matched.
    public async Task Summary_line_and_exit_code_reflect_the_test_results(string summary, int exitCode, string lastLine)
    {
        var output = summary.Replace(", ", "\n  ", StringComparison.Ordinal);
        _sandbox.WriteBashScript("bin/dotnet", $"[[ $1 == test ]] || exit 0\necho '  {output}'\nexit {exitCode}");

        var result = await _sandbox.RunScriptAsync();

        Assert.Equal(lastLine, result.OutputLines[^1]);
        Assert.Equal(lastLine.Contains(" 0 failed", StringComparison.Ordinal), result.ExitCode == 0);
    }

    [Fact]
    public async Task Every_part_is_in_the_help_and_can_be_selected()
    {
        _sandbox.WriteBashScript("bin/dotnet", "echo $ORDO_TEST_TIER/$ORDO_TEST_PART");
        var help = await _sandbox.RunScriptAsync("--help");

        foreach (var part in Enum.GetNames<TestPart>().Select(JsonNamingPolicy.KebabCaseLower.ConvertName))
        {
            Assert.Contains(help.OutputLines, line => line.Contains(part, StringComparison.Ordinal));
            Assert.Contains($"all/{part}", (await _sandbox.RunScriptAsync("--part", part)).OutputLines);
        }

        Assert.Equal(2, (await _sandbox.RunScriptAsync("--part", "crash")).ExitCode);
    }

    [Fact]
    public async Task Failures_are_repeated_at_the_end_of_the_output()
    {
        const string RunOutput =
            "failed First (1ms)\n  Values differ\npassed Second (1ms)\n  failed: 1\n  succeeded: 1";
        _sandbox.WriteBashScript("bin/dotnet", $"[[ $1 == test ]] || exit 0\necho '{RunOutput}'\nexit 2");

        var result = await _sandbox.RunScriptAsync();

        Assert.Equal(
            ["Failed tests:", "failed First (1ms)", "  Values differ", "1 passed, 1 failed, 0 skipped"],
            result.OutputLines.TakeLast(4)
        );
    }

    [Fact]
    public async Task Unknown_option_of_dotnet_test_is_repeated_at_the_end_of_the_output()
    {
        const string RunOutput = "  Standard output: Unknown option '--filter'\n  total: 0";
        _sandbox.WriteBashScript("bin/dotnet", $"[[ $1 == test ]] || exit 0\necho \"{RunOutput}\"\nexit 5");

        var result = await _sandbox.RunScriptAsync("--", "--filter", "Name");

        Assert.StartsWith("Unknown option '--filter'.", result.OutputLines[^2], StringComparison.Ordinal);
        Assert.NotEqual(0, result.ExitCode);
    }

    [Fact]
    public async Task Build_error_fails_the_run_even_if_the_previous_build_would_pass()
    {
        _sandbox.WriteBashScript("bin/dotnet", "[[ $1 == build ]] && exit 1\necho '  succeeded: 5'");

        var result = await _sandbox.RunScriptAsync();

        Assert.Equal("0 passed, 1 failed, 0 skipped", result.OutputLines[^1]);
        Assert.NotEqual(0, result.ExitCode);
    }
}
