using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Ordo.Shared;

namespace Ordo.Server.Multiplexing;

/// <summary>A TCP endpoint that counts each connection against a limit until its socket is closed.</summary>
/// <remarks>
/// An excess connection is closed before the next is accepted, so a burst cannot exhaust the file descriptors.
/// </remarks>
internal sealed class ConnectionLimitedEndPoint(IPAddress address, int port, ConnectionLimiter limiter)
    : IPEndPoint(address, port)
{
    private readonly ConnectionLimiter _limiter = limiter;

    internal sealed class ListenerFactory(IOptions<SocketTransportOptions> options, ILoggerFactory loggerFactory)
        : IConnectionListenerFactory,
            IConnectionListenerFactorySelector
    {
        private readonly SocketTransportFactory _socketTransport = new(options, loggerFactory);

        public bool CanBind(EndPoint endpoint) => endpoint is ConnectionLimitedEndPoint;

        public async ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        ) =>
            new Listener(
                await _socketTransport.BindAsync(endpoint, cancellationToken),
                ((ConnectionLimitedEndPoint)endpoint)._limiter
            );
    }

    private sealed class Listener(IConnectionListener sockets, ConnectionLimiter limiter) : IConnectionListener
    {
        public EndPoint EndPoint => sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await sockets.AcceptAsync(cancellationToken) is { } accepted)
            {
                var counted = new CountedConnection(accepted, limiter);
                if (limiter.TryAcquireSlot())
                {
                    return counted;
                }

                await counted.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            sockets.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => sockets.DisposeAsync();
    }

    private sealed class CountedConnection(ConnectionContext accepted, ConnectionLimiter limiter)
        : DelegatingConnection(accepted)
    {
        private readonly ConnectionContext _innerConnection = accepted;

        public override async ValueTask DisposeAsync()
        {
            await _innerConnection.DisposeAsync();
            await base.DisposeAsync();
            limiter.ReleaseSlot();
        }
    }
}
