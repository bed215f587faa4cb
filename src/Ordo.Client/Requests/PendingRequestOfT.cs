using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Extracts the result of one call from a successful response.</summary>
/// <param name="indexInGroup">Which part of the response belongs to the call, or null if the call was not merged.</param>
internal delegate TResult ResultReader<out TResult>(ResponseItem response, int? indexInGroup);

/// <summary>A pooled request that also backs the <see cref="ValueTask{TResult}"/> that its caller awaits.</summary>
internal sealed class PendingRequest<TResult> : PendingRequest, IValueTaskSource<TResult>, IThreadPoolWorkItem
{
    private static readonly RequestPool<TResult> Pool = new();

    private ManualResetValueTaskSourceCore<TResult> _completionSource = new() { RunContinuationsAsynchronously = true };
    private TaskCompletionSource<TResult>? _outcomeSourceAfterCancel;
    private TResult? _result;

    public ResultReader<TResult> ReadResult { get; private set; } = null!;

    public ValueTask<TResult> CallerTask => new(this, _completionSource.Version);

    public static PendingRequest<TResult> Rent(
        IMessage payload,
        ResultReader<TResult> readResult,
        long deadline,
        CancellationToken cancellationToken
    )
    {
        var request = Pool.Rent();
        request.ReadResult = readResult;
        request.Initialize(payload, deadline, cancellationToken);
        return request;
    }

    public override void StoreResult(ResponseItem response) => _result = ReadResult(response, IndexInGroup);

    /// <remarks>
    /// The completion source would queue the caller on this thread's local queue. Another thread would then start the
    /// send loop from the global queue before most callers have resumed, and the next batch would be small.
    /// </remarks>
    public override void DeliverResult() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        // A canceled caller is resumed by the canceling thread, which must not run its code.
        _completionSource.RunContinuationsAsynchronously = _outcomeSourceAfterCancel is not null;
        SetResult(_result!);
    }

    public void SetResult(TResult result)
    {
        if (_outcomeSourceAfterCancel is not { } abandoned)
        {
            _completionSource.SetResult(result);
            return;
        }

        abandoned.TrySetResult(result);
        if (Payload is NextRequest next)
        {
            OrdoClientTelemetry.RecordAbandonedIds(next.HasCount ? (int)next.Count : 1);
        }
    }

    public override void SetException(Exception failure)
    {
        if (_outcomeSourceAfterCancel is not { } abandoned)
        {
            _completionSource.SetException(failure);
            return;
        }

        // Mark the exception as observed, because a caller that has canceled may never await this task.
        abandoned.TrySetException(failure);
        _ = abandoned.Task.Exception;
    }

    public override Exception DetachCaller()
    {
        _outcomeSourceAfterCancel = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return new OrdoCanceledException<TResult>(_outcomeSourceAfterCancel.Task, CancellationToken);
    }

    public override void FailCallerTask(Exception exception) => _completionSource.SetException(exception);

    public ValueTaskSourceStatus GetStatus(short token) => _completionSource.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completionSource.OnCompleted(continuation, state, token, flags);

    public TResult GetResult(short token)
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
            UnregisterCancellation();
            Debug.Assert(
                _completionSource.Version == token,
                "The result of a call can be read only once. Do not await the same ValueTask twice."
            );
            if (_outcomeSourceAfterCancel is null)
            {
                _completionSource.Reset();
                _completionSource.RunContinuationsAsynchronously = true;
                _result = default;
                ClearReferences();
                Pool.Return(this);
            }
        }
    }
}
