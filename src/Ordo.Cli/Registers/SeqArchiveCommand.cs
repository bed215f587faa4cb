using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq archive</c>: moves the closed periods of many sequences into a directory.</summary>
internal static partial class SeqArchiveCommand
{
    public static CliCommand Create()
    {
        var names = new Argument<string[]>("name")
        {
            Description = "The sequences to archive.",
            HelpName = "NAME",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var prefix = CommonOptions.Text(
            "--prefix",
            "TEXT",
            "Archive every sequence that has a format and whose name starts with this text."
        );
        var all = new Option<bool>("--all") { Description = "Archive every sequence that has a format." };
        var to = CommonOptions.Text(
            "--to",
            "DIR",
            "The directory for the files, which are named SEQUENCE/PERIOD.csv. It is created if needed."
        );
        to.Required = true;
        var closeBefore = new Option<DateOnly?>("--close-before")
        {
            Description =
                "First close the periods that have unarchived numbers and end before this date. Give a date such as "
                + "2026-01-01, or an age in days such as 30d.",
            HelpName = "DATE|AGE",
            CustomParser = ParseCloseBefore,
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show what would be done, and change nothing." };
        var command = new CliCommand(
            "archive",
            "Moves the numbers of closed periods from the register to CSV files, which frees space for new numbers. "
                + "It never overwrites a file, and it is safe to repeat, for example from cron.",
            "ordo seq archive invoices --to archive",
            "ordo seq archive --all --to archive --close-before 2026-01-01",
            "ordo seq archive --prefix shop- --to archive --close-before 30d --dry-run"
        )
        {
            names,
            prefix,
            all,
            to,
            closeBefore,
            dryRun,
        };
        command.Validators.Add(result =>
        {
            var nameTokens = result.GetResult(names)?.Tokens ?? [];
            var hasSelection = nameTokens.Count > 0 || result.GetResult(prefix) is not null;
            var nameErrors = nameTokens.Select(token => NameArgument.ValidateSequenceName(token.Value));
            if (hasSelection == result.GetValue(all))
            {
                result.AddError("select the sequences either with names or --prefix, or with --all");
            }
            else if (nameErrors.FirstOrDefault(error => error is not null) is { } nameError)
            {
                result.AddError(nameError);
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            IEnumerable<string> selected = parsed.GetValue(names) ?? [];
            if ((parsed.GetValue(all) ? "" : parsed.GetValue(prefix)) is { } namePrefix)
            {
                var matches = client
                    .ListSequencesAsync(namePrefix)
                    .Where(info => info.Format is not null)
                    .Select(info => info.Name);
                selected = selected.Concat(await matches.ToListAsync());
            }

            var sequences = selected.Distinct().Select(name => client.GetSequence(name)).ToList();
            if (sequences.Count == 0)
            {
                StandardError.WriteLine("The selection has no sequence with a format that you may read.");
            }

            var run = new ArchiveRun(
                new ArchiveDirectory(parsed.GetRequiredValue(to)),
                parsed.GetValue(closeBefore),
                parsed.GetValue(dryRun),
                parsed.WantsJson ? Console.Error : Console.Out
            );
            using var stop = new ShutdownSignals();
            try
            {
                var report = await run.RunAsync(sequences, stop.ShutdownToken);
                PrintReport(report, run.SequenceWithOpenPeriod, parsed.WantsJson);
            }
            catch (OperationCanceledException)
            {
                throw new CommandException("Archiving was interrupted. To continue, run the command again.");
            }
        });
        return command;
    }

    private static void PrintReport(ArchiveReport report, string? sequenceWithOpenPeriod, bool json)
    {
        if (json)
        {
            JsonOutput.Print(report, ArchiveJsonContext.Default.ArchiveReport);
        }
        else if (report is { Archived: [], Errors: [] })
        {
            Console.Out.WriteLine("no closed period has numbers to archive");
            if (sequenceWithOpenPeriod is { } name)
            {
                Console.Out.WriteLine(
                    $"to archive the numbers of open periods, run 'ordo seq register {name} --archive FILE'"
                );
            }
        }

        if (report.Errors.Count == 0)
        {
            return;
        }

        var failed = report.Errors.Count == 1 ? "1 sequence" : $"{report.Errors.Count} sequences";
        throw new CommandException($"Archiving failed for {failed}. Fix the errors above, and run the command again.");
    }

    /// <summary>Parses a date or an age. An age needs its unit, so that the year 2026 is not read as an age.</summary>
    private static DateOnly? ParseCloseBefore(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var today = DateOnly.FromDateTime(DateTime.Now);
        if (
            text is [.. var age, 'd']
            && ushort.TryParse(age, NumberStyles.None, CultureInfo.InvariantCulture, out var days)
        )
        {
            return today.AddDays(-days);
        }

        if (!PeriodRule.TryParseDate(text, out var date))
        {
            result.AddError($"--close-before must be a date such as 2026-01-01 or an age such as 30d, not '{text}'");
        }
        else if (date > today)
        {
            result.AddError($"--close-before {text} is in the future. Use today ({today:O}) or an earlier date");
        }

        return date;
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ArchiveReport))]
    private sealed partial class ArchiveJsonContext : JsonSerializerContext;
}
