using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Demo;
using Spectre.Console;

namespace Ordo.Cli.Tests.Demo;

public sealed class LiveDemoViewTests
{
    private static readonly DemoMember[] Members =
    [
        new(1, "leader", 11_111),
        new(2, "follower", 22_222),
        new(3, "follower", 0),
    ];

    [Fact]
    public void Frame_fits_80_columns_and_shows_killed_members()
    {
        var statistics = new DemoStatistics(new IdAndLatencyRecorder(10, 1), callers: 1);
        statistics.RecordId(caller: 0, id: 7, Stopwatch.GetTimestamp());
        var events = Enumerable
            .Range(1, 11)
            .Select(n => PlainDemoView.FormatEvent(TimeSpan.FromSeconds(n), new string('x', 50 + (n * 5))));
        var lines = Render(statistics, events).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.All(lines, line => Assert.InRange(line.TrimEnd().Length, 0, 80));
        Assert.InRange(lines.Length, 1, 24);
        Assert.Contains(lines, line =>
            line.Contains('3', StringComparison.Ordinal) && line.Contains("killed", StringComparison.Ordinal)
        );
        Assert.Contains(lines, line =>
            line.StartsWith("IDs: 1   1234/s   highest: 7   since last ID: ", StringComparison.Ordinal)
        );
    }

    private static string Render(DemoStatistics statistics, IEnumerable<string> events)
    {
        var output = new StringWriter();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Ansi = AnsiSupport.No,
                ColorSystem = ColorSystemSupport.NoColors,
                Out = new AnsiConsoleOutput(output),
            }
        );
        console.Profile.Width = 80;
        console.Write(LiveDemoView.BuildFrame(statistics, 1234, Members, events));
        return output.ToString();
    }
}
