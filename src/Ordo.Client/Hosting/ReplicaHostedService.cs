using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>Starts a replica when the host starts, and disposes of the replica when the host stops.</summary>
internal sealed partial class ReplicaHostedService<TState>(Replica<TState> replica, ReplicaOptions options)
    : IHostedService,
        IAsyncDisposable
    where TState : class, new()
{
    private static readonly TimeSpan JoinRetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _clock = ClientClock.Of(replica.Topic);
    private readonly CancellationTokenSource _joinCancellationSource = new();

    /// <summary>
    /// Completes when the replica has caught up with its topic. It fails with the first error that is not temporary.
    /// </summary>
    private readonly TaskCompletionSource _joinCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private Task _joinRetryLoopTask = Task.CompletedTask;

    public Replica<TState> Replica => replica;

    /// <summary>
    /// Starts the replica, and waits up to <c>StartTimeout</c> for it to catch up. An unlimited wait could deadlock.
    /// For example, the quorum may need a member in a second application that starts only after this one.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _joinRetryLoopTask = DetachedExecutionContext.RunAsync(() =>
            JoinWithRetriesAsync(_joinCancellationSource.Token)
        );
        try
        {
            await _joinCompletionSource
                .Task.WaitAsync(options.StartTimeout, _clock, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            LogJoinTimedOut(options.Logger, replica.Topic.Name, options.StartTimeout.TotalSeconds);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _joinCancellationSource.CancelAsync().ConfigureAwait(false);
        await _joinRetryLoopTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await replica.DisposeAsync().ConfigureAwait(false);
    }

    private async Task JoinWithRetriesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await replica.JoinAsync(cancellationToken).ConfigureAwait(false);
                _joinCompletionSource.TrySetResult();
                return;
            }
            catch (OrdoException failure) when (failure is not OrdoRejectedException)
            {
                // The failure is temporary, so retry after the delay below. The replica itself logs the cause.
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                _joinCompletionSource.TrySetException(failure);
                // Mark the exception as observed, because nothing awaits this task once StartAsync has timed out. The
                // log and the health check still report the failure.
                _ = _joinCompletionSource.Task.Exception;
            }

            await Task.Delay(JoinRetryInterval, _clock, cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(
        EventId = 17,
        Level = LogLevel.Warning,
        Message = "The replica of {Topic} did not load its state and catch up with the topic within {Seconds} s. "
            + "It keeps trying in the background."
    )]
    private static partial void LogJoinTimedOut(ILogger logger, string topic, double seconds);
}
