using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Cli.Demo;

/// <summary><c>ordo demo</c>: kills the leader of a temporary cluster, and shows that no ID is lost.</summary>
internal static class DemoCommand
{
    public static CliCommand Create()
    {
        var kills = CliOptions.IntegerOption("--kills", "How many times the leader is killed. Default: 3.", 0, 1000);
        var interval = new DurationOption(
            "--interval",
            "How long the demo requests IDs before each leader kill, and after the last kill. Default: 3s.",
            "100ms",
            "10m"
        );
        var command = new CliCommand(
            "demo",
            "Demonstrates failover. It requests IDs from a temporary cluster of three processes, kills the leader, "
                + "measures the downtime and restarts the killed member.",
            "ordo demo",
            "ordo demo --kills 1 --interval 1s",
            "ordo demo --kills 20 --json"
        )
        {
            kills,
            interval,
        };
        command.SetAction(async parsed =>
        {
            var plan = new DemoPlan(
                (int)(parsed.GetValue(kills) ?? 3),
                parsed.GetValue(interval) ?? TimeSpan.FromSeconds(3)
            );
            return await RunAsync(plan, parsed.WantsJson);
        });
        return command;
    }

    private static async Task<int> RunAsync(DemoPlan plan, bool json)
    {
        using var stop = new ShutdownSignals();
        using var directory = TemporaryDirectory.Create(parent: null, requireDisk: false);
        DemoResult result;
        try
        {
            var events = json ? TextWriter.Null : Console.Out;
            result = await DemoRun.RunAsync(plan, Path.Combine(directory.Path, "demo"), events, stop.ShutdownToken);
        }
        catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
        {
            throw new CommandException("The demo was interrupted during startup. Its processes and data were deleted.");
        }

        Console.Out.WriteLine(json ? FormatJson(result) : FormatText(result));
        return result.IdViolation is null
            ? 0
            : throw new CommandException($"An ID was lost or duplicated: {result.IdViolation}.");
    }

    private static string FormatText(DemoResult result)
    {
        var downtimes = result.Failovers.Select(kill => $"{kill.LongestDowntime.TotalMilliseconds:F0}");
        var failoverSummary =
            result.Failovers.Count == 0
                ? "no member was killed"
                : $"downtime {string.Join(", ", downtimes)} ms, max latency "
                    + $"{result.Failovers.Max(kill => kill.LongestCallerWait).TotalMilliseconds:F0} ms";
        return result.IdViolation is null
            ? $"{result.IdCount} IDs issued, none lost, none duplicated; {failoverSummary}"
            : $"{result.IdCount} IDs issued; {failoverSummary}";
    }

    private static string FormatJson(DemoResult result) =>
        new JsonObject
        {
            ["ids"] = result.IdCount,
            ["violation"] = result.IdViolation,
            ["kills"] = new JsonArray([
                .. result.Failovers.Select(kill => new JsonObject
                {
                    ["member"] = kill.KilledMemberId,
                    ["failoverTime"] = JsonOutput.FormatDuration(kill.LongestDowntime),
                    ["longestWait"] = JsonOutput.FormatDuration(kill.LongestCallerWait),
                    ["leader"] = kill.NewLeaderId,
                    ["recoveryTime"] = JsonOutput.FormatDuration(kill.RestartToReadyDuration),
                }),
            ]),
        }.ToJsonString();
}
