using System.Net.Sockets;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Ordo.Client.Connections;

/// <summary>Reaches members with gRPC over HTTP/2.</summary>
internal sealed class NetworkTransport(ClientSettings settings) : IClientTransport
{
    public bool SupportsFailover => true;

    public string? ShutdownReason => null;

    public ITransportConnection Connect(Uri address) => new NetworkConnection(address, settings);
}

/// <summary>A gRPC channel that uses exactly one TCP connection.</summary>
/// <remarks>
/// It must not reconnect by itself. A member of another cluster may have taken over the address, so the client checks
/// the cluster ID on each new connection.
/// </remarks>
internal sealed class NetworkConnection : ITransportConnection
{
    private readonly Lock _lock = new();
    private readonly GrpcChannel _channel;
    private Socket? _socket;
    private bool _isDisposed;

    public NetworkConnection(Uri address, ClientSettings settings)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectSocketOnceAsync,
            KeepAlivePingDelay = settings.PingInterval,
            KeepAlivePingTimeout = settings.PingInterval,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        };
        handler.SslOptions.CertificateChainPolicy = settings.TrustPolicy?.Clone();
        if (settings.ClientCertificate is { } certificate)
        {
            handler.SslOptions.ClientCertificates = [certificate];
        }

        _channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions { HttpHandler = new SendTrackingHandler(handler), DisposeHttpClient = true }
        );
        Invoker = settings.AccessToken is not { Length: > 0 } token
            ? _channel.CreateCallInvoker()
            : _channel.Intercept(headers => AddBearerToken(headers, token));
    }

    public CallInvoker Invoker { get; }

    public SendTrackingHandler.SendTracker? TrackNextCall() => SendTrackingHandler.BeginTracking();

    /// <summary>Closes the connection, even if it is still being established.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        _channel.Dispose();
        _socket?.Dispose();
    }

    private static Metadata AddBearerToken(Metadata headers, string token) =>
        [.. headers, new Metadata.Entry("authorization", $"Bearer {token}")];

    private async ValueTask<Stream> ConnectSocketOnceAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        Socket socket;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            socket = _socket = _socket is null
                ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
                : throw new IOException(
                    "The connection to the member was closed. The client will check the member's cluster "
                        + "ID again when it reconnects."
                );
        }

        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
