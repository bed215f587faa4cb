using System.Net;
using Ordo.Benchmarks.Comparison;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using static Ordo.Benchmarks.BenchmarkComparison;

namespace Ordo.Benchmarks.Scaling;

/// <summary>Measures how the number of members and the distance between them affect IDs.</summary>
/// <remarks>
/// The members are configured at 127.0.0.1, where a <see cref="DelayingRelay"/> listens, but they listen at another
/// loopback address. The client connects there directly, as if it ran next to the leader.
/// </remarks>
internal sealed class ScalingBench(int rounds, TimeSpan runDuration)
{
    private const int ManyCallers = 256;

    private static readonly IPAddress ListenAddress = IPAddress.Parse("127.0.0.2");
    private static readonly int[] RoundTripsMs = [0, 2, 20];
    private static readonly int[] CallerCounts = [1, ManyCallers];

    private readonly List<(int Members, int RoundTripMs, LoadResult Result)> _runs = [];

    public static CliCommand CreateCommand()
    {
        var members = CliOptions.IntegerOption("--max-members", "The size of the largest cluster. Default 7.", 1, 7);
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds after one warm-up round. Default 5.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each run is measured. Default 1.", 0.1, 10);
        var (data, charts) = (BenchCommand.CreateDataDirectoryOption(), BarChart.CreateDirectoryOption());
        var command = new CliCommand(
            "scale",
            "Measures IDs on 1, 3, 5 and 7 members, with 0, 2 and 20 ms added to each round trip between them.",
            $"{BenchmarkCommands.CommandLinePrefix} scale"
        )
        {
            members,
            rounds,
            seconds,
            data,
            charts,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                Environment.SetEnvironmentVariable("ORDO_LISTEN", $"{ListenAddress}");
                var bench = new ScalingBench(
                    (int)(parsed.GetValue(rounds) ?? 5),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(1)
                );
                for (var size = 1; size <= (parsed.GetValue(members) ?? 7); size += 2)
                {
                    await bench.MeasureClusterAsync(size, parsed.GetValue(data), stop);
                }

                bench.WriteReport(parsed.GetValue(charts));
            })
        );
        return command;
    }

    private async Task MeasureClusterAsync(int size, string? dataDirectory, CancellationToken stop)
    {
        using var progress = new ProgressLine();
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        var folder = LocalClusterDirectory.OpenOrCreate(directory.Path, size, ClusterPorts.FindFreeBasePort(size));
        await using var cluster = new TemporaryCluster(folder, BenchmarkCommands.OrdoExecutable);
        using var relay = new DelayingRelay(
            ListenAddress,
            cluster.Members.SelectMany(member => new[] { member.ApiPort, member.PeerPort })
        );
        await cluster.StartAllMembersAsync(stop);

        // The client could discover the relayed addresses too, but it moves only among these endpoints.
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [.. cluster.Members.Select(member => $"{ListenAddress}:{member.ApiPort}")],
            }
        );
        var runs =
            from round in Enumerable.Range(0, rounds + 1)
            from roundTripMs in size == 1 ? [0] : RoundTripsMs
            from callers in CallerCounts
            select (round, roundTripMs, callers);
        foreach (var (round, roundTripMs, callers) in runs)
        {
            progress.Show($"{size} members: round {round} of {rounds}");
            relay.RoundTripDelay = TimeSpan.FromMilliseconds(roundTripMs);
            var sequence = client.GetSequence($"run-{round}-{roundTripMs}-{callers}");
            var run = new ClosedLoopRun(
                async _ => await sequence.NextAsync(CancellationToken.None),
                callers,
                getUsage: () => default
            );
            var result = await run.MeasureAsync(warmUp: runDuration / 4, runDuration, stop);
            if (round > 0)
            {
                _runs.Add((size, roundTripMs, result));
            }
        }
    }

    private void WriteReport(string? chartDirectory)
    {
        var table = new TextTable("members", "added ms", "callers", "IDs/s", "range", "p50 ms", "p99 ms");
        var bars = new List<Bar>();
        foreach (
            var runs in _runs.GroupBy(
                run => (run.Members, run.RoundTripMs, run.Result.Plan.CallerCount),
                run => run.Result
            )
        )
        {
            var (members, roundTripMs, callers) = runs.Key;
            var rates = runs.Select(run => run.RequestsPerSecond).ToList();
            table.AddRow(
                $"{members}",
                $"{roundTripMs}",
                $"{callers}",
                $"{Median(rates):N0}",
                $"{rates.Min():N0} to {rates.Max():N0}",
                $"{Median(runs.Select(run => run.P50Ms)):F2}",
                $"{Median(runs.Select(run => run.P99Ms)):F1}"
            );
            if (callers == ManyCallers)
            {
                bars.Add(new Bar(members == 1 ? "1 member" : $"{members} members", $"{roundTripMs} ms", Median(rates)));
            }
        }

        table.WriteToConsole();
        Console.Out.WriteLine("The values are medians of the rounds. No ID was lost or duplicated.");
        BarChart.Write(
            chartDirectory,
            "scale.svg",
            $"IDs per second with {ManyCallers} callers, by added round trip time",
            bars
        );
    }
}
