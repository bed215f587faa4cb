using System.Text.Json.Nodes;
using Google.Protobuf;
using Ordo.Cli.Audit;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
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
            "The period, such as 2026. Required unless the numbering never restarts."
        );
        var command = new CliCommand(
            "report",
            "Summarizes a period for an auditor. Shows the first and last number and the counts of each series, "
                + "every void, skipped or restored number, and all changes to the sequence.",
            "ordo seq report invoices --period 2026"
        )
        {
            name,
            period,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var periodName = parsed.GetValue(period) ?? await GetOnlyPeriodAsync(sequence);
            var report = await ReadAsync(client, sequence, periodName);
            if (parsed.WantsJson)
            {
                PrintJson(report);
            }
            else
            {
                PrintText(report);
            }
        });
        return command;
    }

    private static async Task<string> GetOnlyPeriodAsync(ISequence sequence) =>
        await sequence.GetAsync() is { Register.Period: not NumberPeriod.Never }
            ? throw CommandException.Usage($"Add --period. 'ordo seq get {sequence.Name}' lists the periods.")
            : StateMachine.PeriodRule.NeverResettingPeriodName;

    private static async Task<Report> ReadAsync(OrdoClient client, ISequence sequence, string period)
    {
        var response = await client.UnaryInvoker.InvokeReadAsync(
            static (member, request, call) => member.Registers.GetPeriodAsync(request, call),
            new Proto.GetPeriodRequest { Name = sequence.Name, Period = period },
            CancellationToken.None
        );
        var state = response.Counters.Any(counter => counter.ClosedAt is not null) ? "closed" : "open";
        List<RegisterEntry>? exceptions = null;
        try
        {
            var filter = new RegisterFilter { Period = period, OnlyExceptions = true };
            exceptions = await sequence.ListEntriesAsync(filter).ToListAsync();
        }
        catch (OrdoRejectedException failure) when (failure.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            state = "trimmed";
        }

        var history = new Proto.ListAuditRecordsRequest { Name = sequence.Name, ActionPrefix = "sequence." };
        var changes = await AuditCommand.ListRecordsAsync(client, history).ToListAsync();
        var counters = response.Counters.Where(counter => counter.HasFirstNumber).ToList();
        return new Report(sequence.Name, period, state, counters, exceptions, changes);
    }

    private static void PrintText(Report report)
    {
        Console.Out.WriteLine($"{report.Name}, period {report.Period} ({report.State})");
        var table = new TextTable("series", "first", "last", "issued", "void", "skipped", "restored");
        foreach (var counter in report.Counters)
        {
            table.AddRow(
                counter.HasSeries ? counter.Series : "-",
                LineSanitizer.Sanitize(counter.FirstNumber),
                LineSanitizer.Sanitize(counter.LastNumber),
                $"{counter.IssuedCount}",
                $"{counter.VoidedCount}",
                $"{counter.SkippedCount}",
                $"{counter.RestoredCount}"
            );
        }

        table.WriteToConsole();
        PrintSection("Exceptions", report.Exceptions?.ConvertAll(AuditText.Format) ?? ["The entries were trimmed."]);
        PrintSection("Changes to the sequence, in all periods", report.Changes.ConvertAll(AuditText.Format));
    }

    private static void PrintSection(string title, List<string> lines)
    {
        Console.Out.WriteLine();
        Console.Out.WriteLine(lines.Count == 0 ? $"{title}: none" : $"{title}:");
        lines.ForEach(Console.Out.WriteLine);
    }

    private static void PrintJson(Report report) =>
        JsonOutput.Print(
            new JsonObject
            {
                ["name"] = report.Name,
                ["period"] = report.Period,
                ["state"] = report.State,
                ["counters"] = ToJson(report.Counters),
                ["exceptions"] = report.Exceptions is { } entries ? ToJson(entries.Select(ProtoMapper.ToProto)) : null,
                ["changes"] = ToJson(report.Changes),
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
        List<RegisterEntry>? Exceptions,
        List<Proto.AuditRecord> Changes
    );
}
