using System.Net;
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

    public ITransportConnection Connect(Uri address, IPEndPoint? endPoint = null) =>
        new NetworkConnection(address, endPoint, settings);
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
    private readonly EndPoint? _endPoint;
    private Socket? _socket;
    private long _readCount;
    private bool _isDisposed;

    public NetworkConnection(Uri address, IPEndPoint? endPoint, ClientSettings settings)
    {
        _endPoint = endPoint;

        // The handler has no timeouts or pings, because it would not measure them with the client's clock.
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectSocketOnceAsync,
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

    public long ReadCount => Volatile.Read(ref _readCount);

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
            await socket.ConnectAsync(_endPoint ?? context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
            return new ReadCountingStream(socket, this);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Counts reads when they start, which needs no continuation. HTTP/2 starts the next read as soon as data has
    /// arrived, even if the application is not reading its responses.
    /// </summary>
    private sealed class ReadCountingStream(Socket socket, NetworkConnection owner)
        : NetworkStream(socket, ownsSocket: true)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref owner._readCount);
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
