using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Ordo.Shared;

namespace Ordo.Server.Multiplexing;

/// <summary>
/// An address whose connections are counted from when they are accepted until their sockets are closed.
/// </summary>
/// <remarks>
/// One that is too many is closed before the next is accepted, so that no burst takes more files than the limit says.
/// </remarks>
internal sealed class LimitedPort(IPAddress address, int port, ConnectionLimit limit) : IPEndPoint(address, port)
{
    private readonly ConnectionLimit _limit = limit;

    internal sealed class ListenerFactory(IOptions<SocketTransportOptions> options, ILoggerFactory loggers)
        : IConnectionListenerFactory,
            IConnectionListenerFactorySelector
    {
        private readonly SocketTransportFactory _sockets = new(options, loggers);

        public bool CanBind(EndPoint endpoint) => endpoint is LimitedPort;

        public async ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        ) => new Listener(await _sockets.BindAsync(endpoint, cancellationToken), ((LimitedPort)endpoint)._limit);
    }

    private sealed class Listener(IConnectionListener sockets, ConnectionLimit limit) : IConnectionListener
    {
        public EndPoint EndPoint => sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await sockets.AcceptAsync(cancellationToken) is { } accepted)
            {
                var counted = new Counted(accepted, limit);
                if (limit.TryEnter())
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

    private sealed class Counted(ConnectionContext accepted, ConnectionLimit limit) : PassedConnection(accepted)
    {
        private readonly ConnectionContext _accepted = accepted;

        public override async ValueTask DisposeAsync()
        {
            await _accepted.DisposeAsync();
            await base.DisposeAsync();
            limit.Leave();
        }
    }
}
