using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Ordo.Client;

/// <summary>The running replicas of one client, for the client's health check.</summary>
internal sealed class ReplicaHealthTracker
{
    private readonly ConcurrentDictionary<IHealthCheck, bool> _replicaHealthChecks = new();

    /// <summary>
    /// Whether Ordo.Testing created the client. If so, the client's replicas start saving checkpoints at the first
    /// command, and stop if their state cannot be saved. Even a short test thus detects a state that cannot be
    /// serialized.
    /// </summary>
    public bool IsUnderTest { get; set; }

    public void AddHealthCheck(IHealthCheck replica) => _replicaHealthChecks[replica] = true;

    public void RemoveHealthCheck(IHealthCheck replica) => _replicaHealthChecks.TryRemove(replica, out _);

    /// <summary>Returns the worst of a client's own health and the health of its replicas.</summary>
    public static async Task<HealthCheckResult> IncludeReplicasAsync(
        IOrdoClient? client,
        HealthCheckResult clientHealth,
        HealthCheckContext context
    )
    {
        var worst = clientHealth;
        foreach (var replica in (client as OrdoClient)?.Replicas._replicaHealthChecks.Keys ?? [])
        {
            var result = await replica.CheckHealthAsync(context).ConfigureAwait(false);
            worst = result.Status < worst.Status ? result : worst;
        }

        return worst;
    }
}
