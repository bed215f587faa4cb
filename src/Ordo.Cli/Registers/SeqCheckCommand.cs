using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq check</c>: compares a register with the numbers in use.</summary>
internal static partial class SeqCheckCommand
{
    public static CliCommand Create()
    {
        var name = RegisterCommands.CreateNameArgument();
        var used = CommonOptions.Text(
            "--used",
            "FILE",
            "The numbers in use: one per line, rows of sequence,number, or CSV whose header names the column number. "
                + "Use - for standard input."
        );
        used.Required = true;
        var period = CommonOptions.Text("--period", "PERIOD", "Compare only the numbers of one period, such as 2026.");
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
            period,
        };
        command.SetAction(async parsed =>
        {
            var periodFilter = parsed.GetValue(period);
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));

            // Report a missing register or an invalid period before reading a long file.
            var filter = new RegisterFilter { Period = periodFilter };
            await sequence.ListEntryPagesAsync(filter with { Limit = 1 }).FirstOrDefaultAsync();
            var register = (await sequence.GetAsync())?.Register ?? throw ClientErrors.SequenceNotFound(sequence.Name);
            var reconciliation = new RegisterReconciliation(register, periodFilter);
            foreach (var row in NumberFileInput.Read(parsed.GetRequiredValue(used), sequence.Name))
            {
                reconciliation.AddDocument(row.Error is null ? row.Number : throw new CommandException(row.Error));
            }

            var pages = sequence.ListEntryPagesAsync(filter).WithProgressAsync();
            await foreach (var entry in pages.SelectMany(page => page.Entries))
            {
                reconciliation.Compare(entry);
            }

            reconciliation.ClassifyUnmatchedNumbers();
            PrintReconciliation(reconciliation, parsed.WantsJson);
            return reconciliation.DifferenceCount == 0 ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

    private static void PrintReconciliation(RegisterReconciliation reconciliation, bool json)
    {
        var result = new CheckJson(
            reconciliation.EntryCount,
            reconciliation.VoidedCount,
            reconciliation.TrimmedCount,
            reconciliation.OlderThanRegisterCount,
            reconciliation.DifferenceCount,
            reconciliation.Differences
        );
        if (json)
        {
            JsonOutput.Print(result, RegisterJsonContext.Default.CheckJson);
            return;
        }

        if (result.Differences.Count > 0)
        {
            var table = new TextTable("number", "date", "idempotency key", "description");
            foreach (var (number, date, key, description) in result.Differences)
            {
                table.AddRow(number, date, key, description);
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
            > RegisterReconciliation.MaxListedDifferences =>
                $"{result.DifferenceCount} differences, of which the first {result.Differences.Count} are listed",
            var count => $"{count} differences",
        };
        var numbers = result.EntryCount == 1 ? "1 number" : $"{result.EntryCount} numbers";
        StandardError.WriteLine($"{numbers}, {result.VoidedCount} of them void; {summary}{trimmed}{older}");
    }

    private sealed record CheckJson(
        long EntryCount,
        long VoidedCount,
        long TrimmedCount,
        long OlderThanRegisterCount,
        long DifferenceCount,
        IReadOnlyList<RegisterDiscrepancy> Differences
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(CheckJson))]
    private sealed partial class RegisterJsonContext : JsonSerializerContext;
}
