using Grpc.Core;
using Ordo.Server.Http;
using Ordo.Server.Operations;

namespace Ordo.Server.Grpc;

/// <summary>Runs operations for gRPC calls. <see cref="OperationMethodProvider"/> binds it to every rpc.</summary>
internal sealed class OperationService(OperationHost host)
{
    public async Task<TReply> CallAsync<TRequest, TReply>(
        UnaryOperation<TRequest, TReply> operation,
        TRequest request,
        ServerCallContext context
    )
        where TRequest : class
        where TReply : class => (await operation.ExecuteAsync(request, CreateCall(context))).GetValueOrThrow();

    public async Task CallAsync<TRequest, TReply>(
        ServerStreamOperation<TRequest, TReply> operation,
        TRequest request,
        IServerStreamWriter<TReply> replies,
        ServerCallContext context
    )
        where TRequest : class
        where TReply : class
    {
        // Cancel writes when the member stops. Otherwise a client that has stopped reading could block the shutdown.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, host.Stopping);
        try
        {
            await foreach (var result in operation.ExecuteAsync(request, CreateCall(context)))
            {
                await replies.WriteAsync(result.GetValueOrThrow(), ending.Token);
            }
        }
        catch (OperationCanceledException) when (host.Stopping.IsCancellationRequested)
        {
            throw OperationError.MemberStopping.ToRpcException();
        }
    }

    public async Task CallAsync<TRequest, TReply>(
        DuplexOperation<TRequest, TReply> operation,
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TReply> replies,
        ServerCallContext context
    )
        where TRequest : class
        where TReply : class
    {
        var stream = new DuplexStream<TRequest, TReply>(requests, replies, context);
        if (await operation.ExecuteAsync(stream, CreateCall(context)) is { } error)
        {
            throw error.ToRpcException();
        }
    }

    private OperationCall CreateCall(ServerCallContext context)
    {
        // Ignoring the header of the HTTP API would turn a conditional write into an unconditional one.
        var http = context.GetHttpContext();
        if (http.Request.Headers.ContainsKey(HeaderBinder.FenceHeader))
        {
            throw OperationError
                .Invalid("A gRPC call cannot have its fence in the metadata. Set the field 'fence' of the request.")
                .ToRpcException();
        }

        return http.CreateOperationCall(host, context.Deadline, context.CancellationToken);
    }

    private sealed class DuplexStream<TRequest, TReply>(
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TReply> replies,
        ServerCallContext context
    ) : IDuplexStream<TRequest, TReply>
        where TRequest : class
    {
        public async ValueTask<TRequest?> ReadAsync()
        {
            try
            {
                return await requests.MoveNext(CancellationToken.None) ? requests.Current : null;
            }
            catch (InvalidOperationException) when (context.CancellationToken.IsCancellationRequested)
            {
                // The client has reset the stream. The gRPC library would log this exception as a server error.
                throw new OperationCanceledException(context.CancellationToken);
            }
        }

        public Task WriteAsync(TReply reply, CancellationToken cancellation) => replies.WriteAsync(reply, cancellation);

        // Canceling the read with a token would reset the HTTP/2 stream, and the client would not get the status.
        public void CancelPendingRead() => context.GetHttpContext().Request.BodyReader.CancelPendingRead();
    }
}
