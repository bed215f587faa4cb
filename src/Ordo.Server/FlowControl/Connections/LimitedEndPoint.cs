using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Ordo.Server.FlowControl;

/// <summary>A TCP endpoint that accepts its connections through a <see cref="ConnectionLimiter"/>.</summary>
internal sealed class LimitedEndPoint(IPAddress address, int port, ConnectionLimiter limiter)
    : IPEndPoint(address, port)
{
    private readonly ConnectionLimiter _limiter = limiter;

    /// <summary>
    /// The bytes that Kestrel buffers for a socket in each direction before it applies backpressure. These buffers
    /// cannot be metered, so they are small. The kernel has larger ones.
    /// </summary>
    public int SocketBufferBytes { get; init; } = 32 * 1024;

    internal sealed class ListenerFactory(IOptionsFactory<SocketTransportOptions> options, ILoggerFactory loggerFactory)
        : IConnectionListenerFactory,
            IConnectionListenerFactorySelector
    {
        public bool CanBind(EndPoint endpoint) => endpoint is LimitedEndPoint;

        public async ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        )
        {
            var port = (LimitedEndPoint)endpoint;
            var sockets = options.Create(name: "");
            sockets.MaxReadBufferSize = port.SocketBufferBytes;
            sockets.MaxWriteBufferSize = port.SocketBufferBytes;

            // A client whose connection does not fit in the backlog retries only after a second. The value is the
            // largest that Linux allows by default.
            sockets.Backlog = 4096;

            // Let each idle connection keep a 4 KiB read buffer. By default, Kestrel allocates the buffer only after
            // data has arrived, which costs an extra system call for each message.
            sockets.WaitForDataBeforeAllocatingBuffer = false;
            var socketOptions = new OptionsWrapper<SocketTransportOptions>(sockets);
            var factory = new SocketTransportFactory(socketOptions, loggerFactory);
            return new Listener(await factory.BindAsync(endpoint, cancellationToken), port._limiter);
        }
    }

    private sealed class Listener(IConnectionListener sockets, ConnectionLimiter limiter) : IConnectionListener
    {
        public EndPoint EndPoint => sockets.EndPoint;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            limiter.AcceptAsync(sockets, cancellationToken);

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            sockets.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => sockets.DisposeAsync();
    }
}
