using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Registers;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo next NAME</c>: requests the next IDs of a sequence and prints them, one per line.</summary>
internal static class NextIdsCliCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForSequence(
            "The sequence. It is created if it does not exist, unless 'ordo cluster settings' has turned that off."
        );
        var count = CliOptions.IntegerOption(
            "--count",
            "The number of IDs to request. A sequence that was created with --format allows at most 1000. Default: "
                + "1.",
            1,
            SequenceRules.MaxIdsPerCommand
        );
        var key = CommonOptions.IdempotencyKey(
            "An idempotency key. Repeating the command with the same key and date prints the same IDs. By default, "
                + "keys are kept for 7 days, and the key of a document number until its period is trimmed."
        );
        var date = CommonOptions.Date(
            "--date",
            "The date of the document that you are numbering, such as 2026-12-31. It applies only to sequences "
                + "that were created with --format. In a terminal, the default is today. Scripts must specify "
                + "the date."
        );
        var mustExist = CommonOptions.MustExist("sequence");
        var series = new SeriesOption(
            "The series whose counter to use, such as a branch. A format with {series} requires it."
        );
        var reference = new Option<string>("--reference")
        {
            Description = "Names the document in the register, such as the ID of an order. Up to 100 characters.",
            HelpName = "TEXT",
            CustomParser = CliOptions.CreateValidatingParser(SequenceRules.ValidateReference),
        };
        var preview = new Option<bool>("--preview")
        {
            Description = "Print the next document number without consuming or reserving it.",
        };
        var fence = new FenceOption();
        var command = new CliCommand(
            "next",
            "Requests the next IDs of a sequence. If a response is lost, the command retries automatically "
                + "and gets the same IDs.",
            "ordo next invoices",
            "ordo next invoices --count 5",
            "ordo next invoices --key order-4711",
            "ordo next invoices --key order-4711 --date 2026-12-31",
            "ordo next receipts --series BER --date 2026-12-31 --preview"
        )
        {
            name,
            count,
            key,
            date,
            series,
            reference,
            preview,
            mustExist,
            fence,
        };
        command.RejectCombination(preview, count, key, reference, fence);
        command.SetAction(async parsed =>
        {
            var idCount = (int)(parsed.GetValue(count) ?? 1);
            if (parsed.GetValue(preview))
            {
                var day = parsed.GetValue(date) ?? GetDefaultDate(preview.Name);
                using var client = await parsed.ConnectAsync();
                var sequence = GetSequence(client);
                PrintNumbers(parsed, sequence.Name, [await sequence.PreviewNumberAsync(day)], hasKey: false);
            }
            else
            {
                var day = parsed.GetValue(date);
                if (parsed.GetValue(series) is not null)
                {
                    day ??= GetDefaultDate(series.Name);
                }

                if (parsed.GetValue(reference) is not null)
                {
                    day ??= GetDefaultDate(reference.Name);
                }

                await PrintNextAsync(
                    parsed,
                    GetSequence,
                    idCount,
                    parsed.GetValue(key),
                    parsed.GetValue(reference),
                    day
                );
            }

            ISequence GetSequence(IOrdoClient client)
            {
                var sequence = client.GetSequence(parsed.GetRequiredValue(name), parsed.GetValue(mustExist));
                sequence = parsed.GetValue(series) is { } seriesName ? sequence.WithSeries(seriesName) : sequence;
                return parsed.GetValue(fence) is { } condition ? sequence.WithFence(condition) : sequence;
            }
        });
        return command;
    }

    private static DateOnly GetDefaultDate(string option) =>
        IsInteractive()
            ? DateOnly.FromDateTime(DateTime.Today)
            : throw CommandException.Usage(
                $"{option} needs the date of the document. Add --date, such as --date 2026-12-31."
            );

    private static async Task PrintNextAsync(
        ParseResult parsed,
        Func<IOrdoClient, ISequence> getSequence,
        int count,
        string? key,
        string? reference,
        DateOnly? date
    )
    {
        // Turn off the HTTP stack's metrics and tracing, which nothing in this process listens to. That saves JIT
        // compilation at startup, which matters because scripts run this command in loops.
        AppContext.SetSwitch("System.Diagnostics.Metrics.Meter.IsSupported", false);
        AppContext.SetSwitch("System.Net.Http.EnableActivityPropagation", false);
        var hasKey = key is not null;
        var client = await parsed.ConnectAsync(useSession: !hasKey);
        await using var cleanup = new CleanupBeforeExit(client);
        var sequence = getSequence(client);
        var info = await GetIfPermittedAsync(sequence);
        if (info is { Format: not null } && IsInteractive())
        {
            // The server cannot choose the date, because it does not know the user's time zone.
            date ??= DateOnly.FromDateTime(DateTime.Today);
        }

        if (date is { } day)
        {
            var numbers = await sequence.NextNumbersAsync(day, count, key, reference);
            PrintNumbers(parsed, sequence.Name, numbers, hasKey);
            if (!parsed.WantsJson)
            {
                ReportIfRedated(numbers[0], day);
            }
        }
        else
        {
            var ids = await sequence.NextRangeAsync(count, key);
            if (info is null && ids.First == 1)
            {
                // This notice reveals a misspelled name.
                StandardError.WriteLine($"created the sequence '{sequence.Name}', which did not exist");
            }

            parsed.PrintResult(string.Join('\n', ids), ids.ToProto(sequence.Name, hasKey));
        }
    }

    /// <summary>Ignores a denied read, so that the request for IDs reports the permission that it needs.</summary>
    private static async Task<SequenceInfo?> GetIfPermittedAsync(ISequence sequence)
    {
        try
        {
            return await sequence.GetAsync();
        }
        catch (OrdoRejectedException denial) when (denial.ErrorCode == OrdoErrorCode.Forbidden)
        {
            return null;
        }
    }

    private static void PrintNumbers(
        ParseResult parsed,
        string name,
        IReadOnlyList<DocumentNumber> numbers,
        bool hasKey
    ) => parsed.PrintResult(string.Join('\n', numbers), numbers.ToProto(name, hasKey));

    private static void ReportIfRedated(DocumentNumber number, DateOnly requestedDate)
    {
        if (number.Date != requestedDate)
        {
            StandardError.WriteLine(
                $"the document must be dated {JsonOutput.FormatDate(number.Date)}, because its "
                    + "number was recorded with that date"
            );
        }
    }

    private static bool IsInteractive() => !Console.IsInputRedirected && !Console.IsOutputRedirected;
}
