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
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public static Verb Create()
    {
        var verb = new Verb(
            "cluster",
            "Tells about the cluster, and changes who takes part and who leads.",
            "ordo cluster status",
            "ordo cluster replace 2"
        )
        {
            CreateStatus(),
            QuotasCommand.Create(),
            CreateTransfer(),
            RestoreCommand.CreateRecover(),
        };
        foreach (var change in MemberVerbs.Create())
        {
            verb.Add(change);
        }

        return verb;
    }

    private static Verb CreateStatus()
    {
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb(
            "status",
            "Shows the members, their roles and how far each is.",
            "ordo cluster status",
            "ordo cluster status --json --server 127.0.0.1:7420"
        )
        {
            servers,
            json,
        };
        verb.SetAction(parsed =>
        {
            var cluster = Ask(parsed.ServersOf(servers), ElectionPatience);
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(cluster.GetRawText());
            }
            else
            {
                Show(cluster);
            }
        });
        return verb;
    }

    private static Verb CreateTransfer()
    {
        var servers = ServerOption.Create();
        var member = VerbOptions.NumberArgument(
            "ID",
            "Who is to lead; whoever suits best when it is not given.",
            1,
            ClusterFile.MaxMembers
        );
        member.Arity = ArgumentArity.ZeroOrOne;
        var verb = new Verb(
            "transfer-leader",
            "Has another member lead, before you stop the leader for example.",
            "ordo cluster transfer-leader",
            "ordo cluster transfer-leader 2"
        )
        {
            member,
            servers,
        };
        verb.SetAction(parsed =>
        {
            var to = parsed.GetValue(member);
            var answer = parsed
                .Client(servers)
                .Send(
                    new ApiRequest("POST", "/v1/cluster/transfer-leader")
                    {
                        Body = to == 0 ? "{}" : $$"""{"to":{{to}}}""",
                    }
                );
            Console.Out.WriteLine($"member {answer.Text("leader")} leads");
        });
        return verb;
    }

    /// <summary>
    /// Asks the servers in turn until one knows a leader and misses nobody; after a round, who knows most is believed.
    /// </summary>
    /// <remarks>
    /// A member that has just started, or lost its leader a moment ago, may take sound ones for unreachable.
    /// </remarks>
    internal static JsonElement Ask(IReadOnlyList<ApiServer> servers, TimeSpan patience)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var views = new List<JsonElement>();
            for (var first = 0; first < servers.Count && !(views.Count > 0 && Missing(views[^1]) == 0); first++)
            {
                views.Add(
                    new ApiClient([.. servers.Skip(first), .. servers.Take(first)]).Send(
                        new ApiRequest("GET", "/v1/cluster")
                    )
                );
            }

            var best = views.MinBy(Missing);
            if (HasLeader(best) || Stopwatch.GetElapsedTime(started) >= patience)
            {
                return best;
            }

            Thread.Sleep(Pause);
        }
    }

    private static bool HasLeader(JsonElement cluster) => cluster.Text("leader") != "-";

    /// <summary>
    /// How much a member misses: others that it does not hear of, and more than all of them the leader.
    /// </summary>
    private static int Missing(JsonElement cluster) =>
        cluster.List("members").Count(member => member.Text("role") is "unreachable" or "joining")
        + (HasLeader(cluster) ? 0 : 1 + cluster.List("members").Count());

    private static void Show(JsonElement cluster)
    {
        var leader = cluster.Text("leader");
        Console.Out.WriteLine(
            leader == "-" ? "no leader is known"
            : cluster.List("members").All(member => member.Text("id") != leader) ? "the order comes from etcd"
            : $"leader: member {leader}, term {cluster.Text("term")}"
        );
        var newest = cluster.List("members").Max(member => member.GetProperty("applied").GetInt64());
        var table = new TextTable("member", "role", "voter", "applied", "behind", "version", "address");
        foreach (var member in cluster.List("members"))
        {
            var voter = member.Text("voter") == "True" ? "yes" : "no";
            table.Add(
                member.Text("id"),
                member.Text("role"),
                voter,
                member.Text("applied"),
                $"{newest - member.GetProperty("applied").GetInt64()}",
                ShortOf(member.Text("version")),
                member.Text("address")
            );
        }

        table.Write();
    }

    /// <summary>A version with the beginning of its commit, as people name it. Members of before say none.</summary>
    private static string ShortOf(string version) =>
        version.Split('+') is [var number, { Length: > 7 } commit] ? $"{number}+{commit[..7]}"
        : version.Length == 0 ? "-"
        : version;
}
