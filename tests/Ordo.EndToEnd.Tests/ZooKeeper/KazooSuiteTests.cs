using System.Globalization;
using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Runs the test suite of kazoo, the ZooKeeper client for Python, against Ordo.</summary>
[Part(TestPart.ThirdParty)]
public sealed class KazooSuiteTests
{
    [Fact]
    public async Task Kazoo_passes_its_own_tests()
    {
        await using var cluster = await StartClusterAsync();
        await using var suite = Python.StartScript(
            GetProgramPath("kazoo_suite.py"),
            ["kazoo.tests", "pytest", "mock", "objgraph", "gevent"],
            cluster.GetConnectionString()
        );

        // Each test prints a line, so the wait for the next line also detects a test that hangs.
        string line;
        do
        {
            line = await suite.WaitForNextOutputLineAsync(_ => true, "the result of the next test");
            if (line.Split(' ') is [var action and ("stop" or "start"), "server", var number])
            {
                var member = int.Parse(number, CultureInfo.InvariantCulture);
                await (action == "stop" ? cluster.KillAndFailOverAsync(member) : cluster.RestartAsync(member));
                await suite.WriteInputLineAsync("done");
            }
        } while (!IsSummary(line));

        var report = suite.OutputLines.SkipWhile(output => !output.Contains("= FAILURES =", StringComparison.Ordinal));
        Assert.True(await suite.WaitForExitAsync() == 0, string.Join('\n', [line, .. report]));
        Assert.Contains(" 237 passed, 4 deselected", line, StringComparison.Ordinal);
    }

    private static bool IsSummary(string line) =>
        line.StartsWith('=') && line.Contains(" in ", StringComparison.Ordinal);
}
