using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.Cli.Api;
using Ordo.Cli.Registers;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>What <c>ordo seq</c> does with numbers that have a format: the register, voids, periods, and the comparison
/// with a user's table.</summary>
internal static class RegisterVerbs
{
    private const string Head = "number            date        key\n";

    public static Verb CreateRegister()
    {
        var (name, servers, json) = (Name(), ServerOption.Create(), VerbOptions.Json());
        var (period, from, to) = (
            Period("Only numbers of one period, such as 2026."),
            Bound("--from", "From this number or date on."),
            Bound("--to", "Up to this number or date.")
        );
        var number = new Option<string>("--number")
        {
            Description = "Only this one, as it is printed; or its id where only one period has given it.",
            HelpName = "NUMBER",
        };
        var csv = new Option<bool>("--csv")
        {
            Description = "Print a table with commas (text/csv), for spreadsheets and auditors.",
        };
        var archive = new Option<string>("--archive")
        {
            CustomParser = NotEmpty("--archive"),
            Description =
                "Write the numbers to a new file, as with --csv, and then remove them from the register: it holds a million.",
            HelpName = "FILE",
        };
        var verb = new Verb(
            "register",
            "Shows what became of each number: its document's date, its key, and whether it is void and why.",
            "ordo seq register invoices --period 2026",
            "ordo seq register invoices --number INV-2026-01236",
            "ordo seq register invoices --period 2026 --csv > invoices-2026.csv",
            "ordo seq register invoices --period 2025 --archive invoices-2025.csv"
        )
        {
            name,
            period,
            from,
            to,
            number,
            csv,
            archive,
            servers,
            json,
        };
        verb.Validators.Add(result =>
        {
            if (
                result.GetResult(archive) is not null
                && new Option[] { from, to, number, csv, json }.Any(option =>
                    result.GetResult(option) is { Implicit: false }
                )
            )
            {
                result.AddError("--archive takes all numbers, or those of one --period, and nothing else");
            }
            else if (result.GetValue(csv) && result.GetValue(json))
            {
                result.AddError("give --csv or --json, not both");
            }
        });
        verb.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                var (sequence, at) = (parsed.GetRequiredValue(name), parsed.ServersOf(servers));
                var query = Query(
                    ("period", parsed.GetValue(period)),
                    ("from", parsed.GetValue(from)),
                    ("to", parsed.GetValue(to)),
                    ("number", parsed.GetValue(number))
                );
                if (parsed.GetValue(archive) is { } file)
                {
                    Console.Out.WriteLine(
                        await new RegisterArchive(parsed.Client(servers), at, sequence).WriteAsync(
                            parsed.GetValue(period),
                            file,
                            stop.Token
                        )
                    );
                }
                else if (parsed.GetValue(csv) || parsed.GetValue(json))
                {
                    await PrintAsync(
                        at,
                        sequence,
                        query,
                        parsed.GetValue(csv) ? "text/csv" : "application/json",
                        stop.Token
                    );
                }
                else
                {
                    var lines = 0;
                    await RegisterFile.ReadAsync(
                        at,
                        sequence,
                        query,
                        line => Console.Out.WriteLine($"{(lines++ == 0 ? Head : "")}{InWords(line)}"),
                        stop.Token
                    );
                    if (lines == 0)
                    {
                        ErrorLine.Tell(
                            $"there are no such numbers in the register; 'ordo seq show {sequence}' says which are archived"
                        );
                    }
                }
            }
        );
        return verb;
    }

    public static Verb CreateVoid()
    {
        var (name, servers, json) = (Name(), ServerOption.Create(), VerbOptions.Json());
        var number = new Argument<string>("number")
        {
            Description = "As it is printed; or its id where only one period has given it.",
            HelpName = "NUMBER",
        };
        var reason = new Option<string>("--reason")
        {
            Description = "Why it never became a document, for whoever asks in years.",
            HelpName = "TEXT",
            Required = true,
        };
        var verb = new Verb(
            "void",
            "Marks a number that never became a document. It is never given again. A document that was issued is not voided: another one, with a number of its own, takes it back.",
            "ordo seq void invoices 1236 --reason \"order 4711 was paid elsewhere\"",
            "ordo seq void invoices INV-2026-01236 --reason \"printer jam\""
        )
        {
            name,
            number,
            reason,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var body = JsonText.Of(
                new { Number = parsed.GetRequiredValue(number), Reason = parsed.GetRequiredValue(reason) }
            );
            var answer = parsed
                .Client(servers)
                .Send(new ApiRequest("POST", $"/v1/sequences/{parsed.GetRequiredValue(name)}/void") { Body = body });
            answer.Tell(parsed.GetValue(json), $"{answer.Text("number")} is void");
        });
        return verb;
    }

    public static Verb CreateClose()
    {
        var (name, servers, json) = (Name(), ServerOption.Create(), VerbOptions.Json());
        var period = new Argument<string>("period")
        {
            Description = "Such as 2025, 2025-12 or 2025-12-31.",
            HelpName = "PERIOD",
        };
        var reopen = new Option<bool>("--reopen") { Description = "Open it again." };
        var verb = new Verb(
            "close",
            "Closes a period: no document gets a number in it any more.",
            "ordo seq close invoices 2025",
            "ordo seq close invoices 2025 --reopen"
        )
        {
            name,
            period,
            reopen,
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var (closed, isOpen) = (parsed.GetRequiredValue(period), parsed.GetValue(reopen));
            var path = $"/v1/sequences/{parsed.GetRequiredValue(name)}/periods/{Uri.EscapeDataString(closed)}";
            parsed
                .Client(servers)
                .Send(new ApiRequest("PUT", path) { Body = $"{{\"closed\":{(isOpen ? "false" : "true")}}}" })
                .Tell(parsed.GetValue(json), $"{closed} is {(isOpen ? "open" : "closed")}");
        });
        return verb;
    }

    public static Verb CreateCheck()
    {
        var (name, servers, json, period) = (
            Name(),
            ServerOption.Create(),
            VerbOptions.Json(),
            Period("Compare one period only, such as 2026.")
        );
        var archives = new Option<string[]>("--archive")
        {
            Description = "Compare the numbers of this archive as well. Can be given again.",
            HelpName = "FILE",
            AllowMultipleArgumentsPerToken = false,
        };
        var issued = new Option<string>("--issued")
        {
            CustomParser = NotEmpty("--issued"),
            Description =
                "The numbers of your documents as they are printed: a line each, or the first column of a table; - for standard input.",
            HelpName = "FILE",
            Required = true,
        };
        var verb = new Verb(
            "check",
            "Compares the register with your own documents, and lists what only one side has. It ends with exit code 1 when there is something.",
            "ordo seq check invoices --issued issued.csv",
            "ordo seq check invoices --issued issued.csv --archive invoices-2025.csv",
            "psql -Atc 'select number from invoices' | ordo seq check invoices --issued -"
        )
        {
            name,
            issued,
            archives,
            period,
            servers,
            json,
        };
        verb.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                var (sequence, only, check) = (
                    parsed.GetRequiredValue(name),
                    parsed.GetValue(period),
                    new IssuedCheck()
                );
                check.ReadIssued(parsed.GetRequiredValue(issued));
                await RegisterFile.ReadAsync(
                    parsed.ServersOf(servers),
                    sequence,
                    Query(("period", only)),
                    check.Take,
                    stop.Token
                );
                foreach (
                    var line in (parsed.GetValue(archives) ?? [])
                        .SelectMany(RegisterFile.ReadArchive)
                        .Where(line => only is null || line.Period == only)
                )
                {
                    check.Take(line);
                }

                check.Finish(parsed.Client(servers).Send(new ApiRequest("GET", $"/v1/sequences/{sequence}")), only);
                Tell(check, parsed.GetValue(json));
                return check.Differences.Count == 0 ? 0 : CommandException.Failed;
            }
        );
        return verb;
    }

    private static void Tell(IssuedCheck check, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(
                JsonText.Of(
                    new
                    {
                        check.Numbers,
                        check.Voids,
                        check.Archived,
                        check.Older,
                        check.Differences,
                    }
                )
            );
            return;
        }

        if (check.Differences.Count > 0)
        {
            var table = new TextTable("number", "date", "key", "what");
            foreach (var (number, date, key, what) in check.Differences)
            {
                table.Add(number, date, key, what);
            }

            table.Write();
        }

        var archived = check.Archived > 0 ? $"; {check.Archived} issued ones are archived, and were not compared" : "";
        var older = check.Older > 0 ? $"; {check.Older} are older than the register" : "";
        var found = check.Differences.Count switch
        {
            0 => check.Numbers == 0 ? "nothing was compared" : "all accounted for",
            1 => "1 difference",
            var many => $"{many} differences",
        };
        ErrorLine.Tell($"{RegisterFile.Numbers(check.Numbers)}, {check.Voids} of them void; {found}{archived}{older}");
    }

    private static string InWords(RegisterLine line)
    {
        var mark = line.IsVoid ? $"  void: {line.Reason}" : "";
        return $"{line.Number, -16}  {(line.Date.Length == 0 ? "forgotten" : line.Date), -10}  {line.Key}{mark}".TrimEnd();
    }

    private static string Query(params (string Name, string? Value)[] parts) =>
        string.Concat(
            parts
                .Where(part => part.Value is { Length: > 0 })
                .Select((part, at) => $"{(at == 0 ? '?' : '&')}{part.Name}={Uri.EscapeDataString(part.Value!)}")
        );

    /// <exception cref="CommandException">It broke off.</exception>
    private static async Task PrintAsync(
        IReadOnlyList<ApiServer> servers,
        string sequence,
        string query,
        string type,
        CancellationToken stop
    )
    {
        try
        {
            await using var output = Console.OpenStandardOutput();
            await Download.LoadAsync(
                servers,
                $"the register of '{sequence}'",
                $"/v1/sequences/{sequence}/register{query}",
                type,
                output,
                stop
            );
        }
        catch (IOException failure)
        {
            throw new CommandException($"What was printed is not whole, ask again: {failure.Message}");
        }
    }

    private static Option<string> Period(string description) =>
        new("--period")
        {
            Description = description,
            HelpName = "PERIOD",
            CustomParser = NotEmpty("--period"),
        };

    /// <summary>A variable that a script has not set must not mean everything.</summary>
    private static Func<ArgumentResult, string?> NotEmpty(string option) =>
        VerbOptions.Checked(text => text is { Length: > 0 } ? null : $"{option} is empty");

    private static Option<string> Bound(string name, string description) =>
        new(name) { Description = description, HelpName = "N|DATE" };

    private static Argument<string> Name() => NameArgument.OfSequence("The sequence; it has a format.");
}
