using System.CommandLine;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Sequencer;

/// <summary>Measures the fixed sequencer, optionally in alternating rounds with another build.</summary>
internal static class SequencerBench
{
    public const string CommandName = "sequencer";

    public static CliCommand CreateCommand()
    {
        var servers = CliOptions.IntegerOption("--servers", "The number of servers. Default 5.", 1, 1000);
        var processes = new Option<bool>("--processes") { Description = "Run each server in its own process." };
        var callers = CliOptions.IntegerOption("--callers", "The number of concurrent clients. Default 64.", 1, 10_000);
        var seconds = CliOptions.SecondsOption("--seconds", "The duration of a round. Default 4.", 0.1, 3600);
        var rounds = CliOptions.IntegerOption("--rounds", "The number of rounds after the warm-up. Default 5.", 1, 100);
        var baseline = new Option<string?>("--baseline")
        {
            Description = "A command that starts another build for comparison. It is split at spaces.",
            HelpName = "COMMAND",
        };
        var command = new CliCommand(
            CommandName,
            "Measures the throughput of the fixed sequencer, and checks that no ID is repeated within a round.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --servers 48",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --baseline '../other/ordo systems sequencer up'"
        )
        {
            servers,
            processes,
            callers,
            seconds,
            rounds,
            baseline,
        };
        command.SetAction(
            async (parsed, stop) =>
            {
                var settings = new Settings(
                    (int)(parsed.GetValue(servers) ?? 5),
                    parsed.GetValue(processes),
                    (int)(parsed.GetValue(callers) ?? 64),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(4),
                    (int)(parsed.GetValue(rounds) ?? 5)
                );
                var baselineCommand = parsed.GetValue(baseline)?.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                await RunAsync(settings, baselineCommand ?? [], stop);
                return 0;
            }
        );
        return command;
    }

    private static async Task RunAsync(Settings settings, string[] baselineCommand, CancellationToken stop)
    {
        await using var current = new SequencerProcess(
            [Repository.SystemsExecutablePath, "sequencer", "up"],
            settings.Servers,
            settings.UseProcesses
        );
        List<Build> builds = [new("this build", current, await current.WaitUntilReadyAsync(stop))];
        await using var baseline =
            baselineCommand.Length > 0
                ? new SequencerProcess(baselineCommand, settings.Servers, settings.UseProcesses)
                : null;
        if (baseline is not null)
        {
            builds.Add(new Build("baseline", baseline, await baseline.WaitUntilReadyAsync(stop)));
        }

        // Round 0 is the warm-up.
        for (var round = 0; round <= settings.Rounds; round++)
        {
            foreach (var build in builds)
            {
                var rate = await SequencerLoad.MeasureIdsPerSecondAsync(
                    build.Process.Address,
                    settings.Callers,
                    settings.RoundDuration,
                    stop
                );
                if (round > 0)
                {
                    build.Rates.Add(rate);
                }
            }
        }

        PrintResults(builds);
    }

    private static void PrintResults(List<Build> builds)
    {
        var table = new TextTable("build", "median IDs/s", "range", "ready after", "servers skipped");
        foreach (var build in builds)
        {
            table.AddRow(
                build.Name,
                $"{build.MedianRate:F0}",
                $"{build.Rates.Min():F0} to {build.Rates.Max():F0}",
                $"{build.StartupTime.TotalSeconds:F1} s",
                $"{build.Process.SkippedServerCount}"
            );
        }

        table.WriteToConsole();
        if (builds is [var current, var baseline])
        {
            Console.Out.WriteLine($"The ratio of the medians is {current.MedianRate / baseline.MedianRate:F1}.");
        }
    }

    private sealed record Settings(int Servers, bool UseProcesses, int Callers, TimeSpan RoundDuration, int Rounds);

    private sealed record Build(string Name, SequencerProcess Process, TimeSpan StartupTime)
    {
        public List<double> Rates { get; } = [];

        public double MedianRate => BenchmarkComparison.Median(Rates);
    }
}
