using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Shared;

namespace Ordo.Server.Multiplexing;

/// <summary>A Kestrel endpoint without a socket. It serves connections that another endpoint has accepted.</summary>
/// <remarks>This lets one port serve two protocols, such as HTTP/1.1 and HTTP/2, or cleartext and TLS.</remarks>
internal sealed class ConnectionHandoffEndPoint(EndPoint port) : EndPoint
{
    private const int MaxQueuedConnections = 64; // A handoff waits while the queue is full.

    private readonly Channel<ConnectionContext> _connectionQueue = Channel.CreateBounded<ConnectionContext>(
        MaxQueuedConnections
    );

    /// <summary>Queues a connection and waits until it closes. Aborts it if this endpoint has stopped.</summary>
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

    /// <summary>
    /// Wraps a connection that is handed off. Disposing the wrapper does not close the socket, which still belongs to
    /// the original endpoint.
    /// </summary>
    private sealed class HandoffConnection(ConnectionContext accepted) : DelegatingConnection(accepted)
    {
        private readonly TaskCompletionSource _disposedSource = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task DisposedTask => _disposedSource.Task;

        /// <summary>The features of the accepted connection, which the receiving endpoint can override.</summary>
        public override IFeatureCollection Features { get; } = new FeatureCollection(accepted.Features);

        public override ValueTask DisposeAsync()
        {
            _disposedSource.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
