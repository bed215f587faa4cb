using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Client.Requests;

namespace Ordo.Client.Hosting;

/// <summary>
/// Checks that a member reports a leader or a healthy etcd backend. Also checks that the client's replicas can apply
/// commands.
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
            // A health check must report an outage immediately instead of retrying until the timeout.
            var cluster = client is OrdoClient grpcClient
                ? ProtocolMapper.ToClusterInfo(
                    await grpcClient.UnaryInvoker.DescribeClusterFailFastAsync(cancellationToken).ConfigureAwait(false)
                )
                : await client.DescribeClusterAsync(cancellationToken).ConfigureAwait(false);
            if (cluster is { LeaderId: null, Backend: { Endpoints.Count: > 0 } backend })
            {
                var description = $"Connected to member {cluster.RespondingMemberId}. The backend is {backend.Name}.";
                return backend.IsHealthy
                    ? HealthCheckResult.Healthy(description)
                    : new HealthCheckResult(context.Registration.FailureStatus, $"{description} {backend.Detail}");
            }

            return cluster.LeaderId is { } leader
                ? HealthCheckResult.Healthy(
                    $"Connected to member {cluster.RespondingMemberId}. The leader is member {leader}."
                )
                : new HealthCheckResult(
                    context.Registration.FailureStatus,
                    $"Member {cluster.RespondingMemberId} does not know of a current leader. Check that a "
                        + "quorum of members is running."
                );
        }
        catch (OrdoException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
