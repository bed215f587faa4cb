using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Registers;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>The subcommands of <c>ordo seq</c> for registers, which are sequences with a format.</summary>
internal static partial class NumberRegisterCommands
{
    private const int CsvBufferSize = 16 * 1024;
    private const string TableHeader = "number            date        key";

    public static CliCommand CreateRegisterCommand()
    {
        var name = CreateNameArgument();
        var period = CreatePeriodOption("Show or archive only the numbers of this period, such as 2026.");
        var fromId = CliOptions.IntegerOption("--from-id", "The first ID to show.", 0, long.MaxValue);
        var toId = CliOptions.IntegerOption("--to-id", "The last ID to show.", 0, long.MaxValue);
        var fromDate = CreateDateOption("--from-date", "The first document date to show.");
        var toDate = CreateDateOption("--to-date", "The last document date to show.");
        var number = new Option<string>("--number")
        {
            Description = "Show only this formatted number, such as INV-2026-00017.",
            HelpName = "NUMBER",
        };
        var csv = new Option<bool>("--csv") { Description = "Print CSV, for spreadsheets and auditors." };
        var bom = new Option<bool>("--bom")
        {
            Description = "With --csv: start with a byte order mark, so that Excel reads the file as UTF-8.",
        };
        var semicolons = new Option<bool>("--semicolons")
        {
            Description = "With --csv: separate fields with semicolons, for Excel in regions with a decimal comma.",
        };
        var series = new SeriesOption("Show only the numbers of this series.");
        var archive = new Option<string>("--archive")
        {
            CustomParser = CreateNonEmptyParser("--archive"),
            Description =
                "Write all numbers in this sequence's register to a new CSV file, and then remove them from the "
                + "register. With --period, move only the numbers of that period. This frees space for new numbers. "
                + "'ordo cluster quotas' shows how full the registers are.",
            HelpName = "FILE",
        };
        var command = new CliCommand(
            "register",
            "Lists the numbers that a sequence with a format has issued, except archived ones. Shows each "
                + "number with its document date, its idempotency key, and whether it is void and why.",
            "ordo seq register invoices --period 2026",
            "ordo seq register invoices --number INV-2026-01236",
            "ordo seq register invoices --period 2026 --csv > invoices-2026.csv",
            "ordo seq register invoices --period 2025 --archive invoices-2025.csv"
        )
        {
            name,
            period,
            fromId,
            toId,
            fromDate,
            toDate,
            number,
            series,
            csv,
            bom,
            semicolons,
            archive,
        };
        command.Validators.Add(result =>
        {
            Option[] incompatible = [fromId, toId, fromDate, toDate, number, series, csv];
            if (
                result.GetResult(archive) is not null
                && incompatible.Any(option => result.GetResult(option) is { Implicit: false })
            )
            {
                result.AddError("--archive cannot be combined with --csv, or with a filter other than --period");
            }
            else if (result.GetValue(csv) && result.GetValue(GlobalOptions.Json))
            {
                result.AddError("give --csv or --json, not both");
            }
            else if (!result.GetValue(csv) && (result.GetValue(bom) || result.GetValue(semicolons)))
            {
                result.AddError("--bom and --semicolons require --csv");
            }
        });
        command.SetAction(async parsed =>
        {
            var filter = new RegisterFilter
            {
                Period = parsed.GetValue(period),
                FromId = parsed.GetValue(fromId),
                ToId = parsed.GetValue(toId),
                FromDate = parsed.GetValue(fromDate),
                ToDate = parsed.GetValue(toDate),
                Number = parsed.GetValue(number),
            };
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            if (parsed.GetValue(archive) is { } file)
            {
                var archived = await RegisterArchiver.ArchiveAsync(sequence, filter.Period, file);
                parsed.PrintResult(archived.Summary, new() { ["removed"] = archived.Removed, ["file"] = file });
                return;
            }

            var pages = SeriesOption.Apply(sequence, parsed.GetValue(series)).ReadRegisterAsync(filter);
            if (parsed.GetValue(csv))
            {
                // CSV is always UTF-8, regardless of the console's encoding.
                await using var csvOutput = new StreamWriter(StandardOutput.OpenStream(), bufferSize: CsvBufferSize);
                var format = new StateMachine.RegisterCsvFormat(parsed.GetValue(semicolons), parsed.GetValue(bom));
                await RegisterCsvFile.WriteAsync(pages, csvOutput, format);
                return;
            }

            await using var output = StandardOutput.OpenBuffered();
            if (parsed.WantsJson)
            {
                await PrintJsonAsync(pages, output);
            }
            else
            {
                await PrintTableAsync(pages, output, sequence.Name);
            }
        });
        return command;
    }

