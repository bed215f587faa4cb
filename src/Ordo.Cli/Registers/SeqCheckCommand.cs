using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq check</c>: compares a register with the numbers on the user's documents.</summary>
internal static partial class SeqCheckCommand
{
    public static CliCommand Create()
    {
        var name = RegisterCommands.CreateNameArgument();
        var issued = CommonOptions.Text(
            "--issued",
            "FILE",
            "A file with the document numbers of your documents, one per line or in the first column of a table. "
                + "Use - for standard input."
        );
        issued.Required = true;
        var archives = new Option<string[]>("--archive")
        {
            Description =
                "Also compare the numbers in this CSV file, which was written by 'ordo seq archive' or "
                + "'ordo seq register --archive'. For a directory, compare all its *.csv files. Can be repeated.",
            HelpName = "PATH",
            AllowMultipleArgumentsPerToken = false,
        };
        var period = CommonOptions.Text("--period", "PERIOD", "Compare only the numbers of one period, such as 2026.");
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
            var pages = sequence.ListEntryPagesAsync(new RegisterFilter { Period = periodFilter });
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

            var register = (await sequence.GetAsync())?.Register ?? throw ClientErrors.SequenceNotFound(sequence.Name);
            reconciliation.ClassifyUnmatchedNumbers(register, periodFilter);
            PrintReconciliation(reconciliation, parsed.WantsJson);
            return reconciliation.Differences.Count == 0 ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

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
            var table = new TextTable("number", "date", "idempotency key", "description");
            foreach (var (number, date, key, description) in result.Differences)
            {
                table.AddRow(number, date, key, description);
            }

            table.WriteToConsole();
        }

        var archived =
            result.ArchivedCount > 0
                ? $"; {result.ArchivedCount} issued numbers are archived and were not compared"
                : "";
        var older =
            result.OlderThanRegisterCount > 0
                ? $"; {result.OlderThanRegisterCount} of your documents have numbers from before the start of the "
                    + "register and were not compared"
                : "";
        var summary = result.Differences.Count switch
        {
            0 => result.EntryCount == 0 ? "nothing was compared" : "all accounted for",
            1 => "1 difference",
            var count => $"{count} differences",
        };
        StandardError.WriteLine(
            $"{RegisterCsvFile.FormatNumberCount(result.EntryCount)}, {result.VoidedCount} of them void; "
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

    private sealed record CheckJson(
        int EntryCount,
        int VoidedCount,
        int ArchivedCount,
        int OlderThanRegisterCount,
        IReadOnlyList<RegisterDiscrepancy> Differences
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(CheckJson))]
    private sealed partial class RegisterJsonContext : JsonSerializerContext;
}
