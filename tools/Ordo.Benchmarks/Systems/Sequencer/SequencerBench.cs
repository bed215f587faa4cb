using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Systems.Sequencer;

/// <summary>Measures the throughput of the fixed sequencer.</summary>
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
        var command = new CliCommand(
            CommandName,
            "Measures the throughput of the fixed sequencer, and checks that no ID is repeated within a round.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --servers 48"
        )
        {
            servers,
            processes,
            callers,
            seconds,
            rounds,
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
                await RunAsync(settings, stop);
                return 0;
            }
        );
        return command;
    }

    private static async Task RunAsync(Settings settings, CancellationToken stop)
    {
        await using var sequencer = new SequencerProcess(settings.Servers, settings.UseProcesses);
        var startupTime = await sequencer.WaitUntilReadyAsync(stop);
        await MeasureAsync(); // The warm-up does not count.
        List<double> rates = [];
        for (var round = 0; round < settings.Rounds; round++)
        {
            rates.Add(await MeasureAsync());
        }

        var table = new TextTable("median IDs/s", "range", "ready after", "servers skipped");
        table.AddRow(
            $"{BenchmarkComparison.Median(rates):F0}",
            $"{rates.Min():F0} to {rates.Max():F0}",
            $"{startupTime.TotalSeconds:F1} s",
            $"{sequencer.SkippedServerCount}"
        );
        table.WriteToConsole();

        Task<double> MeasureAsync() =>
            SequencerLoad.MeasureIdsPerSecondAsync(sequencer.Address, settings.Callers, settings.RoundDuration, stop);
    }

    private sealed record Settings(int Servers, bool UseProcesses, int Callers, TimeSpan RoundDuration, int Rounds);
}
