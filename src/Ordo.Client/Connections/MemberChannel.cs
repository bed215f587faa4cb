using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>The gRPC services of one member, over one connection of any transport.</summary>
internal sealed class MemberChannel : IDisposable
{
    /// <summary>A member rejects a request if this header names another cluster.</summary>
    public const string ClusterIdHeader = "ordo-cluster-id";

    /// <summary>From this size on, a request can delay a probe by seconds on a slow link.</summary>
    private const int MinUploadBytes = 16 * 1024;

    private readonly ITransportConnection _connection;
    private readonly TimeProvider _clock;
    private volatile string? _closeReason;
    private volatile bool _isClosed;
    private int _longCallCount;
    private CancellationTokenSource _interruption = new();

    /// <param name="addHeaders">Completes the metadata of every call.</param>
    public MemberChannel(
        ITransportConnection connection,
        TimeProvider clock,
        Func<Metadata, Metadata>? addHeaders = null
    )
    {
        _connection = connection;
        _clock = clock;
        var invoker = addHeaders is null ? connection.Invoker : new UntypedCallInvoker(connection.Invoker, addHeaders);
        Cluster = new(invoker);
        Tree = new(invoker);
        Sessions = new(invoker);
        Sequences = new(invoker);
        Registers = new(invoker);
        Topics = new(invoker);
        Consumers = new(invoker);
        Leases = new(invoker);
        Locks = new(invoker);
        Users = new(invoker);
        Audit = new(invoker);
    }

    public ClusterService.ClusterServiceClient Cluster { get; }
    public NodeService.NodeServiceClient Tree { get; }
    public SessionService.SessionServiceClient Sessions { get; }
    public SequenceService.SequenceServiceClient Sequences { get; }
    public RegisterService.RegisterServiceClient Registers { get; }
    public TopicService.TopicServiceClient Topics { get; }
    public ConsumerService.ConsumerServiceClient Consumers { get; }
    public LeaseService.LeaseServiceClient Leases { get; }
    public LockService.LockServiceClient Locks { get; }
    public UserService.UserServiceClient Users { get; }
    public AuditService.AuditServiceClient Audit { get; }

    /// <inheritdoc cref="ITransportConnection.ReadCount"/>
    public long ReadCount => _connection.ReadCount;

    /// <inheritdoc cref="ITransportConnection.MaxStreams"/>
    public int MaxStreams => _connection.MaxStreams;

    /// <summary>The long polls and response streams that use this connection.</summary>
    public int LongCallCount => Volatile.Read(ref _longCallCount);

    public bool IsClosed => _isClosed;

    /// <summary>Null for an extra connection, and if the transport has no limit on streams.</summary>
    public LongCallRouter? LongCallRouter { get; set; }

    /// <summary>Null while the client is still connecting, and if the transport has no other member.</summary>
    public StallDetector? StallDetector { get; set; }

    /// <summary>Canceled by the next call of <see cref="Interrupt"/>.</summary>
    public CancellationToken Interrupted => Volatile.Read(ref _interruption).Token;

    public void BeginLongCall() => Interlocked.Increment(ref _longCallCount);

    public void EndLongCall() => Interlocked.Decrement(ref _longCallCount);

    /// <summary>Makes one attempt of a unary call. It fails like <see cref="RunAsync"/>.</summary>
    public Task<TReply> CallUnaryAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => RunAsync((_, token) => SendAsync(method, request, token), timeout, WaitKind.Pinned, cancellationToken);

