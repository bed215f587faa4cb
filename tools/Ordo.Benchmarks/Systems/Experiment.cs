using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Systems;

/// <summary>One panel of an experiment's chart. It has a line for each variant.</summary>
internal sealed record Panel(string Title, int Clients, Func<Measurement, double> GetValue);

/// <summary>A command that measures the variants of a reference system at several sizes.</summary>
internal sealed class Experiment
{
    public const int OneClient = 1;
    public const int ManyClients = 64;

    private static readonly int[] ClientCounts = [OneClient, ManyClients];

    /// <summary>The name of the command and of its chart.</summary>
    public required string Name { get; init; }

    public required string Title { get; init; }

    /// <summary>What a size counts, such as "servers".</summary>
    public required string SizeTitle { get; init; }

    public required IReadOnlyList<int> Sizes { get; init; }

    /// <summary>
    /// Creates groups of deployments for the given sizes. The deployments of a group run at the same time and take
    /// turns under load, so that changes in the machine's speed affect them equally.
    /// </summary>
    public required Func<IReadOnlyList<int>, IEnumerable<Deployment[]>> CreateGroups { get; init; }

    public required IReadOnlyList<Panel> Panels { get; init; }

    public CliCommand CreateCommand(string description)
    {
        var size = CliOptions.IntegerOption("--size", $"Measure only this number of {SizeTitle}.", Sizes[0], Sizes[^1]);
        var warmUp = CliOptions.IntegerOption("--warm-up-rounds", "The rounds that do not count. Default 2.", 0, 99);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds after the warm-up. Default 5.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each run is measured. Default 0.8.", 0.1, 10);
        var (data, charts) = (BenchCommand.CreateDataDirectoryOption(), BarChart.CreateDirectoryOption());
        var command = new CliCommand(Name, description, $"{BenchmarkCommands.CommandLinePrefix} {Name}")
        {
            size,
            warmUp,
            rounds,
            seconds,
            data,
            charts,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                ProcessProbe.EnableInChildProcesses(directory.Path);
                var settings = new Settings(
                    directory.Path,
                    parsed.GetValue(warmUp) ?? 2,
                    parsed.GetValue(rounds) ?? 5,
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(0.8)
                );
                List<DeploymentRun> runs = [];
                foreach (var group in CreateGroups(parsed.GetValue(size) is { } only ? [(int)only] : Sizes))
                {
                    runs.AddRange(await MeasureGroupAsync(group, settings, stop));
                }

                WriteReport(runs, parsed.GetValue(charts));
            })
        );
        return command;
    }

    private async Task<List<DeploymentRun>> MeasureGroupAsync(
        Deployment[] group,
        Settings settings,
        CancellationToken stop
    )
    {
        try
        {
            foreach (var deployment in group)
            {
                StandardError.WriteLine($"Starting {deployment.Size} {SizeTitle} ({deployment.Variant})");
                var directory = Path.Combine(settings.DataDirectory, Path.GetRandomFileName());
                Directory.CreateDirectory(directory);
                await deployment.StartAsync(directory, stop);
            }

            await RunRoundsAsync("Warm-up round", settings.WarmUpRounds, group, settings.RunDuration, stop);
            return await RunRoundsAsync("Round", settings.Rounds, group, settings.RunDuration, stop);
        }
        finally
        {
            await Task.WhenAll(group.Select(deployment => deployment.DisposeAsync().AsTask()));
        }
    }

    private static async Task<List<DeploymentRun>> RunRoundsAsync(
        string label,
        long count,
        Deployment[] group,
        TimeSpan runDuration,
        CancellationToken stop
    )
    {
        List<DeploymentRun> runs = [];
        for (var round = 1; round <= count; round++)
        {
            StandardError.WriteLine($"{label} {round} of {count}");
            foreach (var clients in ClientCounts)
            {
                foreach (var deployment in group)
                {
                    runs.Add(await deployment.MeasureAsync(clients, runDuration, stop));
                }
            }
        }

        return runs;
    }

    private void WriteReport(List<DeploymentRun> runs, string? chartDirectory)
    {
        var measurements = runs.GroupBy(run => (run.Variant, run.Size, run.Load.Plan.CallerCount))
            .Select(rounds => new Measurement([.. rounds]))
            .ToList();
        ReportHeader.Write([Title]);
        Measurement.WriteTable(SizeTitle, measurements);

        var points =
            from panel in Panels
            from measurement in measurements
            where measurement.Clients == panel.Clients
            let clients = panel.Clients == OneClient ? "1 client" : $"{panel.Clients} clients"
            let title = $"{panel.Title}, {clients}"
            select new ChartPoint(title, measurement.Variant, measurement.Size, panel.GetValue(measurement));
        LineChart.Write(chartDirectory, $"{Name}.svg", Title, SizeTitle, [.. points]);
    }

    private sealed record Settings(string DataDirectory, long WarmUpRounds, long Rounds, TimeSpan RunDuration);
}
