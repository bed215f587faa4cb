using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Clients;
using Ordo.Systems.Olympics.Scores;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Olympics.Commands;

/// <summary>The terminal clients, with the menus of the original programs.</summary>
internal static class ClientCliCommands
{
    private static readonly TimeSpan ScorePollInterval = TimeSpan.FromSeconds(5);
    private static readonly string TeamPrompt = $"Enter team name ({FormatList(ScoreService.TeamNames)}):";
    private static readonly string SportEventPrompt = $"Enter event type ({FormatList(ScoreService.SportEventNames)}):";

    /// <summary><c>ordo systems olympics client</c>.</summary>
    public static CliCommand CreateClientCommand() =>
        CreateMenuOrBenchmarkCommand(
            "client",
            "Show scores and medals.",
            "dispatcher",
            delay: null,
            RunClientMenuAsync,
            (client, stop) =>
                [
                    ("getScore", () => client.GetScoreAsync("Luge", stop)),
                    ("getMedalTally", () => client.GetMedalTallyAsync("Gaul", stop)),
                ]
        );

    /// <summary><c>ordo systems olympics cacofonix</c>.</summary>
    public static CliCommand CreateCacofonixCommand()
    {
        var delay = CliOptions.SecondsOption(
            "--request_delay",
            "How many seconds to wait before each request. Applies only with --num_requests.",
            0,
            3600
        );
        return CreateMenuOrBenchmarkCommand(
            "cacofonix",
            "Set scores and add medals.",
            "server",
            delay,
            RunCacofonixMenuAsync,
            (client, stop) =>
                [
                    ("setScore", () =>
                        client.SetScoreAsync("Luge", "1", "1", OlympicsCliOptions.ScoreUpdateSecret, stop)
                    ),
                    ("incrementMedalTally", () =>
                        client.AddMedalAsync("Gaul", "Gold", OlympicsCliOptions.ScoreUpdateSecret, stop)
                    ),
                ]
        );
    }

    private static async Task RunClientMenuAsync(OlympicsClient client, ParseResult parseResult, CancellationToken stop)
    {
        var viewer = new ScoreViewer(client, parseResult.InvocationConfiguration.Output.WriteLine);
        var menu = RunMenuAsync(
            parseResult,
            stop,
            ("getMedalTally", PullMedalTallyAsync),
            ("getScore", PullScoreAsync)
        );
        await await Task.WhenAny(menu, viewer.PullPeriodicallyAsync(ScorePollInterval, stop));

        async Task PullMedalTallyAsync() =>
            await viewer.PullMedalTallyAsync(await PromptAsync(parseResult, TeamPrompt, stop), stop);

        async Task PullScoreAsync() =>
            await viewer.PullScoreAsync(await PromptAsync(parseResult, SportEventPrompt, stop), stop);
    }

    private static Task RunCacofonixMenuAsync(OlympicsClient client, ParseResult parseResult, CancellationToken stop)
    {
        var secret = OlympicsCliOptions.ScoreUpdateSecret;
        return RunMenuAsync(parseResult, stop, ("setScore", SetScoreAsync), ("incrementMedalTally", AddMedalAsync));

        async Task SetScoreAsync()
        {
            var eventName = await PromptAsync(parseResult, SportEventPrompt, stop);
            var rome = await PromptAsync(parseResult, "Enter score of Rome:", stop);
            var gaul = await PromptAsync(parseResult, "Enter score of Gaul:", stop);
            await PrintUpdateResultAsync(client.SetScoreAsync(eventName, rome, gaul, secret, stop), parseResult);
        }

        async Task AddMedalAsync()
        {
            var team = await PromptAsync(parseResult, TeamPrompt, stop);
            var medal = await PromptAsync(
                parseResult,
                $"Enter medal type ({FormatList(ScoreService.MedalTypes)}):",
                stop
            );
            await PrintUpdateResultAsync(client.AddMedalAsync(team, medal, secret, stop), parseResult);
        }
    }

