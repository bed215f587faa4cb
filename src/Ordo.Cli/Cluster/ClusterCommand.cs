using System.CommandLine;
using Ordo.Cli.Backups;
using Ordo.Cli.Bundles;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;
using Ordo.Server.Options;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster</c>: creates the cluster, shows its status, and changes its members and leader.</summary>
internal static class ClusterCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "cluster",
            "Creates the cluster, shows its status, and changes its members and leader.",
            "ordo cluster status",
            "ordo cluster replace 2"
        )
        {
            ConfigureCommand.Create(),
            InitCommand.Create(),
            CreateStatusCommand(),
            HealthCommand.Create(),
            QuotasCommand.Create(),
            CreateSettingsCommand(),
            CreateTransferLeaderCommand(),
            RestoreCommand.CreateRecoverFromMemberCommand(),
            TerminateCommand.Create(),
        };
        foreach (var subcommand in MembershipCommands.Create())
        {
            command.Add(subcommand);
        }

        return command;
    }

    private static CliCommand CreateStatusCommand()
    {
        var command = new CliCommand(
            "status",
            "Shows the members, their roles and their progress. In scripts, use 'ordo cluster health'.",
            "ordo cluster status",
            "ordo cluster status --json --server 127.0.0.1:7420"
        );
        command.SetAction(async parsed =>
        {
            var cluster = await ClusterProbe.FetchStatusAsync(parsed.GetConnection());
            if (parsed.WantsJson)
            {
                JsonOutput.Print(cluster.ToProto());
            }
            else
            {
                PrintStatus(cluster);
            }
        });
        return command;
    }

    private static CliCommand CreateTransferLeaderCommand()
    {
        var member = CliOptions.IntegerArgument(
            "ID",
            "The new leader. By default, the current leader chooses one.",
            1,
            ClusterFile.MaxMembers
        );
        member.Arity = ArgumentArity.ZeroOrOne;
        var command = new CliCommand(
            "transfer-leader",
            "Makes another member the leader, for example before you stop the current one.",
            "ordo cluster transfer-leader",
            "ordo cluster transfer-leader 2"
        )
        {
            member,
        };
        command.SetAction(async parsed =>
        {
            var target = (int)parsed.GetValue(member);
            using var client = await parsed.ConnectAsync();
            var leader = await client.Admin.TransferLeaderAsync(target == 0 ? null : target);
            parsed.PrintResult(
                $"member {leader} is the leader",
                new Proto.TransferLeaderResponse { Leader = (uint)leader }
            );
        });
        return command;
    }

    private static CliCommand CreateSettingsCommand()
    {
        var autoCreate = new Option<bool?>("--auto-create-sequences")
        {
            Description = "Whether a request for IDs may create its sequence. Use false to reject misspelled names.",
            HelpName = "true|false",
            Arity = ArgumentArity.ExactlyOne,
        };
        var command = new CliCommand(
            "settings",
            "Shows or changes the settings that are stored in the cluster.",
            "ordo cluster settings",
            "ordo cluster settings --auto-create-sequences false"
        )
        {
            autoCreate,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var update = new ClusterSettingsUpdate { AutoCreateSequences = parsed.GetValue(autoCreate) };
            var settings = update.AutoCreateSequences is null
                ? await client.Admin.GetSettingsAsync()
                : await client.Admin.UpdateSettingsAsync(update);
            parsed.PrintResult(
                $"auto-create-sequences: {(settings.AutoCreateSequences ? "true" : "false")}",
                settings.ToProto()
            );
        });
        return command;
    }

    private static string Summarize(ClusterInfo cluster)
    {
        var leadership = cluster.Leader is { } leader
            ? $"leader: member {leader}, term {cluster.Term}"
            : "no leader is known";
        if (cluster.Backend is not { } backend)
        {
            return leadership;
        }

        return backend.Endpoints.Count > 0
            ? $"backend: {backend.Name} at {string.Join(", ", backend.Endpoints)}"
            : $"{leadership}; backend: {backend.Name}";
    }

    private static void PrintStatus(ClusterInfo cluster)
    {
        if (cluster.Id is null)
        {
            Console.Out.WriteLine(cluster.Backend!.Detail);
            return;
        }

        var level = cluster.FeatureLevel is { } reported ? $"; feature level: {reported}" : "";
        Console.Out.WriteLine(Summarize(cluster) + level);

        var table = new TextTable("member", "role", "voter", "applied", "lag", "version", "address");
        foreach (var member in cluster.Members)
        {
            table.AddRow(
                $"{member.Id}",
                ApiJson.GetName(member.Role),
                member.Voter ? "yes" : "no",
                $"{member.AppliedIndex}",
                $"{member.Lag}",
                ShortenVersion(member.Version ?? "-"),
                member.Address
            );
        }

        table.WriteToConsole();
        if (cluster.FeatureLevelDetail is { } obstacle)
        {
            Console.Out.WriteLine(obstacle);
        }

        Console.Out.WriteLine(HealthCommand.ToLine(cluster.Health, cluster.HealthDetail));
        foreach (var warning in ClusterWarnings.Find(cluster))
        {
            Console.Out.WriteLine(ClusterWarnings.ToLine(warning));
        }
    }

    /// <summary>Abbreviates the commit hash in a version such as <c>1.0.0+0123456789abcdef</c>.</summary>
    private static string ShortenVersion(string version) =>
        version.Split('+') switch
        {
            [var number, { Length: > 7 } commit] => $"{number}+{commit[..7]}",
            _ => version,
        };
}
