using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster quotas</c>: shows how much of each quota the cluster and each user have used.</summary>
internal static class QuotasCommand
{
    private const int DefaultUserCount = 10;

    /// <summary>A user with a quota that is used this much is listed even if it is not among the largest.</summary>
    private const int NotablePercent = 50;

    public static CliCommand Create()
    {
        var all = new Option<bool>("--all")
        {
            Description =
                $"List all users and unused quotas. By default, the table has the {DefaultUserCount} largest users, "
                + $"and those who have used {NotablePercent}% of a quota.",
        };
        var command = new CliCommand(
            "quotas",
            "Shows how full the memory and disk budgets are, which kinds of data fill them, and which users own that "
                + "data. Keys, registers and messages are on disk, and the rest is in memory.",
            "ordo cluster quotas"
        )
        {
            all,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var quotas = await client.Admin.GetQuotasAsync();
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new Proto.GetQuotasResponse { Quotas = { quotas.Select(ProtoMapper.ToProto) } });
                return;
            }

            PrintTable(quotas, parsed.GetValue(all));
            foreach (var warning in (await client.GetClusterAsync()).QuotaWarnings)
            {
                Console.Out.WriteLine(ClusterWarnings.ToLine(warning));
            }
        });
        return command;
    }

    private static void PrintTable(IReadOnlyList<QuotaInfo> quotas, bool showsAll)
    {
        // The cluster is the first owner, and the users follow in order of size.
        var owners = quotas.GroupBy(quota => quota.User).ToList();
        var shownOwners = owners
            .Where((owner, rank) => showsAll || rank <= DefaultUserCount || owner.Any(IsNotable))
            .ToList();
        var table = new TextTable("user", "resource", "count", "max count", "MiB", "max MiB", "used");
        foreach (var quota in shownOwners.SelectMany(owner => owner).Where(quota => showsAll || !IsUnused(quota)))
        {
            table.AddRow(FormatRow(quota));
        }

        table.WriteToConsole();
        if (shownOwners.Count < owners.Count)
        {
            Console.Out.WriteLine(
                $"Showing {shownOwners.Count - 1} of {owners.Count - 1} users. Use --all for the rest."
            );
        }
    }

    private static bool IsNotable(QuotaInfo quota) => quota.UsedPercent >= NotablePercent;

    private static bool IsUnused(QuotaInfo quota) => quota is { Count: 0, Bytes: 0, MaxBytes: null };

    private static string[] FormatRow(QuotaInfo quota) =>
        [
            quota.User ?? "(cluster)",
            ApiJson.GetName(quota.Resource),
            quota.Count > 0 || quota.MaxCount > 0 ? $"{quota.Count}" : "-",
            quota.MaxCount > 0 ? $"{quota.MaxCount}" : "-",
            quota.Bytes > 0 || quota.MaxBytes > 0 ? FormatMebibytes(quota.Bytes) : "-",
            quota.MaxBytes is { } maxBytes ? FormatMebibytes(maxBytes) : "-",
            quota.MaxCount > 0 || quota.MaxBytes > 0 ? $"{Math.Floor(quota.UsedPercent)}%" : "-",
        ];

    private static string FormatMebibytes(long bytes) =>
        (bytes / 1024.0 / 1024).ToString("F1", CultureInfo.InvariantCulture);
}
