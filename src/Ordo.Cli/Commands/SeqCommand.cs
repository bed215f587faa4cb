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
    private const int Created = 201; // The status of a new sequence, and not of one that was there just so.

    public static Verb Create() =>
        new("seq", "Lists, creates, shows, changes and removes sequences.", "ordo seq ls", "ordo seq show invoices")
        {
            CreateLs(),
            CreateCreate(),
            CreateShow(),
            CreateSet(),
            CreateRelease(),
            CreateRm(),
            RegisterVerbs.CreateRegister(),
            RegisterVerbs.CreateVoid(),
            RegisterVerbs.CreateClose(),
            RegisterVerbs.CreateCheck(),
        };

    private static Verb CreateLs()
    {
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb("ls", "Lists all sequences.", "ordo seq ls", "ordo seq ls --json") { servers, json };
        verb.SetAction(parsed =>
        {
            var answer = parsed.Client(servers).Send(new ApiRequest("GET", "/v1/sequences"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(answer.GetRawText());
                return;
            }

            var table = new TextTable("name", "last", "step");
            foreach (var sequence in answer.List("sequences"))
            {
                table.Add(sequence.Text("name"), sequence.Text("last"), sequence.Text("step"));
            }

            table.Write();
        });
        return verb;
    }

    private static Verb CreateCreate()
    {
        var name = Name();
        var start = new Option<string[]>("--start")
        {
            Description =
                "The first id; 1 when it is not given. With --period the first one of each, or as 2026=1236 of a single one. Can be given again.",
            HelpName = "N|PERIOD=N",
            AllowMultipleArgumentsPerToken = false,
        };
        var step = VerbOptions.Number(
            "--step",
            "How far the next id is from the one before; 1 when it is not given.",
            1,
            SequenceRules.MaxStep
        );
        var retention = KeptFor.OfKeys("How long keys are kept; 7 days when it is not given.");
        var format = Format(
            "How its numbers are printed, each with a line in a register: {id} or {id:00000}, {yyyy}, {yy}, {MM}, {dd}, {end:yyyy}, {end:yy}."
        );
        var period = new Option<string>("--period")
        {
            Description = "When numbers with a format start again: year, month or day; never when it is not given.",
            HelpName = "year|month|day",
        };
        var begins = new Option<string>("--year-begins")
        {
            Description = "Month and day on which a year begins; 01-01 when it is not given.",
            HelpName = "MM-DD",
        };
        var chronological = new Option<bool>("--chronological")
        {
            Description = "Date no document before the one that got the number before: it gets the later date then.",
        };
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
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
            begins,
            chronological,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var (first, starts) = ReadStarts(parsed.GetValue(start) ?? []);
            (string Name, object? Value)[] members =
            [
                ("start", first),
                ("step", parsed.GetValue(step)),
                ("keyRetentionMs", parsed.GetValue(retention)),
                ("format", parsed.GetValue(format)),
                ("period", parsed.GetValue(period)),
                ("yearBegins", parsed.GetValue(begins)),
                ("chronological", parsed.GetValue(chronological) ? true : null),
                ("starts", starts.Count == 0 ? null : starts),
            ];
            var body = JsonText.Of(
                members
                    .Where(member => member.Value is not null)
                    .ToDictionary(member => member.Name, member => member.Value)
            );
            var sequence = parsed.GetRequiredValue(name);
            var answer = parsed
                .Client(servers)
                .Send(new ApiRequest("PUT", $"/v1/sequences/{sequence}") { Body = body }, out var status);
            var removed =
                !answer.TryGetProperty("removedNext", out var next) ? ""
                : answer.TryGetProperty("format", out _)
                    ? "; one of this name was removed, whose numbers come again unless --start leaves them out"
                : $"; the one that was removed would have gone on with {next}";
            answer.Tell(
                parsed.GetValue(json),
                status == Created ? $"created {sequence}{removed}" : $"exists {sequence}"
            );
        });
        return verb;
    }

    private static Verb CreateShow()
    {
        var name = Name();
        var local = new Option<bool>("--local")
        {
            Description = "Ask the member for what it has, which may be a little old, instead of for the newest.",
        };
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb("show", "Shows a sequence.", "ordo seq show invoices --local --server 127.0.0.1:7420")
        {
            name,
            local,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var path = $"/v1/sequences/{parsed.GetRequiredValue(name)}{(parsed.GetValue(local) ? "?read=local" : "")}";
            var answer = parsed.Client(servers).Send(new ApiRequest("GET", path));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(answer.GetRawText());
                return;
            }

            foreach (var property in answer.EnumerateObject())
            {
                if (LineOf(answer, property.Name) is { } line)
                {
                    Console.Out.WriteLine(line);
                }
            }

            foreach (var period in answer.List("periods"))
            {
                var closed = period.Text("closed") is not "-" and var when ? $", closed on {when[..10]}" : "";
                var archived = period.Number("keptFrom") - period.Number("start") is > 0 and var gone
                    ? $", {gone} archived"
                    : "";
                var last = period.Text("lastText") is not "-" and var text
                    ? $"last {text}"
                    : $"begins with {period.Text("start")}";
                Console.Out.WriteLine(
                    $"{period.Text("period")}: {last}, {period.Text("voids")} void{archived}{closed}"
                );
            }
        });
        return verb;
    }

    private static Verb CreateSet()
    {
        var name = Name();
        var retention = KeptFor.OfKeys(
            "How long keys are kept that come from now on. None goes before one that came earlier."
        );
        var format = Format("How numbers are printed from the next period on.");
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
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
        verb.Validators.Add(result =>
        {
            if (result.GetResult(retention) is null == result.GetResult(format) is null)
            {
                result.AddError("give --key-retention or --format, one of the two");
            }
        });
        verb.SetAction(parsed =>
        {
            var (sequence, kept) = (parsed.GetRequiredValue(name), parsed.GetValue(retention) ?? 0);
            if (parsed.GetValue(format) is { } next)
            {
                var changed = parsed
                    .Client(servers)
                    .Send(
                        new ApiRequest("PATCH", $"/v1/sequences/{sequence}")
                        {
                            Body = JsonText.Of(new { Format = next }),
                        }
                    );
                var from = changed.List("formats").LastOrDefault().Text("from");
                changed.Tell(
                    parsed.GetValue(json),
                    $"{sequence} prints {next}{(from == "-" ? "" : $" from {from} on")}"
                );
                return;
            }

            var answer = parsed
                .Client(servers)
                .Send(new ApiRequest("PATCH", $"/v1/sequences/{sequence}") { Body = $"{{\"keyRetentionMs\":{kept}}}" });
            answer.Tell(parsed.GetValue(json), $"{sequence} keeps new keys for {KeptFor.InWords(kept)}");
        });
        return verb;
    }

    private static Verb CreateRelease()
    {
        var options = new ReleaseOptions();
        var servers = ServerOption.Create();
        var verb = new Verb(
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
        options.AddTo(verb);
        verb.SetAction(parsed =>
        {
            var releases = options.Of(parsed);
            if (releases.Count == 0)
            {
                throw new CommandException(
                    "Say how sequences go on: --above NAME=ID, --advance N or --as-is. For new ones: --allow-new-names or --allow-new-periods NAME.",
                    CommandException.Usage
                );
            }

            var client = parsed.Client(servers);
            foreach (var release in releases)
            {
                var (name, above, advance) = release;
                var body =
                    release.Numbers.Count > 0 ? JsonText.Of(new { Above = release.Numbers })
                    : release.AllowNew ? """{"allowNew":true}"""
                    : release.NeverUsed ? """{"neverUsed":true}"""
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
                var released = above > 0 || release.Numbers.Count > 0 ? FindSequence(client, name) : null;
                Console.Out.WriteLine(ReleaseOptions.Describe(release, existed, exists: released is not null));
                if (released is { } sequence)
                {
                    var periods = sequence.List("periods");
                    ReleaseWarning.WriteIfTooLow(
                        release,
                        sequence.Number("last"),
                        sequence.Number("step"),
                        periods.Select(period => period.Text("lastText"))
                    );
                }
            }
        });
        return verb;
    }

    /// <summary>Reads a sequence. Returns null if it does not exist or was removed.</summary>
    private static JsonElement? FindSequence(ApiClient client, string name)
    {
        try
        {
            return client.Send(new ApiRequest("GET", $"/v1/sequences/{name}"));
        }
        catch (RefusedException rejection) when (rejection.Code == "unknown-sequence")
        {
            return null;
        }
    }

    private static Verb CreateRm() =>
        RemovalVerb.Create(
            "sequence",
            "its keys",
            Name(),
            "Removes a sequence and its keys. Its name then comes back only by 'ordo seq create', and starts afresh.",
            "ordo seq rm invoices"
        );

    /// <summary>What a sequence is, in words; its periods have lines of their own.</summary>
    private static string? LineOf(JsonElement sequence, string property) =>
        property switch
        {
            "keyRetentionMs" => $"keys kept for: {KeptFor.InWords(sequence.Number(property))}",
            "periods" => null,
            "formats" => sequence.List("formats").Count() < 2
                ? null
                : $"formats: {string.Join(", then ", sequence.List("formats").Select(each => each.Text("from") == "-" ? each.Text("format") : $"{each.Text("format")} from {each.Text("from")} on"))}",
            "period" => $"starts again each: {sequence.Text(property)}",
            "yearBegins" => sequence.Text(property) == "01-01" ? null : $"a year begins on: {sequence.Text(property)}",
            "chronological" => sequence.Text(property) == "True" ? "chronological: yes" : null,
            _ => $"{property}: {sequence.Text(property)}",
        };

    /// <summary>Reads starts such as 1000 and 2026=1236.</summary>
    private static (long? First, Dictionary<string, long> OfPeriods) ReadStarts(string[] starts)
    {
        long? first = null;
        var ofPeriods = new Dictionary<string, long>();
        foreach (var start in starts)
        {
            var parts = start.Split('=');
            var isGood =
                long.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && (parts.Length == 2 ? ofPeriods.TryAdd(parts[0], id) : parts.Length == 1 && first is null);
            first = parts.Length == 1 ? id : first;
            if (!isGood)
            {
                throw new CommandException(
                    $"--start must be 0 to {long.MaxValue}, or PERIOD=N such as 2026=1236, each once, not '{start}'",
                    CommandException.Usage
                );
            }
        }

        return (first, ofPeriods);
    }

    private static Option<string> Format(string description) =>
        new("--format") { Description = description, HelpName = "FORMAT" };

    private static Argument<string> Name() => NameArgument.OfSequence("The sequence.");
}