    private static CliCommand CreateMenuOrBenchmarkCommand(
        string name,
        string description,
        string optionPrefix,
        Option<TimeSpan?>? delay,
        Func<OlympicsClient, ParseResult, CancellationToken, Task> runInteractive,
        Func<OlympicsClient, CancellationToken, (string Name, Func<Task<JsonObject?>> Send)[]> createTimedRequests
    )
    {
        var host = new Option<string>($"--{optionPrefix}_ip_addr")
        {
            Description = "The IP address of the dispatcher, which assigns each client to a front end.",
            HelpName = "IP",
            DefaultValueFactory = _ => "127.0.0.1",
        };
        var port = CliOptions.IntegerOption(
            $"--{optionPrefix}_port",
            "The port of the dispatcher. Default 9000.",
            1,
            HostAndPort.MaxPort
        );
        var requests = CliOptions.IntegerOption(
            "--num_requests",
            "Run a benchmark instead of the interactive menu. It sends this many requests of each type and prints "
                + "their average latency in seconds.",
            1,
            int.MaxValue
        );
        var command = new CliCommand(
            name,
            description,
            $"ordo systems olympics {name}",
            $"ordo systems olympics {name} --num_requests 1000"
        )
        {
            host,
            port,
            requests,
        };
        if (delay is not null)
        {
            command.Add(delay);
        }

        command.SetRunUntilShutdownAction(
            async (parseResult, stop) =>
            {
                await using var client = new OlympicsClient(
                    $"{parseResult.GetValue(host)}:{parseResult.GetValue(port) ?? 9000}",
                    parseResult.InvocationConfiguration.Output.WriteLine
                );
                if (parseResult.GetValue(requests) is not { } count)
                {
                    await runInteractive(client, parseResult, stop);
                    return;
                }

                var requestDelay = (delay is null ? null : parseResult.GetValue(delay)) ?? TimeSpan.Zero;
                foreach (var (request, send) in createTimedRequests(client, stop))
                {
                    var requestTime = new Stopwatch();
                    var failures = new List<string>();
                    for (var attempt = 0; attempt < count; attempt++)
                    {
                        await Task.Delay(requestDelay, stop);
                        requestTime.Start();
                        var response = await send();
                        requestTime.Stop();
                        if (!HttpRpcClient.IsSuccessResponse(response))
                        {
                            failures.Add($"{response?["message"] ?? "no response"}");
                        }
                    }

                    foreach (var (reason, occurrences) in failures.CountBy(reason => reason))
                    {
                        StandardError.WriteLine($"{occurrences} of {count} {request} requests failed: {reason}.");
                    }

                    await WriteLineAsync(
                        parseResult,
                        $"Time taken to perform each {request} request: "
                            + (requestTime.Elapsed.TotalSeconds / count).ToString("F6", CultureInfo.InvariantCulture)
                    );
                }
            }
        );
        return command;
    }

    /// <summary>Offers two choices until the input ends.</summary>
    private static async Task RunMenuAsync(
        ParseResult parseResult,
        CancellationToken stop,
        params (string Name, Func<Task> Run)[] choices
    )
    {
        try
        {
            while (true)
            {
                await WriteLineAsync(parseResult, "-----------------");
                await WriteLineAsync(parseResult, "Select from following choices:");
                foreach (var (index, choice) in choices.Index())
                {
                    await WriteLineAsync(parseResult, $"{index + 1}. {choice.Name}");
                }

                var selection = await PromptAsync(parseResult, "Enter Choice (1 or 2):", stop);
                await (
                    selection switch
                    {
                        "1" => choices[0].Run(),
                        "2" => choices[1].Run(),
                        _ => WriteLineAsync(parseResult, $"Invalid choice '{selection}'. Enter 1 or 2."),
                    }
                );
            }
        }
        catch (EndOfStreamException)
        {
            // The end of standard input is the normal way to leave the menu, so it is not an error.
        }
    }

    private static async Task PrintUpdateResultAsync(Task<JsonObject?> request, ParseResult parseResult)
    {
        var response = await request;
        await WriteLineAsync(
            parseResult,
            response is null
                    ? "No response arrived, so the outcome is unknown. "
                        + "Read the value before you retry, to see whether the update was applied."
                : $"{response["response"]}" == "success" ? "Operation Successful"
                : $"{response["message"]}"
        );
    }

    /// <exception cref="EndOfStreamException">The input has ended.</exception>
    private static async Task<string> PromptAsync(ParseResult parseResult, string prompt, CancellationToken stop)
    {
        await WriteLineAsync(parseResult, prompt);
        return (await Task.Run(StandardInput.Reader.ReadLine, stop).WaitAsync(stop))?.Trim()
            ?? throw new EndOfStreamException();
    }

    private static Task WriteLineAsync(ParseResult parseResult, string line) =>
        parseResult.InvocationConfiguration.Output.WriteLineAsync(line);

    private static string FormatList(IEnumerable<string> names) =>
        $"[{string.Join(", ", names.Select(name => $"'{name}'"))}]";
}
