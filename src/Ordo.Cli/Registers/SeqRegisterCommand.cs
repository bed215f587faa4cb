using System.CommandLine;
using Ordo.Cli.Audit;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Features;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq register</c>: lists or exports the entries of a register.</summary>
internal static class SeqRegisterCommand
{
    private const int CsvBufferSize = 16 * 1024;

    public static CliCommand Create()
    {
        var name = RegisterCommands.CreateNameArgument();
        var period = CommonOptions.Text("--period", "PERIOD", "Show only the numbers of this period, such as 2026.");
        var fromDate = CommonOptions.Date("--from-date", "The first document date to show.");
        var toDate = CommonOptions.Date("--to-date", "The last document date to show.");
        var number = new Option<string>("--number")
        {
            Description = "Show only this document number, such as INV-2026-00017.",
            HelpName = "NUMBER",
        };
        var key = CommonOptions.IdempotencyKey("Show only the numbers of this idempotency key.");
        var voided = new Option<bool?>("--voided")
        {
            Description = "Show only void numbers, or with false the others.",
        };
        var exceptions = new Option<bool>("--exceptions")
        {
            Description = "Show only void, skipped and restored numbers.",
        };
        var reference = CommonOptions.Text(
            "--reference",
            "TEXT",
            "Show only the numbers with this reference. This scans the register, so add --period."
        );
        var descending = new Option<bool>("--descending") { Description = "Start with the newest number." };
        var limit = CliOptions.IntegerOption("--limit", "Stop after this many entries.", 1, int.MaxValue);
        var after = CommonOptions.Text("--after", "NUMBER", "Continue after this document number.");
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
        var command = new CliCommand(
            "register",
            "Lists the numbers of a sequence with a format, except trimmed ones. Shows whether each was issued, "
                + "voided, skipped or restored, and by whom, when and why. A skipped range is one row.",
            "ordo seq register invoices --period 2026",
            "ordo seq register invoices --number INV-2026-01236",
            "ordo seq register invoices --period 2026 --csv > invoices-2026.csv"
        )
        {
            name,
            period,
            descending,
            limit,
            after,
            csv,
            bom,
            semicolons,
        };
        Option[] filters = [fromDate, toDate, number, series, key, reference, voided, exceptions];
        Array.ForEach(filters, command.Add);
        command.RejectCombination(csv, GlobalOptions.Json);
        command.RequireFor(csv, bom, semicolons);
        command.SetAction(async parsed =>
        {
            var filter = new RegisterFilter
            {
                Period = parsed.GetValue(period),
                FromDate = parsed.GetValue(fromDate),
                ToDate = parsed.GetValue(toDate),
                Number = parsed.GetValue(number),
                Series = parsed.GetValue(series),
                IdempotencyKey = parsed.GetValue(key),
                Voided = parsed.GetValue(voided),
                OnlyExceptions = parsed.GetValue(exceptions),
                Reference = parsed.GetValue(reference),
                Descending = parsed.GetValue(descending),
                Limit = (int?)parsed.GetValue(limit),
                After = parsed.GetValue(after),
            };
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var pages = sequence.ListEntryPagesAsync(filter);
            pages = Console.IsOutputRedirected ? pages.WithProgressAsync(page => page.Entries.Count) : pages;
            if (parsed.GetValue(csv))
            {
                await PrintCsvAsync(pages, new(parsed.GetValue(semicolons), parsed.GetValue(bom)));
                return;
            }

            await using var output = StandardOutput.OpenBuffered();
            if (parsed.WantsJson)
            {
                await PrintJsonAsync(pages, output);
            }
            else
            {
                await PrintTableAsync(pages, output, sequence);
            }
        });
        return command;
    }

    /// <summary>Prints the CSV of the HTTP API. Nothing is printed if the read fails before its first page.</summary>
    private static async Task PrintCsvAsync(
        IAsyncEnumerable<RegisterEntryPage> pages,
        StateMachine.RegisterCsvFormat format
    )
    {
        // The format escapes the fields. The usual writer would also escape the byte order mark of an export.
        await using var output = Console.IsOutputRedirected
            ? new StreamWriter(StandardOutput.OpenStream(), bufferSize: CsvBufferSize)
            : StandardOutput.OpenBuffered();
        RegisterEntryPage? lastPage = null;
        await foreach (var page in pages)
        {
            if (lastPage is null)
            {
                await output.WriteAsync(format.Header);
            }

            lastPage = page;
            foreach (var entry in page.Entries)
            {
                await output.WriteAsync(format.FormatLine(RegisterCsv.ToFields(entry.ToProto())));
            }
        }

        await output.FlushAsync();
        if (lastPage?.NextAfter is { } nextAfter)
        {
            PrintContinuation(nextAfter);
        }
    }

    private static async Task PrintTableAsync(
        IAsyncEnumerable<RegisterEntryPage> pages,
        TextWriter output,
        ISequence sequence
    )
    {
        var isEmpty = true;
        string? nextAfter = null;
        await foreach (var page in pages)
        {
            nextAfter = page.NextAfter;
            foreach (var entry in page.Entries)
            {
                if (isEmpty)
                {
                    await output.WriteLineAsync(AuditText.EntryHeader);
                    isEmpty = false;
                }

                await output.WriteLineAsync(AuditText.Format(entry));
            }
        }

        await output.FlushAsync();
        if (nextAfter is not null)
        {
            PrintContinuation(nextAfter);
        }
        else if (isEmpty)
        {
            var hint =
                await sequence.GetAsync() is { Register: { } register } && MayHaveTrimmedNumbers(register)
                    ? " They may have been trimmed. To check, run "
                        + ShellCommand.Mention($"ordo seq get {sequence.Name}")
                        + "."
                    : "";
            StandardError.WriteLine($"the register has no matching numbers.{hint}");
        }
    }

    private static void PrintContinuation(string nextAfter) =>
        StandardError.WriteLine($"more numbers may follow. To continue, use --after {ShellCommand.Quote(nextAfter)}");

    private static bool MayHaveTrimmedNumbers(RegisterInfo register) =>
        register is { OmittedPeriodCount: > 0 } or { TrimmedThrough: not null }
        || register.Periods.Any(period => period.Trimmed);

    /// <summary>Prints one response. Entries are written as they arrive, because there can be millions.</summary>
    private static async Task PrintJsonAsync(IAsyncEnumerable<RegisterEntryPage> pages, TextWriter output)
    {
        const string opening = "{\"entries\":[";
        var isEmpty = true;
        var otherFields = new Proto.ListEntriesResponse();
        await foreach (var page in pages)
        {
            foreach (var entry in page.Entries)
            {
                await output.WriteAsync(isEmpty ? opening : ",");
                await output.WriteAsync(JsonOutput.Format(entry.ToProto()));
                isEmpty = false;
            }

            otherFields.MergeFrom((page with { Entries = [] }).ToProto());
        }

        var ending = JsonOutput.Format(otherFields);
        await output.WriteLineAsync(isEmpty ? ending : ending[opening.Length..]);
    }
}
