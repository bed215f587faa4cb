using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Google.Protobuf;

namespace Ordo.Client.Requests;

/// <summary>
/// A request to issue IDs or publish messages. The object also backs the <see cref="ValueTask{TResult}"/> that the
/// caller awaits.
/// </summary>
/// <remarks>
/// To complete a request exactly once, a thread first removes it from its <see cref="SessionStream"/> under the
/// stream's lock, and then completes it outside the lock. The request returns to the pool when the caller has read the
/// result. All times are timestamps of the client's clock.
/// </remarks>
internal sealed class PendingRequest(RequestPool pool) : IValueTaskSource<IdRange>, IValueTaskSource<long>
{
    private ManualResetValueTaskSourceCore<IdRange> _completionSource = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellationRegistration;
    private TaskCompletionSource<IdRange>? _outcomeSourceAfterCancel;

    public string SequenceOrTopicName { get; private set; } = "";
    public int RequestedIdCount { get; private set; }
    public string? IdempotencyKey { get; private set; }
    public bool MustExist { get; set; }

    /// <summary>
    /// The messages to publish, or the request for formatted numbers or a lock. Null for plain IDs.
    /// </summary>
    public IMessage? Payload { get; private set; }

    /// <summary>The encoded size of the payload.</summary>
    public int PayloadBytes { get; private set; }

    /// <summary>The offset that the first published message must get, or null for any.</summary>
    public long? ExpectedOffset { get; private set; }

    /// <summary>The lock that must be held, as <c>NAME=TOKEN</c>, or null.</summary>
    public string? Fence { get; private set; }

    /// <summary>
    /// Text for an "outcome unknown" error message, such as "IDs may have been issued".
    /// </summary>
    public string OutcomeUnknownPhrase =>
        Payload switch
        {
            null or Protocol.V1.Issue => "IDs may have been issued",
            Protocol.V1.LockAcquisition or Protocol.V1.LockRelease => "the lock may have changed",
            _ => "the messages may have been published",
        };

    /// <summary>The message of the last "unavailable" reply, or null.</summary>
    public string? LastUnavailableMessage { get; set; }

    /// <summary>
    /// The serial number that identifies this request within its client session. Retries use the same number.
    /// </summary>
    public ulong RequestNumber { get; set; }

    /// <summary>The requests that shared an item with this one in its latest attempt, including this one.</summary>
    public RequestGroup Group { get; set; }

    /// <summary>The request's node in the stream's backlog, or null if the request is not waiting there.</summary>
    public LinkedListNode<PendingRequest>? BacklogNode { get; set; }

    /// <summary>Whether backpressure has delayed the next attempt of this request.</summary>
    public bool IsHeldBack { get; set; }

    public long Deadline { get; set; }
    public long StartedAt { get; private set; }

    /// <summary>
    /// Counts the attempts to send this request that the cluster may have executed. An attempt no longer counts once
    /// the client learns that it had no effect.
    /// </summary>
    public int UnresolvedAttemptCount { get; set; }

    public bool WasSent { get; set; }

    /// <summary>
    /// Whether the request was sent on the current gRPC stream and has not received a reply there yet.
    /// </summary>
    public bool IsAwaitingReply { get; set; }

    /// <summary>How many attempts have failed with an error reply.</summary>
    public int RetryCount { get; set; }

    /// <summary>The timestamp at which the request is sent again, or 0 if no retry is scheduled.</summary>
    public long RetryAt { get; set; }

    public CancellationToken CancellationToken { get; private set; }

    /// <summary>The W3C trace context of the caller's activity, or null if no trace is being recorded.</summary>
    public string? TraceParent { get; private set; }

    /// <summary>
    /// The token for constructing the caller's <c>ValueTask</c>. It changes each time this pooled object is reused.
    /// </summary>
    public short ValueTaskVersion => _completionSource.Version;

    /// <summary>Whether this is a request for one ID that has no idempotency key or trace of its own.</summary>
    public bool IsMergeable { get; set; }

    /// <summary>Whether another request can join the <see cref="RequestGroup"/> that this one starts.</summary>
    public bool CanMergeWith(PendingRequest other) =>
        IsMergeable
        && other.IsMergeable
        && other.UnresolvedAttemptCount == 0
        && SequenceOrTopicName == other.SequenceOrTopicName
        && MustExist == other.MustExist
        && Fence == other.Fence;

