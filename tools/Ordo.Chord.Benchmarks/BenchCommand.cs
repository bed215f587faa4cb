using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Benchmarks;

/// <summary>
/// <c>dotnet run -c Release --project tools/Ordo.Chord.Benchmarks -- bench</c>: how many keys one client finds over one
/// connection, and how fast a ring heals.
/// </summary>
internal static class BenchCommand
{
    /// <summary>Builds the verb.</summary>
    public static CliCommand Create()
    {
        var nodes = CliOptions.IntegerOption("--nodes", "How many processes. Default 6.", 1, 32);
        var callers = new Option<string>("--callers")
        {
            Description = "How many call at once over the one connection, one run for each number.",
            HelpName = "N,…",
            DefaultValueFactory = _ => "1,64",
        };
        var seconds = CliOptions.SecondsOption("--seconds", "How long each run takes. Default 4.", 0.1, 600);
        var warmUp = CliOptions.SecondsOption("--warm-up", "How long each is warmed up before. Default 2.", 0, 600);
        var keys = CliOptions.IntegerOption("--keys", "How many keys are saved and found. Default 1000.", 1, 1_000_000);
        var kills = CliOptions.IntegerOption("--kills", "How many nodes are killed at the end. Default 2.", 0, 16);
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            "Node i listens on base + 10·i. Default 7600.",
            1,
            60000
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "bench",
            "Starts a ring of processes and measures it: finds and saves of one client over one connection, and how long keys are out of reach after a node is killed.",
            "dotnet run -c Release --project tools/Ordo.Chord.Benchmarks -- bench",
            "dotnet run -c Release --project tools/Ordo.Chord.Benchmarks -- bench --nodes 3 --callers 1,16,256 --seconds 10 --json"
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
                throw new CommandException($"the ring of the bench answers no more: {failure.Status.Detail}.");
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
                $"A node was killed: after {kill.TotalSeconds:F2} s all {options.KeyCount} keys had been found again."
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
                        $"--callers must be numbers from 1 to 4096 with commas between, not '{text}'.",
                        CommandException.UsageExitCode
                    )
            );
        }

        return callers;
    }
}
