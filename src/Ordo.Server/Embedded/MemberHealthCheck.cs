using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Client;

namespace Ordo.Server.Embedded;

/// <summary>Healthy while the embedded member is ready and no replica of its client is stuck.</summary>
internal sealed class MemberHealthCheck(EmbeddedMember member, IOrdoClient? client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var reason = member.MemberHost is { } host
            ? await host.GetNotReadyReasonAsync().WaitAsync(cancellationToken)
            : "The member in this process has not started.";
        var memberResult = reason is null
            ? HealthCheckResult.Healthy($"Member {member.Id} is ready.")
            : new HealthCheckResult(context.Registration.FailureStatus, reason);
        return await ReplicaHealthTracker.CombineClientAndReplicaHealthAsync(client, memberResult, context);
    }
}
