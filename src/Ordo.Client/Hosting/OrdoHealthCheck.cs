using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Client.Requests;

namespace Ordo.Client.Hosting;

/// <summary>
/// Healthy while a member knows a leader or has a healthy backend, and no replica of the client is stuck.
/// </summary>
internal sealed class OrdoHealthCheck(IOrdoClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var cluster = await CheckClusterAsync(context, cancellationToken).ConfigureAwait(false);
        return await ReplicaHealthTracker
            .CombineClientAndReplicaHealthAsync(client, cluster, context)
            .ConfigureAwait(false);
    }

    private async Task<HealthCheckResult> CheckClusterAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var cluster = client is OrdoClient grpcClient // Who asks for health does not wait for it.
                ? ProtocolMapper.ToClusterInfo(
                    await grpcClient.UnaryInvoker.DescribeClusterFailFastAsync(cancellationToken).ConfigureAwait(false)
                )
                : await client.DescribeClusterAsync(cancellationToken).ConfigureAwait(false);
            if (cluster is { LeaderId: null, Backend: { Endpoints.Count: > 0 } backend })
            {
                var description = $"Member {cluster.RespondingMemberId} answers; the log is in {backend.Name}.";
                return backend.IsHealthy
                    ? HealthCheckResult.Healthy(description)
                    : new HealthCheckResult(context.Registration.FailureStatus, $"{description} {backend.Detail}");
            }

            return cluster.LeaderId is { } leader
                ? HealthCheckResult.Healthy($"Member {cluster.RespondingMemberId} answers; member {leader} leads.")
                : new HealthCheckResult(
                    context.Registration.FailureStatus,
                    $"Member {cluster.RespondingMemberId} answers, and knows no leader."
                );
        }
        catch (OrdoException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
