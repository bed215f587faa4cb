using System.Net;
using System.Net.Sockets;
using Grpc.Core;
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
/// It does not reconnect by itself, so that the client chooses the member and the backoff for each new connection.
/// </remarks>
internal sealed class NetworkConnection : ITransportConnection
{
    private readonly Lock _lock = new();
    private readonly GrpcChannel _channel;
    private readonly EndPoint? _endPoint;
    private readonly TimeProvider _clock;
    private Socket? _socket;
    private long _readCount;
    private bool _isDisposed;

    public NetworkConnection(Uri address, IPEndPoint? endPoint, ClientSettings settings)
    {
        _endPoint = endPoint;
        _clock = settings.Clock;

        // The handler has no timeouts or pings, because it would not measure them with the client's clock.
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectSocketOnceAsync,
            PlaintextStreamFilter = (context, _) =>
                ValueTask.FromResult<Stream>(new StreamLimitReader(context.PlaintextStream, max => MaxStreams = max)),
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,

            // With a propagator, the handler would start a trace for every probe and poll.
            ActivityHeadersPropagator = null,
        };
        handler.SslOptions.CertificateChainPolicy = settings.TrustPolicy?.Clone();
        if (settings.ClientCertificate is { } certificate)
        {
            handler.SslOptions.ClientCertificates = [certificate];
        }

        HttpMessageHandler sender = settings.Token is { } token ? new BearerTokenHandler(token, handler) : handler;
        _channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions
            {
                HttpHandler = new TracePropagationHandler(new SendTrackingHandler(sender)),
                DisposeHttpClient = true,
            }
        );
        Invoker = _channel.CreateCallInvoker();
    }

    public CallInvoker Invoker { get; }

    public long ReadCount => Volatile.Read(ref _readCount);

    public int MaxStreams { get; private set; } = int.MaxValue;

    public SendTrackingHandler.SendTracker? TrackNextCall() => SendTrackingHandler.BeginTracking(_clock);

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
                : throw new IOException("The connection to the member was closed.");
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

    private sealed class BearerTokenHandler(BearerTokenSource source, HttpMessageHandler inner)
        : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var token = await source.GetAsync(cancellationToken).ConfigureAwait(false);
            request.Headers.TryAddWithoutValidation("authorization", $"Bearer {token}");
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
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
