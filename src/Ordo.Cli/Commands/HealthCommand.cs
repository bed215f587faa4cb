using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster health</c>: reports through its exit code whether the cluster has a quorum.</summary>
internal static class HealthCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "health",
            "Checks that the cluster has a quorum. The exit code is 0 only if it has one.",
            "ordo cluster health",
            "ordo cluster health --timeout 2s --json"
        );
        command.SetAction(async parsed =>
        {
            var (isHealthy, detail, tolerance) = await CheckAsync(parsed.GetConnection());
            parsed.PrintResult(
                $"{(isHealthy ? "healthy" : "unhealthy")}: {detail}",
                new()
                {
                    ["healthy"] = isHealthy,
                    ["detail"] = detail,
                    ["voters"] = tolerance?.Voters,
                    ["reachableVoters"] = tolerance?.ReachableVoters,
                    ["quorum"] = tolerance?.Quorum,
                }
            );
            return isHealthy ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

    private static async Task<(bool IsHealthy, string Detail, FaultTolerance? Tolerance)> CheckAsync(
        ConnectionSettings connection
    )
    {
        try
        {
            // The status may be out of date, because a leader needs a moment to notice that it has lost its quorum.
            var hasQuorum = await ClusterProbe.ConfirmQuorumAsync(connection);
            var cluster = await ClusterProbe.FetchStatusAsync(connection, hasQuorum ? null : TimeSpan.Zero);
            var backend = cluster.Backend!;
            if (cluster.Id is null)
            {
                return (false, backend.Detail, null);
            }

            var tolerance = backend.Endpoints.Count == 0 ? FaultTolerance.Of(cluster.Members) : null;
            var summary = tolerance?.ToString() ?? $"The log is stored in {backend.Name}";
            return (
                hasQuorum && backend.IsHealthy,
                $"{(hasQuorum ? "" : "No quorum. ")}{summary}. {backend.Detail}".TrimEnd(),
                tolerance
            );
        }
        catch (OrdoUnavailableException failure)
        {
            return (false, ClientErrors.GetMessage(failure), null);
        }
    }
}
