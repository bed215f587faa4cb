using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.Cli.Api;
using Ordo.Cli.Registers;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>What <c>ordo seq</c> does with numbers that have a format: the register, voids, periods, and the comparison
/// with a user's table.</summary>
internal static class NumberRegisterCommands
{
    private const string TableHeader = "number            date        key\n";

    public static CliCommand CreatePrintOrArchiveRegisterCommand()
    {
        var (name, servers, json) = (CreateSequenceNameArgument(), ServerOption.Create(), CliOptions.JsonOption());
        var (period, from, to) = (
            CreatePeriodOption("Only numbers of one period, such as 2026."),
            CreateRangeBoundOption("--from", "From this number or date on."),
            CreateRangeBoundOption("--to", "Up to this number or date.")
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
            CustomParser = CreateNonEmptyParser("--archive"),
            Description =
                "Write the numbers to a new file, as with --csv, and then remove them from the register: it holds a million.",
            HelpName = "FILE",
        };
        var command = new CliCommand(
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
        command.Validators.Add(result =>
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
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new ShutdownSignals();
                var (sequence, endpoints) = (parsed.GetRequiredValue(name), parsed.GetServers(servers));
                var query = BuildQueryString(
                    ("period", parsed.GetValue(period)),
                    ("from", parsed.GetValue(from)),
                    ("to", parsed.GetValue(to)),
                    ("number", parsed.GetValue(number))
                );
                if (parsed.GetValue(archive) is { } file)
                {
                    Console.Out.WriteLine(
                        await new RegisterArchiver(
                            parsed.CreateApiClient(servers),
                            endpoints,
                            sequence
                        ).ExportAndRemoveNumbersAsync(parsed.GetValue(period), file, stop.ShutdownToken)
                    );
                }
                else if (parsed.GetValue(csv) || parsed.GetValue(json))
                {
                    await PrintRegisterAsync(
                        endpoints,
                        sequence,
                        query,
                        parsed.GetValue(csv) ? "text/csv" : "application/json",
                        stop.ShutdownToken
                    );
                }
                else
                {
                    var lineCount = 0;
                    await RegisterCsvFile.DownloadAndReadRowsAsync(
                        endpoints,
                        sequence,
                        query,
                        line =>
                            Console.Out.WriteLine($"{(lineCount++ == 0 ? TableHeader : "")}{FormatRegisterRow(line)}"),
                        stop.ShutdownToken
                    );
                    if (lineCount == 0)
                    {
                        StandardError.WriteLine(
                            $"there are no such numbers in the register; 'ordo seq show {sequence}' says which are archived"
                        );
                    }
                }
            }
        );
        return command;
    }

