using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Extracts the result of one call from a successful reply.</summary>
/// <remarks>
/// The reply to a merged call also has the numbers of other callers. A reader that ignores the index would hand those
/// out a second time. A call for one number can be merged even if its method accepts a count, so every reader of
/// numbers must use the index.
/// </remarks>
/// <param name="indexInGroup">Which part of the reply belongs to the call, or null if the call was not merged.</param>
internal delegate TResult ResultReader<out TResult>(IMessage reply, int? indexInGroup);

/// <summary>A pooled request that also backs the <see cref="ValueTask{TResult}"/> that its caller awaits.</summary>
/// <remarks>The request returns to the pool when the caller has read the result.</remarks>
internal sealed class PendingRequest<TResult> : PendingRequest, IValueTaskSource<TResult>, IThreadPoolWorkItem
{
    private static readonly RequestPool<TResult> Pool = new();

    private ManualResetValueTaskSourceCore<TResult> _completionSource = new() { RunContinuationsAsynchronously = true };
    private TaskCompletionSource<TResult>? _outcomeSourceAfterCancel;
    private CancellationTokenRegistration _cancellationRegistration;
    private ResultReader<TResult> _readResult = null!;
    private TResult? _result;

    public ValueTask<TResult> CallerTask => new(this, _completionSource.Version);

    public static PendingRequest<TResult> Rent(
        IMessage payload,
        ResultReader<TResult> readResult,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var request = Pool.Rent();
        request._readResult = readResult;
        request.Initialize(payload, timeout, cancellationToken);
        return request;
    }

    /// <summary>Registers a callback that ends the caller's wait when the token is canceled.</summary>
    public void RegisterCancellation(WriteInvoker invoker)
    {
        if (CancellationToken.CanBeCanceled)
        {
            _cancellationRegistration = CancellationToken.UnsafeRegister(
                static state =>
                {
                    var (invoker, request) = ((WriteInvoker, PendingRequest<TResult>))state!;
                    if (invoker.Cancel(request) is { } error)
                    {
                        request._completionSource.SetException(error);
                    }
                },
                (invoker, this)
            );
        }
    }

    protected override void StoreResult(IMessage reply, int? index) => _result = _readResult(reply, index);

    public override void Complete(Exception? failure)
    {
        if (_outcomeSourceAfterCancel is { } abandoned)
        {
            CompleteAbandoned(abandoned, failure);
        }
        else if (failure is not null)
        {
            _completionSource.SetException(failure);
        }
        else
        {
            // The completion source would queue the caller on this thread's local queue. Another thread would then
            // start the send loop from the global queue before most callers have resumed, and the next frame would be
            // small.
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        _completionSource.RunContinuationsAsynchronously = false;
        _completionSource.SetResult(_result!);
    }

    public override Exception DetachCaller()
    {
        _outcomeSourceAfterCancel = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return new OrdoCanceledException<TResult>(_outcomeSourceAfterCancel.Task, CancellationToken);
    }

    public ValueTaskSourceStatus GetStatus(short token) => _completionSource.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completionSource.OnCompleted(continuation, state, token, flags);

    public TResult GetResult(short token)
    {
        // Reject an attempt to read the result too early. The machine still uses an incomplete request, so the finally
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
            // This waits for a running cancellation callback, so that it cannot affect the next user of this object.
            _cancellationRegistration.Dispose();
            _cancellationRegistration = default;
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

    private void CompleteAbandoned(TaskCompletionSource<TResult> outcome, Exception? failure)
    {
        if (failure is not null)
        {
            // Mark the exception as observed, because a caller that has canceled may never await this task.
            outcome.TrySetException(failure);
            _ = outcome.Task.Exception;
            return;
        }

        outcome.TrySetResult(_result!);
        if (Payload is NextRequest next)
        {
            OrdoClientTelemetry.RecordAbandonedIds(next.HasCount ? (int)next.Count : 1);
        }
    }
}
