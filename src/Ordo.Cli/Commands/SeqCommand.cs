using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo seq</c>: lists, creates, shows, changes and removes sequences.</summary>
internal static class SeqCommand
{
    private const int CreatedStatusCode = 201; // The status of a new sequence, and not of one that was there just so.

    public static CliCommand Create() =>
        new("seq", "Lists, creates, shows, changes and removes sequences.", "ordo seq ls", "ordo seq show invoices")
        {
            CreateListCommand(),
            CreateNewSequenceCommand(),
            CreateShowCommand(),
            CreateChangeSettingsCommand(),
            CreateReleaseFenceCommand(),
            CreateRemoveCommand(),
            NumberRegisterCommands.CreatePrintOrArchiveRegisterCommand(),
            NumberRegisterCommands.CreateVoidNumberCommand(),
            NumberRegisterCommands.CreateCloseOrReopenPeriodCommand(),
            NumberRegisterCommands.CreateReconcileCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("ls", "Lists all sequences.", "ordo seq ls", "ordo seq ls --json")
        {
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("GET", "/v1/sequences"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            var table = new TextTable("name", "last", "step");
            foreach (var sequence in response.GetArrayItems("sequences"))
            {
                table.AddRow(
                    sequence.GetPropertyDisplayText("name"),
                    sequence.GetPropertyDisplayText("last"),
                    sequence.GetPropertyDisplayText("step")
                );
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateNewSequenceCommand()
    {
        var name = CreateNameArgument();
        var start = new Option<string[]>("--start")
        {
            Description =
                "The first id; 1 when it is not given. With --period the first one of each, or as 2026=1236 of a single one. Can be given again.",
            HelpName = "N|PERIOD=N",
            AllowMultipleArgumentsPerToken = false,
        };
        var step = CliOptions.IntegerOption(
            "--step",
            "How far the next id is from the one before; 1 when it is not given.",
            1,
            SequenceRules.MaxStep
        );
        var retention = DurationOption.ForIdempotencyKeyRetention(
            "How long keys are kept; 7 days when it is not given."
        );
        var format = CreateFormatOption(
            "How its numbers are printed, each with a line in a register: {id} or {id:00000}, {yyyy}, {yy}, {MM}, {dd}, {end:yyyy}, {end:yy}."
        );
        var period = new Option<string>("--period")
        {
            Description = "When numbers with a format start again: year, month or day; never when it is not given.",
            HelpName = "year|month|day",
        };
        var yearBegins = new Option<string>("--year-begins")
        {
            Description = "Month and day on which a year begins; 01-01 when it is not given.",
            HelpName = "MM-DD",
        };
        var chronological = new Option<bool>("--chronological")
        {
            Description = "Date no document before the one that got the number before: it gets the later date then.",
        };
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "create",
            "Creates a sequence; creating the same again changes nothing.",
            "ordo seq create tickets --start 1000 --step 10",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year --start 2026=1236"
        )
        {
            name,
            start,
            step,
            retention,
            format,
            period,
            yearBegins,
            chronological,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var (first, starts) = ParseStartIds(parsed.GetValue(start) ?? []);
            (string Name, object? Value)[] fields =
            [
                ("start", first),
                ("step", parsed.GetValue(step)),
                ("keyRetentionMs", parsed.GetValue(retention)),
                ("format", parsed.GetValue(format)),
                ("period", parsed.GetValue(period)),
                ("yearBegins", parsed.GetValue(yearBegins)),
                ("chronological", parsed.GetValue(chronological) ? true : null),
                ("starts", starts.Count == 0 ? null : starts),
            ];
            var body = JsonText.Serialize(
                fields.Where(pair => pair.Value is not null).ToDictionary(pair => pair.Name, pair => pair.Value)
            );
            var sequence = parsed.GetRequiredValue(name);
            var response = parsed
                .CreateApiClient(servers)
                .Send(new ApiRequest("PUT", $"/v1/sequences/{sequence}") { Body = body }, out var status);
            var removalHint =
                !response.TryGetProperty("removedNext", out var next) ? ""
                : response.TryGetProperty("format", out _)
                    ? "; one of this name was removed, whose numbers come again unless --start leaves them out"
                : $"; the one that was removed would have gone on with {next}";
            response.PrintAsJsonOrText(
                parsed.GetValue(json),
                status == CreatedStatusCode ? $"created {sequence}{removalHint}" : $"exists {sequence}"
            );
        });
        return command;
    }

    private static CliCommand CreateShowCommand()
    {
        var name = CreateNameArgument();
        var local = new Option<bool>("--local")
        {
            Description = "Ask the member for what it has, which may be a little old, instead of for the newest.",
        };
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "show",
            "Shows a sequence.",
            "ordo seq show invoices --local --server 127.0.0.1:7420"
        )
        {
            name,
            local,
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var path = $"/v1/sequences/{parsed.GetRequiredValue(name)}{(parsed.GetValue(local) ? "?read=local" : "")}";
            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("GET", path));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            foreach (var property in response.EnumerateObject())
            {
                if (FormatProperty(response, property.Name) is { } line)
                {
                    Console.Out.WriteLine(line);
                }
            }

            foreach (var period in response.GetArrayItems("periods"))
            {
                var closed = period.GetPropertyDisplayText("closed") is not "-" and var closedAt
                    ? $", closed on {closedAt[..10]}"
                    : "";
                var archived = period.GetRequiredInt64("keptFrom") - period.GetRequiredInt64("start")
                    is > 0
                        and var archivedCount
                    ? $", {archivedCount} archived"
                    : "";
                var last = period.GetPropertyDisplayText("lastText") is not "-" and var text
                    ? $"last {text}"
                    : $"begins with {period.GetPropertyDisplayText("start")}";
                Console.Out.WriteLine(
                    $"{period.GetPropertyDisplayText("period")}: {last}, {period.GetPropertyDisplayText("voids")} void{archived}{closed}"
                );
            }
        });
        return command;
    }

    private static CliCommand CreateChangeSettingsCommand()
    {
        var name = CreateNameArgument();
        var retention = DurationOption.ForIdempotencyKeyRetention(
            "How long keys are kept that come from now on. None goes before one that came earlier."
        );
        var format = CreateFormatOption("How numbers are printed from the next period on.");
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "set",
            "Changes how long a sequence keeps keys, or how its numbers are printed.",
            "ordo seq set invoices --key-retention 30d",
            "ordo seq set invoices --format 'RE-{yyyy}-{id:00000}'"
        )
        {
            name,
            retention,
            format,
            servers,
            json,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(retention) is null == result.GetResult(format) is null)
            {
                result.AddError("give --key-retention or --format, one of the two");
            }
        });
        command.SetAction(parsed =>
        {
            var (sequence, retentionMs) = (parsed.GetRequiredValue(name), parsed.GetValue(retention) ?? 0);
            if (parsed.GetValue(format) is { } newFormat)
            {
                var changed = parsed
                    .CreateApiClient(servers)
                    .Send(
                        new ApiRequest("PATCH", $"/v1/sequences/{sequence}")
                        {
                            Body = JsonText.Serialize(new { Format = newFormat }),
                        }
                    );
                var from = changed.GetArrayItems("formats").LastOrDefault().GetPropertyDisplayText("from");
                changed.PrintAsJsonOrText(
                    parsed.GetValue(json),
                    $"{sequence} prints {newFormat}{(from == "-" ? "" : $" from {from} on")}"
                );
                return;
            }

            var response = parsed
                .CreateApiClient(servers)
                .Send(
                    new ApiRequest("PATCH", $"/v1/sequences/{sequence}")
                    {
                        Body = $"{{\"keyRetentionMs\":{retentionMs}}}",
                    }
                );
            response.PrintAsJsonOrText(
                parsed.GetValue(json),
                $"{sequence} keeps new keys for {DurationOption.Format(retentionMs)}"
            );
        });
        return command;
    }

    private static CliCommand CreateReleaseFenceCommand()
    {
        var options = new RestoreFenceReleaseOptions();
        var servers = ServerOption.Create();
        var command = new CliCommand(
            "release",
            "Lets sequences give ids again after a restore.",
            "ordo seq release --above tickets=1236",
            "ordo seq release --above invoices=INV-2026-01236",
            "ordo seq release --above last-ids.txt",
            "ordo seq release --advance 10000",
            "ordo seq release --allow-new-periods invoices --allow-new-names"
        )
        {
            servers,
        };
        options.AddTo(command);
        command.SetAction(parsed =>
        {
            var releases = options.ParseReleaseCommands(parsed);
            if (releases.Count == 0)
            {
                throw new CommandException(
                    "Say how sequences go on: --above NAME=ID, --advance N or --assume-complete. For new ones: --allow-new-names or --allow-new-periods NAME.",
                    CommandException.UsageExitCode
                );
            }

            var client = parsed.CreateApiClient(servers);
            foreach (var release in releases)
            {
                var (name, above, advance) = release;
                var body =
                    release.LastUsedNumbers.Count > 0 ? JsonText.Serialize(new { Above = release.LastUsedNumbers })
                    : release.AllowNewNamesOrPeriods ? """{"allowNew":true}"""
                    : release.IsSequenceNeverUsed ? """{"neverUsed":true}"""
                    : above > 0 ? $$"""{"above":{{above}}}"""
                    : advance > 0 ? $$"""{"advance":{{advance}}}"""
                    : "{}";
                var existed = above > 0 && FindSequence(client, name) is not null;
                client.Send(
                    new ApiRequest("POST", name.Length == 0 ? "/v1/cluster/release" : $"/v1/sequences/{name}/release")
                    {
                        Body = body,
                    }
                );
                var released = above > 0 || release.LastUsedNumbers.Count > 0 ? FindSequence(client, name) : null;
                Console.Out.WriteLine(
                    RestoreFenceReleaseOptions.FormatReleaseResult(release, existed, exists: released is not null)
                );
                if (released is { } sequence)
                {
                    var periods = sequence.GetArrayItems("periods");
                    RestoreFenceReleaseWarning.WriteIfBelowLastIssuedNumber(
                        release,
                        sequence.GetRequiredInt64("last"),
                        sequence.GetRequiredInt64("step"),
                        periods.Select(period => period.GetPropertyDisplayText("lastText"))
                    );
                }
            }
        });
        return command;
    }

    /// <summary>Reads a sequence. Returns null if it does not exist or was removed.</summary>
    private static JsonElement? FindSequence(ApiClient client, string name)
    {
        try
        {
            return client.Send(new ApiRequest("GET", $"/v1/sequences/{name}"));
        }
        catch (RequestRejectedException rejection) when (rejection.ErrorCode == "sequence-not-found")
        {
            return null;
        }
    }

    private static CliCommand CreateRemoveCommand() =>
        RemoveSequenceOrTopicCommand.Create(
            "sequence",
            "its keys",
            CreateNameArgument(),
            "Removes a sequence and its keys. Its name then comes back only by 'ordo seq create', and starts afresh.",
            "ordo seq rm invoices"
        );

    /// <summary>What a sequence is, in words; its periods have lines of their own.</summary>
    private static string? FormatProperty(JsonElement sequence, string property) =>
        property switch
        {
            "keyRetentionMs" => $"keys kept for: {DurationOption.Format(sequence.GetRequiredInt64(property))}",
            "periods" => null,
            "formats" => sequence.GetArrayItems("formats").Count() < 2
                ? null
                : $"formats: {string.Join(", then ", sequence.GetArrayItems("formats").Select(item => item.GetPropertyDisplayText("from") == "-" ? item.GetPropertyDisplayText("format") : $"{item.GetPropertyDisplayText("format")} from {item.GetPropertyDisplayText("from")} on"))}",
            "period" => $"starts again each: {sequence.GetPropertyDisplayText(property)}",
            "yearBegins" => sequence.GetPropertyDisplayText(property) == "01-01"
                ? null
                : $"a year begins on: {sequence.GetPropertyDisplayText(property)}",
            "chronological" => sequence.GetPropertyDisplayText(property) == "True" ? "chronological: yes" : null,
            _ => $"{property}: {sequence.GetPropertyDisplayText(property)}",
        };

    /// <summary>Reads starts such as 1000 and 2026=1236.</summary>
    private static (long? First, Dictionary<string, long> ByPeriod) ParseStartIds(string[] starts)
    {
        long? first = null;
        var byPeriod = new Dictionary<string, long>();
        foreach (var start in starts)
        {
            var parts = start.Split('=');
            var isValid =
                long.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && (parts.Length == 2 ? byPeriod.TryAdd(parts[0], id) : parts.Length == 1 && first is null);
            first = parts.Length == 1 ? id : first;
            if (!isValid)
            {
                throw new CommandException(
                    $"--start must be 0 to {long.MaxValue}, or PERIOD=N such as 2026=1236, each once, not '{start}'",
                    CommandException.UsageExitCode
                );
            }
        }

        return (first, byPeriod);
    }

    private static Option<string> CreateFormatOption(string description) =>
        new("--format") { Description = description, HelpName = "FORMAT" };

    private static Argument<string> CreateNameArgument() => NameArgument.ForSequence("The sequence.");
}
