using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>Joins a replica when the host starts, and disposes of it when the host stops.</summary>
internal sealed partial class ReplicaService<TState>(Replica<TState> replica, ReplicaOptions options)
    : IHostedService,
        IAsyncDisposable
    where TState : class, new()
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stop = new();

    /// <summary>Completes when the replica has joined, or fails with the first error that is not temporary.</summary>
    private readonly TaskCompletionSource _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task _joining = Task.CompletedTask;

    public Replica<TState> Replica => replica;

    /// <summary>Waits for a limited time, because the quorum may depend on hosts that start after this one.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _joining = OwnContext.RunAsync(() => JoinAsync(_stop.Token));
        try
        {
            await _outcome.Task.WaitAsync(options.StartTimeout, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            LogNotJoined(options.Log, replica.Topic.Name, options.StartTimeout.TotalSeconds);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await replica.DisposeAsync().ConfigureAwait(false);
    }

    private async Task JoinAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await replica.JoinAsync(stop).ConfigureAwait(false);
                _outcome.TrySetResult();
                return;
            }
            catch (OrdoException failure) when (failure is not OrdoRefusedException)
            {
                // The replica logs why the cluster is unavailable.
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                _outcome.TrySetException(failure);
                _ = _outcome.Task.Exception; // After the timeout, only the log and the health check report it.
            }

            await Task.Delay(RetryInterval, stop).ConfigureAwait(false);
        }
    }

    [LoggerMessage(
        EventId = 17,
        Level = LogLevel.Warning,
        Message = "The replica of {Topic} did not join within {Seconds} s. It keeps trying in the background."
    )]
    private static partial void LogNotJoined(ILogger log, string topic, double seconds);
}
