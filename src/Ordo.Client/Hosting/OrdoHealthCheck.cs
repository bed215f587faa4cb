using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Ordo.Client.Hosting;

/// <summary>Checks that a member reports a leader or a healthy etcd backend.</summary>
internal sealed class OrdoHealthCheck(IOrdoClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            // A health check must report an outage immediately instead of retrying until the timeout.
            var cluster = client is OrdoClient grpcClient
                ? ProtocolMapper.ToModel(
                    await grpcClient.ReadInvoker.GetClusterFailFastAsync(cancellationToken).ConfigureAwait(false)
                )
                : await client.GetClusterAsync(cancellationToken).ConfigureAwait(false);
            if (cluster is { Leader: null, Backend: { Endpoints.Count: > 0 } backend })
            {
                var description = $"Connected to member {cluster.Responder}. The backend is {backend.Name}.";
                return backend.Healthy
                    ? HealthCheckResult.Healthy(description)
                    : new HealthCheckResult(context.Registration.FailureStatus, $"{description} {backend.Detail}");
            }

            return cluster.Leader is { } leader
                ? HealthCheckResult.Healthy($"Connected to member {cluster.Responder}. The leader is member {leader}.")
                : new HealthCheckResult(
                    context.Registration.FailureStatus,
                    $"Member {cluster.Responder} does not know of a current leader. Check that a "
                        + "quorum of members is running."
                );
        }
        catch (OrdoException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
