using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>A gRPC channel to any registry or node. It reconnects automatically after a failure.</summary>
internal sealed class PeerChannel : IDisposable
{
    /// <summary>The maximum size of a response. The largest one is the node list of a full registry.</summary>
    private const int MaxReceiveBytes = 64 * 1024 * 1024;

    /// <summary>The HTTP/2 error codes PROTOCOL_ERROR and HTTP_1_1_REQUIRED (RFC 9113, section 7).</summary>
    private const long Http2ProtocolErrorCode = 1,
        Http11RequiredErrorCode = 13;

    private readonly GrpcChannel _channel;

    /// <summary>Creates a channel that connects on its first call.</summary>
    /// <param name="timeout">The timeout of each unary call, including the time to connect.</param>
    /// <param name="keepAliveInterval">
    /// The idle time before a keep-alive ping. Set it only for Ordo nodes, because other implementations close
    /// connections that send pings.
    /// </param>
    public PeerChannel(HostAndPort address, TimeSpan timeout, TimeSpan? keepAliveInterval = null)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectTimeout = timeout,
            KeepAlivePingDelay = keepAliveInterval ?? Timeout.InfiniteTimeSpan,
            KeepAlivePingTimeout = keepAliveInterval ?? Timeout.InfiniteTimeSpan,
        };
        _channel = GrpcChannelFactory.Create(address.ToUri(), handler, MaxReceiveBytes);
        Invoker = _channel.Intercept(new DeadlineInterceptor(timeout));
    }

    public CallInvoker Invoker { get; }

    /// <summary>
    /// Returns whether a call failed while connecting. In that case, the peer cannot have received the request.
    /// </summary>
    public static bool IsConnectFailure(RpcException failure) =>
        failure.Status.DebugException
            is TimeoutException
                or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                };

    public void Dispose() => _channel.Dispose();

    /// <summary>
    /// Adds a deadline to each unary call and simplifies its error messages. A canceled call throws
    /// <see cref="OperationCanceledException"/>.
    /// </summary>
    private sealed class DeadlineInterceptor(TimeSpan timeout) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation
        )
        {
            var options = context.Options.WithDeadline(DateTime.UtcNow + timeout);
            var call = continuation(
                request,
                new ClientInterceptorContext<TRequest, TResponse>(context.Method, context.Host, options)
            );
            var response = AwaitResponseAsync(call.ResponseAsync, options.CancellationToken);
            return new AsyncUnaryCall<TResponse>(
                response,
                call.ResponseHeadersAsync,
                call.GetStatus,
                call.GetTrailers,
                call.Dispose
            );
        }

        private static async Task<T> AwaitResponseAsync<T>(Task<T> response, CancellationToken cancellation)
        {
            try
            {
                return await response;
            }
            catch (RpcException failure)
            {
                cancellation.ThrowIfCancellationRequested();
                throw new RpcException(TranslateStatus(failure.Status), failure.Trailers);
            }
        }

        private static Status TranslateStatus(Status status) =>
            status.DebugException?.GetBaseException() switch
            {
                null when status is { StatusCode: StatusCode.DeadlineExceeded, Detail: "" } => new Status(
                    status.StatusCode,
                    "the call timed out"
                ),
                null => status,
                HttpProtocolException { ErrorCode: Http2ProtocolErrorCode or Http11RequiredErrorCode } protocolError =>
                    new Status(status.StatusCode, "the server does not support gRPC", protocolError),
                TimeoutException timeoutError => new Status(
                    StatusCode.Unavailable,
                    "the connection attempt timed out",
                    timeoutError
                ),
                var cause => new Status(status.StatusCode, cause.Message.TrimEnd('.'), status.DebugException),
            };
    }
}
