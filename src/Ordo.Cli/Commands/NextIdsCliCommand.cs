using System.CommandLine;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.Cli.Clients;
using Ordo.Cli.Watch;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo next NAME</c>: takes the next ids of a sequence and prints them, one per line.</summary>
internal static class NextIdsCliCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForSequence("The sequence; it is created when there is none.");
        var count = CliOptions.IntegerOption(
            "--count",
            "How many ids; 1 when it is not given. At most 1000 with a format.",
            1,
            SequenceRules.MaxIdsPerCommand
        );
        var key = new Option<string>("--key")
        {
            Description =
                "The same key gives the same ids again, for 7 days unless the sequence says otherwise: a call that is repeated with it counts once.",
            HelpName = "KEY",
            CustomParser = CliOptions.CreateValidatingParser(IdempotencyKeyRules.Validate),
        };
        var date = new Option<string>("--date")
        {
            Description =
                "For a sequence with a format: what the document is dated, such as 2026-12-31. In a terminal it is today when it is not given; scripts must say it.",
            HelpName = "DATE",
            CustomParser = CliOptions.CreateValidatingParser(static text =>
                PeriodRule.TryParseDate(text, out var day)
                    ? PeriodRule.ValidateDate(day)
                    : $"--date must be a day that exists, such as 2026-12-31, not '{text}'"
            ),
        };
        var watch = new Option<bool>("--watch")
        {
            Description = "Ask on and on until Ctrl-C, and tell on standard error how it goes.",
        };
        var interval = CliOptions.SecondsOption(
            "--interval",
            "With --watch: how long to wait between an answer and the next request; 0.2 when it is not given.",
            0,
            3600
        );
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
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
        command.Validators.Add(result =>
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
        command.SetAction(async parsed =>
        {
            var (sequence, idCount) = (parsed.GetRequiredValue(name), (int)(parsed.GetValue(count) ?? 1));
            if (parsed.GetValue(watch))
            {
                var plan = new IdRequestLoopOptions(
                    sequence,
                    idCount,
                    parsed.GetValue(interval) ?? TimeSpan.FromSeconds(0.2),
                    parsed.GetValue(json)
                );
                await RequestIdsContinuouslyAsync(plan, parsed.GetServers(servers));
            }
            else
            {
                RequestAndPrintIds(
                    parsed.CreateApiClient(servers),
                    sequence,
                    idCount,
                    parsed.GetValue(key),
                    parsed.GetValue(date),
                    parsed.GetValue(json)
                );
            }
        });
        return command;
    }

    private static void RequestAndPrintIds(
        ApiClient client,
        string sequence,
        int count,
        string? key,
        string? date,
        bool json
    )
    {
        var (response, usedKey) = (default(JsonElement), key);
        try
        {
            response = client.SendWithIdempotencyKey(CreateRequest(date), out usedKey);
        }
        catch (RequestRejectedException rejection)
            when (rejection.ErrorCode == "date-missing" && !Console.IsInputRedirected && !Console.IsOutputRedirected)
        {
            // A person sits there, on whose wall hangs a calendar; a server has none.
            date = $"{DateTime.Today:yyyy-MM-dd}";
            response = client.SendWithIdempotencyKey(CreateRequest(date), out usedKey);
        }

        var issued = new IssuedIds(sequence, IssuedIds.ParseIdRangeFromResponse(response, count), usedKey);
        Console.Out.WriteLine(json ? issued.ToJson() : issued.ToText());
        if (!json && issued.Ids.DocumentDate is { } day && $"{day:yyyy-MM-dd}" != date)
        {
            StandardError.WriteLine($"the document must be dated {day:yyyy-MM-dd}");
        }

        ApiRequest CreateRequest(string? day) =>
            new("POST", $"/v1/sequences/{sequence}/next?count={count}{(day is null ? "" : $"&date={day}")}")
            {
                IdempotencyKey = key,
            };
    }

    private static async Task RequestIdsContinuouslyAsync(
        IdRequestLoopOptions plan,
        IReadOnlyList<ApiServerAddress> servers
    )
    {
        using var stop = new ShutdownSignals();
        using var connections = new ConnectionMonitor();
        var statistics = new IdRequestStatistics(TimeProvider.System);
        await using var client = new FailFastOrdoClient(servers);
        await new IdRequestLoop(
            plan,
            token => client.NextAsync(plan.SequenceName, plan.IdsPerRequest, key: null, token),
            connections,
            statistics,
            Console.Out,
            TimeProvider.System
        ).RunAsync(stop.ShutdownToken);
        StandardError.WriteLine(IdRequestStatisticsFormatter.FormatSummary(statistics, connections.ReconnectCount));
    }
}
