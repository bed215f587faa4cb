using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Declarations;

/// <summary>Sends the declarations of one client to the cluster, and retries until all are confirmed.</summary>
/// <remarks>
/// The host waits only for the first attempt. An unlimited wait could deadlock, because the quorum may need a member
/// that is embedded in an instance that starts later. The client therefore holds back each request for a declared name
/// until the declaration is confirmed. Such a request could otherwise create the name with the default definition.
/// </remarks>
/// <param name="getClient">Resolves the client on demand, because the client also depends on this service.</param>
internal sealed partial class DeclarationService(
    IEnumerable<Declaration> declarations,
    Func<IOrdoClient> getClient,
    ILogger logger
) : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Kind, string Name), DeclarationState> _states = declarations.ToDictionary(
        declaration => (declaration.Kind, declaration.Name),
        declaration => new DeclarationState(declaration)
    );

#pragma warning disable CA2213 // The source has no timer or wait handle, and the retry loop can outlive the disposal.
    private readonly CancellationTokenSource _stopping = new();
#pragma warning restore CA2213
    private readonly Lock _startLock = new();
    private Task? _firstAttempt;

    private IEnumerable<DeclarationState> Unconfirmed => _states.Values.Where(state => !state.IsConfirmed);

    /// <summary>Returns the declaration of a name, or null if it is not declared.</summary>
    public DeclarationState? Find(string kind, string name) => _states.GetValueOrDefault((kind, name));

    /// <summary>
    /// Starts to send the declarations, and returns the first attempt. The client also calls this method, because an
    /// application can use the client before its host starts.
    /// </summary>
    public Task EnsureStartedAsync()
    {
        lock (_startLock)
        {
            return _firstAttempt ??= DetachedExecutionContext.RunAsync(async () =>
            {
                var client = getClient();
                await ApplyUnconfirmedAsync(client).ConfigureAwait(false);
                _ = RetryAsync(client);
            });
        }
    }

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await EnsureStartedAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (GetFailures().OfType<OrdoRejectedException>().FirstOrDefault() is { } rejection)
        {
            await _stopping.CancelAsync().ConfigureAwait(false);
            throw rejection;
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => _stopping.CancelAsync();

    public void Dispose() => _stopping.Cancel();

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            GetFailures().FirstOrDefault() is { } failure
                ? new HealthCheckResult(context.Registration.FailureStatus, failure.Message)
                : HealthCheckResult.Healthy()
        );

    private IEnumerable<OrdoException> GetFailures() =>
        _states.Values.Select(state => state.GetFailure()).OfType<OrdoException>();

    private async Task RetryAsync(IOrdoClient client)
    {
        try
        {
            for (var retryCount = 0; Unconfirmed.Any(); retryCount++)
            {
                var delay = RetryPolicy.ComputeBackoff(InitialRetryDelay, MaxRetryDelay, retryCount, Random.Shared);
                await Task.Delay(delay, ClientClock.Of(client), _stopping.Token).ConfigureAwait(false);
                await ApplyUnconfirmedAsync(client).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or ObjectDisposedException)
        {
            // The host has stopped, or the application has disposed the client.
        }
    }

    /// <summary>Tries each declaration once. The attempts are concurrent, so an outage costs one timeout.</summary>
    private Task ApplyUnconfirmedAsync(IOrdoClient client) =>
        Task.WhenAll(Unconfirmed.Select(state => ApplyAsync(state, client)));

    private async Task ApplyAsync(DeclarationState state, IOrdoClient client)
    {
        var (kind, name) = state.Declaration;
        try
        {
            await state.Declaration.ApplyAsync(client, _stopping.Token).ConfigureAwait(false);
            LogConfirmed(kind, name);
            state.Confirm();
        }
        catch (OrdoException failure)
        {
            var level = failure is OrdoRejectedException ? LogLevel.Error : LogLevel.Warning;
            LogFailed(level, kind, name, failure.Message);
            state.RecordFailure(failure);
        }
    }

    [LoggerMessage(EventId = 32, Level = LogLevel.Information, Message = "Declared the {Kind} {Name}.")]
    private partial void LogConfirmed(string kind, string name);

    [LoggerMessage(EventId = 33, Message = "Failed to declare the {Kind} {Name}, so it cannot be used yet: {Reason}")]
    private partial void LogFailed(LogLevel level, string kind, string name, string reason);
}