    public static CliCommand CreateVoidCommand()
    {
        var name = CreateNameArgument();
        var number = new Argument<string>("number")
        {
            Description = "The formatted number, such as INV-2026-00017. It is never read as an ID.",
            HelpName = "NUMBER",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var id = CliOptions.IntegerOption(
            "--id",
            "Select the number by its ID, such as 17, if only one period has issued it and the format has no series.",
            0,
            long.MaxValue
        );
        var reason = new Option<string>("--reason")
        {
            Description = "Why the number was never used on a document. The reason is recorded for audits.",
            HelpName = "TEXT",
            Required = true,
        };
        var command = new CliCommand(
            "void",
            "Marks a number as void because no document uses it. The number is never issued again. "
                + "To cancel a document that exists, issue a credit note with its own number instead.",
            "ordo seq void invoices --id 1236 --reason \"order 4711 was paid elsewhere\"",
            "ordo seq void invoices INV-2026-01236 --reason \"printer jam\""
        )
        {
            name,
            number,
            id,
            reason,
        };
        command.Validators.Add(result =>
        {
            var hasNumber = result.GetResult(number) is { Tokens.Count: > 0 };
            var hasId = result.GetResult(id) is not null;
            if (hasNumber == hasId)
            {
                result.AddError("specify either the formatted number or --id");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var voided = parsed.GetValue(id) is { } numberId
                ? await sequence.VoidNumberByIdAsync(numberId, parsed.GetRequiredValue(reason))
                : await sequence.VoidNumberAsync(parsed.GetRequiredValue(number), parsed.GetRequiredValue(reason));
            Console.Out.WriteLine(
                parsed.WantsJson
                    ? JsonOutput.Format(
                        new VoidJson(sequence.Name, voided.Number, voided.Id),
                        RegisterJsonContext.Default.VoidJson
                    )
                    : $"{voided.Number} is void (ID {voided.Id})"
            );
        });
        return command;
    }

    public static CliCommand CreateCloseCommand()
    {
        var name = CreateNameArgument();
        var period = new Argument<string>("period")
        {
            Description = "The period, such as 2025, 2025-Q4, 2025-12, 2025-W52 or 2025-12-31.",
            HelpName = "PERIOD",
        };
        var reopen = new Option<bool>("--reopen")
        {
            Description = "Reopen the closed period, so that the sequence can issue numbers for it again.",
        };
        var command = new CliCommand(
            "close",
            "Closes a period, so that the sequence issues no more numbers for that period.",
            "ordo seq close invoices 2025",
            "ordo seq close invoices 2025 --reopen"
        )
        {
            name,
            period,
            reopen,
        };
        command.SetAction(async parsed =>
        {
            var periodName = parsed.GetRequiredValue(period);
            var isOpen = parsed.GetValue(reopen);
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            await (isOpen ? sequence.ReopenPeriodAsync(periodName) : sequence.ClosePeriodAsync(periodName));
            parsed.PrintResult($"{periodName} is {(isOpen ? "open" : "closed")}");
        });
        return command;
    }

    public static CliCommand CreateCheckCommand()
    {
        var name = CreateNameArgument();
        var issued = new Option<string>("--issued")
        {
            CustomParser = CreateNonEmptyParser("--issued"),
            Description =
                "A file with the formatted numbers of your documents, one per line or in the first column of a table. "
                + "Use - for standard input.",
            HelpName = "FILE",
            Required = true,
        };
        var archives = new Option<string[]>("--archive")
        {
            Description =
                "Also compare the numbers in this CSV file, which was written by 'ordo seq archive' or "
                + "'ordo seq register --archive'. For a directory, compare all its *.csv files. Can be repeated.",
            HelpName = "PATH",
            AllowMultipleArgumentsPerToken = false,
        };
        var period = CreatePeriodOption("Compare only the numbers of one period, such as " + "2026.");
        var command = new CliCommand(
            "check",
            "Compares the numbers that a sequence issued with the numbers on your documents. Lists the differences, "
                + "and exits with code 1 if there are any.",
            "ordo seq check invoices --issued issued.csv",
            "ordo seq check invoices --issued issued.csv --archive archive/invoices",
            "psql -Atc 'select number from invoices' | ordo seq check invoices --issued -"
        )
        {
            name,
            issued,
            archives,
            period,
        };
        command.SetAction(async parsed =>
        {
            var periodFilter = parsed.GetValue(period);
            var documents = await ReadTextAsync(parsed.GetRequiredValue(issued));

            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var formats = (await sequence.GetAsync())?.Register?.Formats ?? [];
            var parser = new DocumentNumberParser([.. formats.Select(entry => entry.Format)]);
            var reconciliation = new RegisterReconciliation(parser.Parse(documents));
            var pages = sequence.ReadRegisterAsync(new RegisterFilter { Period = periodFilter });
            await foreach (var entry in pages.SelectMany(page => page.Entries))
            {
                reconciliation.CompareRowWithDocuments(RegisterCsvRow.From(entry));
            }

            var archivedRows = (parsed.GetValue(archives) ?? [])
                .SelectMany(ListArchiveFiles)
                .SelectMany(RegisterCsvFile.ReadArchive);
            foreach (var row in archivedRows.Where(row => periodFilter is null || row.Period == periodFilter))
            {
                reconciliation.CompareRowWithDocuments(row);
            }

            var register = (await sequence.GetAsync())?.Register
                ?? throw ClientErrors.NotFound("sequence", sequence.Name);
            reconciliation.ClassifyUnmatchedNumbers(register, periodFilter);
            PrintReconciliation(reconciliation, parsed.WantsJson);
            return reconciliation.Differences.Count == 0 ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

    /// <summary>
    /// Returns how often the numbering restarts, such as "year". Returns null if the numbering never restarts.
    /// </summary>
    public static string? FormatPeriod(NumberPeriod period) =>
        period == NumberPeriod.Never ? null : period.ToString().ToLowerInvariant();

    /// <summary>Subdirectories are not searched, because they hold the archives of other sequences.</summary>
    private static IEnumerable<string> ListArchiveFiles(string path)
    {
        if (!Directory.Exists(path))
        {
            return [path];
        }

        var files = Directory.GetFiles(path, "*.csv");
        return files.Length > 0
            ? files.Order(StringComparer.Ordinal)
            : throw new CommandException(
                $"The directory '{path}' has no *.csv files. Pass the directory of one sequence, such as DIR/NAME."
            );
    }

    private static async Task PrintTableAsync(IAsyncEnumerable<RegisterEntryPage> pages, TextWriter output, string name)
    {
        var isEmpty = true;
        await foreach (var entry in pages.SelectMany(page => page.Entries))
        {
            if (isEmpty)
            {
                await output.WriteLineAsync(TableHeader);
                isEmpty = false;
            }

            var date = JsonOutput.FormatDate(entry.DocumentDate) ?? "forgotten";
            var voidSuffix = entry.VoidReason is null ? "" : $"  void: {entry.VoidReason}";
            await output.WriteLineAsync(
                $"{entry.Number, -16}  {date, -10}  {entry.IdempotencyKey}{voidSuffix}".TrimEnd()
            );
        }

        if (isEmpty)
        {
            StandardError.WriteLine(
                "the register has no matching numbers. They may have been archived. To check, run 'ordo "
                    + $"seq show {name}'."
            );
        }
    }

    /// <summary>
    /// Prints the register as one JSON object. Entries are written as they arrive, because there can be a million of
    /// them.
    /// </summary>
    private static async Task PrintJsonAsync(IAsyncEnumerable<RegisterEntryPage> pages, TextWriter output)
    {
        const string opening = "{\"numbers\":[";
        var isEmpty = true;
        await foreach (var entry in pages.SelectMany(page => page.Entries))
        {
            await output.WriteAsync(isEmpty ? opening : ",");
            await output.WriteAsync(JsonOutput.Format(ToJson(entry), RegisterJsonContext.Default.EntryJson));
            isEmpty = false;
        }

        await output.WriteLineAsync(isEmpty ? opening + "]}" : "]}");
    }

    private static void PrintReconciliation(RegisterReconciliation reconciliation, bool json)
    {
        var result = new CheckJson(
            reconciliation.RegisterRowCount,
            reconciliation.VoidedNumberCount,
            reconciliation.UncomparedArchivedNumberCount,
            reconciliation.OlderThanRegisterCount,
            reconciliation.Differences
        );
        if (json)
        {
            JsonOutput.Print(result, RegisterJsonContext.Default.CheckJson);
            return;
        }

        if (result.Differences.Count > 0)
        {
            var table = new TextTable("number", "date", "key", "description");
            foreach (var (number, date, key, description) in result.Differences)
            {
                table.AddRow(number, date, key, description);
            }

            table.WriteToConsole();
        }

        var archived =
            result.Archived > 0 ? $"; {result.Archived} issued numbers are archived and were not compared" : "";
        var older =
            result.OlderThanRegister > 0
                ? $"; {result.OlderThanRegister} of your documents have numbers from before the start of the "
                    + "register and were not compared"
                : "";
        var summary = result.Differences.Count switch
        {
            0 => result.Numbers == 0 ? "nothing was compared" : "all accounted for",
            1 => "1 difference",
            var count => $"{count} differences",
        };
        StandardError.WriteLine(
            $"{RegisterCsvFile.FormatNumberCount(result.Numbers)}, {result.Voids} of them void; "
                + $"{summary}{archived}{older}"
        );
    }

    private static async Task<string> ReadTextAsync(string file)
    {
        try
        {
            return await (file == "-" ? StandardInput.Reader.ReadToEndAsync() : File.ReadAllTextAsync(file));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"'{file}' cannot be read: {failure.Message}");
        }
    }

    private static Option<string> CreatePeriodOption(string description) =>
        new("--period")
        {
            Description = description,
            HelpName = "PERIOD",
            CustomParser = CreateNonEmptyParser("--period"),
        };

    /// <summary>
    /// Rejects an empty option value. Otherwise, an unset variable in a script could select the whole register.
    /// </summary>
    public static Func<ArgumentResult, string?> CreateNonEmptyParser(string option) =>
        CliOptions.CreateValidatingParser(text => text is { Length: > 0 } ? null : $"{option} is empty");

    private static Option<DateOnly?> CreateDateOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "DATE",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!StateMachine.PeriodRule.TryParseDate(text, out var date))
                {
                    result.AddError($"{name} must be a date such as 2026-12-31, not '{text}'");
                }

                return date;
            },
        };

    private static Argument<string> CreateNameArgument() =>
        NameArgument.ForSequence("The name of a sequence that was created with --format.");

    private static EntryJson ToJson(RegisterEntry entry) =>
        new(
            entry.Number,
            entry.Period,
            entry.Id,
            JsonOutput.FormatDate(entry.DocumentDate),
            JsonOutput.FormatTime(entry.IssuedAt),
            entry.IdempotencyKey,
            JsonOutput.FormatTime(entry.VoidedAt),
            entry.VoidReason,
            entry.Series
        );

    private sealed record EntryJson(
        string Number,
        string Period,
        long Id,
        string? Date,
        string? Time,
        string? Key,
        string? Voided,
        string? Reason,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Series
    );

    private sealed record VoidJson(string Name, string Number, long Id);

    private sealed record CheckJson(
        int Numbers,
        int Voids,
        int Archived,
        int OlderThanRegister,
        IReadOnlyList<RegisterDiscrepancy> Differences
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(EntryJson))]
    [JsonSerializable(typeof(VoidJson))]
    [JsonSerializable(typeof(CheckJson))]
    private sealed partial class RegisterJsonContext : JsonSerializerContext;
}
