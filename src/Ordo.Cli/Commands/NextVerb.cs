using System.CommandLine;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.Cli.Clients;
using Ordo.Cli.Watch;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo next NAME</c>: takes the next ids of a sequence and prints them, one per line.</summary>
internal static class NextVerb
{
    public static Verb Create()
    {
        var name = NameArgument.OfSequence("The sequence; it is created when there is none.");
        var count = VerbOptions.Number(
            "--count",
            "How many ids; 1 when it is not given. At most 1000 with a format.",
            1,
            SequenceRules.MaxCount
        );
        var key = new Option<string>("--key")
        {
            Description =
                "The same key gives the same ids again, for 7 days unless the sequence says otherwise: a call that is repeated with it counts once.",
            HelpName = "KEY",
            CustomParser = VerbOptions.Checked(RequestKey.Check),
        };
        var date = new Option<string>("--date")
        {
            Description =
                "For a sequence with a format: what the document is dated, such as 2026-12-31. In a terminal it is today when it is not given; scripts must say it.",
            HelpName = "DATE",
            CustomParser = VerbOptions.Checked(static text =>
                PeriodRule.TryReadDate(text, out var day)
                    ? PeriodRule.Check(day)
                    : $"--date must be a day that exists, such as 2026-12-31, not '{text}'"
            ),
        };
        var watch = new Option<bool>("--watch")
        {
            Description = "Ask on and on until Ctrl-C, and tell on standard error how it goes.",
        };
        var interval = VerbOptions.Seconds(
            "--interval",
            "With --watch: how long to wait between an answer and the next request; 0.2 when it is not given.",
            0,
            3600
        );
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
            "next",
            "Takes the next ids of a sequence. Each request has a key of its own, or with --watch a number in a session, so that it counts once although it is sent again when an answer is lost.",
            "ordo next invoices",
            "ordo next invoices --count 5",
            "ordo next invoices --key order-4711",
            "ordo next invoices --key order-4711 --date 2026-12-31",
            "ordo next invoices --watch --interval 0.1"
        )
        {
            name,
            count,
            key,
            date,
            watch,
            interval,
            servers,
            json,
        };
        verb.Validators.Add(result =>
        {
            if (result.GetValue(watch) && result.GetResult(date) is not null)
            {
                result.AddError("--date is for single numbers: leave it out, or --watch");
            }
            else if (result.GetValue(watch) && result.GetResult(key) is not null)
            {
                result.AddError("--key gives the same ids again and again: leave it out, or --watch");
            }
            else if (!result.GetValue(watch) && result.GetResult(interval) is not null)
            {
                result.AddError("--interval is for --watch");
            }
        });
        verb.SetAction(async parsed =>
        {
            var (sequence, ids) = (parsed.GetRequiredValue(name), (int)(parsed.GetValue(count) ?? 1));
            if (parsed.GetValue(watch))
            {
                var plan = new WatchPlan(
                    sequence,
                    ids,
                    parsed.GetValue(interval) ?? TimeSpan.FromSeconds(0.2),
                    parsed.GetValue(json)
                );
                await WatchAsync(plan, parsed.ServersOf(servers));
            }
            else
            {
                Take(
                    parsed.Client(servers),
                    sequence,
                    ids,
                    parsed.GetValue(key),
                    parsed.GetValue(date),
                    parsed.GetValue(json)
                );
            }
        });
        return verb;
    }

    private static void Take(ApiClient client, string sequence, int count, string? key, string? date, bool json)
    {
        var (answer, sent) = (default(JsonElement), key);
        try
        {
            answer = client.SendOnce(Request(date), out sent);
        }
        catch (RefusedException refused)
            when (refused.Code == "date-missing" && !Console.IsInputRedirected && !Console.IsOutputRedirected)
        {
            // A person sits there, on whose wall hangs a calendar; a server has none.
            date = $"{DateTime.Today:yyyy-MM-dd}";
            answer = client.SendOnce(Request(date), out sent);
        }

        var taken = new TakenIds(sequence, TakenIds.Read(answer, count), sent);
        Console.Out.WriteLine(json ? taken.Json() : taken.Lines());
        if (!json && taken.Ids.Date is { } day && $"{day:yyyy-MM-dd}" != date)
        {
            ErrorLine.Tell($"the document must be dated {day:yyyy-MM-dd}");
        }

        ApiRequest Request(string? day) =>
            new("POST", $"/v1/sequences/{sequence}/next?count={count}{(day is null ? "" : $"&date={day}")}")
            {
                Key = key,
            };
    }

    private static async Task WatchAsync(WatchPlan plan, IReadOnlyList<ApiServer> servers)
    {
        using var stop = new StopSignals();
        using var connections = new ConnectionWatch();
        var counts = new WatchCounts(TimeProvider.System);
        await using var client = new ClusterClient(servers);
        await new IdWatch(
            plan,
            token => client.NextAsync(plan.Sequence, plan.Count, key: null, token),
            connections,
            counts,
            Console.Out,
            TimeProvider.System
        ).RunAsync(stop.Token);
        ErrorLine.Tell(WatchLines.Summary(counts, connections.Reconnects));
    }
}
