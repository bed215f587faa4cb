using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Clients;
using Ordo.Cli.Watch;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;
using IssuedIds = Ordo.Cli.Clients.IssuedIds;

namespace Ordo.Cli.Commands;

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
        var key = new Option<string>("--key")
        {
            Description =
                "An idempotency key. Repeating the command with the same key prints the same IDs. By default, keys "
                + "are kept for 7 days, and the key of a document number also until that number is archived.",
            HelpName = "KEY",
            CustomParser = CliOptions.CreateValidatingParser(IdempotencyKeyRules.Validate),
        };
        var date = new Option<string>("--date")
        {
            Description =
                "The date of the document that you are numbering, such as 2026-12-31. It applies only to sequences "
                + "that were created with --format. In a terminal, the default is today. Scripts must specify "
                + "the date.",
            HelpName = "DATE",
            CustomParser = CliOptions.CreateValidatingParser(static text =>
                PeriodRule.TryParseDate(text, out var day)
                    ? PeriodRule.ValidateDate(day)
                    : $"--date must be a day that exists, such as 2026-12-31, not '{text}'"
            ),
        };
        var watch = new Option<bool>("--watch")
        {
            Description = "Keep requesting IDs until Ctrl-C, and show statistics on standard error.",
        };
        var interval = CliOptions.SecondsOption(
            "--interval",
            "With --watch: the delay between a response and the next request. Default: 0.2.",
            0,
            3600
        );
        var series = new SeriesOption(
            "The series whose counter to use, such as a branch. A format with {series} requires it."
        );
        var preview = new Option<bool>("--preview")
        {
            Description = "Print the next formatted number without consuming or reserving it.",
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
            "ordo next receipts --series BER --date 2026-12-31 --preview",
            "ordo next invoices --watch --interval 0.1"
        )
        {
            name,
            count,
            key,
            date,
            series,
            preview,
            watch,
            interval,
            fence,
        };
        command.Validators.Add(result =>
        {
            Option[] issueOptions = [count, key, watch, fence];
            if (result.GetValue(preview) && issueOptions.Any(option => result.GetResult(option) is { Implicit: false }))
            {
                result.AddError("--preview cannot be combined with --count, --key, --watch or --fence");
            }
            else if (result.GetValue(watch) && result.GetResult(series) is not null)
            {
                result.AddError("--series cannot be combined with --watch");
            }
            else if (result.GetValue(watch) && result.GetResult(date) is not null)
            {
                result.AddError("--date cannot be combined with --watch");
            }
            else if (result.GetValue(watch) && result.GetResult(key) is not null)
            {
                result.AddError("--key cannot be combined with --watch");
            }
            else if (!result.GetValue(watch) && result.GetResult(interval) is not null)
            {
                result.AddError("--interval requires --watch");
            }
        });
        command.SetAction(parsed =>
        {
            var sequence = parsed.GetRequiredValue(name);
            var idCount = (int)(parsed.GetValue(count) ?? 1);
            if (parsed.GetValue(watch))
            {
                var delay = parsed.GetValue(interval) ?? TimeSpan.FromSeconds(0.2);
                var options = new IdRequestLoopOptions(sequence, idCount, delay, parsed.WantsJson);
                return WatchAsync(parsed.GetConnection(), options, parsed.GetValue(fence));
            }

            DateOnly? day = parsed.GetValue(date) is { } text
                ? DateOnly.ParseExact(text, "O", CultureInfo.InvariantCulture)
                : null;
            var seriesName = parsed.GetValue(series);
            if (parsed.GetValue(preview))
            {
                return PrintPreviewAsync(parsed, sequence, day ?? GetDefaultDate("--preview"), seriesName);
            }

            if (seriesName is not null)
            {
                day ??= GetDefaultDate("--series");
            }

            return PrintNextAsync(
                parsed.GetConnection(),
                sequence,
                idCount,
                parsed.GetValue(key),
                day,
                seriesName,
                parsed.GetValue(fence),
                parsed.WantsJson
            );
        });
        return command;
    }

    private static DateOnly GetDefaultDate(string option) =>
        IsInteractive()
            ? DateOnly.FromDateTime(DateTime.Today)
            : throw new CommandException(
                $"{option} needs the date of the document. Add --date, such as --date 2026-12-31.",
                CommandException.UsageExitCode
            );

    private static async Task PrintPreviewAsync(ParseResult parsed, string name, DateOnly date, string? series)
    {
        using var client = await parsed.ConnectAsync();
        var sequence = SeriesOption.Apply(client.GetSequence(name), series);
        var next = new IssuedIds(name, await sequence.PreviewAsync(date), IdempotencyKey: null);
        Console.Out.WriteLine(parsed.WantsJson ? next.ToJson() : next.ToText());
    }

    private static async Task PrintNextAsync(
        ConnectionSettings connection,
        string name,
        int count,
        string? userKey,
        DateOnly? date,
        string? series,
        LockFence? fence,
        bool json
    )
    {
        // Turn off the HTTP stack's metrics and tracing, which nothing in this process listens to. That saves JIT
        // compilation at startup, which matters because scripts run this command in loops.
        AppContext.SetSwitch("System.Diagnostics.Metrics.Meter.IsSupported", false);
        AppContext.SetSwitch("System.Net.Http.EnableActivityPropagation", false);
        var client = await ClientFactory.ConnectAsync(connection);

        // On Windows, disposing of the client deletes the temporary key file of its certificate. On other systems, skip
        // the disposal, because the process is about to exit. Closing an HTTP/2 connection is slow, since .NET captures
        // a stack trace when it does so.
        using var disposal = OperatingSystem.IsWindows() ? client : null;
        var sequence = SeriesOption.Apply(GetSequence(client, name, fence), series);
        var key = userKey ?? ClientErrors.NewIdempotencyKey();
        var wasMissing = await sequence.GetAsync() is null;
        IdRange? ids = null;
        while (ids is null)
        {
            try
            {
                ids = await (date is { } day ? sequence.NextAsync(day, key, count) : sequence.NextAsync(count, key));
            }
            catch (OrdoRejectedException rejection)
                when (rejection.ErrorCode == OrdoErrorCode.DateMissing && date is null && IsInteractive())
            {
                // The server cannot choose the date, because it does not know the user's time zone.
                date = DateOnly.FromDateTime(DateTime.Today);
            }
            catch (OrdoOutcomeUnknownException failure) when (userKey is null)
            {
                throw ClientErrors.WithGeneratedKey(failure, key);
            }
        }

        ReportIfCreated(name, wasMissing, ids.Value);
        var issued = new IssuedIds(name, ids.Value, key);
        Console.Out.WriteLine(json ? issued.ToJson() : issued.ToText());
        if (!json && issued.Ids.DocumentDate is { } documentDate && documentDate != date)
        {
            var reuseHint =
                issued.Ids.IsReplayed && userKey is not null
                    ? ". If this is not a retry, the key was already used for another document, so use a new key."
                    : "";
            StandardError.WriteLine(
                $"the document must be dated {JsonOutput.FormatDate(documentDate)}, because its "
                    + $"number was recorded with that date{reuseHint}"
            );
        }
    }

    /// <summary>Says that a request has created its sequence, so that the user notices a misspelled name.</summary>
    private static void ReportIfCreated(string name, bool wasMissing, IdRange ids)
    {
        if (wasMissing && ids.First == 1)
        {
            StandardError.WriteLine($"created the sequence '{name}', which did not exist");
        }
    }

    private static ISequence GetSequence(OrdoClient client, string name, LockFence? fence) =>
        fence is null ? client.GetSequence(name) : client.GetSequence(name).WithFence(fence);

    private static bool IsInteractive() => !Console.IsInputRedirected && !Console.IsOutputRedirected;

    private static async Task WatchAsync(ConnectionSettings connection, IdRequestLoopOptions options, LockFence? fence)
    {
        using var stop = new ShutdownSignals();
        using var connections = new ConnectionMonitor();
        var statistics = new IdRequestStatistics(TimeProvider.System);
        await using var client = ClientFactory.CreateWithSessions(connection);
        var sequence = GetSequence(client, options.SequenceName, fence);
        var loop = new IdRequestLoop(
            options,
            RequestIdsAsync,
            connections,
            statistics,
            Console.Out,
            TimeProvider.System
        );
        await loop.RunAsync(stop.ShutdownToken);
        StandardError.WriteLine(IdRequestStatisticsFormatter.FormatSummary(statistics, connections.ReconnectCount));

        async Task<IdRange> RequestIdsAsync(CancellationToken cancellation)
        {
            var wasMissing = false;
            if (statistics.IdCount == 0)
            {
                await ClientFactory.ConnectAsync(client, connection, cancellation);
                wasMissing = await sequence.GetAsync(cancellationToken: cancellation) is null;
            }

            var ids = await sequence.NextAsync(options.IdsPerRequest, cancellation);
            ReportIfCreated(sequence.Name, wasMissing, ids);
            return ids;
        }
    }
}
