using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Ordo.Client.Hosting;

/// <summary>Reports the consumers that are active in this process and are retrying after a failure.</summary>
internal sealed class TopicConsumerHealthCheck : IHealthCheck
{
    public const string Name = "ordo-consumers";

    private readonly ConcurrentDictionary<TopicConsumerRegistration, string> _failures = new();

    public void ReportFailure(TopicConsumerRegistration consumer, string position, string reason) =>
        _failures[consumer] =
            $"The consumer '{consumer.Name}' of '{consumer.Topic}' is blocked at {position}: {reason}";

    public void ClearFailure(TopicConsumerRegistration consumer) => _failures.TryRemove(consumer, out _);

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        var failures = _failures.Values;
        return Task.FromResult(
            failures.Count == 0
                ? HealthCheckResult.Healthy()
                : new HealthCheckResult(context.Registration.FailureStatus, string.Join(' ', failures))
        );
    }
}
