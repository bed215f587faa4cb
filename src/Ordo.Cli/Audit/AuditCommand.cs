using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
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
            await foreach (var record in ListRecordsAsync(client, filter))
            {
                parsed.PrintResult(AuditText.Format(record), record);
            }
        });
        return command;
    }

    public static IAsyncEnumerable<Proto.AuditRecord> ListRecordsAsync(
        OrdoClient client,
        Proto.ListAuditRecordsRequest filter
    ) =>
        client.UnaryInvoker.ListAsync(
            static (member, request, call) => member.Audit.ListAuditRecordsAsync(request, call),
            after => new Proto.ListAuditRecordsRequest(filter) { After = after },
            static page => (page.Records.AsEnumerable(), page.NextAfter),
            CancellationToken.None
        );
}
