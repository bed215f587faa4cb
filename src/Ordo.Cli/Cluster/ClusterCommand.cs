using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster</c>: creates the cluster, shows its status, and changes its members and leader.</summary>
internal static partial class ClusterCommand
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
            InitCommand.Create(),
            CreateStatusCommand(),
            HealthCommand.Create(),
            QuotasCommand.Create(),
            CreateSettingsCommand(),
            CreateTransferLeaderCommand(),
            RestoreCommand.CreateRecoverFromMemberCommand(),
        };
        foreach (var subcommand in MembershipCommands.Create())
        {
            command.Add(subcommand);
        }

        return command;
    }

    /// <summary>
    /// Changes the role "unreachable" to "unknown" while the etcd backend is unhealthy. With that backend, members
    /// exchange their status only through etcd. A missing status therefore does not prove that a member is down.
    /// </summary>
    internal static ClusterInfo MarkUnknownMembers(ClusterInfo cluster)
    {
        if (cluster.Backend is not { IsHealthy: false, Endpoints.Count: > 0 })
        {
            return cluster;
        }

        var members = cluster.Members.Select(member =>
            member.Role == "unreachable" ? member with { Role = "unknown" } : member
        );
        return cluster with { Members = [.. members] };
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
            cluster = MarkUnknownMembers(cluster);
            if (parsed.WantsJson)
            {
                JsonOutput.Print(ToJson(cluster), ClusterJsonContext.Default.ClusterJson);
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
            parsed.PrintResult($"member {leader} is the leader", new() { ["leader"] = leader });
        });
        return command;
    }

    private static CliCommand CreateSettingsCommand()
    {
        var autoCreate = new Option<string>("--auto-create-sequences")
        {
            Description =
                "Whether a request for IDs may create its sequence. Turn this off to reject misspelled names.",
        };
        autoCreate.AcceptOnlyFromAmong("on", "off");
        var command = new CliCommand(
            "settings",
            "Shows or changes the settings that are stored in the cluster.",
            "ordo cluster settings",
            "ordo cluster settings --auto-create-sequences off"
        )
        {
            autoCreate,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var settings = await client.Admin.GetSettingsAsync();
            if (parsed.GetValue(autoCreate) is { } value)
            {
                settings = settings with { AutoCreateSequences = value == "on" };
                await client.Admin.SetSettingsAsync(settings);
            }

            parsed.PrintResult(
                $"auto-create-sequences: {(settings.AutoCreateSequences ? "on" : "off")}",
                new() { ["autoCreateSequences"] = settings.AutoCreateSequences }
            );
        });
        return command;
    }

    private static string DescribeLeaderAndBackend(ClusterInfo cluster)
    {
        var leadership = cluster.LeaderId is { } leader
            ? $"leader: member {leader}, term {cluster.Term}"
            : "no leader is known";
        if (cluster.Backend is not { } backend)
        {
            return leadership;
        }

        var health = backend.IsHealthy ? "healthy" : $"unhealthy: {backend.Detail}";
        return backend.Endpoints.Count > 0
            ? $"backend: {backend.Name} at {string.Join(", ", backend.Endpoints)}, {health}"
            : $"{leadership}; backend: {backend.Name}, {health}";
    }

    private static void PrintStatus(ClusterInfo cluster)
    {
        if (cluster.Id is null)
        {
            Console.Out.WriteLine(cluster.Backend!.Detail);
            return;
        }

        Console.Out.WriteLine(DescribeLeaderAndBackend(cluster));

        var table = new TextTable("member", "role", "voter", "applied", "behind", "version", "address");
        foreach (var member in cluster.Members)
        {
            var isKnown = member.Role != "unknown";
            table.AddRow(
                $"{member.Id}",
                member.Role,
                member.IsVoter ? "yes" : "no",
                isKnown ? $"{member.AppliedIndex}" : "-",
                isKnown ? $"{member.Lag}" : "-",
                ShortenVersion(member.Version),
                member.Address
            );
        }

        table.WriteToConsole();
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
            [""] => "-",
            _ => version,
        };

    private static ClusterJson ToJson(ClusterInfo cluster) =>
        new(
            cluster.LeaderId,
            cluster.Term,
            [.. cluster.Members.Select(ToJson)],
            cluster.Backend is { } backend ? ToJson(backend) : null,
            cluster.RespondingMemberId,
            cluster.Id,
            cluster.SuspendedSequenceCount,
            cluster.AreNewNamesSuspended,
            cluster.QuotaWarnings
        );

    private static BackendJson ToJson(ClusterBackend backend) =>
        new(backend.Name, backend.Endpoints, backend.IsHealthy, backend.Detail);

    private static MemberJson ToJson(ClusterMember member) =>
        new(
            member.Id,
            member.Role,
            member.IsVoter,
            member.AppliedIndex,
            member.Address,
            member.Version,
            member.FlushTime?.TotalMilliseconds,
            member.Lag
        );

    private sealed record ClusterJson(
        int? Leader,
        long Term,
        IReadOnlyList<MemberJson> Members,
        BackendJson? Backend,
        int Responder,
        Guid? ClusterId,
        int SuspendedSequences,
        bool NewNamesSuspended,
        IReadOnlyList<string> QuotaWarnings
    );

    private sealed record BackendJson(string Name, IReadOnlyList<string> Endpoints, bool Healthy, string Detail);

    private sealed record MemberJson(
        int Id,
        string Role,
        bool Voter,
        long Applied,
        string Address,
        string Version,
        double? FlushMs,
        long Lag
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ClusterJson))]
    private sealed partial class ClusterJsonContext : JsonSerializerContext;
}
