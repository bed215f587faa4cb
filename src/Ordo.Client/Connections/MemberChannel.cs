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
    private bool _closed;

    public MemberChannel(Uri address, ClientSettings settings)
    {
        _clock = settings.Clock;
        var connections = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = ConnectAsync,
            ConnectTimeout = settings.ConnectTimeout,
            KeepAlivePingDelay = KeepAliveInterval,
            KeepAlivePingTimeout = KeepAliveInterval,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        };
        if (settings.Certificate is { } certificate)
        {
            connections.SslOptions.ClientCertificates = [certificate];
        }

        _channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions { HttpHandler = new SentNotes(connections), DisposeHttpClient = true }
        );
        var calls = settings.Token is not { Length: > 0 } token
            ? _channel.CreateCallInvoker()
            : _channel.Intercept(headers => With(headers, token));
        Cluster = new Cluster.ClusterClient(calls);
        Sequences = new Sequences.SequencesClient(calls);
        Registers = new Registers.RegistersClient(calls);
        Topics = new Topics.TopicsClient(calls);
    }

    public Cluster.ClusterClient Cluster { get; }
    public Sequences.SequencesClient Sequences { get; }

    public Registers.RegistersClient Registers { get; }
    public Topics.TopicsClient Topics { get; }

    /// <summary>One message there, one back.</summary>
    /// <exception cref="CallException">It did not end well, or the channel was closed before.</exception>
    /// <exception cref="OperationCanceledException">
    /// Its inner <see cref="CallException"/> tells whether the request had left.
    /// </exception>
    public async Task<TReply> CallAsync<TRequest, TReply>(
        MemberMethod<TRequest, TReply> method,
        TRequest request,
        TimeSpan limit,
        CancellationToken cancellation
    )
    {
        using var late = new CancellationTokenSource(limit, _clock);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellation, late.Token);
        var sent = SentNotes.Begin();
        try
        {
            using var call = method(this, request, new CallOptions(cancellationToken: ends.Token));
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (ObjectDisposedException closed)
        {
            throw Closed(closed);
        }
        catch (RpcException failure)
        {
            var ended = failure.StatusCode == StatusCode.Cancelled && ends.IsCancellationRequested;
            var told = ended
                ? new CallException(StatusCode.DeadlineExceeded, "The call took longer than it may.", failure)
                : new CallException(failure);
            told =
                sent.End() && !told.IsRefusedStream
                    ? told
                    : new CallException(told.Code, told.Message, told) { WasSent = false };
            throw ended && cancellation.IsCancellationRequested
                ? new OperationCanceledException(told.Message, told, cancellation)
                : told;
        }
    }

    /// <exception cref="CallException">The channel was closed.</exception>
    public AsyncDuplexStreamingCall<NextFrame, NextReplyFrame> OpenStream(CancellationToken cancellation)
    {
        try
        {
            return Sequences.NextStream(cancellationToken: cancellation);
        }
        catch (ObjectDisposedException closed)
        {
            throw Closed(closed);
        }
    }

    /// <summary>Closes the connection, also one that is being made; what is under way ends.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _closed = true;
        }

        _channel.Dispose();
        _socket?.Dispose();
    }

    private static Metadata With(Metadata headers, string token) =>
        [.. headers, new Metadata.Entry("authorization", $"Bearer {token}")];

    /// <summary>Somebody else found the member broken a moment ago, and nothing of this call has left.</summary>
    private static CallException Closed(ObjectDisposedException cause) =>
        new(StatusCode.Unavailable, "its connection was closed.", cause) { WasSent = false };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        Socket socket;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            socket = _socket = _socket is null
                ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
                : throw new IOException(
                    "The connection is closed, and another one is only made to a member that was asked who it is."
                );
        }

        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false);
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
internal delegate AsyncUnaryCall<TReply> MemberMethod<TRequest, TReply>(
    MemberChannel member,
    TRequest request,
    CallOptions options
);
