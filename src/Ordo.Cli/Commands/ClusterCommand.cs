using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster</c>: shows the status of the cluster, and changes its members and its leader.</summary>
internal static partial class ClusterCommand
{
    /// <summary>
    /// How long to wait before reporting that there is no leader. The time is long enough for several elections.
    /// </summary>
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long one unresponsive member can delay the status.</summary>
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(5);

    public static CliCommand Create()
    {
        var command = new CliCommand(
            "cluster",
            "Shows the status of the cluster, and changes its members and its leader.",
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

    /// <summary>
    /// Returns the most complete cluster status that any member reports. If no member can reach a quorum, this method
    /// retries until the timeout, because an election may be in progress.
    /// </summary>
    /// <remarks>
    /// A member that has just started or has just lost its leader may report healthy members as unreachable. This
    /// method therefore queries the members in turn. It stops at the first status that shows a quorum and no
    /// unreachable or joining member.
    /// </remarks>
    /// <param name="members">One function for each member, which fetches the status from that member.</param>
    /// <param name="timeout">How long to keep asking while no member reaches a quorum.</param>
    /// <exception cref="OrdoUnavailableException">No member answered.</exception>
    internal static async Task<ClusterInfo> FetchMostCompleteStatusAsync(
        IReadOnlyList<Func<Task<ClusterInfo>>> members,
        TimeSpan timeout
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            var statuses = new List<ClusterInfo>();
            OrdoUnavailableException? lastFailure = null;
            foreach (var describe in members)
            {
                try
                {
                    statuses.Add(await describe());
                    if (CountUnknowns(statuses[^1]) == 0)
                    {
                        break;
                    }
                }
                catch (OrdoUnavailableException failure)
                {
                    lastFailure = failure;
                }
            }

            var best = statuses.MinBy(CountUnknowns) ?? throw lastFailure!;
            if (ReachesQuorum(best) || Stopwatch.GetElapsedTime(startedAt) >= timeout)
            {
                return best;
            }

            await Task.Delay(LeaderPollInterval);
        }
    }

    /// <summary>Returns the most complete status among these servers, with one client for each.</summary>
    internal static async Task<ClusterInfo> FetchMostCompleteStatusAsync(
        IReadOnlyList<ApiServerAddress> servers,
        TimeSpan timeout
    )
    {
        // If no server is listening, this call reports a single error that lists all of them.
        (await ClientFactory.ConnectAsync(servers)).Dispose();
        return await FetchMostCompleteStatusAsync(
            [.. servers.Select<ApiServerAddress, Func<Task<ClusterInfo>>>(server => () => DescribeAsync(server))],
            timeout
        );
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

    private static async Task<ClusterInfo> DescribeAsync(ApiServerAddress server)
    {
        using var client = ClientFactory.CreateForCommand([server]);
        using var timeout = new CancellationTokenSource(MemberTimeout);
        try
        {
            await client.ConnectAsync(retryFor: TimeSpan.Zero, timeout.Token);
            return await client.DescribeClusterAsync(timeout.Token);
        }
        catch (OperationCanceledException failure)
        {
            throw new OrdoUnavailableException(
                $"Cannot get the cluster's status, because {server} did not answer in time.",
                failure
            );
        }
    }

    private static CliCommand CreateStatusCommand()
    {
        var servers = new ServerOption();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "status",
            "Shows the members, their roles and their progress.",
            "ordo cluster status",
            "ordo cluster status --json --server 127.0.0.1:7420"
        )
        {
            servers,
            json,
        };
        command.SetAction(async parsed =>
        {
            var cluster = await FetchMostCompleteStatusAsync(servers.GetServers(parsed), LeaderWaitTimeout);
            cluster = MarkUnknownMembers(cluster);
            if (parsed.GetValue(json))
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
        var servers = new ServerOption();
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
            servers,
        };
        command.SetAction(async parsed =>
        {
            var target = (int)parsed.GetValue(member);
            using var client = await servers.ConnectAsync(parsed);
            var leader = await client.Admin.TransferLeaderAsync(target == 0 ? null : target);
            Console.Out.WriteLine($"member {leader} is the leader");
        });
        return command;
    }

    private static bool ReachesQuorum(ClusterInfo cluster) =>
        cluster.LeaderId is not null || cluster.Backend is { IsHealthy: true };

    /// <summary>
    /// Scores how incomplete a cluster status is. Lower is better. Each unreachable or joining member adds 1. A status
    /// without a quorum gets a penalty, so it always scores worse than a status with a quorum.
    /// </summary>
    private static int CountUnknowns(ClusterInfo cluster) =>
        cluster.Members.Count(member => member.Role is "unreachable" or "joining")
        + (ReachesQuorum(cluster) ? 0 : 1 + cluster.Members.Count);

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
        Console.Out.WriteLine(DescribeLeaderAndBackend(cluster));
        var maxApplied = cluster.Members.Select(member => member.AppliedIndex).DefaultIfEmpty().Max();
        var table = new TextTable("member", "role", "voter", "applied", "behind", "version", "address");
        foreach (var member in cluster.Members)
        {
            var isKnown = member.Role != "unknown";
            table.AddRow(
                $"{member.Id}",
                member.Role,
                member.IsVoter ? "yes" : "no",
                isKnown ? $"{member.AppliedIndex}" : "-",
                isKnown ? $"{maxApplied - member.AppliedIndex}" : "-",
                ShortenVersion(member.Version),
                member.Address
            );
        }

        table.WriteToConsole();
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
            cluster.Backend is { } backend ? ToJson(backend) : null
        );

    private static BackendJson ToJson(ClusterBackend backend) =>
        new(backend.Name, backend.Endpoints, backend.IsHealthy, backend.Detail);

    private static MemberJson ToJson(ClusterMember member) =>
        new(member.Id, member.Role, member.IsVoter, member.AppliedIndex, member.Address, member.Version);

    private sealed record ClusterJson(int? Leader, long Term, IReadOnlyList<MemberJson> Members, BackendJson? Backend);

    private sealed record BackendJson(string Name, IReadOnlyList<string> Endpoints, bool Healthy, string Detail);

    private sealed record MemberJson(int Id, string Role, bool Voter, long Applied, string Address, string Version);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ClusterJson))]
    private sealed partial class ClusterJsonContext : JsonSerializerContext;
}
