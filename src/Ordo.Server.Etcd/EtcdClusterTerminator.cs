using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Server.Etcd;

/// <summary>Terminates a cluster in etcd, without the help of a member.</summary>
internal static class EtcdClusterTerminator
{
    private const string RetryAdvice = "The command may have taken effect, and can be repeated.";

    /// <summary>Gives up as soon as etcd rejects a call or has been unavailable for a few seconds.</summary>
    /// <returns>An error message, or null if the cluster is terminated.</returns>
    /// <exception cref="MemberInvariantException">The TLS files or the cluster's keys cannot be read.</exception>
    public static async Task<string?> TerminateAsync(EtcdOptions options, Guid clusterId, TimeProvider clock)
    {
        using var stop = new CancellationTokenSource();
        var problem = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var health = new EtcdHealthTracker(MemberId.None, OnHealthChanged, NullLogger.Instance);
        using var connection = new EtcdConnection(options, health, clock, NullLogger.Instance, stop.Token);
        var registry = new EtcdClusterRegistry(new PrefixedEtcdStore(connection, options.KeyPrefix));
        var termination = registry.TerminateAsync(clusterId);
        if (await Task.WhenAny(termination, problem.Task) == problem.Task)
        {
            await stop.CancelAsync();
            await ((Task)termination).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return $"{await problem.Task} {RetryAdvice}";
        }

        try
        {
            return await termination is { } rejection ? $"Nothing was changed. {rejection}" : null;
        }
        catch (RpcException failure)
        {
            return $"{connection.DescribeError(failure)} {RetryAdvice}";
        }

        void OnHealthChanged(LogBackendHealth changed)
        {
            if (changed.ReadRejection is { } reason)
            {
                problem.TrySetResult(reason);
            }
        }
    }
}
