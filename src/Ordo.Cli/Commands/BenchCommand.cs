using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ordo.Cli.Api;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo bench</c>: how many ids a second, and how long one takes.</summary>
internal static class BenchCommand
{
    private const int MaxCallers = 65_536;
    private const int MaxMembers = 9;
    private static readonly int[] DefaultCallers = [1, 64, 256];

    public static Verb Create() => new("bench", "Measures on this machine.", "ordo bench next") { CreateNext() };

    /// <summary>
    /// Gives a verb the options of all that measure under load, and what it does until a signal stops it.
    /// </summary>
    /// <param name="run">Measures; the flag says whether JSON is wanted.</param>
    public static Verb Measuring(
        Verb verb,
        int rounds,
        Func<ParseResult, BenchOptions, bool, CancellationToken, Task> run
    )
    {
        var callers = new Option<IReadOnlyList<int>?>("--callers")
        {
            Description =
                "How many callers ask at the same time; each number is a run of its own. 1,64,256 when it is not given. "
                + $"[1 to {MaxCallers}]",
            HelpName = "N,…",
            CustomParser = ReadCallers,
        };
        var seconds = VerbOptions.Seconds(
            "--seconds",
            "How long each run is measured; 5 when it is not given.",
            0.1,
            600
        );
        var warmUp = VerbOptions.Seconds(
            "--warm-up",
            "How long each run goes on before that; 2 when it is not given.",
            0,
            600
        );
        var repeated = $"How often each run is repeated; the fastest counts. {rounds} when it is not given.";
        var times = VerbOptions.Number("--rounds", repeated, 1, 100);
        var (data, json) = (Data(), VerbOptions.Json());
        foreach (var option in new Option[] { callers, seconds, warmUp, times, data, json })
        {
            verb.Add(option);
        }

        verb.SetAction(parsed =>
        {
            var options = new BenchOptions(
                parsed.GetValue(callers) ?? DefaultCallers,
                parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5),
                parsed.GetValue(warmUp) ?? TimeSpan.FromSeconds(2),
                (int)(parsed.GetValue(times) ?? rounds),
                parsed.GetValue(data)
            );
            return StoppableAsync(stop => run(parsed, options, parsed.GetValue(json), stop));
        });
        return verb;
    }

    public static Option<long?> Members() =>
        VerbOptions.Number("--members", "How many members its cluster gets; 3 when it is not given.", 1, MaxMembers);

    public static Option<string> Data() =>
        new("--data")
        {
            Description = "Where the data goes while it runs: a real disk. /var/tmp when it is not given.",
            HelpName = "DIR",
        };

    /// <summary>Runs until the end, or until a signal, which is a failure.</summary>
    public static async Task StoppableAsync(Func<CancellationToken, Task> run)
    {
        using var stop = new StopSignals();
        try
        {
            await run(stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            throw new CommandException("Stopped before the end: nothing is left of what was started.");
        }
    }

    private static Verb CreateNext()
    {
        var members = Members();
        var count = VerbOptions.Number(
            "--count",
            "How many ids each request asks for; 1 when it is not given.",
            1,
            SequenceRules.MaxCount
        );
        var servers = ServerOption.Create();
        servers.Description =
            "Measure the cluster with these API ports, and start none: host:port[,host:port or port].";
        var verb = new Verb(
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
        verb.Validators.Add(result =>
        {
            if (
                result.GetResult(servers) is not null
                && (result.GetResult(members) is not null || result.GetResult("--data") is not null)
            )
            {
                result.AddError("--members and --data are for a cluster of its own: leave them out, or --server");
            }
        });
        return Measuring(verb, rounds: 1, async (parsed, options, json, stop) =>
        {
            var ids = (int)(parsed.GetValue(count) ?? 1);
            var result = parsed.GetValue(servers) is { } running
                ? await NextBench.RunAsync(options, running, ids, stop)
                : await NextBench.RunAsync(options, (int)(parsed.GetValue(members) ?? 3), ids, stop);
            Action<NextBenchResult> write = json ? NextBenchReport.WriteJson : NextBenchReport.WriteText;
            write(result);
            result.Runs.EnsureFaultless();
        });
    }

    private static List<int>? ReadCallers(ArgumentResult result)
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
