using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Scores;
using Ordo.Systems;

namespace Ordo.Olympics.Commands;

/// <summary>The terminal clients, with the menus of the original programs.</summary>
internal static class ClientCommands
{
    private static readonly TimeSpan PullEvery = TimeSpan.FromSeconds(5);
    private static readonly string AskTeam = $"Enter team name ({List(Games.Teams)}):";
    private static readonly string AskEvent = $"Enter event type ({List(Games.Events)}):";

    /// <summary><c>ordo olympics client</c>.</summary>
    public static Verb CreateClient() =>
        Create(
            "client",
            "Shows scores and medals.",
            "dispatcher",
            delay: null,
            (client, parsed, stop) =>
                Task.WhenAny(
                        PullAsync(client, parsed, stop),
                        ChooseAsync(
                            parsed,
                            stop,
                            ("getMedalTally", () =>
                                ShowAsync(
                                    client,
                                    parsed,
                                    AskTeam,
                                    "getMedalTally",
                                    "Medals and Timestamps:",
                                    "medals",
                                    " =  ",
                                    stop
                                )
                            ),
                            ("getScore", () =>
                                ShowAsync(client, parsed, AskEvent, "getScore", "Score:", "scores", " : ", stop)
                            )
                        )
                    )
                    .Unwrap(),
            (client, _, stop) =>
                [
                    ("getScore", () => client.AskAsync(true, stop, "getScore", "Luge")),
                    ("getMedalTally", () => client.AskAsync(true, stop, "getMedalTally", "Gaul")),
                ]
        );

    /// <summary><c>ordo olympics cacofonix</c>.</summary>
    public static Verb CreateCacofonix()
    {
        var delay = VerbOptions.Seconds("--request_delay", "How long to wait between two of --num_requests.", 0, 3600);
        return Create(
            "cacofonix",
            "Sets scores, and counts medals.",
            "server",
            delay,
            (client, parsed, stop) => ChooseAsync(parsed, stop, ("setScore", async () =>
                    {
                        var game = await AskAsync(parsed, AskEvent, stop);
                        var rome = await AskAsync(parsed, "Enter score of Rome:", stop);
                        await TellAsync(
                            client.AskAsync(
                                true,
                                stop,
                                "setScore",
                                game,
                                rome,
                                await AskAsync(parsed, "Enter score of Gaul:", stop),
                                GamesOptions.Secret
                            ),
                            parsed
                        );
                    }), ("incrementMedalTally", async () =>
                    {
                        var team = await AskAsync(parsed, AskTeam, stop);
                        await TellAsync(
                            client.AskAsync(
                                false,
                                stop,
                                "incrementMedalTally",
                                team,
                                await AskAsync(parsed, $"Enter medal type ({List(Games.Medals)}):", stop),
                                GamesOptions.Secret
                            ),
                            parsed
                        );
                    })),
            (client, _, stop) =>
                [
                    ("setScore", () => client.AskAsync(true, stop, "setScore", "Luge", "1", "1", GamesOptions.Secret)),
                    ("incrementMedalTally", () =>
                        client.AskAsync(false, stop, "incrementMedalTally", "Gaul", "Gold", GamesOptions.Secret)
                    ),
                ]
        );
    }

    private static Verb Create(
        string name,
        string description,
        string dispatcher,
        Option<TimeSpan?>? delay,
        Func<GamesClient, ParseResult, CancellationToken, Task> run,
        Func<GamesClient, ParseResult, CancellationToken, (string Name, Func<Task<JsonObject?>> Ask)[]> measured
    )
    {
        var host = new Option<string>($"--{dispatcher}_ip_addr")
        {
            Description = "Where the dispatcher is.",
            HelpName = "IP",
            DefaultValueFactory = _ => "127.0.0.1",
        };
        var port = VerbOptions.Number(
            $"--{dispatcher}_port",
            "Its port; 9000 when it is not given.",
            1,
            HostAndPort.MaxPort
        );
        var requests = VerbOptions.Number(
            "--num_requests",
            "Ask so often without a menu, and tell how long each takes.",
            1,
            int.MaxValue
        );
        var verb = new Verb(
            name,
            description,
            $"ordo {SystemVerb.Name} {name}",
            $"ordo {SystemVerb.Name} {name} --num_requests 1000"
        )
        {
            host,
            port,
            requests,
        };
        if (delay is not null)
        {
            verb.Add(delay);
        }

        verb.SetServer(
            async (parsed, stop) =>
            {
                await using var client = new GamesClient(
                    $"{parsed.GetValue(host)}:{parsed.GetValue(port) ?? 9000}",
                    parsed.InvocationConfiguration.Output
                );
                if (parsed.GetValue(requests) is not { } count)
                {
                    await run(client, parsed, stop);
                    return;
                }

                var pause = (delay is null ? null : parsed.GetValue(delay)) ?? TimeSpan.Zero;
                foreach (var (request, ask) in measured(client, parsed, stop))
                {
                    var requestTime = new Stopwatch();
                    var failures = new List<string>();
                    for (var number = 0; number < count; number++)
                    {
                        await Task.Delay(pause, stop);
                        requestTime.Start();
                        var answer = await ask();
                        requestTime.Stop();
                        if (!Peers.IsSuccess(answer))
                        {
                            failures.Add($"{answer?["message"] ?? "no answer came"}");
                        }
                    }

                    foreach (var (reason, times) in failures.CountBy(reason => reason))
                    {
                        ErrorLine.Tell($"{times} of {count} {request} requests failed: {reason}.");
                    }

                    await SayAsync(
                        parsed,
                        $"Time taken to perform each {request} request: {(requestTime.Elapsed.TotalSeconds / count).ToString("F6", CultureInfo.InvariantCulture)}"
                    );
                }
            }
        );
        return verb;
    }

