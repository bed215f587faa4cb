using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq check</c>: compares a register with the numbers in use.</summary>
/// <remarks>The comparison runs here and not on a member, so that the size of the file has no limit.</remarks>
internal static class SeqCheckCommand
{
    public static CliCommand Create()
    {
        var name = RegisterCommands.CreateNameArgument();
        var used = CommonOptions.Text(
            "--used",
            "FILE",
            "The numbers in use, as a list or a CSV export. Use - for standard input."
        );
        used.Required = true;
        var column = NumberFileInput.CreateColumnOption();
        var distinct = new Option<bool>("--distinct")
        {
            Description = "Count each number once, for a file with one row for each line item. This hides duplicates.",
        };
        var period = CommonOptions.Text("--period", "PERIOD", "Compare only the numbers of one period, such as 2026.");
        var series = new SeriesOption("Compare only the numbers of one series.");
        var command = new CliCommand(
            "check",
            "Compares the numbers that a sequence issued with the numbers in use. Lists the differences, "
                + "and exits with code 1 if there are any.",
            "ordo seq check invoices --used used.csv",
            "psql -Atc 'select number from invoices' | ordo seq check invoices --used -"
        )
        {
            name,
            used,
            column,
            distinct,
            period,
            series,
        };
        command.SetAction(async parsed =>
        {
            var request = new Proto.CheckNumbersRequest
            {
                Name = parsed.GetRequiredValue(name),
                Column = parsed.GetValue(column) ?? "",
                Distinct = parsed.GetValue(distinct),
                Period = parsed.GetValue(period) ?? "",
                Series = parsed.GetValue(series) ?? "",
            };
            using var client = await parsed.ConnectAsync();
            var result = await CheckAsync(client, request, parsed.GetRequiredValue(used));
            foreach (var note in result.Notes)
            {
                StandardError.WriteLine(note);
            }

            if (parsed.WantsJson)
            {
                JsonOutput.Print(result);
            }
            else
            {
                PrintText(result);
            }

            return result.DifferenceCount == 0 ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

    private static async Task<Proto.CheckNumbersResponse> CheckAsync(
        OrdoClient client,
        Proto.CheckNumbersRequest request,
        string path
    )
    {
        // Report a missing register or an invalid period before reading a long file.
        var entries = RegisterReconciliation.CreateEntriesRequest(request);
        await ListAsync(new Proto.ListEntriesRequest(entries) { Limit = 1 }).FirstOrDefaultAsync();
        var sequence = await client.ReadInvoker.InvokeReadAsync(
            static (member, get, call) => member.Sequences.GetSequenceAsync(get, call),
            new Proto.GetSequenceRequest { Name = request.Name },
            CancellationToken.None
        );
        var reconciliation = new RegisterReconciliation(
            sequence.Register ?? throw ClientErrors.SequenceNotFound(request.Name),
            request
        );
        _ = NumberFileInput.Read(path, reconciliation.AddFile).LongCount();
        await foreach (var page in ListAsync(entries).WithProgressAsync(page => page.Entries.Count))
        {
            foreach (var entry in page.Entries)
            {
                reconciliation.Compare(entry);
            }
        }

        return NumberFileInput.Try(path, reconciliation.Finish);

        IAsyncEnumerable<Proto.ListEntriesResponse> ListAsync(Proto.ListEntriesRequest list) =>
            client.StreamInvoker.ReadAsync(member => member.Registers.ListEntries(list), CancellationToken.None);
    }

    private static void PrintText(Proto.CheckNumbersResponse result)
    {
        if (result.Differences.Count > 0)
        {
            var table = new TextTable("number", "date", "idempotency key", "description");
            foreach (var item in result.Differences)
            {
                table.AddRow(item.Number, item.Date, item.IdempotencyKey, item.Description);
            }

            table.WriteToConsole();
        }

        var trimmed = result.TrimmedCount switch
        {
            0 => "",
            1 => "; 1 number in use was trimmed and was not compared",
            var count => $"; {count} numbers in use were trimmed and were not compared",
        };
        var older =
            result.OlderThanRegisterCount > 0
                ? $"; {result.OlderThanRegisterCount} numbers in use are from before the start of the "
                    + "register and were not compared"
                : "";
        var summary = result.DifferenceCount switch
        {
            0 => result.EntryCount == 0 ? "nothing was compared" : "all accounted for",
            1 => "1 difference",
            > DifferenceList.MaxListedCount =>
                $"{result.DifferenceCount} differences, of which the first {result.Differences.Count} are listed",
            var count => $"{count} differences",
        };
        var numbers = result.EntryCount == 1 ? "1 number" : $"{result.EntryCount} numbers";
        StandardError.WriteLine($"{numbers}, {result.VoidedCount} of them void; {summary}{trimmed}{older}");
        if (result.DifferenceCount > 0)
        {
            StandardError.WriteLine(
                $"In use more than once: {result.DuplicateCount}. Not in the register: {result.ForeignCount}. "
                    + $"In use, but void: {result.VoidInUseCount}. Not in use: {result.UnusedCount}."
            );
        }
    }
}
