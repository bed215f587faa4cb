using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Json;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster health</c>: prints the health that the members report, and sets the exit code.</summary>
internal static class HealthCommand
{
    public static CliCommand Create()
    {
        var strict = new Option<bool>("--strict")
        {
            Description = "Also fail if the cluster is degraded. Use this before you stop a member.",
        };
        var command = new CliCommand(
            "health",
            "Shows whether the cluster is healthy, degraded or unavailable. It fails if the cluster is unavailable.",
            "ordo cluster health",
            "ordo cluster health --strict --timeout 2s --json"
        )
        {
            strict,
        };
        command.SetAction(async parsed =>
        {
            var (health, detail, warnings) = await CheckAsync(parsed.GetConnection());
            var lines = warnings.Select(ClusterWarnings.ToLine).Prepend(ToLine(health, detail));
            parsed.PrintResult(
                string.Join(Environment.NewLine, lines),
                new JsonObject
                {
                    ["health"] = ApiJson.GetName(health),
                    ["healthDetail"] = detail,
                    ["warnings"] = new JsonArray([.. warnings]),
                }
            );
            return health switch
            {
                ClusterHealth.Healthy => 0,
                ClusterHealth.Degraded => parsed.GetValue(strict) ? 1 : 0,
                _ => RequestFailedException.UnavailableExitCode,
            };
        });
        return command;
    }

    public static string ToLine(ClusterHealth health, string detail) => $"{ApiJson.GetName(health)}: {detail}";

    /// <summary>Corrects the health that a member reports by the result of a linearizable read.</summary>
    /// <remarks>
    /// A leader needs a moment to notice that it has lost its quorum. A follower that reaches only the leader counts
    /// too few voters, although it serves requests.
    /// </remarks>
    internal static (ClusterHealth Health, string Detail) Combine(bool hasQuorum, ClusterInfo cluster) =>
        (hasQuorum, cluster) switch
        {
            (true, { Health: ClusterHealth.Unavailable }) => (
                ClusterHealth.Degraded,
                $"A quorum answered, but member {cluster.Responder} reports: {cluster.HealthDetail}"
            ),
            (false, { Id: not null }) => (ClusterHealth.Unavailable, $"No quorum answered. {cluster.HealthDetail}"),
            _ => (cluster.Health, cluster.HealthDetail),
        };

    private static async Task<Report> CheckAsync(ConnectionSettings connection)
    {
        var hasQuorum = false;
        try
        {
            hasQuorum = await ClusterProbe.ConfirmQuorumAsync(connection);
            var cluster = await ClusterProbe.FetchStatusAsync(connection, hasQuorum ? null : TimeSpan.Zero);
            var (health, detail) = Combine(hasQuorum, cluster);
            if (cluster.Id is null)
            {
                return new Report(health, detail, Warnings: []);
            }

            var certificateWarnings = await CertificateCheck.FindWarningsAsync(connection, cluster);
            return new Report(health, detail, [.. ClusterWarnings.Find(cluster), .. certificateWarnings]);
        }
        catch (OrdoUnavailableException failure)
        {
            var reason = ClientErrors.GetMessage(failure);
            return hasQuorum
                ? new Report(ClusterHealth.Degraded, $"A quorum answered, but sent no status. {reason}", Warnings: [])
                : new Report(ClusterHealth.Unavailable, reason, Warnings: []);
        }
    }

    private sealed record Report(ClusterHealth Health, string Detail, string[] Warnings);
}