    public void Initialize(
        string name,
        int count,
        IMessage? payload,
        long? expectedOffset,
        string? idempotencyKey,
        string? fence,
        bool mustExist,
        long startedAt,
        long deadline,
        CancellationToken cancellationToken
    )
    {
        (SequenceOrTopicName, RequestedIdCount, Payload, IdempotencyKey, MustExist) = (
            name,
            count,
            payload,
            idempotencyKey,
            mustExist
        );
        PayloadBytes = payload?.CalculateSize() ?? 0;
        ExpectedOffset = expectedOffset;
        Fence = fence;
        IsAwaitingReply = false;
        IsHeldBack = false;
        Group = default;
        (StartedAt, Deadline, CancellationToken) = (startedAt, deadline, cancellationToken);
        TraceParent = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } activity
            ? activity.Id
            : null;
        IsMergeable = count == 1 && payload is null && idempotencyKey is null && TraceParent is null;
        (UnresolvedAttemptCount, RetryCount, RetryAt, WasSent, LastUnavailableMessage) = (0, 0, 0, false, null);
    }

    /// <summary>Registers a callback that ends the caller's wait when the token is canceled.</summary>
    public void RegisterCancellation(SessionStream stream)
    {
        if (CancellationToken.CanBeCanceled)
        {
            _cancellationRegistration = CancellationToken.UnsafeRegister(
                static (state, _) => ((CancellationCallbackState)state!).Cancel(),
                new CancellationCallbackState(stream, this)
            );
        }
    }

    public void SetResult(in IdRange ids)
    {
        if (_outcomeSourceAfterCancel is { } abandoned)
        {
            abandoned.TrySetResult(ids);
            if (Payload is not (Protocol.V1.LockAcquisition or Protocol.V1.LockRelease))
            {
                OrdoClientTelemetry.RecordAbandonedIds(ids.Count);
            }
        }
        else
        {
            _completionSource.SetResult(ids);
        }
    }

    public void SetException(Exception failure)
    {
        if (_outcomeSourceAfterCancel is { } abandoned)
        {
            abandoned.TrySetException(failure);

            // Mark the exception as observed, because a caller that has canceled may never await this task.
            _ = abandoned.Task.Exception;
        }
        else
        {
            _completionSource.SetException(failure);
        }
    }

    /// <summary>
    /// Handles a cancellation after the request was sent. The request continues, and its result goes to the
    /// <c>Outcome</c> task of the returned exception. Pass that exception to <see cref="FailCallerTask"/>.
    /// </summary>
    /// <remarks>Call it under the stream's lock, so that the request cannot complete at the same time.</remarks>
    public Exception DetachCallerAndCreateException()
    {
        _outcomeSourceAfterCancel = new TaskCompletionSource<IdRange>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        return new OrdoCanceledException(_outcomeSourceAfterCancel.Task, CancellationToken);
    }

    public void FailCallerTask(Exception exception) => _completionSource.SetException(exception);

    IdRange IValueTaskSource<IdRange>.GetResult(short token) => ConsumeResult(token);

    long IValueTaskSource<long>.GetResult(short token) => ConsumeResult(token).First;

    ValueTaskSourceStatus IValueTaskSource<IdRange>.GetStatus(short token) => _completionSource.GetStatus(token);

    ValueTaskSourceStatus IValueTaskSource<long>.GetStatus(short token) => _completionSource.GetStatus(token);

    void IValueTaskSource<IdRange>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completionSource.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource<long>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completionSource.OnCompleted(continuation, state, token, flags);

    private IdRange ConsumeResult(short token)
    {
        // Reject an attempt to read the result too early. The stream still uses an incomplete request, so the finally
        // block below must not return it to the pool.
        if (_completionSource.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            throw new InvalidOperationException(
                "The call has not completed. Await it, or wait for the task that AsTask() returns."
            );
        }

        try
        {
            return _completionSource.GetResult(token);
        }
        finally
        {
            // Dispose waits for a running cancellation callback, so the callback cannot affect this object after the
            // pool has given it to another caller.
            _cancellationRegistration.Dispose();
            Debug.Assert(
                _completionSource.Version == token,
                "The result of a call can be read only once. Do not await the same ValueTask twice."
            );
            if (_outcomeSourceAfterCancel is null)
            {
                ReturnToPool();
            }
        }
    }

    private void ReturnToPool()
    {
        _completionSource.Reset();
        _cancellationRegistration = default;
        CancellationToken = default;
        IdempotencyKey = null;
        Payload = null;
        pool.Return(this);
    }

    private sealed record CancellationCallbackState(SessionStream Stream, PendingRequest Request)
    {
        public void Cancel() => Stream.CancelRequest(Request);
    }
}
