using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>The gRPC services of one member, over one connection of any transport.</summary>
internal sealed class MemberChannel : IDisposable
{
    private readonly ITransportConnection _connection;
    private readonly TimeProvider _clock;

    public MemberChannel(ITransportConnection connection, TimeProvider clock)
    {
        _connection = connection;
        _clock = clock;
        var invoker = connection.Invoker;
        AccessControlClient = new AccessControl.AccessControlClient(invoker);
        ClusterClient = new Cluster.ClusterClient(invoker);
        SequencesClient = new Sequences.SequencesClient(invoker);
        RegistersClient = new Registers.RegistersClient(invoker);
        TopicsClient = new Topics.TopicsClient(invoker);
        LeasesClient = new Leases.LeasesClient(invoker);
        LocksClient = new Locks.LocksClient(invoker);
        TreeClient = new Tree.TreeClient(invoker);
    }

    public AccessControl.AccessControlClient AccessControlClient { get; }

    public Cluster.ClusterClient ClusterClient { get; }
    public Sequences.SequencesClient SequencesClient { get; }

    public Registers.RegistersClient RegistersClient { get; }
    public Topics.TopicsClient TopicsClient { get; }

    public Leases.LeasesClient LeasesClient { get; }

    public Locks.LocksClient LocksClient { get; }
    public Tree.TreeClient TreeClient { get; }

    /// <summary>Makes one attempt of a unary call.</summary>
    /// <exception cref="MemberCallException">The attempt failed, or the channel was already closed.</exception>
    /// <exception cref="OperationCanceledException">
    /// The call was canceled. The inner <see cref="MemberCallException"/> says whether the request was sent.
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
        var sendTracker = _connection.TrackNextCall();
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
                ? new MemberCallException(StatusCode.DeadlineExceeded, "The call timed out.", failure)
                : new MemberCallException(failure);
            error =
                (sendTracker?.CompleteAndCheckIfSent() ?? true) && !error.IsHttp2RefusedStream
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

    /// <summary>Closes the connection, which aborts its calls.</summary>
    public void Dispose() => _connection.Dispose();

    /// <summary>Creates the error for a call that sent nothing because another call closed the connection.</summary>
    private static MemberCallException CreateClosedException(ObjectDisposedException cause) =>
        new(StatusCode.Unavailable, "The connection was closed.", cause) { WasRequestSent = false };
}

/// <summary>Starts one unary rpc on a channel.</summary>
internal delegate AsyncUnaryCall<TReply> UnaryRpc<TRequest, TReply>(
    MemberChannel member,
    TRequest request,
    CallOptions options
);
