using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>The replica of a program: it joins when the host starts, before the first request is taken.</summary>
internal sealed class ReplicaService<TState>(
    IOrdoClient client,
    string topic,
    ReplicaOptions options,
    ILoggerFactory loggers
) : IHostedService, IReplica<TState>
    where TState : class, new()
{
    private readonly Replica<TState> _replica = new(
        client.Topic(topic),
        options with
        {
            Log = loggers.CreateLogger($"Ordo.Replica.{topic}"),
        }
    );

    public ITopic Topic => _replica.Topic;

    public long Offset => _replica.Offset;

    /// <summary>
    /// Waits as long as the host lets it: programs that have a member in them start one after the other.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await _replica.JoinAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (OrdoNotDoneException failure) when (failure is not OrdoRefusedException)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _replica.DisposeAsync().AsTask();

    public TResult Read<TResult>(Func<TState, TResult> read) => _replica.Read(read);

    public Task SyncAsync(CancellationToken cancellationToken = default) => _replica.SyncAsync(cancellationToken);

    public Task<TResult> SubmitAsync<TCommand, TResult>(
        TCommand command,
        CancellationToken cancellationToken = default
    ) => _replica.SubmitAsync<TCommand, TResult>(command, cancellationToken);

    public ValueTask DisposeAsync() => _replica.DisposeAsync();
}
