using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Audit;

/// <summary><c>ordo audit</c>: prints the audit log.</summary>
internal static class AuditCommand
{
    public static CliCommand Create()
    {
        var name = CommonOptions.Text(
            "--name",
            "NAME",
            "Show only the records with this name. Without it, you need the read permission on __audit."
        );
        var since = new SinceOption("Show only the records");
        var command = new CliCommand(
            "audit",
            "Shows who made which administrative change, and when.",
            "ordo audit --since 7d",
            "ordo audit --name invoices --json"
        )
        {
            name,
            since,
        };
        command.SetAction(async parsed =>
        {
            var filter = new Proto.ListAuditRecordsRequest { Since = parsed.GetValue(since)?.ToTimestamp() };
            if (parsed.GetValue(name) is { } target)
            {
                filter.Name = target;
            }

            using var client = await parsed.ConnectAsync();
            var historyStart = await FindHistoryStartAsync(client, filter.Name);
            if (!parsed.WantsJson || historyStart is not null)
            {
                StandardError.WriteLine(AuditSummary.DescribeHistoryStart(historyStart));
            }

            await foreach (var record in ListRecordsAsync(client, filter))
            {
                parsed.PrintResult(AuditText.Format(record), record);
            }
        });
        return command;
    }

    /// <summary>Returns the time before which records have expired, or null if none has.</summary>
    /// <param name="name">A name that the user may read, or an empty string if the user may read the whole log.</param>
    public static async Task<Timestamp?> FindHistoryStartAsync(OrdoClient client, string name)
    {
        var page = await client.ReadInvoker.InvokeReadAsync(
            static (member, request, call) => member.Audit.ListAuditRecordsAsync(request, call),
            new Proto.ListAuditRecordsRequest { Name = name, Limit = 1 },
            CancellationToken.None
        );
        return page.HistoryStart;
    }

    public static IAsyncEnumerable<Proto.AuditRecord> ListRecordsAsync(
        OrdoClient client,
        Proto.ListAuditRecordsRequest filter
    ) =>
        client.ReadInvoker.ListAsync(
            static (member, request, call) => member.Audit.ListAuditRecordsAsync(request, call),
            after => new Proto.ListAuditRecordsRequest(filter) { After = after },
            static page => (page.Records.AsEnumerable(), page.NextAfter),
            CancellationToken.None
        );
}
