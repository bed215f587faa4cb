using System.Net.Sockets;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>The services of one member over one connection, which is never made again.</summary>
/// <remarks>Who has the address later may be of another cluster, and is asked first who it is.</remarks>
internal sealed class MemberChannel : IDisposable
{
    // A member that died without a word is noticed before the next call needs it.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly GrpcChannel _channel;
    private readonly TimeProvider _clock;
    private Socket? _socket;
    private bool _isDisposed;

    public MemberChannel(Uri address, ClientSettings settings)
    {
        _clock = settings.Clock;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectSocketOnceAsync,
            ConnectTimeout = settings.ConnectTimeout,
            KeepAlivePingDelay = KeepAliveInterval,
            KeepAlivePingTimeout = KeepAliveInterval,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        };
        if (settings.ClientCertificate is { } certificate)
        {
            handler.SslOptions.ClientCertificates = [certificate];
        }

        _channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions { HttpHandler = new SendTrackingHandler(handler), DisposeHttpClient = true }
        );
        var invoker = settings.AccessToken is not { Length: > 0 } token
            ? _channel.CreateCallInvoker()
            : _channel.Intercept(headers => AddBearerToken(headers, token));
        ClusterClient = new Cluster.ClusterClient(invoker);
        SequencesClient = new Sequences.SequencesClient(invoker);
        RegistersClient = new Registers.RegistersClient(invoker);
        TopicsClient = new Topics.TopicsClient(invoker);
    }

    public Cluster.ClusterClient ClusterClient { get; }
    public Sequences.SequencesClient SequencesClient { get; }

    public Registers.RegistersClient RegistersClient { get; }
    public Topics.TopicsClient TopicsClient { get; }

    /// <summary>One message there, one back.</summary>
    /// <exception cref="MemberCallException">It did not end well, or the channel was closed before.</exception>
    /// <exception cref="OperationCanceledException">
    /// Its inner <see cref="MemberCallException"/> tells whether the request had left.
    /// </exception>
    public async Task<TReply> CallUnaryAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var timeoutSource = new CancellationTokenSource(timeout, _clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken,
            timeoutSource.Token
        );
        var sendTracker = SendTrackingHandler.BeginTracking();
        try
        {
            using var call = method(this, request, new CallOptions(cancellationToken: linkedSource.Token));
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (ObjectDisposedException disposed)
        {
            throw CreateClosedException(disposed);
        }
        catch (RpcException failure)
        {
            var wasCanceled = failure.StatusCode == StatusCode.Cancelled && linkedSource.IsCancellationRequested;
            var error = wasCanceled
                ? new MemberCallException(StatusCode.DeadlineExceeded, "The call took longer than it may.", failure)
                : new MemberCallException(failure);
            error =
                sendTracker.CompleteAndCheckIfSent() && !error.IsHttp2RefusedStream
                    ? error
                    : new MemberCallException(error.StatusCode, error.Message, error) { WasRequestSent = false };
            throw wasCanceled && cancellationToken.IsCancellationRequested
                ? new OperationCanceledException(error.Message, error, cancellationToken)
                : error;
        }
    }

    /// <exception cref="MemberCallException">The channel was closed.</exception>
    public AsyncDuplexStreamingCall<NextFrame, NextReplyFrame> OpenNextIdStream(CancellationToken cancellationToken)
    {
        try
        {
            return SequencesClient.NextStream(cancellationToken: cancellationToken);
        }
        catch (ObjectDisposedException disposed)
        {
            throw CreateClosedException(disposed);
        }
    }

    /// <summary>Closes the connection, also one that is being made; what is under way ends.</summary>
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

    /// <summary>Somebody else found the member broken a moment ago, and nothing of this call has left.</summary>
    private static MemberCallException CreateClosedException(ObjectDisposedException cause) =>
        new(StatusCode.Unavailable, "its connection was closed.", cause) { WasRequestSent = false };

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
                    "The connection is closed, and another one is only made to a member that was asked who it is."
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

/// <summary>One of a member's methods with one answer.</summary>
internal delegate AsyncUnaryCall<TReply> UnaryRpc<TRequest, TReply>(
    MemberChannel member,
    TRequest request,
    CallOptions options
);
