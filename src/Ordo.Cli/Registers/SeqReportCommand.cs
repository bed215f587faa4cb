using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Ordo.Cli.Audit;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Features;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Registers;

/// <summary><c>ordo seq report</c>: summarizes one period of a register for an auditor.</summary>
internal static class SeqReportCommand
{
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
            Description =
                "List every series, and every closing of another period. "
                + $"The default is {AuditorReport.MaxRows} of each.",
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
            var request = new Proto.GetReportRequest
            {
                Name = sequence.Name,
                Period = parsed.GetValue(period) ?? await GetOnlyPeriodAsync(sequence),
                All = parsed.GetValue(all) || parsed.WantsJson,
            };
            var report = await ReadAsync(client, request);
            if (parsed.WantsJson)
            {
                PrintJson(report);
            }
            else
            {
                PrintText(report.Describe());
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

    /// <remarks>The CLI reads the parts itself, so that a report has no size limit.</remarks>
    private static async Task<AuditorReport> ReadAsync(OrdoClient client, Proto.GetReportRequest request)
    {
        var period = await RegisterCounters.ReadPeriodAsync(
            client,
            request.Name,
            request.Period,
            request.All ? null : AuditorReport.MaxRows,
            CancellationToken.None
        );
        var report = new AuditorReport(request, period);
        try
        {
            var list = report.CreateEntriesRequest();
            var pages = client.StreamInvoker.ReadAsync(
                member => member.Registers.ListEntries(list),
                CancellationToken.None
            );
            await foreach (var page in pages)
            {
                report.AddEntries(page);
            }
        }
        catch (OrdoRejectedException failure) when (failure.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            report.MarkTrimmed();
        }

        await foreach (var record in AuditCommand.ListRecordsAsync(client, new() { Name = request.Name }))
        {
            report.AddRecord(record);
        }

        report.HistoryStart = await AuditCommand.FindHistoryStartAsync(client, request.Name);
        return report;
    }

    private static void PrintText(Proto.GetReportResponse report)
    {
        foreach (var sentence in report.Introduction)
        {
            Console.Out.WriteLine(sentence);
        }

        foreach (var section in report.Sections)
        {
            Console.Out.WriteLine();
            PrintSection(section);
        }
    }

    private static void PrintSection(Proto.ReportSection section)
    {
        if (section.Rows.Count == 0)
        {
            Console.Out.WriteLine($"{section.Title}: {section.Note}");
            return;
        }

        var table = new TextTable([.. section.Columns]);
        foreach (var row in section.Rows)
        {
            table.AddRow([.. row.Cells]);
        }

        Console.Out.WriteLine($"{section.Title}:");
        table.WriteToConsole();
        if (section.Note.Length > 0)
        {
            Console.Out.WriteLine(section.Shortened ? $"{section.Note} To list each one, add --all." : section.Note);
        }
    }

    private static void PrintJson(AuditorReport report) =>
        JsonOutput.Print(
            new JsonObject
            {
                ["name"] = report.Request.Name,
                ["period"] = report.Request.Period,
                ["state"] = report.State,
                ["counters"] = ToJson(report.Counters),
                ["mayLackNumbers"] = report.MayLackNumbers,
                ["exceptions"] = report.Exceptions is { } entries ? ToJson(entries) : null,
                ["exceptionalChanges"] = ToJson(report.ExceptionalChanges),
                ["changes"] = ToJson(report.Changes),
                ["historyStart"] = JsonOutput.FormatTime(report.HistoryStart?.ToDateTimeOffset()),
            }
        );

    private static JsonNode? ToJson(IEnumerable<IMessage> messages) =>
        JsonNode.Parse($"[{string.Join(',', messages.Select(JsonOutput.Format))}]");
}
