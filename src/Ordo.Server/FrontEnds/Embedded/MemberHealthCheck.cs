using Microsoft.Extensions.Diagnostics.HealthChecks;
using Ordo.Client;

namespace Ordo.Server.Embedded;

/// <summary>
/// Reports healthy if the embedded member can serve requests and none of the application's replicas is stuck on a topic
/// message.
/// </summary>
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
        return await ReplicaHealthTracker.IncludeReplicasAsync(client, memberResult, context);
    }
}
