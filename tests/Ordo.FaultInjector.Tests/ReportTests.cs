using static Ordo.FaultInjector.Tests.Histories;

namespace Ordo.FaultInjector.Tests;

public sealed class ReportTests
{
    [Fact]
    public void Report_has_a_timeline_and_shows_violations_as_text()
    {
        var history = CreateHistory(
            Wrote("a", 1, 0.1, 0.2),
            new TimelineEvent("partition", "one way", 0, 0.5),
            new Crash(0.3, "<script>")
        );
        history.Add(new RoundStart(0, "kill flip-bit"));
        var options = new RunOptions(Seed: 7, Seconds: 9, Backend.Etcd, MemberCount: 3, ["kill"], "ordo", null, "out");

        var html = RunReport.FormatHtml("FAILED", options, history, Checker.CheckAll(history));

        Assert.Contains(
            "<code>./test faults --seed 7 --seconds 9 --backend etcd --members 3 --only kill</code>",
            html,
            StringComparison.Ordinal
        );
        Assert.Contains("<td>kill flip-bit</td>", html, StringComparison.Ordinal);
        Assert.Contains(">partition</text>", html, StringComparison.Ordinal);
        Assert.Contains(">Attempts per second</text>", html, StringComparison.Ordinal);
        Assert.Contains(">99th percentile</text>", html, StringComparison.Ordinal);
        Assert.Contains("<td>no-crash</td><td>At 0.300 s, &lt;script&gt;</td>", html, StringComparison.Ordinal);
    }
}
