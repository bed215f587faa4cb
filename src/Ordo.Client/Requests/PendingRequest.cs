using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Google.Protobuf;

namespace Ordo.Client.Requests;

/// <summary>
/// One caller that waits for ids: what it asked for, and the source of its <see cref="ValueTask{TResult}"/>.
/// </summary>
/// <remarks>
/// Its lane decides under the lane's lock who ends it, and ends it outside. It goes back to the pool when the caller
/// has taken the result. Times are timestamps of the client's clock.
/// </remarks>
internal sealed class PendingRequest(RequestPool pool) : IValueTaskSource<IdRange>, IValueTaskSource<long>
{
    private ManualResetValueTaskSourceCore<IdRange> _completionSource = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellationRegistration;
    private TaskCompletionSource<IdRange>? _outcomeSourceAfterCancel;

    public string SequenceOrTopicName { get; private set; } = "";
    public int RequestedIdCount { get; private set; }
    public string? IdempotencyKey { get; private set; }
    public bool MustExist { get; private set; }

    /// <summary>
    /// What it publishes, one message or several, or for which documents it wants numbers; null when it asks for ids.
    /// </summary>
    public IMessage? Payload { get; private set; }

    /// <summary>What is not known while its outcome is not.</summary>
    public string OutcomeUnknownPhrase =>
        Payload is null or Protocol.V1.Issue ? "ids may have been given" : "the messages may have been published";

    /// <summary>Why a member did not do it, as the last one said that was asked; null when none said so.</summary>
    public string? LastUnavailableMessage { get; set; }

    /// <summary>Its number in the session of its lane.</summary>
    public ulong RequestNumber { get; set; }

    public long Deadline { get; set; }
    public long StartedAt { get; private set; }

    /// <summary>
    /// In how many places it may be done: how often it was sent, less the times a member said that it was not done.
    /// </summary>
    public int UnresolvedAttemptCount { get; set; }

    public bool WasSent { get; set; }

    /// <summary>How often a member did not do it or did not know; it spaces the repeats.</summary>
    public int RetryCount { get; set; }

    /// <summary>When it is to be sent again; 0 when it does not wait for that.</summary>
    public long RetryAt { get; set; }

    public CancellationToken CancellationToken { get; private set; }

    /// <summary>The trace that it belongs to; null when nobody records one.</summary>
    public string? TraceParent { get; private set; }

    /// <summary>Names the caller's task; to be read before anybody can end it.</summary>
    public short ValueTaskVersion => _completionSource.Version;

    public void Initialize(
        string name,
        int count,
        IMessage? payload,
        string? idempotencyKey,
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
        (StartedAt, Deadline, CancellationToken) = (startedAt, deadline, cancellationToken);
        TraceParent = Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } activity
            ? activity.Id
            : null;
        (UnresolvedAttemptCount, RetryCount, RetryAt, WasSent, LastUnavailableMessage) = (0, 0, 0, false, null);
    }

    /// <summary>Lets the caller's token end the wait. When it has ended already, nothing is left behind.</summary>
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
            OrdoClientTelemetry.RecordAbandonedIds(ids.Count);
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
            _ = abandoned.Task.Exception; // Seen: nobody need look at the outcome of what they cancelled.
        }
        else
        {
            _completionSource.SetException(failure);
        }
    }

    /// <summary>
    /// Detaches the caller, though its request is under way; <see cref="FailCallerTask"/> then tells it the exception.
    /// </summary>
    /// <remarks>
    /// Called under the lane's lock, so that nobody ends the request at the same time; the wait is ended outside.
    /// </remarks>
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
        // Before its end the request is in its lane's window, and must not go back to the pool.
        if (_completionSource.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            throw new InvalidOperationException(
                "The ids are not there yet. Await the call, or wait for what its AsTask() gives."
            );
        }

        try
        {
            return _completionSource.GetResult(token);
        }
        finally
        {
            // A token that is being cancelled at this moment is done with this request when this returns.
            _cancellationRegistration.Dispose();
            Debug.Assert(_completionSource.Version == token, "A result is taken once.");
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