    /// <summary>Makes one attempt of a unary call. Returns null if it fails or is canceled.</summary>
    public async Task<TReply?> TryCallAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await CallUnaryAsync(method, request, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is MemberCallException or OperationCanceledException)
        {
            return default;
        }
    }

    /// <summary>Sends a unary request. Use it as the body of a <see cref="CallAttempt{TReply}"/>.</summary>
    public async Task<TReply> SendAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        var isUpload = request is IMessage message && message.CalculateSize() >= MinUploadBytes;
        var stallDetector = isUpload ? StallDetector : null;
        stallDetector?.BeginUpload();
        try
        {
            using var call = method(this, request, new CallOptions(cancellationToken: cancellationToken));
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        finally
        {
            stallDetector?.EndUpload();
        }
    }

    /// <summary>Waits for a reply or for one message of a stream, while checking that the member is alive.</summary>
    /// <exception cref="MemberCallException">The attempt failed, or the channel was already closed.</exception>
    /// <exception cref="OperationCanceledException">
    /// The call was canceled. The inner <see cref="MemberCallException"/> says whether the request was sent.
    /// </exception>
    public async Task<TReply> RunAsync<TReply>(
        CallAttempt<TReply> attempt,
        TimeSpan timeout,
        WaitKind kind,
        CancellationToken cancellationToken
    )
    {
        var isWatch = kind == WaitKind.Watch;
        var interrupted = kind == WaitKind.Pinned ? CancellationToken.None : Interrupted;
        using var timeoutSource = new CancellationTokenSource(timeout, _clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken,
            timeoutSource.Token,
            interrupted
        );
        var sendTracker = _connection.TrackNextCall();
        var stallDetector = StallDetector;
        stallDetector?.BeginWait(isWatch);
        try
        {
            return await attempt(this, linkedSource.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            // If a call is canceled just as its response arrives, gRPC can report an internal error for the response
            // that it has disposed of. Treating that as a broken connection would interrupt all other calls.
            var wasAborted =
                failure is not RpcException rpcError
                || rpcError.StatusCode == StatusCode.Cancelled
                || rpcError.Status.DebugException is ObjectDisposedException;
            var wasCanceled = wasAborted && linkedSource.IsCancellationRequested;
            var error = failure switch
            {
                _ when wasCanceled && interrupted.IsCancellationRequested => MemberCallException.Interruption(),
                _ when wasCanceled => new MemberCallException(
                    StatusCode.DeadlineExceeded,
                    "The call timed out.",
                    failure
                ),
                RpcException status when !wasAborted || _closeReason is null => new MemberCallException(status),
                _ => new MemberCallException(
                    StatusCode.Unavailable,
                    _closeReason ?? MemberCallException.ClosedMessage,
                    failure
                ),
            };
            var wasWritten = sendTracker?.Complete() ?? true;
            if (error.WasRequestSent && (!wasWritten || error.IsHttp2RefusedStream))
            {
                error = new MemberCallException(error.StatusCode, error.Message, error)
                {
                    WasRequestSent = false,
                    WasInterrupted = error.WasInterrupted,
                };
            }

            error.WasQueued = wasCanceled && error.IsTimeout && (!wasWritten || sendTracker?.QueueTime > timeout / 2);
            throw wasCanceled && cancellationToken.IsCancellationRequested
                ? new OperationCanceledException(error.Message, error, cancellationToken)
                : error;
        }
        finally
        {
            stallDetector?.EndWait(isWatch);
        }
    }

    /// <summary>
    /// Ends the waits that can continue at another member. The connection stays open for those that cannot.
    /// </summary>
    public void Interrupt() => Interlocked.Exchange(ref _interruption, new()).Cancel();

    /// <summary>Closes the connection, which aborts its calls.</summary>
    public void Dispose()
    {
        _isClosed = true;
        StallDetector?.Dispose();
        LongCallRouter?.Dispose();
        _connection.Dispose();
    }

    /// <summary>Closes a failed connection. The aborted calls report the reason.</summary>
    public void Abort(string reason)
    {
        _closeReason = reason;
        Dispose();
    }
}

/// <summary>What happens to a wait for a response if the member stops working.</summary>
internal enum WaitKind
{
    /// <summary>The request can be sent to another member, so the wait ends when the client moves there.</summary>
    Repeatable,

    /// <summary>
    /// A repeatable wait for a change. Silence is normal, and a member without a quorum would never see the change.
    /// </summary>
    Watch,

    /// <summary>
    /// Only this member can answer, so the wait lasts until its timeout or the end of the connection.
    /// </summary>
    Pinned,
}

/// <summary>Waits for one response from a member, usually after sending a request.</summary>
internal delegate Task<TReply> CallAttempt<TReply>(MemberChannel member, CancellationToken cancellationToken);

/// <summary>Starts one unary rpc on a channel.</summary>
internal delegate AsyncUnaryCall<TReply> UnaryRpc<TRequest, TReply>(
    MemberChannel member,
    TRequest request,
    CallOptions options
);
