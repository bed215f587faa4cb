using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Shared;

namespace Ordo.Server.Multiplexing;

/// <summary>The way of a connection from the endpoint that accepted it to the one that speaks HTTP/2.</summary>
/// <remarks>To Kestrel it is an address to listen at; no socket belongs to it.</remarks>
internal sealed class ConnectionHandoffEndPoint(EndPoint port) : EndPoint
{
    private const int MaxQueuedConnections = 64; // Kestrel takes them out at once; when it does not, the next one waits.

    private readonly Channel<ConnectionContext> _connectionQueue = Channel.CreateBounded<ConnectionContext>(
        MaxQueuedConnections
    );

    /// <summary>Hands a connection over, and waits for its end; a port that stops aborts it instead.</summary>
    public async Task HandOffAndWaitForCloseAsync(ConnectionContext connection)
    {
        await using var wrapper = new HandoffConnection(connection);
        try
        {
            await _connectionQueue.Writer.WriteAsync(wrapper);
        }
        catch (ChannelClosedException)
        {
            connection.Abort();
            return;
        }

        await wrapper.DisposedTask;
    }

    public override string ToString() => $"{port} (HTTP/2)";

    internal sealed class ListenerFactory : IConnectionListenerFactory, IConnectionListenerFactorySelector
    {
        public bool CanBind(EndPoint endpoint) => endpoint is ConnectionHandoffEndPoint;

        public ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        ) => ValueTask.FromResult<IConnectionListener>(new Listener((ConnectionHandoffEndPoint)endpoint));
    }

    private sealed class Listener(ConnectionHandoffEndPoint handoff) : IConnectionListener
    {
        public EndPoint EndPoint => handoff;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await handoff._connectionQueue.Reader.WaitToReadAsync(cancellationToken))
            {
                if (handoff._connectionQueue.Reader.TryRead(out var connection))
                {
                    return connection;
                }
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            handoff._connectionQueue.Writer.TryComplete();
            return ValueTask.CompletedTask;
        }

        public async ValueTask DisposeAsync()
        {
            handoff._connectionQueue.Writer.TryComplete();
            while (handoff._connectionQueue.Reader.TryRead(out var connection))
            {
                connection.Abort();
                await connection.DisposeAsync();
            }
        }
    }

    /// <summary>A connection as the endpoint of HTTP/2 sees it; the endpoint that accepted it closes it.</summary>
    private sealed class HandoffConnection(ConnectionContext accepted) : DelegatingConnection(accepted)
    {
        private readonly TaskCompletionSource _disposedSource = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task DisposedTask => _disposedSource.Task;

        /// <summary>The accepting endpoint's features, over which the endpoint of HTTP/2 lays its own.</summary>
        public override IFeatureCollection Features { get; } = new FeatureCollection(accepted.Features);

        public override ValueTask DisposeAsync()
        {
            _disposedSource.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
