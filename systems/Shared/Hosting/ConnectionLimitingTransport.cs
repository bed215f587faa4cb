using System.Net;
using Microsoft.AspNetCore.Connections;
using Ordo.Shared;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>
/// Wraps Kestrel's socket transport, and registers every accepted connection with an
/// <see cref="InboundConnectionLimiter"/>.
/// </summary>
/// <remarks>
/// This is not a middleware, because Kestrel keeps accepting while middleware waits for a thread. A burst of
/// connections could then exceed the limit.
/// </remarks>
internal sealed class ConnectionLimitingTransport(
    IConnectionListenerFactory sockets,
    InboundConnectionLimiter.ServerConnections connections
) : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    ) => new TrackingListener(await sockets.BindAsync(endpoint, cancellationToken), connections);

    private sealed class TrackingListener(
        IConnectionListener socket,
        InboundConnectionLimiter.ServerConnections connections
    ) : IConnectionListener
    {
        public EndPoint EndPoint => socket.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            if (await socket.AcceptAsync(cancellationToken) is not { } accepted)
            {
                return null;
            }

            var entry = connections.AddAndEvictIfFull(() => AbortConnection(accepted));
            accepted.Features.Set(entry);
            return new TrackedConnection(accepted, entry);
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            socket.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => socket.DisposeAsync();

        private static void AbortConnection(ConnectionContext connection) =>
            connection.Abort(
                new ConnectionAbortedException(
                    "The server closed this connection, because it has too many connections."
                )
            );
    }

    private sealed class TrackedConnection(ConnectionContext accepted, InboundConnectionLimiter.Entry entry)
        : DelegatingConnection(accepted)
    {
        private readonly ConnectionContext _innerConnection = accepted;

        public override async ValueTask DisposeAsync()
        {
            // Disposal can take a long time if the peer stops reading. Count the connection toward the limit until
            // disposal has finished.
            await _innerConnection.DisposeAsync();
            entry.Dispose();
            await base.DisposeAsync();
        }
    }
}
