using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Client.Requests;

namespace Ordo.Client.Hosting;

/// <summary>Healthy while a member knows a leader and no replica of the client is stuck.</summary>
internal sealed class OrdoHealthCheck(IOrdoClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var cluster = await CheckClusterAsync(context, cancellationToken).ConfigureAwait(false);
        return await ReplicaRegistry.CombineAsync(client, cluster, context).ConfigureAwait(false);
    }

    private async Task<HealthCheckResult> CheckClusterAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var cluster = client is OrdoClient own // Who asks for health does not wait for it.
                ? Answers.ClusterOf(await own.Calls.DescribeNowAsync(cancellationToken).ConfigureAwait(false))
                : await client.DescribeClusterAsync(cancellationToken).ConfigureAwait(false);
            return cluster.Leader is { } leader
                ? HealthCheckResult.Healthy($"Member {cluster.AnsweredBy} answers; member {leader} leads.")
                : new HealthCheckResult(
                    context.Registration.FailureStatus,
                    $"Member {cluster.AnsweredBy} answers, and knows no leader."
                );
        }
        catch (OrdoException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }
    }
}
