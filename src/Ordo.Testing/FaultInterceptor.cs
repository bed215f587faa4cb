using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Testing;

/// <summary>Applies faults to the gRPC calls of one connection.</summary>
internal sealed class FaultInterceptor(FaultAssignments faults) : Interceptor
{
    // The constructors of gRPC call objects require headers, a status and trailers. Placeholders are enough, because
    // the client reads only the replies and exceptions of a call.
    private static readonly Task<Metadata> NoHeaders = Task.FromResult(Metadata.Empty);
    private static readonly Func<Status> NoStatus = () => throw new NotSupportedException();
    private static readonly Func<Metadata> NoTrailers = () => throw new NotSupportedException();

    /// <summary>The client renews its leases with blocking calls.</summary>
    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        BlockingUnaryCallContinuation<TRequest, TResponse> continuation
    ) =>
        FailsWithoutLeader(request) ? throw FaultAssignments.NoLeader.ToRpcException() : continuation(request, context);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        // Replicas save checkpoints in the background. Those calls must not consume a fault that the test has injected
        // for its own call.
        var reply =
            request is not SaveCheckpointRequest && GetField(request, "session") is SessionRequest call
                ? CallWithFaultAsync(call, SendAsync, context.Options.CancellationToken)
                : CallUnlessLeaderIsLostAsync(request, SendAsync);
        return new(reply, NoHeaders, NoStatus, NoTrailers, disposeAction: static () => { });

        async Task<TResponse> SendAsync()
        {
            using var inner = continuation(request, context);
            return await inner.ResponseAsync.ConfigureAwait(false);
        }
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation
    ) =>
        FailsWithoutLeader(request)
            ? new(new NoLeaderStream<TResponse>(), NoHeaders, NoStatus, NoTrailers, disposeAction: static () => { })
            : continuation(request, context);

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(context);
        if (call is not AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> inner)
        {
            return call;
        }

        object stream = new FaultInjectingStream(inner, faults);
        return new(
            (IClientStreamWriter<TRequest>)stream,
            (IAsyncStreamReader<TResponse>)stream,
            NoHeaders,
            NoStatus,
            NoTrailers,
            inner.Dispose
        );
    }

    private static object? GetField(object request, string name) =>
        request is IMessage message ? message.Descriptor.FindFieldByName(name)?.Accessor.GetValue(message) : null;

    private bool FailsWithoutLeader(object request) =>
        faults.IsLeaderLost
        && request is not GetClusterRequest
        && GetField(request, "read_level") is not Protocol.V1.ReadLevel.Local;

    private async Task<TResponse> CallUnlessLeaderIsLostAsync<TResponse>(object request, Func<Task<TResponse>> send)
    {
        if (FailsWithoutLeader(request))
        {
            throw FaultAssignments.NoLeader.ToRpcException();
        }

        var reply = await send().ConfigureAwait(false);
        if (faults.IsLeaderLost && reply is Cluster cluster)
        {
            cluster.ClearLeader();
            cluster.Backend.Healthy = false;
            cluster.Backend.Detail = "No leader is known.";
            cluster.Health = Protocol.V1.ClusterHealth.Unavailable;
            cluster.HealthDetail = cluster.Backend.Detail;
            foreach (var member in cluster.Members)
            {
                member.Role = Protocol.V1.MemberRole.Candidate;
            }
        }

        return reply;
    }

    private async Task<TResponse> CallWithFaultAsync<TResponse>(
        SessionRequest call,
        Func<Task<TResponse>> send,
        CancellationToken cancellationToken
    )
    {
        if (await WaitForRequestFaultAsync(call, cancellationToken).ConfigureAwait(false) is { } requestError)
        {
            throw requestError.ToRpcException();
        }

        var reply = send();
        await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var problem = (reply.Exception?.InnerException as RpcException)?.FindProblem();

        // A failure without an Ordo error code means that the connection broke. Do not replace that failure with an
        // injected error, because the client must reconnect.
        var hasReply = reply.IsCompletedSuccessfully || problem is not null;
        if (hasReply && faults.OnReply(call.SessionId, call.RequestNumber, problem) is { } replyError)
        {
            throw replyError.ToRpcException();
        }

        return await reply.ConfigureAwait(false);
    }

    private async Task<Problem?> WaitForRequestFaultAsync(SessionRequest call, CancellationToken cancellation)
    {
        try
        {
            return await faults.OnRequestAsync(call, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "Call canceled by the client.", canceled));
        }
    }

    private sealed class NoLeaderStream<T> : IAsyncStreamReader<T>
    {
        public T Current => throw new InvalidOperationException("The stream is empty because of an injected fault.");

        public Task<bool> MoveNext(CancellationToken cancellationToken) =>
            Task.FromException<bool>(FaultAssignments.NoLeader.ToRpcException());
    }
}
