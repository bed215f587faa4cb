using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ordo.Cli.Bench;
using Ordo.Cli.Clients;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo bench</c>: how many ids a second, and how long one takes.</summary>
internal static class BenchCommand
{
    private const int MaxCallers = 65_536;
    private const int MaxMembers = 9;
    private static readonly int[] DefaultCallerCounts = [1, 64, 256];

    public static CliCommand Create() =>
        new("bench", "Measures on this machine.", "ordo bench next") { CreateNextIdBenchmarkCommand() };

    /// <summary>
    /// Gives a verb the options of all that measure under load, and what it does until a signal stops it.
    /// </summary>
    /// <param name="run">Measures; the flag says whether JSON is wanted.</param>
    public static CliCommand AddBenchmarkOptionsAndAction(
        CliCommand command,
        int defaultRounds,
        Func<ParseResult, BenchOptions, bool, CancellationToken, Task> run
    )
    {
        var callers = new Option<IReadOnlyList<int>?>("--callers")
        {
            Description =
                "How many callers ask at the same time; each number is a run of its own. 1,64,256 when it is not given. "
                + $"[1 to {MaxCallers}]",
            HelpName = "N,…",
            CustomParser = ParseCallerCounts,
        };
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "How long each run is measured; 5 when it is not given.",
            0.1,
            600
        );
        var warmUp = CliOptions.SecondsOption(
            "--warm-up",
            "How long each run goes on before that; 2 when it is not given.",
            0,
            600
        );
        var roundsDescription =
            $"How often each run is repeated; the fastest counts. {defaultRounds} when it is not given.";
        var rounds = CliOptions.IntegerOption("--rounds", roundsDescription, 1, 100);
        var (data, json) = (CreateDataDirectoryOption(), CliOptions.JsonOption());
        foreach (var option in new Option[] { callers, seconds, warmUp, rounds, data, json })
        {
            command.Add(option);
        }

        command.SetAction(parsed =>
        {
            var options = new BenchOptions(
                parsed.GetValue(callers) ?? DefaultCallerCounts,
                parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5),
                parsed.GetValue(warmUp) ?? TimeSpan.FromSeconds(2),
                (int)(parsed.GetValue(rounds) ?? defaultRounds),
                parsed.GetValue(data)
            );
            return RunUntilDoneOrInterruptedAsync(stop => run(parsed, options, parsed.GetValue(json), stop));
        });
        return command;
    }

    public static Option<long?> CreateMemberCountOption() =>
        CliOptions.IntegerOption(
            "--members",
            "How many members its cluster gets; 3 when it is not given.",
            1,
            MaxMembers
        );

    public static Option<string> CreateDataDirectoryOption() =>
        new("--data")
        {
            Description = "Where the data goes while it runs: a real disk. /var/tmp when it is not given.",
            HelpName = "DIR",
        };

    /// <summary>Runs until the end, or until a signal, which is a failure.</summary>
    public static async Task RunUntilDoneOrInterruptedAsync(Func<CancellationToken, Task> run)
    {
        using var stop = new ShutdownSignals();
        try
        {
            await run(stop.ShutdownToken);
        }
        catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
        {
            throw new CommandException("Stopped before the end: nothing is left of what was started.");
        }
    }

    private static CliCommand CreateNextIdBenchmarkCommand()
    {
        var members = CreateMemberCountOption();
        var count = CliOptions.IntegerOption(
            "--count",
            "How many ids each request asks for; 1 when it is not given.",
            1,
            SequenceRules.MaxIdsPerCommand
        );
        var servers = new ServerOption();
        servers.Description =
            "Measure the cluster with these API ports, and start none: host:port[,host:port or port].";
        var command = new CliCommand(
            "next",
            "Measures ids a second and their latency, each id its own request and command, "
                + "with member processes and callers on this machine. It checks that no id is lost or doubled.",
            "ordo bench next",
            "ordo bench next --callers 1,64,256 --seconds 5",
            "ordo bench next --callers 64 --server 127.0.0.1:7410,7420,7430 --json"
        )
        {
            members,
            count,
            servers,
        };
        command.Validators.Add(result =>
        {
            if (
                result.GetResult(servers) is not null
                && (result.GetResult(members) is not null || result.GetResult("--data") is not null)
            )
            {
                result.AddError("--members and --data are for a cluster of its own: leave them out, or --server");
            }
        });
        return AddBenchmarkOptionsAndAction(command, defaultRounds: 1, async (parsed, options, json, stop) =>
        {
            var idsPerRequest = (int)(parsed.GetValue(count) ?? 1);
            var result = parsed.GetValue(servers) is { } existingServers
                ? await NextIdBenchmark.RunAsync(options, existingServers, idsPerRequest, stop)
                : await NextIdBenchmark.RunAsync(options, (int)(parsed.GetValue(members) ?? 3), idsPerRequest, stop);
            Action<NextIdBenchmarkResult> write = json
                ? NextIdBenchmarkReport.WriteJson
                : NextIdBenchmarkReport.WriteText;
            write(result);
            result.Series.ThrowIfIdViolations();
        });
    }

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
