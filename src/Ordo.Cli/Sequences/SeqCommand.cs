using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;
using NumberFormat = Ordo.Client.NumberFormat;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo seq</c>: lists, creates, shows, changes and removes sequences.</summary>
internal static partial class SeqCommand
{
    public static CliCommand Create() =>
        new("seq", "Lists, creates, shows, changes and removes sequences.", "ordo seq ls", "ordo seq show invoices")
        {
            CreateListCommand(),
            CreateNewSequenceCommand(),
            CreateShowCommand(),
            CreateSetCommand(),
            CreateAdvanceCommand(),
            SeqResumeCommand.Create(),
            CreateRemoveCommand(),
            NumberRegisterCommands.CreateRegisterCommand(),
            NumberRegisterCommands.CreateVoidCommand(),
            NumberRegisterCommands.CreateCloseCommand(),
            SeqArchiveCommand.Create(),
            NumberRegisterCommands.CreateCheckCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand(
            "ls",
            "Lists the sequences that you may read.",
            "ordo seq ls",
            "ordo seq ls --json"
        );
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequences = await client.ListSequencesAsync().ToListAsync();
            if (parsed.WantsJson)
            {
                JsonOutput.Print(
                    new SequenceListJson([.. sequences.Select(ToJson)]),
                    SeqJsonContext.Default.SequenceListJson
                );
                return;
            }

            var table = new TextTable("name", "last", "step", "state");
            foreach (var sequence in sequences)
            {
                table.AddRow(
                    sequence.Name,
                    sequence.LastNumber ?? $"{sequence.LastId}",
                    $"{sequence.Step}",
                    sequence.IsSuspended ? "suspended" : "active"
                );
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateNewSequenceCommand()
    {
        var name = CreateNameArgument();
        var start = new Option<string[]>("--start")
        {
            Description =
                "The first ID. Default: 1. With --period, numbering restarts at this ID in every period. "
                + "To set the first ID of one particular period, use PERIOD=ID, such as 2026=1236. "
                + "Can be repeated.",
            HelpName = "N|PERIOD=N",
            AllowMultipleArgumentsPerToken = false,
        };
        var step = CliOptions.IntegerOption(
            "--step",
            "The distance between IDs. Default: 1.",
            1,
            SequenceRules.MaxStep
        );
        var retention = DurationOption.ForIdempotencyKeyRetention(
            "How long this sequence keeps idempotency keys. Default: 7 days."
        );
        var format = CreateFormatOption(
            "The template for the numbers, such as INV-{yyyy}-{id:00000}. A sequence with a format records every "
                + "number in its register for audits. {id} is the ID, and {id:00000} pads it with zeros. {yyyy}, "
                + "{yy}, {MM} and {dd} are the year, month and day. {end:yyyy} and {end:yy} are the year in which "
                + "the fiscal year ends, such as 2027 for 2026-27. {q} is the quarter, and {ww} is the ISO week. "
                + "{series} is a name with its own counter, which the caller chooses. {luhn} and {mod97} are check "
                + "digits for the text before them."
        );
        var period = new Option<string>("--period")
        {
            Description =
                "With --format: how often numbering restarts. Use year, quarter, month, week (ISO 8601) or day. By "
                + "default, it never restarts.",
            HelpName = "PERIOD",
        };
        var yearBegins = new Option<string>("--year-begins")
        {
            Description =
                "The month and day on which the sequence's year begins, such as 04-01 for a fiscal year "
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
            StateMachine.NumberFormat.MaxNumberLength
        );
        var command = new CliCommand(
            "create",
            "Creates a sequence. It also succeeds if the sequence exists with the same settings.",
            "ordo seq create tickets --start 1000 --step 10",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year",
            "ordo seq create invoices --format 'INV-{yyyy}-{id:00000}' --period year --start 2026=1236"
        )
        {
            name,
            start,
            step,
            retention,
            format,
            period,
            yearBegins,
            chronological,
            maxLength,
        };
        command.SetAction(async parsed =>
        {
            var (firstId, periodStartIds) = ParseStartIds(parsed.GetValue(start) ?? []);
            var keyRetention = DurationOption.ToTimeSpan(parsed.GetValue(retention));
            var stepSize = parsed.GetValue(step) ?? 1;
            NumberFormat? numberFormat = null;
            if (parsed.GetValue(format) is { } formatText)
            {
                if (stepSize != 1)
                {
                    throw new CommandException(
                        "A sequence with a format always counts in steps of 1. Omit --step.",
                        CommandException.UsageExitCode
                    );
                }

                numberFormat = new NumberFormat(formatText, ParsePeriod(parsed.GetValue(period)))
                {
                    YearStart = parsed.GetValue(yearBegins) ?? "01-01",
                    IsChronological = parsed.GetValue(chronological),
                    Start = firstId,
                    MaxLength = (int?)parsed.GetValue(maxLength),
                    PeriodStartIds = periodStartIds,
                    KeyRetention = keyRetention,
                };
            }
            else if (
                (parsed.GetValue(period) ?? parsed.GetValue(yearBegins)) is not null
                || parsed.GetValue(chronological)
                || periodStartIds.Count > 0
                || parsed.GetValue(maxLength) is not null
            )
            {
                throw new CommandException(
                    "The options for document numbers (--period, --year-begins, --chronological, --max-length and "
                        + "--start PERIOD=ID) need a format, such as --format 'INV-{yyyy}-{id:00000}'.",
                    CommandException.UsageExitCode
                );
            }

            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var created = numberFormat is null
                ? await sequence.CreateAsync(firstId, stepSize, keyRetention)
                : await sequence.CreateAsync(numberFormat);
            Console.Out.WriteLine(parsed.WantsJson ? FormatJson(created) : DescribeCreation(created));
            WarnIfSuspended(created);
        });
        return command;
    }

    private static CliCommand CreateShowCommand()
    {
        var name = CreateNameArgument();
        var local = new Option<bool>("--local")
        {
            Description = "Read the sequence from one member's copy, which may be stale. This needs no quorum.",
        };
        var command = new CliCommand(
            "show",
            "Shows a sequence's last issued ID and its definition, such as its step and format.",
            "ordo seq show invoices --local --server 127.0.0.1:7420"
        )
        {
            name,
            local,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var level = parsed.GetValue(local) ? ReadLevel.Local : ReadLevel.Linearizable;
            var info = await sequence.GetAsync(level) ?? throw ClientErrors.NotFound("sequence", sequence.Name);
            Console.Out.WriteLine(
                parsed.WantsJson ? FormatJson(info) : string.Join(Environment.NewLine, Describe(info))
            );
        });
        return command;
    }

    private static CliCommand CreateSetCommand()
    {
        var name = CreateNameArgument();
        var retention = DurationOption.ForIdempotencyKeyRetention(
            "How long new idempotency keys are kept. Existing keys keep their retention. The key of a document "
                + "number also lasts until that number is archived."
        );
        var format = CreateFormatOption("The new number format. Periods that have numbers keep their format.");
        var fromPeriod = new Option<string>("--from-period")
        {
            Description =
                "With --format: the first period of the format, such as 2027. Default: the period after the last "
                + "number that is not void.",
            HelpName = "PERIOD",
            CustomParser = NumberRegisterCommands.CreateNonEmptyParser("--from-period"),
        };
        var command = new CliCommand(
            "set",
            "Changes how long a sequence keeps idempotency keys, or how its numbers are formatted.",
            "ordo seq set invoices --key-retention 30d",
            "ordo seq set invoices --format 'RE-{yyyy}-{id:00000}'"
        )
        {
            name,
            retention,
            format,
            fromPeriod,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(retention) is null == result.GetResult(format) is null)
            {
                result.AddError("specify either --key-retention or --format");
            }
            else if (result.GetResult(fromPeriod) is not null && result.GetResult(format) is null)
            {
                result.AddError("--from-period requires --format");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            SequenceInfo changed;
            string summary;
            if (parsed.GetValue(retention) is { } retentionMs)
            {
                changed = await sequence.SetKeyRetentionAsync(TimeSpan.FromMilliseconds(retentionMs));
                summary = $"keeps new keys for {DurationOption.Format(retentionMs)}";
            }
            else
            {
                var pattern = parsed.GetRequiredValue(format);
                changed = await sequence.SetFormatAsync(pattern, parsed.GetValue(fromPeriod));
                summary = $"prints {DescribeFormatChange(pattern, changed)}";
            }

            Console.Out.WriteLine(parsed.WantsJson ? FormatJson(changed) : $"{sequence.Name} {summary}");
        });
        return command;
    }

