using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo demo</c>, which kills the leader and shows that no ID is lost.</summary>
[Kind(TestKind.Exclusive)]
public sealed class DemoCommandTests
{
    private static readonly string[] ShortRunArguments = ["demo", "--kills", "1", "--interval", "200ms"];

    [Fact]
    public async Task Prints_one_line_for_each_event()
    {
        var lines = (await TestChildProcess.RunOrdoAsync(Path.GetTempPath(), ShortRunArguments)).AssertSuccess();
        Assert.Equal(5, lines.Count);
        Assert.EndsWith("3 members are running, and 12 callers request IDs", lines[0], StringComparison.Ordinal);
        Assert.Matches(@"s  member \d, the leader, was killed \(SIGKILL\)$", lines[1]);
        Assert.Matches(@"s  failover took \d+ ms; max latency \d+ ms; member \d is the leader$", lines[2]);
        Assert.Matches(@"s  member \d was started again and is ready after \d+ ms$", lines[3]);
        Assert.Matches(@"^\d+ IDs issued, none lost, none duplicated; downtime \d+ ms, max latency \d+ ms$", lines[4]);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Notices_the_exits_of_members_although_the_caller_has_disabled_SIGCHLD()
    {
        var result = await TestChildProcess.RunAsync(
            Path.GetTempPath(),
            "env",
            ["--ignore-signal=CHLD", "--block-signal=CHLD", Repository.OrdoExecutablePath, .. ShortRunArguments]
        );
        result.AssertSuccess();
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Reports_results_as_JSON()
    {
        var report = JsonDocument
            .Parse(
                Assert.Single(
                    (
                        await TestChildProcess.RunOrdoAsync(Path.GetTempPath(), [.. ShortRunArguments, "--json"])
                    ).AssertSuccess()
                )
            )
            .RootElement;
        var kill = Assert.Single(report.GetProperty("kills").EnumerateArray());
        Assert.NotEqual(kill.GetProperty("member").GetInt32(), kill.GetProperty("leader").GetInt32());
        foreach (var duration in new[] { "longestWait", "failoverTime", "recoveryTime" })
        {
            Assert.Matches("^[0-9.]*[1-9][0-9.]*s$", kill.GetProperty(duration).GetString());
        }

        Assert.True(report.GetProperty("ids").GetInt32() > 12);
        Assert.Equal(JsonValueKind.Null, report.GetProperty("violation").ValueKind);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Interrupt_stops_the_members_and_prints_a_summary()
    {
        await using var demo = TestChildProcess.StartOrdo(Path.GetTempPath(), "demo", "--interval", "1m");
        await demo.WaitForOutputLineAsync(line => line.EndsWith("callers request IDs", StringComparison.Ordinal));
        var members = UnixProcess.GetChildProcessIds(demo.ProcessId);
        Assert.Equal(3, members.Count);
        Assert.Equal(0, await demo.TerminateAndWaitAsync());
        Assert.EndsWith(
            "none lost, none duplicated; no member was killed",
            demo.OutputLines[^1],
            StringComparison.Ordinal
        );
        Assert.All(members, member => Assert.True(UnixProcess.HasExited(member)));
    }
}
