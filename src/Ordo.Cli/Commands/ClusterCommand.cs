using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo cluster</c>: the members, as seen by the server that misses the fewest, and who leads them.
/// </summary>
internal static class ClusterCommand
{
    /// <summary>
    /// How long a leader may be missing before that is shown: several usual elections, or the start of a member.
    /// </summary>
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    public static CliCommand Create()
    {
        var command = new CliCommand(
            "cluster",
            "Tells about the cluster, and changes who takes part and who leads.",
            "ordo cluster status",
            "ordo cluster replace 2"
        )
        {
            CreateStatusCommand(),
            QuotasCommand.Create(),
            CreateTransferLeaderCommand(),
            RestoreCommand.CreateRecoverFromMemberCommand(),
        };
        foreach (var subcommand in MembershipCommands.Create())
        {
            command.Add(subcommand);
        }

        return command;
    }

    private static CliCommand CreateStatusCommand()
    {
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "status",
            "Shows the members, their roles and how far each is.",
            "ordo cluster status",
            "ordo cluster status --json --server 127.0.0.1:7420"
        )
        {
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var cluster = FetchMostCompleteStatus(parsed.GetServers(servers), LeaderWaitTimeout);
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(cluster.GetRawText());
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
        var servers = ServerOption.Create();
        var member = CliOptions.IntegerArgument(
            "ID",
            "Who is to lead; whoever suits best when it is not given.",
            1,
            ClusterFile.MaxMembers
        );
        member.Arity = ArgumentArity.ZeroOrOne;
        var command = new CliCommand(
            "transfer-leader",
            "Has another member lead, before you stop the leader for example.",
            "ordo cluster transfer-leader",
            "ordo cluster transfer-leader 2"
        )
        {
            member,
            servers,
        };
        command.SetAction(parsed =>
        {
            var targetId = parsed.GetValue(member);
            var response = parsed
                .CreateApiClient(servers)
                .Send(
                    new ApiRequest("POST", "/v1/cluster/transfer-leader")
                    {
                        Body = targetId == 0 ? "{}" : $$"""{"to":{{targetId}}}""",
                    }
                );
            Console.Out.WriteLine($"member {response.GetPropertyDisplayText("leader")} leads");
        });
        return command;
    }

    /// <summary>
    /// Asks the servers in turn until one knows a leader and misses nobody; after a round, who knows most is believed.
    /// </summary>
    /// <remarks>
    /// A member that has just started, or lost its leader a moment ago, may take sound ones for unreachable.
    /// </remarks>
    internal static JsonElement FetchMostCompleteStatus(IReadOnlyList<ApiServerAddress> servers, TimeSpan timeout)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            var statuses = new List<JsonElement>();
            for (
                var first = 0;
                first < servers.Count && !(statuses.Count > 0 && ScoreStatusIncompleteness(statuses[^1]) == 0);
                first++
            )
            {
                statuses.Add(
                    new ApiClient([.. servers.Skip(first), .. servers.Take(first)]).Send(
                        new ApiRequest("GET", "/v1/cluster")
                    )
                );
            }

            var best = statuses.MinBy(ScoreStatusIncompleteness);
            if (HasLeader(best) || Stopwatch.GetElapsedTime(startedAt) >= timeout)
            {
                return best;
            }

            Thread.Sleep(LeaderPollInterval);
        }
    }

    private static bool HasLeader(JsonElement cluster) => cluster.GetPropertyDisplayText("leader") != "-";

    /// <summary>
    /// How much a member misses: others that it does not hear of, and more than all of them the leader.
    /// </summary>
    private static int ScoreStatusIncompleteness(JsonElement cluster) =>
        cluster
            .GetArrayItems("members")
            .Count(member => member.GetPropertyDisplayText("role") is "unreachable" or "joining")
        + (HasLeader(cluster) ? 0 : 1 + cluster.GetArrayItems("members").Count());

    private static void PrintStatus(JsonElement cluster)
    {
        var leader = cluster.GetPropertyDisplayText("leader");
        Console.Out.WriteLine(
            leader == "-" ? "no leader is known"
            : cluster.GetArrayItems("members").All(member => member.GetPropertyDisplayText("id") != leader)
                ? "the order comes from etcd"
            : $"leader: member {leader}, term {cluster.GetPropertyDisplayText("term")}"
        );
        var maxApplied = cluster.GetArrayItems("members").Max(member => member.GetProperty("applied").GetInt64());
        var table = new TextTable("member", "role", "voter", "applied", "behind", "version", "address");
        foreach (var member in cluster.GetArrayItems("members"))
        {
            var voter = member.GetPropertyDisplayText("voter") == "True" ? "yes" : "no";
            table.AddRow(
                member.GetPropertyDisplayText("id"),
                member.GetPropertyDisplayText("role"),
                voter,
                member.GetPropertyDisplayText("applied"),
                $"{maxApplied - member.GetProperty("applied").GetInt64()}",
                ShortenVersion(member.GetPropertyDisplayText("version")),
                member.GetPropertyDisplayText("address")
            );
        }

        table.WriteToConsole();
    }

    /// <summary>A version with the beginning of its commit, as people name it. Members of before say none.</summary>
    private static string ShortenVersion(string version) =>
        version.Split('+') is [var number, { Length: > 7 } commit] ? $"{number}+{commit[..7]}"
        : version.Length == 0 ? "-"
        : version;
}
