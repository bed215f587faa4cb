using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Bench;

/// <summary><c>ordo bench</c>: measures the throughput and latency of IDs.</summary>
internal static class BenchCommand
{
    private const int MaxCallers = 65_536;
    private const int MaxMembers = 9;
    private static readonly int[] DefaultCallerCounts = [1, 64, 256];

    public static CliCommand Create() =>
        new("bench", "Runs benchmarks on this machine.", "ordo bench next") { CreateNextIdBenchmarkCommand() };

    /// <summary>Adds the options that all load benchmarks share, and an action that a signal can interrupt.</summary>
    /// <param name="run">Runs the benchmark. The Boolean argument is true for JSON output.</param>
    public static CliCommand WithBenchmarkAction(
        CliCommand command,
        int defaultRounds,
        Func<ParseResult, BenchOptions, bool, CancellationToken, Task> run
    )
    {
        var callers = new Option<IReadOnlyList<int>?>("--callers")
        {
            Description =
                "The number of concurrent callers. Pass a comma-separated list to run the benchmark once for each "
                + $"number. Default: 1,64,256. [1 to {MaxCallers}]",
            HelpName = "N,…",
            CustomParser = ParseCallerCounts,
        };
        var duration = new DurationOption("--duration", "How long each run is measured. Default: 5s.", "100ms", "10m");
        var warmUp = new DurationOption(
            "--warm-up",
            "How long each run warms up before it is measured. Default: 2s.",
            "0s",
            "10m"
        );
        var roundsDescription =
            "The number of times to run each measurement. The median run is reported. Default: " + $"{defaultRounds}.";
        var rounds = CliOptions.IntegerOption("--rounds", roundsDescription, 1, 100);
        var data = CreateDataDirectoryOption();
        foreach (var option in new Option[] { callers, duration, warmUp, rounds, data })
        {
            command.Add(option);
        }

        command.SetAction(parsed =>
        {
            var options = new BenchOptions(
                parsed.GetValue(callers) ?? DefaultCallerCounts,
                parsed.GetValue(duration) ?? TimeSpan.FromSeconds(5),
                parsed.GetValue(warmUp) ?? TimeSpan.FromSeconds(2),
                (int)(parsed.GetValue(rounds) ?? defaultRounds),
                parsed.GetValue(data)
            );
            return RunUntilDoneOrInterruptedAsync(stop => run(parsed, options, parsed.WantsJson, stop));
        });
        return command;
    }

    public static Option<long?> CreateMemberCountOption() =>
        CliOptions.IntegerOption(
            "--members",
            "The number of members in the temporary cluster. Default: 3.",
            1,
            MaxMembers
        );

    public static Option<string> CreateDataDirectoryOption() =>
        new("--data")
        {
            Description =
                "The directory for the benchmark's temporary data. It must be on a disk, not on an in-memory file "
                + "system such as tmpfs. Default: /var/tmp.",
            HelpName = "DIR",
        };

    /// <summary>Runs a benchmark. An interruption by a signal fails the command.</summary>
    public static async Task RunUntilDoneOrInterruptedAsync(Func<CancellationToken, Task> run)
    {
        using var stop = new ShutdownSignals();
        try
        {
            await run(stop.ShutdownToken);
        }
        catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
        {
            throw new CommandException("The benchmark was interrupted. Its processes and data were deleted.");
        }
    }

    private static CliCommand CreateNextIdBenchmarkCommand()
    {
        var members = CreateMemberCountOption();
        var count = CliOptions.IntegerOption(
            "--count",
            "The number of IDs per request. Default: 1.",
            1,
            SequenceRules.MaxIdsPerCommand
        );
        var keys = new Option<bool>("--keys")
        {
            Description = "Send a random idempotency key of 36 characters with each request.",
        };
        var documents = new Option<bool>("--documents")
        {
            Description = "Request document numbers instead of plain IDs.",
        };
        var command = new CliCommand(
            "next",
            "Measures the throughput and latency of ID requests, and checks that no ID is lost or duplicated. "
                + "By default, it starts a temporary cluster on this machine and requests one ID at a time. "
                + "To measure an existing cluster, pass --server or --context.",
            "ordo bench next",
            "ordo bench next --callers 1,64,256 --duration 5s",
            "ordo bench next --keys --documents",
            "ordo bench next --callers 64 --server 127.0.0.1:7410,7420,7430 --json"
        )
        {
            members,
            count,
            keys,
            documents,
        };
        command.Validators.Add(result =>
        {
            if (
                NamesCluster(result)
                && (result.GetResult(members) is not null || result.GetResult("--data") is not null)
            )
            {
                result.AddError("--members and --data cannot be combined with --server or --context");
            }
        });
        return WithBenchmarkAction(command, defaultRounds: 1, async (parsed, options, json, stop) =>
        {
            var benchmark = new NextIdBenchmark(
                options,
                (int)(parsed.GetValue(count) ?? 1),
                parsed.GetValue(keys),
                parsed.GetValue(documents)
            );
            var result = NamesCluster(parsed.CommandResult)
                ? await benchmark.RunAsync(parsed.GetConnection(), stop)
                : await benchmark.RunAsync((int)(parsed.GetValue(members) ?? 3), stop);
            Action<BenchmarkSeries> write = json ? NextIdBenchmarkReport.WriteJson : NextIdBenchmarkReport.WriteText;
            write(result);
            result.ThrowIfIdViolations();
        });
    }

    /// <remarks>The environment and the current context do not count, so no cluster gets load by accident.</remarks>
    private static bool NamesCluster(SymbolResult result) =>
        (result.GetResult(GlobalOptions.Server) ?? result.GetResult(GlobalOptions.Context)) is not null;

    private static List<int>? ParseCallerCounts(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var numbers = new List<int>();
        foreach (var part in text.Split(','))
        {
            if (
                !int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || number is < 1 or > MaxCallers
            )
            {
                result.AddError($"--callers must be numbers from 1 to {MaxCallers}, such as 1,64,256, not '{text}'");
                return null;
            }

            numbers.Add(number);
        }

        return numbers;
    }
}