    /// <summary>Offers two choices until the input ends.</summary>
    private static async Task ChooseAsync(
        ParseResult parsed,
        CancellationToken stop,
        params (string Name, Func<Task> Run)[] choices
    )
    {
        try
        {
            while (true)
            {
                await SayAsync(parsed, "-----------------");
                await SayAsync(parsed, "Select from following choices:");
                foreach (var (number, choice) in choices.Index())
                {
                    await SayAsync(parsed, $"{number + 1}. {choice.Name}");
                }

                var chosen = await AskAsync(parsed, "Enter Choice (1 or 2):", stop);
                await (
                    chosen switch
                    {
                        "1" => choices[0].Run(),
                        "2" => choices[1].Run(),
                        _ => SayAsync(parsed, $"'{chosen}' is neither 1 nor 2."),
                    }
                );
            }
        }
        catch (EndOfStreamException)
        {
            // Nobody types any more.
        }
    }

    private static async Task PullAsync(GamesClient client, ParseResult parsed, CancellationToken stop)
    {
        using var next = new PeriodicTimer(PullEvery);
        while (await next.WaitForNextTickAsync(stop))
        {
            (string Request, string Of, string What)[] all =
            [
                .. Games.Teams.Select(team => ("getMedalTally", team, "Medal Tally")),
                .. Games.Events.Select(game => ("getScore", game, "Score")),
            ];
            foreach (var (request, of, what) in all)
            {
                await SayAsync(parsed, $"Getting {what} for {of}");
                await client.AskAsync(true, stop, request, of);
            }
        }
    }

    private static async Task ShowAsync(
        GamesClient client,
        ParseResult parsed,
        string question,
        string request,
        string title,
        string name,
        string between,
        CancellationToken stop
    )
    {
        var answer = await client.AskAsync(true, stop, request, await AskAsync(parsed, question, stop));
        if (answer?[name] is not JsonObject values)
        {
            await SayAsync(parsed, $"{answer?["message"]}");
            return;
        }

        await SayAsync(parsed, title);
        foreach (var (column, value) in values)
        {
            var seconds = double.Parse($"{answer["time"]![column]}", CultureInfo.InvariantCulture);
            var time = DateTimeOffset.UnixEpoch.AddSeconds(seconds).LocalDateTime;
            await SayAsync(
                parsed,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{column}{between}{value} last updated at {time:ddd MMM} {time.Day, 2} {time:HH:mm:ss yyyy}"
                )
            );
        }
    }

    private static async Task TellAsync(Task<JsonObject?> asked, ParseResult parsed)
    {
        var answer = await asked;
        await SayAsync(
            parsed,
            answer is null ? "No answer came, and it may have been done: look before you do it again."
                : $"{answer["response"]}" == "success" ? "Operation Successful"
                : $"{answer["message"]}"
        );
    }

    /// <exception cref="EndOfStreamException">The input has ended.</exception>
    private static async Task<string> AskAsync(ParseResult parsed, string question, CancellationToken stop)
    {
        await SayAsync(parsed, question);
        return (await Task.Run(StandardInput.Reader.ReadLine, stop).WaitAsync(stop))?.Trim()
            ?? throw new EndOfStreamException();
    }

    private static Task SayAsync(ParseResult parsed, string line) =>
        parsed.InvocationConfiguration.Output.WriteLineAsync(line);

    private static string List(IEnumerable<string> names) =>
        $"[{string.Join(", ", names.Select(name => $"'{name}'"))}]";
}
