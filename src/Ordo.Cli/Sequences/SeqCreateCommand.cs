using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo seq create</c>: creates a sequence of IDs or of document numbers.</summary>
internal static class SeqCreateCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForSequence("The sequence.");
        var start = CliOptions.IntegerOption(
            "--start",
            "The first ID. With --period, numbering restarts at this ID in every period. Default: 1.",
            0,
            long.MaxValue
        );
        var periodStartIds = new Option<string[]>("--period-start-ids")
        {
            Description = "The first ID of one particular period, such as 2026=1236. Can be repeated.",
            HelpName = "PERIOD=ID",
        };
        var step = CliOptions.IntegerOption(
            "--step",
            "The distance between IDs. Default: 1.",
            1,
            SequenceRules.MaxStep
        );
        var retention = CommonOptions.KeyRetention(
            "How long this sequence keeps idempotency keys. The key of a document number lasts until its period is "
                + "trimmed, which is possible only after this time. Default: 7d."
        );
        var format = CommonOptions.Text(
            "--format",
            "FORMAT",
            "The template for the numbers, such as INV-{yyyy}-{id:00000}. A sequence with a format records every "
                + "number in its register for audits. {id} is the ID, and {id:00000} pads it with zeros. {yyyy}, "
                + "{yy}, {MM} and {dd} are the year, month and day. {end:yyyy} and {end:yy} are the year in which "
                + "the fiscal year ends, such as 2027 for 2026-27. {q} is the quarter, and {ww} is the ISO week. "
                + "{series} is a name with its own counter, which the caller chooses. {luhn} and {mod97} are check "
                + "digits for the text before them."
        );
        var period = CommonOptions.Choice(
            "--period",
            "With --format: how often numbering restarts. Weeks follow ISO 8601. Default: never.",
            Enum.GetValues<NumberPeriod>().Except([NumberPeriod.Unspecified]).ToArray()
        );
        var yearStart = new Option<string>("--year-start")
        {
            Description =
                "The month and day on which the sequence's year starts, such as 04-01 for a fiscal year "
                + "that starts in April. Default: 01-01.",
            HelpName = "MM-DD",
        };
        var chronological = new Option<bool>("--chronological")
        {
            Description =
                "Keep document dates in order. For example, if the last number is dated May 5, a request for May 3 "
                + "gets a number dated May 5.",
        };
        var maxLength = CliOptions.IntegerOption(
            "--max-length",
            "With --format: the maximum length of a number. A request for a longer number is rejected.",
            1,
            NumberFormat.MaxNumberLength
        );
        var command = new CliCommand(
            "create",
            "Creates a sequence. It also succeeds if the sequence exists with the same settings.",
            "ordo seq create tickets --start 1000 --step 10",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year --period-start-ids 2026=1236"
        )
        {
            name,
            start,
            step,
            retention,
            format,
            period,
            periodStartIds,
            yearStart,
            chronological,
            maxLength,
        };

        command.RequireFor(format, period, periodStartIds, yearStart, chronological, maxLength);
        command.SetAction(async parsed =>
        {
            var options = new SequenceOptions
            {
                Start = parsed.GetValue(start) ?? 1,
                Step = parsed.GetValue(step) ?? 1,
                KeyRetention = parsed.GetValue(retention),
                Format = parsed.GetValue(format),
                Period = parsed.GetValue(period) ?? NumberPeriod.Never,
                PeriodStartIds = ParsePeriodStartIds(parsed.GetValue(periodStartIds) ?? []),
                YearStart = ParseYearStart(parsed.GetValue(yearStart)),
                Chronological = parsed.GetValue(chronological),
                MaxLength = (int?)parsed.GetValue(maxLength),
            };
            if (options is { Format: not null, Step: not 1 })
            {
                throw CommandException.Usage("A sequence with a format always counts in steps of 1. Omit --step.");
            }

            using var client = await parsed.ConnectAsync();
            var created = await client.GetSequence(parsed.GetRequiredValue(name)).CreateAsync(options);
            parsed.PrintResult(SequencePrinter.DescribeCreation(created), created.ToProto());
            SequencePrinter.WarnIfSuspended(created);
            if (parsed.GetValue(period) is null && options.Format?.Contains("yy}", StringComparison.Ordinal) is true)
            {
                StandardError.WriteLine(
                    "the format has a year, but numbering never restarts. To restart it, create the sequence with "
                        + "--period year instead. To hide this notice, pass --period never."
                );
            }
        });
        return command;
    }

    private static MonthDay ParseYearStart(string? text)
    {
        try
        {
            return text is null ? default : MonthDay.Parse(text);
        }
        catch (FormatException)
        {
            throw CommandException.Usage($"--year-start must be a month and day such as 04-01, not '{text}'.");
        }
    }

    private static Dictionary<string, long> ParsePeriodStartIds(string[] pairs)
    {
        var ids = new Dictionary<string, long>();
        foreach (var pair in pairs)
        {
            if (
                pair.Split('=') is not [var period, var number]
                || !long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                || !ids.TryAdd(period, id)
            )
            {
                throw CommandException.Usage(
                    $"Invalid --period-start-ids '{pair}'. Use PERIOD=ID, such as 2026=1236, and each period only once."
                );
            }
        }

        return ids;
    }
}
