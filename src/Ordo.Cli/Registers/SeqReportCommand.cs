using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Ordo.Cli.Audit;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Json;
using Proto = Ordo.Protocol.V1;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq report</c>: summarizes one period of a register for an auditor.</summary>
internal static class SeqReportCommand
{
    /// <summary>The most series, and the most closings of other periods, that the text has without --all.</summary>
    private const int MaxRows = 50;

    public static CliCommand Create()
    {
        var name = RegisterCommands.CreateNameArgument();
        var period = CommonOptions.Text(
            "--period",
            "PERIOD",
            "The period, such as 2026 or 2026-12-31. Required unless the numbering never restarts."
        );
        var all = new Option<bool>("--all")
        {
            Description = $"List every series, and every closing of another period. The default is {MaxRows} of each.",
        };
        var command = new CliCommand(
            "report",
            "Summarizes a period for an auditor. Shows the first and last number and the counts of each series, "
                + "every void, skipped or restored number, every purge, and all other changes to the sequence.",
            "ordo seq report invoices --period 2026"
        )
        {
            name,
            period,
            all,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var periodName = parsed.GetValue(period) ?? await GetOnlyPeriodAsync(sequence);
            var listsAll = parsed.GetValue(all) || parsed.WantsJson;
            var report = await ReadAsync(client, sequence, periodName, listsAll);
            if (parsed.WantsJson)
            {
                PrintJson(report);
            }
            else
            {
                PrintText(report, listsAll);
            }
        });
        return command;
    }

    private static async Task<string> GetOnlyPeriodAsync(ISequence sequence) =>
        await sequence.GetAsync() is { Register.Period: not NumberPeriod.Never }
            ? throw CommandException.Usage(
                "Add --period. " + ShellCommand.Mention($"ordo seq get {sequence.Name}") + " lists the periods."
            )
            : StateMachine.PeriodRule.NeverResettingPeriodName;

    private static async Task<Report> ReadAsync(OrdoClient client, ISequence sequence, string period, bool listsAll)
    {
        int? limit = listsAll ? null : MaxRows;
        var response = await RegisterCounters.ReadPeriodAsync(
            client,
            sequence.Name,
            period,
            limit,
            CancellationToken.None
        );
        var isClosed = response.ClosedAt is not null || response.Counters.Any(counter => counter.ClosedAt is not null);
        var state = isClosed ? "closed" : "open";
        List<Proto.RegisterEntry>? exceptions = null;
        try
        {
            exceptions = await ListExceptionsAsync(client, sequence.Name, period, response.Position);
        }
        catch (OrdoRejectedException failure) when (failure.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            state = "trimmed";
        }

        var history = new Proto.ListAuditRecordsRequest { Name = sequence.Name };
        var records = await AuditCommand.ListRecordsAsync(client, history).ToListAsync();

        // A member of the previous version sends no position, offset or totals, and ignores the limit.
        records.RemoveAll(record => response.Position > 0 && record.Offset > response.AuditOffset);
        return new Report(
            sequence.Name,
            period,
            state,
            [.. response.Counters.Where(counter => counter.HasFirstNumber)],
            response.Totals,
            exceptions,
            records.FindAll(record => record.IsException),
            records.FindAll(IsListedChange),
            await AuditCommand.FindHistoryStartAsync(client, sequence.Name)
        );

        // After a trim, only the audit log still says who voided a number, and why.
        bool IsListedChange(Proto.AuditRecord record) =>
            record.Action.StartsWith("sequence.", StringComparison.Ordinal)
            || (exceptions is null && record.Action == "number.void");
    }

    private static async Task<List<Proto.RegisterEntry>> ListExceptionsAsync(
        OrdoClient client,
        string name,
        string period,
        ulong position
    )
    {
        var request = new Proto.ListEntriesRequest
        {
            Name = name,
            Period = period,
            Exceptions = true,
        };
        if (position > 0)
        {
            request.Position = position;
        }

        return await client
            .StreamInvoker.ReadAsync(member => member.Registers.ListEntries(request), CancellationToken.None)
            .SelectMany(page => page.Entries)
            .ToListAsync();
    }

    private static void PrintText(Report report, bool listsAll)
    {
        Console.Out.WriteLine($"Report of {report.Name} for the period {report.Period}, which is {report.State}.");
        Console.Out.WriteLine(AuditText.DescribeHistoryStart(report.HistoryStart));
        Console.Out.WriteLine();
        PrintCounters(report);
        PrintExceptions(report);

        // A sequence with daily periods may be closed every day.
        var otherClosings = report.Changes.Where(record =>
            record.Action == "sequence.close"
            && record.Details.TryGetValue("period", out var period)
            && period != report.Period
        );
        var hidden = (listsAll ? [] : otherClosings.SkipLast(MaxRows)).Select(record => record.Offset).ToHashSet();
        var changes = report.Changes.FindAll(record => !hidden.Contains(record.Offset));
        PrintChanges("Changes to the sequence, in all periods", changes);
        if (hidden.Count > 0)
        {
            Console.Out.WriteLine($"Earlier closings of other periods: {hidden.Count}. To list them, add --all.");
        }
    }

    private static void PrintCounters(Report report)
    {
        if (report is { Exceptions: null, Counters: [] })
        {
            Console.Out.WriteLine("Numbers: unknown, because the counters were trimmed");
            return;
        }

        var table = new TextTable("series", "first", "last", "issued", "void", "skipped", "restored");
        foreach (var counter in report.Counters)
        {
            table.AddRow(
                counter.HasSeries ? counter.Series : "-",
                counter.FirstNumber,
                counter.LastNumber,
                $"{counter.IssuedCount}",
                $"{counter.VoidedCount}",
                $"{counter.SkippedCount}",
                $"{counter.RestoredCount}"
            );
        }

        table.WriteToConsole();
        if (report.Totals is { CounterCount: > MaxRows } totals)
        {
            var hint = totals.CounterCount > report.Counters.Count ? " To list each one, add --all." : "";
            Console.Out.WriteLine(
                $"All {totals.CounterCount} series: {totals.IssuedCount} issued, {totals.VoidedCount} void, "
                    + $"{totals.SkippedCount} skipped, {totals.RestoredCount} restored.{hint}"
            );
        }
    }

    private static void PrintExceptions(Report report)
    {
        var numbers = new TextTable("number", "status", "time", "by", "reason");
        foreach (var entry in report.Exceptions ?? [])
        {
            var range = entry.HasLastNumber ? $"{entry.Number} to {entry.LastNumber}" : entry.Number;
            var status = ApiJson.GetName(entry.Kind);
            if (entry.Kind == Proto.EntryKind.Void)
            {
                AddRow(range, status, entry.VoidedAt, entry.VoidedBy, entry.VoidedBySubject, entry.VoidReason);
            }
            else
            {
                AddRow(range, status, entry.CreatedAt, entry.CreatedBy, entry.CreatedBySubject, entry.Reason);
            }
        }

        var absence = report.Exceptions is null ? "unknown, because the entries were trimmed" : "none";
        PrintSection("Exceptions among the numbers", report.Exceptions is [_, ..] ? numbers : null, absence);
        PrintChanges("Exceptions in all periods (purges, and changes after closing)", report.ExceptionalChanges);

        void AddRow(string range, string status, Timestamp? time, string user, string subject, string reason) =>
            numbers.AddRow(
                range,
                status,
                JsonOutput.FormatTime(time?.ToDateTimeOffset()) ?? "",
                AuditText.FormatPerson(user.Length > 0 ? user : null, subject),
                reason
            );
    }

    private static void PrintChanges(string title, List<Proto.AuditRecord> records)
    {
        var table = new TextTable("time", "by", "change");
        foreach (var record in records)
        {
            var time = JsonOutput.FormatTime(record.Time.ToDateTimeOffset())!;
            table.AddRow(time, AuditText.FormatPerson(record.User, record.Subject), record.Summary);
        }

        PrintSection(title, records.Count > 0 ? table : null, "none");
    }

    private static void PrintSection(string title, TextTable? table, string absence)
    {
        Console.Out.WriteLine();
        Console.Out.WriteLine(table is null ? $"{title}: {absence}" : $"{title}:");
        table?.WriteToConsole();
    }

    private static void PrintJson(Report report) =>
        JsonOutput.Print(
            new JsonObject
            {
                ["name"] = report.Name,
                ["period"] = report.Period,
                ["state"] = report.State,
                ["counters"] = ToJson(report.Counters),
                ["exceptions"] = report.Exceptions is { } entries ? ToJson(entries) : null,
                ["exceptionalChanges"] = ToJson(report.ExceptionalChanges),
                ["changes"] = ToJson(report.Changes),
                ["historyStart"] = JsonOutput.FormatTime(report.HistoryStart),
            }
        );

    private static JsonNode? ToJson(IEnumerable<IMessage> messages) =>
        JsonNode.Parse($"[{string.Join(',', messages.Select(JsonOutput.Format))}]");

    /// <param name="Exceptions">The void, skipped and restored entries, or null if the period is trimmed.</param>
    private sealed record Report(
        string Name,
        string Period,
        string State,
        List<Proto.RegisterPeriod> Counters,
        Proto.PeriodTotals? Totals,
        List<Proto.RegisterEntry>? Exceptions,
        List<Proto.AuditRecord> ExceptionalChanges,
        List<Proto.AuditRecord> Changes,
        DateTimeOffset? HistoryStart
    );
}
