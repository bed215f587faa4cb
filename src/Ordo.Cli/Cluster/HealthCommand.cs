using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster health</c>: reports through its exit code whether the cluster has a quorum.</summary>
internal static class HealthCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "health",
            "Checks that the cluster has a quorum, and prints warnings. The exit code is 0 only with a quorum.",
            "ordo cluster health",
            "ordo cluster health --timeout 2s --json"
        );
        command.SetAction(async parsed =>
        {
            var (isHealthy, detail, tolerance, warnings) = await CheckAsync(parsed.GetConnection());
            var verdict = $"{(isHealthy ? "healthy" : "unhealthy")}: {detail}";
            parsed.PrintResult(
                string.Join(Environment.NewLine, warnings.Select(ClusterWarnings.ToLine).Prepend(verdict)),
                new JsonObject
                {
                    ["healthy"] = isHealthy,
                    ["detail"] = detail,
                    ["voters"] = tolerance?.Voters,
                    ["reachableVoters"] = tolerance?.ReachableVoters,
                    ["quorum"] = tolerance?.Quorum,
                    ["warnings"] = new JsonArray([.. warnings]),
                }
            );
            return isHealthy ? 0 : RequestFailedException.UnavailableExitCode;
        });
        return command;
    }

    private static async Task<Health> CheckAsync(ConnectionSettings connection)
    {
        try
        {
            // The status may be out of date, because a leader needs a moment to notice that it has lost its quorum.
            var hasQuorum = await ClusterProbe.ConfirmQuorumAsync(connection);
            var cluster = await ClusterProbe.FetchStatusAsync(connection, hasQuorum ? null : TimeSpan.Zero);
            var backend = cluster.Backend!;
            if (cluster.Id is null)
            {
                return new Health(Healthy: false, backend.Detail ?? "", Tolerance: null, Warnings: []);
            }

            var tolerance = backend.Endpoints.Count == 0 ? FaultTolerance.Of(cluster.Members) : null;
            var summary = tolerance?.ToString() ?? $"The log is stored in {backend.Name}";
            return new Health(
                hasQuorum && backend.Healthy,
                $"{(hasQuorum ? "" : "No quorum. ")}{summary}. {backend.Detail}".TrimEnd(),
                tolerance,
                [.. ClusterWarnings.Find(cluster), .. await CertificateCheck.FindWarningsAsync(connection, cluster)]
            );
        }
        catch (OrdoUnavailableException failure)
        {
            return new Health(Healthy: false, ClientErrors.GetMessage(failure), Tolerance: null, Warnings: []);
        }
    }

    private sealed record Health(bool Healthy, string Detail, FaultTolerance? Tolerance, string[] Warnings);
}
