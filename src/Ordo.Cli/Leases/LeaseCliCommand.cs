using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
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
        var command = new CliCommand("list", "Lists the leases.", "ordo lease list");
        command.Aliases.Add("ls");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var leases = await client.Admin.ListLeasesAsync().ToListAsync();
            if (parsed.WantsJson)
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
        var command = new CliCommand(
            "revoke",
            "Ends a lease. Its fencing tokens are rejected at once. Its locks are granted again only after its TTL, "
                + "because the holder may still be working.",
            "ordo lease revoke 42"
        )
        {
            id,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var leaseId = parsed.GetRequiredValue(id);
            try
            {
                await client.Admin.RevokeLeaseAsync(leaseId);
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.LeaseNotFound)
            {
                throw new CommandException($"There is no lease {leaseId}. Run 'ordo lease list' to see the leases.");
            }

            parsed.PrintResult($"revoked lease {leaseId}");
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
