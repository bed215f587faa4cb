using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Transport;

/// <summary>
/// The way to a registry or a node, whoever wrote it: one connection, made with the first call and again after it
/// broke.
/// </summary>
internal sealed class PeerChannel : IDisposable
{
    /// <summary>
    /// A range that a classic node hands over comes in one message, and is lost when that is not taken.
    /// </summary>
    private const int MaxReceiveBytes = 64 * 1024 * 1024;

    /// <summary>
    /// How HTTP/2 calls an answer that is none of its own, and the wish of a server for HTTP/1.1 (RFC 9113, section 7).
    /// </summary>
    private const long Http2ProtocolErrorCode = 1,
        Http11RequiredErrorCode = 13;

    private readonly GrpcChannel _channel;

    /// <summary>Prepares the way; nothing is sent before the first call.</summary>
    /// <param name="timeout">How long each call with one answer may take, the connection included.</param>
    /// <param name="keepAliveInterval">
    /// After how long a silence it is pinged: only nodes of ours, since others close connections that ping.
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

    /// <summary>Whether nobody can have seen a call that failed: there was no connection for it.</summary>
    public static bool IsConnectFailure(RpcException failure) =>
        failure.Status.DebugException
            is TimeoutException
                or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                };

    public void Dispose() => _channel.Dispose();

    /// <summary>
    /// Ends calls after their time, cancelled ones as all of .NET does, and tells in one sentence why one failed.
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
                    "the call took longer than it may"
                ),
                null => status,
                HttpProtocolException { ErrorCode: Http2ProtocolErrorCode or Http11RequiredErrorCode } protocolError =>
                    new Status(status.StatusCode, "whoever answers does not speak gRPC", protocolError),
                TimeoutException timeoutError => new Status(
                    StatusCode.Unavailable,
                    "no connection within the time for it",
                    timeoutError
                ),
                var cause => new Status(status.StatusCode, cause.Message.TrimEnd('.'), status.DebugException),
            };
    }
}
