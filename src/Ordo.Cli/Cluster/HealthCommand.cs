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

    private static async Task<Report> CheckAsync(ConnectionSettings connection)
    {
        try
        {
            // The status may be out of date, because a leader needs a moment to notice that it has lost its quorum.
            var hasQuorum = await ClusterProbe.ConfirmQuorumAsync(connection);
            var cluster = await ClusterProbe.FetchStatusAsync(connection, hasQuorum ? null : TimeSpan.Zero);
            if (cluster.Id is null)
            {
                return new Report(cluster.Health, cluster.HealthDetail, Warnings: []);
            }

            var certificateWarnings = await CertificateCheck.FindWarningsAsync(connection, cluster);
            string[] warnings = [.. ClusterWarnings.Find(cluster), .. certificateWarnings];
            return hasQuorum
                ? new Report(cluster.Health, cluster.HealthDetail, warnings)
                : new Report(ClusterHealth.Unavailable, $"No quorum answered. {cluster.HealthDetail}", warnings);
        }
        catch (OrdoUnavailableException failure)
        {
            return new Report(ClusterHealth.Unavailable, ClientErrors.GetMessage(failure), Warnings: []);
        }
    }

    private sealed record Report(ClusterHealth Health, string Detail, string[] Warnings);
}
