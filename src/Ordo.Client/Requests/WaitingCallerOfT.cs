using System.Threading.Tasks.Sources;
using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>A caller that awaits a <see cref="ValueTask{TResult}"/>.</summary>
/// <param name="toResult">Runs under the client's lock, in the order in which the replies arrive.</param>
internal sealed class WaitingCaller<TResult>(
    IMessage request,
    Func<ReplyShare, TResult> toResult,
    TimeSpan timeout,
    CancellationToken cancellationToken
) : WaitingCaller(request, timeout, cancellationToken), IValueTaskSource<TResult>
{
    private ManualResetValueTaskSourceCore<TResult> _completion;
    private TaskCompletionSource<TResult>? _outcomeAfterCancel;
    private CancellationTokenRegistration _cancellationRegistration;
    private TResult? _result;

    public ValueTask<TResult> Task => new(this, _completion.Version);

    /// <summary>Registers a callback that ends the caller's wait when the token is canceled.</summary>
    public void RegisterCancellation(WriteInvoker invoker)
    {
        if (CancellationToken.CanBeCanceled)
        {
            _cancellationRegistration = CancellationToken.UnsafeRegister(
                static state =>
                {
                    var (invoker, caller) = ((WriteInvoker, WaitingCaller<TResult>))state!;
                    if (invoker.Cancel(caller) is { } error)
                    {
                        caller.Fail(error);
                    }
                },
                (invoker, this)
            );
        }
    }

    /// <summary>Ends the wait without a result from a batch. The caller's code does not run on this thread.</summary>
    public void Fail(Exception error)
    {
        _cancellationRegistration.Unregister();
        _completion.RunContinuationsAsynchronously = true;
        _completion.SetException(error);
    }

    public override void Accept(ReplyShare share) => _result = toResult(share);

    public override void Resume()
    {
        _cancellationRegistration.Unregister();
        if (IsCanceled)
        {
            ReportOutcomeAfterCancel();
        }
        else if (Failure is not null)
        {
            _completion.SetException(Failure);
        }
        else
        {
            _completion.SetResult(_result!);
        }
    }

    public override Exception Detach()
    {
        _outcomeAfterCancel = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return new OrdoCanceledException<TResult>(_outcomeAfterCancel.Task, CancellationToken);
    }

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completion.OnCompleted(continuation, state, token, flags);

    public TResult GetResult(short token) =>
        _completion.GetStatus(token) == ValueTaskSourceStatus.Pending
            ? throw new InvalidOperationException(
                "The call has not completed. Await it, or wait for the task that AsTask() returns."
            )
            : _completion.GetResult(token);

    private void ReportOutcomeAfterCancel()
    {
        var outcome = _outcomeAfterCancel!;
        if (Failure is not null)
        {
            // Mark the exception as observed, because a caller that has canceled may never await this task.
            outcome.SetException(Failure);
            _ = outcome.Task.Exception;
            return;
        }

        if (Request is NextRequest)
        {
            OrdoClientTelemetry.RecordAbandonedIds(BatchCodec.CountResults(Request));
        }

        outcome.SetResult(_result!);
    }
}
