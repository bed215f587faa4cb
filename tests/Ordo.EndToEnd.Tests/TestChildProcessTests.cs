using System.Collections.Concurrent;

namespace Ordo.EndToEnd.Tests;

/// <summary>The guarantees of the test kit that no other test would miss if they broke.</summary>
[Kind(TestKind.Deterministic)]
[Tier(TestTier.Integration)]
public sealed class TestChildProcessTests
{
    [Fact]
    public async Task Child_has_SIGKILL_as_its_parent_death_signal()
    {
        Prerequisite.RequirePrograms("setpriv");
        var environment = new Dictionary<string, string> { ["LC_ALL"] = "C" };
        var result = await TestChildProcess.RunAsync(".", "setpriv", ["--dump"], environment);
        Assert.Contains("Parent death signal: KILL", result.AssertSuccess());
    }

    [Fact]
    public async Task Lines_that_go_to_a_callback_are_not_kept()
    {
        var lines = new ConcurrentBag<string>();
        await using var shell = TestChildProcess.Start(".", "sh", ["-c", "echo a; echo b >&2"], onLine: lines.Add);
        var result = await shell.WaitForResultAsync();
        Assert.Equal(["a", "b"], lines.Order(StringComparer.Ordinal));
        Assert.Empty(result.OutputLines);
        Assert.Empty(result.ErrorLines);
    }
}