    private static CliCommand CreateAdvanceCommand()
    {
        var name = CreateNameArgument();
        var after = new Option<string>("--after")
        {
            Description = "The last number in use. A formatted number affects only its own period and series.",
            HelpName = "NUMBER",
            Required = true,
            CustomParser = NumberRegisterCommands.CreateNonEmptyParser("--after"),
        };
        var command = new CliCommand(
            "advance",
            "Makes a sequence continue after a number. It never lowers a counter, so it cannot be undone.",
            "ordo seq advance tickets --after 1235",
            "ordo seq advance invoices --after INV-2026-01235"
        )
        {
            name,
            after,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var before = await sequence.GetAsync();
            var result = await sequence.AdvanceAsync(parsed.GetRequiredValue(after));
            parsed.PrintResult(
                result.IsChanged
                    ? $"{sequence.Name} continues with {result.Next} instead of {result.PreviousNext}"
                    : $"nothing changed: {sequence.Name} already continues with {result.Next}",
                new()
                {
                    ["name"] = sequence.Name,
                    ["previousNext"] = result.PreviousNext,
                    ["next"] = result.Next,
                    ["changed"] = result.IsChanged,
                }
            );
            WarnIfSuspended(before);
        });
        return command;
    }

    private static CliCommand CreateRemoveCommand() =>
        RemoveSequenceOrTopicCommand.Create(
            "sequence",
            "its keys",
            CreateNameArgument(),
            "Removes a sequence and its idempotency keys. To use the name again, run 'ordo seq create'.",
            "ordo seq rm invoices",
            (client, name) => client.GetSequence(name).RemoveAsync()
        );

    private static void WarnIfSuspended(SequenceInfo? sequence)
    {
        if (sequence is { IsSuspended: true })
        {
            StandardError.WriteLine(
                $"'{sequence.Name}' is suspended after a restore. Resume it with 'ordo seq resume --used FILE'."
            );
        }
    }

    private static string DescribeCreation(SequenceInfo sequence) =>
        sequence switch
        {
            { AlreadyExisted: true } => $"exists {sequence.Name}",
            { RemovedSequenceNextId: null } => $"created {sequence.Name}",
            { Register: null } => $"created {sequence.Name}; an earlier sequence with this name was removed, and the "
                + $"removed sequence's next ID would have been {sequence.RemovedSequenceNextId}",
            _ => $"created {sequence.Name}; an earlier sequence with this name was removed. The new sequence may "
                + "repeat the old numbers. To continue after them, run 'ordo seq advance'.",
        };

    private static IEnumerable<string> Describe(SequenceInfo sequence)
    {
        yield return $"name: {sequence.Name}";
        if (sequence.IsSuspended)
        {
            yield return "state: suspended after a restore, until you run 'ordo seq resume'";
        }

        yield return $"last: {sequence.LastId}";
        yield return $"step: {sequence.Step}";
        yield return $"keys kept for: {DurationOption.Format((long)sequence.KeyRetention.TotalMilliseconds)}";
        if (sequence.Register is not { } register)
        {
            yield break;
        }

        yield return $"format: {register.Formats[^1].Format}";
        yield return $"starts again each: {NumberRegisterCommands.FormatPeriod(register.Period) ?? "-"}";
        if (register.YearStart != "01-01")
        {
            yield return $"a year begins on: {register.YearStart}";
        }

        if (register.IsChronological)
        {
            yield return "chronological: yes";
        }

        if (register.MaxLength is { } maxLength)
        {
            yield return $"maximum length: {maxLength}";
        }

        if (register.Formats.Count > 1)
        {
            yield return $"formats: {string.Join(", then ", register.Formats.Select(DescribeFormat))}";
        }

        if (register.OmittedPeriodCount > 0)
        {
            yield return $"earlier periods that are not shown: {register.OmittedPeriodCount}";
        }

        foreach (var period in register.Periods)
        {
            var last = period.LastNumber is null ? $"begins with {period.Start}" : $"last {period.LastNumber}";
            var archivedCount = period.FirstRetainedId - period.Start;

            // The cluster does not know how many of the archived numbers are void.
            var counts = archivedCount switch
            {
                <= 0 => $"{period.VoidedCount} void",
                _ when period.FirstRetainedId > period.LastId => $"{archivedCount} archived",
                _ => $"{archivedCount} archived, {period.VoidedCount} void among the unarchived",
            };
            var closed = period.ClosedAt is { } closedAt ? $", closed on {closedAt.UtcDateTime:yyyy-MM-dd}" : "";
            var series = period.Series is null ? "" : $", series {period.Series}";
            yield return $"{period.Name}{series}: {last}, {counts}{closed}";
        }
    }

    private static string DescribeFormatChange(string pattern, SequenceInfo changed)
    {
        var start = new RegisterFormatInfo(changed.FormatFromPeriod, pattern);
        var kept = changed.Register?.Formats.SkipWhile(format => format != start).ElementAtOrDefault(1);
        return kept is null
            ? DescribeFormat(start)
            : $"{DescribeFormat(start)}, except in periods that already have numbers, such as {kept.FromPeriod}";
    }

    private static string DescribeFormat(RegisterFormatInfo format) =>
        format.FromPeriod is null ? format.Format : $"{format.Format} from {format.FromPeriod} on";

    private static NumberPeriod ParsePeriod(string? text) =>
        text switch
        {
            null => NumberPeriod.Never,
            "year" => NumberPeriod.Year,
            "quarter" => NumberPeriod.Quarter,
            "month" => NumberPeriod.Month,
            "week" => NumberPeriod.Week,
            "day" => NumberPeriod.Day,
            _ => throw new CommandException(
                "A period must be year, quarter, month, week or day.",
                CommandException.UsageExitCode
            ),
        };

    /// <summary>
    /// Parses the values of <c>--start</c>. A plain value, such as 1000, is the first ID. The value 2026=1236 sets the
    /// first ID only for the period 2026.
    /// </summary>
    private static (long First, Dictionary<string, long> ByPeriod) ParseStartIds(string[] starts)
    {
        long? first = null;
        var byPeriod = new Dictionary<string, long>();
        foreach (var start in starts)
        {
            var parts = start.Split('=');
            var isValid =
                long.TryParse(parts[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && (parts.Length == 2 ? byPeriod.TryAdd(parts[0], id) : parts.Length == 1 && first is null);
            first = parts.Length == 1 ? id : first;
            if (!isValid)
            {
                throw new CommandException(
                    $"--start must be an ID from 0 to {long.MaxValue}, or PERIOD=ID such as 2026=1236. You "
                        + $"can give one plain ID, and one ID for each period. The value '{start}' is invalid or "
                        + "repeats an earlier --start.",
                    CommandException.UsageExitCode
                );
            }
        }

        return (first ?? 1, byPeriod);
    }

    private static Option<string> CreateFormatOption(string description) =>
        new("--format") { Description = description, HelpName = "FORMAT" };

    private static Argument<string> CreateNameArgument() => NameArgument.ForSequence("The sequence.");

    private static string FormatJson(SequenceInfo sequence) =>
        sequence.Register is { } register
            ? JsonOutput.Format(ToJson(sequence, register), SeqJsonContext.Default.RegisterJson)
            : JsonOutput.Format(ToJson(sequence), SeqJsonContext.Default.SequenceJson);

    private static SequenceJson ToJson(SequenceInfo sequence) =>
        new(
            sequence.Name,
            sequence.LastId,
            sequence.Step,
            (long)sequence.KeyRetention.TotalMilliseconds,
            sequence.Start,
            sequence.IsSuspended,
            sequence.Format,
            sequence.LastNumber,
            sequence.RemovedSequenceNextId
        );

    private static RegisterJson ToJson(SequenceInfo sequence, RegisterInfo register) =>
        new(
            sequence.Name,
            sequence.LastId,
            sequence.Step,
            (long)sequence.KeyRetention.TotalMilliseconds,
            sequence.Start,
            sequence.IsSuspended,
            register.Formats[^1].Format,
            sequence.LastNumber,
            NumberRegisterCommands.FormatPeriod(register.Period),
            register.YearStart,
            register.IsChronological,
            [.. register.Formats.Select(format => new RegisterFormatJson(format.FromPeriod, format.Format))],
            [.. register.Periods.Select(ToJson)],
            [.. register.UnarchivedPeriods.Select(period => new UnarchivedPeriodJson(period.Name, period.IsClosed))],
            sequence.RemovedSequenceNextId,
            register.MaxLength,
            register.OmittedPeriodCount > 0 ? register.OmittedPeriodCount : null,
            sequence.FormatFromPeriod
        );

    private static PeriodJson ToJson(RegisterPeriodInfo period) =>
        new(
            period.Name,
            period.Start,
            period.LastId,
            period.LastNumber,
            period.FirstRetainedId,
            period.VoidedCount,
            JsonOutput.FormatTime(period.ClosedAt),
            period.Series
        );

    private sealed record SequenceListJson(IReadOnlyList<SequenceJson> Sequences);

    private sealed record SequenceJson(
        string Name,
        long Last,
        long Step,
        long KeyRetentionMs,
        long Start,
        bool Suspended,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Format,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? LastText,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? RemovedNext
    );

    private sealed record RegisterJson(
        string Name,
        long Last,
        long Step,
        long KeyRetentionMs,
        long Start,
        bool Suspended,
        string Format,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? LastText,
        string? Period,
        string YearBegins,
        bool Chronological,
        IReadOnlyList<RegisterFormatJson> Formats,
        IReadOnlyList<PeriodJson> Periods,
        IReadOnlyList<UnarchivedPeriodJson> UnarchivedPeriods,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? RemovedNext,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? MaxLength,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? OmittedPeriods,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? FormatFromPeriod
    );

    private sealed record RegisterFormatJson(string? From, string Format);

    private sealed record UnarchivedPeriodJson(string Period, bool IsClosed);

    private sealed record PeriodJson(
        string Period,
        long Start,
        long Last,
        string? LastText,
        long KeptFrom,
        long Voids,
        string? Closed,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Series
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(SequenceListJson))]
    [JsonSerializable(typeof(RegisterJson))]
    private sealed partial class SeqJsonContext : JsonSerializerContext;
}
