using System.Diagnostics;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>
/// Lets generated gRPC clients call the operations of a member in the same process, without a socket.
/// </summary>
/// <remarks>
/// Calls have every permission, and end with the same statuses and trailers as network calls. One invoker represents
/// one connection. The request of a unary or server-streaming call is copied. For speed, the requests of a duplex
/// stream are not copied. The client may reuse such a request object once its write has completed. However, the member
/// keeps references to the request's byte strings, so their underlying buffers must never change.
/// </remarks>
/// <param name="requestTimeout">The longest time that a call waits for one command or read.</param>
/// <param name="stopping">Cancel it before the member stops, so that streams end as they do over the network.</param>
/// <param name="closed">Aborts all calls, as a broken connection does.</param>
internal sealed class InProcessCallInvoker(
    MemberHost member,
    TimeSpan requestTimeout,
    CancellationToken stopping = default,
    CancellationToken closed = default
) : CallInvoker
{
    private static readonly Task<Metadata> NoHeaders = Task.FromResult(Metadata.Empty);

    private readonly OperationHost _host = new(member, requestTimeout, stopping);

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => AsyncUnaryCall(method, host, options, request).GetAwaiter().GetResult();

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var copy = Copy(request);
        var call = Start<TResponse>(options, deliversInline: false, async (context, replies) =>
        {
            var result = await Find<UnaryOperation<TRequest, TResponse>>(method).ExecuteAsync(copy, context);
            if (!result.IsError)
            {
                await replies.WriteAsync(result.Value, context.Cancellation);
            }

            return result.Error;
        });
        return new(call.ReadSingleAsync(), NoHeaders, call.GetStatus, call.GetTrailers, call.Cancel);
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var copy = Copy(request);
        var call = Start<TResponse>(options, deliversInline: false, async (context, replies) =>
        {
            var operation = Find<ServerStreamOperation<TRequest, TResponse>>(method);
            await foreach (var result in operation.ExecuteAsync(copy, context))
            {
                if (result.IsError)
                {
                    return result.Error;
                }

                await replies.WriteAsync(result.Value, context.Cancellation);
            }

            return null;
        });
        return new(call, NoHeaders, call.GetStatus, call.GetTrailers, call.Cancel);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    )
    {
        var requests = new RequestHandoff<TRequest>();
        var call = Start<TResponse>(options, deliversInline: true, async (context, replies) =>
        {
            try
            {
                var stream = new DuplexStream<TRequest, TResponse>(requests, replies);
                return await Find<DuplexOperation<TRequest, TResponse>>(method).ExecuteAsync(stream, context);
            }
            finally
            {
                requests.FinishReading();
            }
        });
        call.Aborted.Register(requests.Close);
        var writer = new RequestWriter<TRequest, TResponse>(requests, call);
        return new(writer, call, NoHeaders, call.GetStatus, call.GetTrailers, call.Cancel);
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw Unimplemented(method);

    private static TOperation Find<TOperation>(IMethod method)
        where TOperation : Operation =>
        OperationCatalog.Find(method.FullName) as TOperation ?? throw Unimplemented(method);

    private static RpcException Unimplemented(IMethod method) =>
        new(new Status(StatusCode.Unimplemented, $"There is no method {method.FullName}."));

    /// <summary>
    /// Copies a request by serializing it. A clone would share byte strings that wrap the client's buffers.
    /// </summary>
    private static T Copy<T>(T request)
        where T : class =>
        request is IMessage message ? (T)message.Descriptor.Parser.ParseFrom(message.ToByteArray()) : request;

    private InProcessCall<TReply> Start<TReply>(
        CallOptions options,
        bool deliversInline,
        Func<OperationCall, ChannelWriter<TReply>, Task<OperationError?>> run
    )
        where TReply : class
    {
        var trace = Activity.Current?.Context ?? default;
        return InProcessCall<TReply>.Start(
            options,
            _host.Member.Clock,
            deliversInline,
            async (replies, cancellation) =>
            {
                var context = new OperationCall(_host, Caller.System, options.Deadline ?? DateTime.MaxValue)
                {
                    Cancellation = cancellation,
                    Trace = trace,
                };
                return await run(context, replies);
            },
            closed
        );
    }

    /// <summary>The operation's end of a duplex call.</summary>
    private sealed class DuplexStream<TRequest, TReply>(
        RequestHandoff<TRequest> requests,
        ChannelWriter<TReply> replies
    ) : IDuplexStream<TRequest, TReply>
        where TRequest : class
    {
        public ValueTask<TRequest?> ReadAsync() => requests.ReadAsync();

        public Task WriteAsync(TReply reply, CancellationToken cancellation) =>
            replies.WriteAsync(reply, cancellation).AsTask();

        public void CancelPendingRead() => requests.Close();
    }

    /// <summary>The client's end of the requests of a duplex call.</summary>
    private sealed class RequestWriter<TRequest, TReply>(RequestHandoff<TRequest> requests, InProcessCall<TReply> call)
        : IClientStreamWriter<TRequest>
        where TRequest : class
        where TReply : class
    {
        private bool _isCompleted;

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(TRequest message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(TRequest message, CancellationToken cancellationToken)
        {
            if (_isCompleted)
            {
                throw new InvalidOperationException(
                    "Cannot write to the request stream, because it is already complete."
                );
            }

            using var registration = cancellationToken.Register(call.Cancel);
            if (!await requests.WriteAsync(message).ConfigureAwait(false))
            {
                throw await call.WaitForEndAsync().ConfigureAwait(false);
            }
        }

        public Task CompleteAsync()
        {
            _isCompleted = true;
            requests.Close();
            return Task.CompletedTask;
        }
    }
}