    public static CliCommand CreateVoidNumberCommand()
    {
        var (name, servers, json) = (CreateSequenceNameArgument(), ServerOption.Create(), CliOptions.JsonOption());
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
        var command = new CliCommand(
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
        command.SetAction(parsed =>
        {
            var body = JsonText.Serialize(
                new { Number = parsed.GetRequiredValue(number), Reason = parsed.GetRequiredValue(reason) }
            );
            var response = parsed
                .CreateApiClient(servers)
                .Send(new ApiRequest("POST", $"/v1/sequences/{parsed.GetRequiredValue(name)}/void") { Body = body });
            response.PrintAsJsonOrText(parsed.GetValue(json), $"{response.GetPropertyDisplayText("number")} is void");
        });
        return command;
    }

    public static CliCommand CreateCloseOrReopenPeriodCommand()
    {
        var (name, servers, json) = (CreateSequenceNameArgument(), ServerOption.Create(), CliOptions.JsonOption());
        var period = new Argument<string>("period")
        {
            Description = "Such as 2025, 2025-12 or 2025-12-31.",
            HelpName = "PERIOD",
        };
        var reopen = new Option<bool>("--reopen") { Description = "Open it again." };
        var command = new CliCommand(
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
        command.SetAction(parsed =>
        {
            var (periodName, isOpen) = (parsed.GetRequiredValue(period), parsed.GetValue(reopen));
            var path = $"/v1/sequences/{parsed.GetRequiredValue(name)}/periods/{Uri.EscapeDataString(periodName)}";
            parsed
                .CreateApiClient(servers)
                .Send(new ApiRequest("PUT", path) { Body = $"{{\"closed\":{(isOpen ? "false" : "true")}}}" })
                .PrintAsJsonOrText(parsed.GetValue(json), $"{periodName} is {(isOpen ? "open" : "closed")}");
        });
        return command;
    }

    public static CliCommand CreateReconcileCommand()
    {
        var (name, servers, json, period) = (
            CreateSequenceNameArgument(),
            ServerOption.Create(),
            CliOptions.JsonOption(),
            CreatePeriodOption("Compare one period only, such as 2026.")
        );
        var archives = new Option<string[]>("--archive")
        {
            Description = "Compare the numbers of this archive as well. Can be given again.",
            HelpName = "FILE",
            AllowMultipleArgumentsPerToken = false,
        };
        var issued = new Option<string>("--issued")
        {
            CustomParser = CreateNonEmptyParser("--issued"),
            Description =
                "The numbers of your documents as they are printed: a line each, or the first column of a table; - for standard input.",
            HelpName = "FILE",
            Required = true,
        };
        var command = new CliCommand(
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
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new ShutdownSignals();
                var (sequence, periodFilter, reconciliation) = (
                    parsed.GetRequiredValue(name),
                    parsed.GetValue(period),
                    new RegisterReconciliation()
                );
                reconciliation.LoadUserDocumentNumbers(parsed.GetRequiredValue(issued));
                await RegisterCsvFile.DownloadAndReadRowsAsync(
                    parsed.GetServers(servers),
                    sequence,
                    BuildQueryString(("period", periodFilter)),
                    reconciliation.CompareRowWithDocuments,
                    stop.ShutdownToken
                );
                foreach (
                    var line in (parsed.GetValue(archives) ?? [])
                        .SelectMany(RegisterCsvFile.ReadArchive)
                        .Where(line => periodFilter is null || line.Period == periodFilter)
                )
                {
                    reconciliation.CompareRowWithDocuments(line);
                }

                reconciliation.ClassifyUnmatchedNumbers(
                    parsed.CreateApiClient(servers).Send(new ApiRequest("GET", $"/v1/sequences/{sequence}")),
                    periodFilter
                );
                PrintReconciliationResult(reconciliation, parsed.GetValue(json));
                return reconciliation.Differences.Count == 0 ? 0 : CommandException.FailureExitCode;
            }
        );
        return command;
    }

    private static void PrintReconciliationResult(RegisterReconciliation reconciliation, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(
                JsonText.Serialize(
                    new
                    {
                        Numbers = reconciliation.RegisterRowCount,
                        Voids = reconciliation.VoidedNumberCount,
                        Archived = reconciliation.UncomparedArchivedNumberCount,
                        OlderThanRegister = reconciliation.OlderThanRegisterCount,
                        reconciliation.Differences,
                    }
                )
            );
            return;
        }

        if (reconciliation.Differences.Count > 0)
        {
            var table = new TextTable("number", "date", "key", "description");
            foreach (var (number, date, key, description) in reconciliation.Differences)
            {
                table.AddRow(number, date, key, description);
            }

            table.WriteToConsole();
        }

        var archived =
            reconciliation.UncomparedArchivedNumberCount > 0
                ? $"; {reconciliation.UncomparedArchivedNumberCount} issued ones are archived, and were not compared"
                : "";
        var older =
            reconciliation.OlderThanRegisterCount > 0
                ? $"; {reconciliation.OlderThanRegisterCount} are older than the register"
                : "";
        var summary = reconciliation.Differences.Count switch
        {
            0 => reconciliation.RegisterRowCount == 0 ? "nothing was compared" : "all accounted for",
            1 => "1 difference",
            var count => $"{count} differences",
        };
        StandardError.WriteLine(
            $"{RegisterCsvFile.FormatNumberCount(reconciliation.RegisterRowCount)}, {reconciliation.VoidedNumberCount} of them void; {summary}{archived}{older}"
        );
    }

    private static string FormatRegisterRow(RegisterCsvRow line)
    {
        var voidSuffix = line.IsVoid ? $"  void: {line.VoidReason}" : "";
        return $"{line.FormattedNumber, -16}  {(line.DocumentDate.Length == 0 ? "forgotten" : line.DocumentDate), -10}  {line.IdempotencyKey}{voidSuffix}".TrimEnd();
    }

    private static string BuildQueryString(params (string Name, string? Value)[] parts) =>
        string.Concat(
            parts
                .Where(part => part.Value is { Length: > 0 })
                .Select((part, index) => $"{(index == 0 ? '?' : '&')}{part.Name}={Uri.EscapeDataString(part.Value!)}")
        );

    /// <exception cref="CommandException">It broke off.</exception>
    private static async Task PrintRegisterAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string sequence,
        string query,
        string mediaType,
        CancellationToken stop
    )
    {
        try
        {
            await using var output = Console.OpenStandardOutput();
            await Downloader.DownloadAsync(
                servers,
                $"the register of '{sequence}'",
                $"/v1/sequences/{sequence}/register{query}",
                mediaType,
                output,
                stop
            );
        }
        catch (IOException failure)
        {
            throw new CommandException($"What was printed is not whole, ask again: {failure.Message}");
        }
    }

    private static Option<string> CreatePeriodOption(string description) =>
        new("--period")
        {
            Description = description,
            HelpName = "PERIOD",
            CustomParser = CreateNonEmptyParser("--period"),
        };

    /// <summary>A variable that a script has not set must not mean everything.</summary>
    private static Func<ArgumentResult, string?> CreateNonEmptyParser(string option) =>
        CliOptions.CreateValidatingParser(text => text is { Length: > 0 } ? null : $"{option} is empty");

    private static Option<string> CreateRangeBoundOption(string name, string description) =>
        new(name) { Description = description, HelpName = "N|DATE" };

    private static Argument<string> CreateSequenceNameArgument() =>
        NameArgument.ForSequence("The sequence; it has a format.");
}
