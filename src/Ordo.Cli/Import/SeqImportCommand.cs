using System.Collections.Concurrent;
using System.CommandLine;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.CommandLine;

namespace Ordo.Cli.Import;

/// <summary><c>ordo seq import</c>: creates sequences that continue the counters of another system.</summary>
internal static class SeqImportCommand
{
    private const int MaxConcurrentRows = 128;

    public static CliCommand Create()
    {
        var file = new Argument<string>("file")
        {
            Description =
                "A CSV file with rows such as 'tickets,41', or - to import each row of standard input as it arrives. "
                + "Steps need the header 'name,last,step'.",
            HelpName = "FILE",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Report every problem, and change nothing." };
        var command = new CliCommand(
            "import",
            "Creates sequences that continue after the last IDs of old counters. It never lowers a counter, and can "
                + "be repeated.",
            "ordo seq import counters.csv --dry-run",
            "ordo seq import counters.csv"
        )
        {
            file,
            dryRun,
        };
        command.SetAction(parsed => RunAsync(parsed, parsed.GetRequiredValue(file), parsed.GetValue(dryRun)));
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, string path, bool isDryRun)
    {
        var counts = new ConcurrentDictionary<ImportOutcome, int>();
        var reader = new CounterFileReader(ReportBadRow);
        await using var input = NumberFileInput.Open(path);
        var counters = reader.Read(input);

        // The program behind a pipe may be locking counters, so a bad row must not hold up the others. A file can wait.
        if (input.CanSeek)
        {
            counters = NumberFileInput.Try(path, counters.ToList);
            if (!counts.IsEmpty && !isDryRun)
            {
                throw new CommandException(
                    $"Nothing was imported. Correct the rows of '{path}' that are listed above."
                );
            }
        }

        using var client = await parsed.ConnectAsync();
        var importer = new CounterImporter(client, isDryRun, PrintError);
        var queue = Channel.CreateBounded<OldCounter>(MaxConcurrentRows);
        var reading = Task.Run(() => EnqueueAsync(path, counters, queue.Writer));
        await Parallel.ForEachAsync(
            queue.Reader.ReadAllAsync(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRows },
            async (counter, _) => Count(await importer.ImportAsync(counter))
        );
        await reading;
        reader.Notes.ForEach(StandardError.WriteLine);
        PrintSummary(parsed, counts, isDryRun);

        void Count(ImportOutcome outcome) => counts.AddOrUpdate(outcome, 1, static (_, count) => count + 1);

        void PrintError(string message) => JsonOutput.PrintFailure(new CommandException(message), parsed.WantsJson);

        void ReportBadRow(string message)
        {
            PrintError(message);
            Count(ImportOutcome.Failed);
        }
    }

    /// <summary>Completes the queue even if the input is unreadable, so that the rows before are imported.</summary>
    private static async Task EnqueueAsync(
        string path,
        IEnumerable<OldCounter> counters,
        ChannelWriter<OldCounter> queue
    )
    {
        try
        {
            using var rows = counters.GetEnumerator();
            while (NumberFileInput.Try(path, rows.MoveNext))
            {
                await queue.WriteAsync(rows.Current);
            }
        }
        finally
        {
            queue.Complete();
        }
    }

    private static void PrintSummary(ParseResult parsed, ConcurrentDictionary<ImportOutcome, int> counts, bool isDryRun)
    {
        if (counts.IsEmpty)
        {
            throw new CommandException("The input has no counters. Check the query or script that wrote it.");
        }

        var created = counts.GetValueOrDefault(ImportOutcome.Created);
        var raised = counts.GetValueOrDefault(ImportOutcome.Raised);
        var unchanged = counts.GetValueOrDefault(ImportOutcome.Unchanged);
        var failed = counts.GetValueOrDefault(ImportOutcome.Failed);
        var summary = $"{created:N0} created, {raised:N0} raised, {unchanged:N0} unchanged, {failed:N0} failed";
        parsed.PrintResult(
            isDryRun ? $"dry run: {summary}" : summary,
            new JsonObject
            {
                ["created"] = created,
                ["raised"] = raised,
                ["unchanged"] = unchanged,
                ["failed"] = failed,
                ["dryRun"] = isDryRun,
            }
        );
        if (failed > 0)
        {
            throw new CommandException("Resolve the problems that are listed above, and then repeat the import.");
        }
    }
}
