using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster terminate</c>: permanently stops a cluster on etcd before another replaces it.</summary>
internal static class TerminateCommand
{
    private const string IdAdvice =
        "'ordo cluster status --json' shows the ID while a member runs, and 'ordo backup verify' shows it in a backup. "
        + "etcd stores it in the key 'cluster' below the cluster's prefix.";

    public static CliCommand Create()
    {
        var id = new Argument<string>("cluster-id")
        {
            Description = $"The ID of the cluster. {IdAdvice}",
            HelpName = "CLUSTER-ID",
        };
        var config = new Option<string>("--config")
        {
            Description = "The ordo.json of a member of that cluster. The command uses its settings for etcd.",
            HelpName = "FILE",
            Required = true,
        };
        var command = new CliCommand(
            "terminate",
            "Permanently stops every member of a cluster on etcd, including members that return later. It deletes "
                + "nothing, and needs no running member.",
            "ordo cluster terminate 3f2b8c1e-7a45-4d09-9c6e-51d0a8b7e213 --config /etc/ordo/ordo.json"
        )
        {
            id,
            config,
        };
        command.IsOffline = true;
        command.SetAction(async parsed =>
        {
            var text = parsed.GetRequiredValue(id);
            if (!Guid.TryParse(text, out var clusterId))
            {
                throw CommandException.Usage($"'{text}' is not a cluster ID. {IdAdvice}");
            }

            await TerminateAsync(clusterId, parsed.GetRequiredValue(config));
            parsed.PrintResult(
                $"Cluster {clusterId} is terminated. No new request can take effect, and each member stops as soon "
                    + "as it reaches etcd. A new cluster needs another etcd:prefix.",
                new JsonObject { ["clusterId"] = $"{clusterId}" }
            );
        });
        return command;
    }

    private static async Task TerminateAsync(Guid clusterId, string config)
    {
        try
        {
            var settings = ServerConfiguration.Read(config, []);
            var member = settings.SelectedMemberId ?? settings.ClusterFile.Members[0].Id;
            var options = ServerConfiguration.Read(config, [new("member", $"{member}")]).ToOptionsWithAllParts();
            var backend = options.LogBackend;
            if (await backend.TerminateClusterAsync(clusterId, options.Clock) is { } error)
            {
                throw new CommandException(error);
            }
        }
        catch (ConfigurationException failure)
        {
            throw CommandException.Usage(failure.Message);
        }
        catch (MemberInvariantException failure)
        {
            throw new CommandException(failure.Message);
        }
    }
}
