using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Benchmarks;

/// <summary>Measures a ring's throughput over one client connection, and its recovery time after a crash.</summary>
internal static class BenchCommand
{
    public static CliCommand Create()
    {
        var nodes = CliOptions.IntegerOption("--nodes", "Number of node processes. Default 6.", 1, 32);
        var callers = new Option<string>("--callers")
        {
            Description = "Numbers of concurrent callers on the connection. Each number is a separate run.",
            HelpName = "N,…",
            DefaultValueFactory = _ => "1,64",
        };
        var seconds = CliOptions.SecondsOption("--seconds", "Duration of each run. Default 4.", 0.1, 600);
        var warmUp = CliOptions.SecondsOption("--warm-up", "Warm-up time before each run. Default 2.", 0, 600);
        var keys = CliOptions.IntegerOption("--keys", "Number of keys to look up. Default 1000.", 1, 1_000_000);
        var kills = CliOptions.IntegerOption("--kills", "Number of nodes to kill at the end. Default 2.", 0, 16);
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            "Node i listens on base + 10·i. Default 7600.",
            1,
            60000
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "bench",
            "Start a ring, and measure find and save throughput and the recovery time after a node is killed.",
            "dotnet run -c Release --project tools/Ordo.Chord.Benchmarks -- bench",
            "dotnet run -c Release --project tools/Ordo.Chord.Benchmarks -- bench --nodes 3 --callers 1,16,256 "
                + "--seconds 10 --json"
        )
        {
            nodes,
            callers,
            seconds,
            warmUp,
            keys,
            kills,
            basePort,
            json,
        };
        command.SetAction(
            (parsed, _) =>
            {
                var count = (int)(parsed.GetValue(nodes) ?? 6);
                return RunAsync(
                    new RingBenchOptions(
                        count,
                        (int)(parsed.GetValue(basePort) ?? 7600),
                        ParseCallerCounts(parsed.GetRequiredValue(callers)),
                        parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(4),
                        parsed.GetValue(warmUp) ?? TimeSpan.FromSeconds(2),
                        (int)(parsed.GetValue(keys) ?? 1000),
                        (int)Math.Min(parsed.GetValue(kills) ?? 2, count - 1)
                    ),
                    parsed.GetValue(json)
                );
            }
        );
        return command;
    }

    private static async Task<int> RunAsync(RingBenchOptions options, bool json)
    {
        using var stop = new ShutdownSignals();
        using var progress = new ProgressLine();
        RingBenchResult result;
        await using (var bench = new RingBench(options))
        {
            try
            {
                result = await bench.StartRingAndMeasureAsync(progress.Show, stop.ShutdownToken);
            }
            catch (Exception failure)
                when (stop.ShutdownToken.IsCancellationRequested
                    && (failure is OperationCanceledException or RpcException or CommandException)
                )
            {
                return CommandException.FailureExitCode;
            }
            catch (ChildStartupFailedException failure) when (failure.ExitInfo.HasReportedError)
            {
                return failure.ExitCode;
            }
            catch (RpcException failure)
            {
                throw new CommandException($"a request to the benchmark ring failed: {failure.Status.Detail}.");
            }
        }

        progress.Clear();
        if (json)
        {
            Console.Out.WriteLine(
                JsonText.Serialize(
                    new
                    {
                        finds = result.FindStatistics.Select(ToJsonObject),
                        saves = result.PutStatistics.Select(ToJsonObject),
                        recoverySeconds = result.KeyRecoveryTimesAfterKill.Select(kill =>
                            Math.Round(kill.TotalSeconds, 3)
                        ),
                    }
                )
            );
            return 0;
        }

        var table = new TextTable("callers", "find/s", "p50 ms", "p99 ms", "save/s", "p50 ms ", "p99 ms ");
        foreach (var ((number, find), (_, put)) in result.FindStatistics.Zip(result.PutStatistics))
        {
            table.AddRow(
                $"{number}",
                $"{find.CallsPerSecond:F0}",
                $"{find.P50Ms:F2}",
                $"{find.P99Ms:F2}",
                $"{put.CallsPerSecond:F0}",
                $"{put.P50Ms:F2}",
                $"{put.P99Ms:F2}"
            );
        }

        table.WriteToConsole();
        foreach (var kill in result.KeyRecoveryTimesAfterKill)
        {
            Console.Out.WriteLine(
                $"All {options.KeyCount} keys were found again {kill.TotalSeconds:F2} s after a node was killed."
            );
        }

        return 0;
    }

    private static object ToJsonObject((int Callers, CallStatistics Rates) run) =>
        new
        {
            callers = run.Callers,
            perSecond = Math.Round(run.Rates.CallsPerSecond),
            p50Ms = Math.Round(run.Rates.P50Ms, 3),
            p99Ms = Math.Round(run.Rates.P99Ms, 3),
        };

    private static List<int> ParseCallerCounts(string text)
    {
        var callers = new List<int>();
        foreach (var part in text.Split(','))
        {
            callers.Add(
                int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number is >= 1 and <= 4096
                    ? number
                    : throw new CommandException(
                        $"--callers must be comma-separated numbers from 1 to 4096, not '{text}'.",
                        CommandException.UsageExitCode
                    )
            );
        }

        return callers;
    }
}
