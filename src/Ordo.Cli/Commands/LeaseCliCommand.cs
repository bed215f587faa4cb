using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo lease</c>: lists and revokes leases.</summary>
internal static partial class LeaseCliCommand
{
    public static CliCommand Create() =>
        new("lease", "Lists and revokes the leases with which clients hold locks.", "ordo lease list")
        {
            CreateListCommand(),
            CreateRevokeCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var servers = new ServerOption();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("list", "Lists the leases.", "ordo lease list") { servers, json };
        command.Aliases.Add("ls");
        command.SetAction(async parsed =>
        {
            using var client = await servers.ConnectAsync(parsed);
            var leases = await client.Admin.ListLeasesAsync().ToListAsync();
            if (parsed.GetValue(json))
            {
                JsonOutput.Print(new LeaseListJson([.. leases.Select(ToJson)]), LeaseJsonContext.Default.LeaseListJson);
                return;
            }

            var table = new TextTable("id", "ttl", "user", "locks");
            foreach (var lease in leases)
            {
                var ttl = DurationOption.Format((long)lease.Ttl.TotalMilliseconds);
                table.AddRow($"{lease.Id}", ttl, lease.User ?? "-", $"{lease.LockCount}");
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateRevokeCommand()
    {
        var id = new Argument<long>("id")
        {
            Description = "The lease, as shown by 'ordo lease list' or 'ordo locks NAME'.",
            HelpName = "ID",
            CustomParser = result => CliOptions.ParseInteger(result, "ID", 1, long.MaxValue) ?? 0,
        };
        var servers = new ServerOption();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "revoke",
            "Ends a lease. Its fencing tokens are rejected at once. Its locks are granted again only after its TTL, "
                + "because the holder may still be working.",
            "ordo lease revoke 42"
        )
        {
            id,
            servers,
            json,
        };
        command.SetAction(async parsed =>
        {
            using var client = await servers.ConnectAsync(parsed);
            var leaseId = parsed.GetRequiredValue(id);
            try
            {
                await client.Admin.RevokeLeaseAsync(leaseId);
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.LeaseNotFound)
            {
                throw new CommandException($"There is no lease {leaseId}. Run 'ordo lease list' to see the leases.");
            }

            Console.Out.WriteLine(parsed.GetValue(json) ? JsonOutput.Empty : $"revoked lease {leaseId}");
        });
        return command;
    }

    private static LeaseJson ToJson(LeaseInfo lease) =>
        new($"{lease.Id}", lease.Ttl.TotalSeconds, lease.User, lease.LockCount);

    private sealed record LeaseListJson(IReadOnlyList<LeaseJson> Leases);

    private sealed record LeaseJson(string Id, double TtlSeconds, string? User, int LockCount);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(LeaseListJson))]
    private sealed partial class LeaseJsonContext : JsonSerializerContext;
}
