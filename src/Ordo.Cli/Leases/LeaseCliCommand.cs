using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Leases;

/// <summary><c>ordo lease</c>: shows and revokes leases.</summary>
internal static class LeaseCliCommand
{
    public static CliCommand Create() =>
        new("lease", "Shows and revokes the leases with which clients hold locks.", "ordo lease list")
        {
            CreateListCommand(),
            CreateGetCommand(),
            CreateRevokeCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand("list", "Lists the leases.", "ordo lease list");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var leases = await client.Admin.ListLeasesAsync().ToListAsync();
            parsed.PrintResult(
                ToTable(leases),
                new Proto.ListLeasesResponse { Leases = { leases.Select(ProtoMapper.ToProto) } }
            );
        });
        return command;
    }

    private static CliCommand CreateGetCommand()
    {
        var id = CreateIdArgument();
        var command = new CliCommand("get", "Shows a lease.", "ordo lease get 42") { id };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var leaseId = parsed.GetRequiredValue(id);
            var lease = await client.Admin.GetLeaseAsync(leaseId) ?? throw NotFound(leaseId);
            parsed.PrintResult(ToTable([lease]), lease.ToProto());
        });
        return command;
    }

    private static CliCommand CreateRevokeCommand()
    {
        var id = CreateIdArgument();
        var command = new CliCommand(
            "revoke",
            "Revokes a lease. Its fencing tokens are rejected at once. Its locks are granted again only "
                + "after its TTL, because the holder may still be working.",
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
                throw NotFound(leaseId);
            }

            parsed.PrintResult($"revoked lease {leaseId}");
        });
        return command;
    }

    private static Argument<long> CreateIdArgument() =>
        CommonOptions.PositiveInteger("id", "The lease, as shown by 'ordo lease list' or 'ordo lock get NAME'.");

    private static RequestFailedException NotFound(long id) =>
        new(OrdoErrorCode.LeaseNotFound, $"There is no lease {id}. Run 'ordo lease list' to see the leases.");

    private static TextTable ToTable(IEnumerable<LeaseInfo> leases)
    {
        var table = new TextTable("id", "ttl", "user", "locks");
        foreach (var lease in leases)
        {
            table.AddRow($"{lease.Id}", SettingText.FormatDuration(lease.Ttl), lease.User ?? "-", $"{lease.LockCount}");
        }

        return table;
    }
}
