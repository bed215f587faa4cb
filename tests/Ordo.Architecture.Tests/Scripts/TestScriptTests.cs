namespace Ordo.Architecture.Tests.Scripts;

/// <summary>
/// Checks that <c>./test</c> cannot report success after a failure. A fake <c>dotnet</c> executable simulates the test
/// run.
/// </summary>
[Collection(ScriptSandbox.SerialProcessTestCollectionName)]
[Tier(TestTier.Integration)]
public sealed class TestScriptTests : IDisposable
{
    private readonly ScriptSandbox _sandbox = new("test", "eng/dotnet-env");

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
    public async Task Build_error_fails_the_run_even_if_the_previous_build_would_pass()
    {
        _sandbox.WriteBashScript("bin/dotnet", "[[ $1 == build ]] && exit 1\necho '  succeeded: 5'");

        var result = await _sandbox.RunScriptAsync();

        Assert.Equal("0 passed, 1 failed, 0 skipped", result.OutputLines[^1]);
        Assert.NotEqual(0, result.ExitCode);
    }
}
