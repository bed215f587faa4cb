using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>The work of one term, which is the time for which a process holds a lock.</summary>
/// <param name="services">The application's root services.</param>
/// <param name="held">The lock. It is released when the returned task completes.</param>
/// <param name="termEnding">Canceled when the lock is lost or the host stops.</param>
internal delegate Task LeaderWork(IServiceProvider services, IHeldLock held, CancellationToken termEnding);

/// <summary>Acquires a lock, runs some work while it holds the lock, and repeats this until the host stops.</summary>
/// <param name="serviceType">The type that does the work.</param>
internal sealed partial class LeaderElection(
    ILock leaderLock,
    LeaderWork work,
    Type serviceType,
    IServiceProvider services,
    TimeProvider clock,
    ILogger<LeaderElection> logger
) : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>Runs before the host starts any service.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (services.GetServices<IHostedService>().Any(service => service.GetType() == serviceType))
        {
            throw new InvalidOperationException(
                $"{serviceType.Name} needs the lock '{leaderLock.Name}', but it is also a hosted service, which would "
                    + "run in every process. Remove its AddHostedService call."
            );
        }

        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Begins to stop as soon as the host does. The host stops its services one at a time, so this election could
    /// otherwise still win its lock while a slower service is stopping.
    /// </summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _ = StopAsync(cancellationToken); // The host calls StopAsync again later, and waits for it.
        return Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var failureCount = 0;
        while (!stoppingToken.IsCancellationRequested)
        {
            var held = await TryAcquireAsync(stoppingToken).ConfigureAwait(false);
            if (held is not null && await TryLeadAsync(held, stoppingToken).ConfigureAwait(false))
            {
                failureCount = 0;
                continue;
            }

            var delay = RetryPolicy.ComputeBackoff(InitialRetryDelay, MaxRetryDelay, failureCount++, Random.Shared);
            await Task.Delay(delay, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for the lock. Returns null if the request fails or the host stops.</summary>
    private async Task<IHeldLock?> TryAcquireAsync(CancellationToken stoppingToken)
    {
        try
        {
            LogWaiting(leaderLock.Name);
            return await leaderLock.AcquireAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            return null;
        }
        catch (OrdoException failure)
        {
            // A rejection, such as a missing permission, lasts until an operator acts.
            var level = failure is OrdoRejectedException ? LogLevel.Error : LogLevel.Warning;
            LogAcquireFailed(level, leaderLock.Name, failure.Message);
            return null;
        }
    }

    /// <summary>Runs the work of one term, and then releases the lock. Returns false if the work has failed.</summary>
    private async Task<bool> TryLeadAsync(IHeldLock held, CancellationToken stoppingToken)
    {
        using var termEnding = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, held.Lost);
        try
        {
            LogElected(leaderLock.Name, held.Token);
            await work(services, held, termEnding.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested || !held.IsHeld)
        {
            return true;
        }
#pragma warning disable CA1031 // The work is application code. Any failure hands the lock to the next process.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogWorkFailed(failure, leaderLock.Name);
            return false;
        }
        finally
        {
            if (held.IsHeld)
            {
                LogResigning(leaderLock.Name);
            }
            else
            {
                LogLost(leaderLock.Name);
            }

            await held.DisposeAsync().ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 20, Level = LogLevel.Information, Message = "Waiting to become the leader of {LockName}.")]
    private partial void LogWaiting(string lockName);

    [LoggerMessage(
        EventId = 21,
        Level = LogLevel.Information,
        Message = "Became the leader of {LockName} with fencing token {Token}."
    )]
    private partial void LogElected(string lockName, long token);

    [LoggerMessage(EventId = 22, Level = LogLevel.Information, Message = "Giving up the leadership of {LockName}.")]
    private partial void LogResigning(string lockName);

    [LoggerMessage(
        EventId = 23,
        Level = LogLevel.Warning,
        Message = "Lost the leadership of {LockName}, because its lease was revoked or was not renewed in time."
    )]
    private partial void LogLost(string lockName);

    [LoggerMessage(EventId = 24, Message = "Failed to acquire the lock {LockName}, and will retry: {Reason}")]
    private partial void LogAcquireFailed(LogLevel level, string lockName, string reason);

    [LoggerMessage(
        EventId = 25,
        Level = LogLevel.Error,
        Message = "Failed as the leader of {LockName}. The next leader starts the work again."
    )]
    private partial void LogWorkFailed(Exception failure, string lockName);
}
