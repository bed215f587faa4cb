using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>
/// Authorizes the items of a <see cref="RequestStream"/>, reserves their memory, and submits them without waiting for
/// their results. Only the receive loop calls it.
/// </summary>
internal sealed class FrameSubmitter(OperationCall call, ReplyQueue replies)
{
    /// <summary>The valid and authorized requests that have yet to be submitted.</summary>
    private readonly List<StreamRequest> _collected = [];

    public async ValueTask SubmitAsync(ExecuteRequest frame)
    {
        var caller = call.Caller;
        var hasTriedToCatchUp = false;
        OperationError? catchUpError = null;
        for (var i = 0; i < frame.Items.Count; i++)
        {
            var item = frame.Items[i];
            var request = new StreamRequest(frame, item);
            var (permission, name) = (request.Command.RequiredPermission, request.Command.TargetName);
            var denial = caller.CheckPermission(permission, name);
            if (denial is not null && !hasTriedToCatchUp)
            {
                SubmitCollected();
                denial = await caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name);
                hasTriedToCatchUp = true; // Refresh the user list only once for all items of a frame.
                catchUpError = denial?.Code == OrdoErrorCode.Unavailable ? denial : null;
            }
            else if (denial is not null)
            {
                denial = catchUpError ?? denial;
            }

            if (denial is { IsDenial: true })
            {
                call.Member.SecurityLog.Write(caller.Source, $"{item.RequestCase}", denial.Code, denial.Message);
            }

            if (denial is not null || !request.IsValid)
            {
                Reject(request, denial is null ? request.ToRejection() : request.ToReply(denial));
            }
            else
            {
                _collected.Add(request);
            }
        }

        SubmitCollected();
    }

    /// <summary>
    /// Returns the trace context that the client sent with each item, or null if no span will be recorded. The stream's
    /// own trace is never used, because one stream carries many unrelated requests.
    /// </summary>
    private static ActivityContext[]? GetTraces(ReadOnlySpan<StreamRequest> requests)
    {
        if (!TracingCommandCallback.HasListeners)
        {
            return null;
        }

        ActivityContext[]? traces = null;
        for (var i = 0; i < requests.Length; i++)
        {
            if (
                requests[i].TraceParent is { Length: > 0 } parent
                && ActivityContext.TryParse(parent, traceState: null, isRemote: true, out var trace)
                && TracingCommandCallback.IsRecorded(trace)
            )
            {
                traces ??= new ActivityContext[requests.Length];
                traces[i] = trace;
            }
        }

        return traces;
    }

    /// <remarks>The commands are submitted back to back, so that they are likely to share a flush.</remarks>
    private void SubmitCollected()
    {
        foreach (var batch in FramePlanner.Plan(CollectionsMarshal.AsSpan(_collected), call.Member.RejectsBulkData))
        {
            Submit(batch);
        }

        _collected.Clear();
    }

    private void Submit(RequestBatch batch)
    {
        var requests = batch.Requests;
        if (!replies.TryAccept(requests.Length, out var wasIdle))
        {
            return;
        }

        if (requests.Length > 1 && TrySubmitCommand(batch))
        {
            return;
        }

        // The call's own memory covers one small item, so even a user without free memory can release a lock.
        if (wasIdle && requests[0].Bytes == RequestMemory.BytesPerItem)
        {
            requests[0].Bytes = 0;
        }

        // If a batch needs too much memory, some of its requests may still succeed on their own.
        foreach (var request in requests)
        {
            if (!TrySubmitCommand(requests.Length == 1 ? batch : new RequestBatch([request])))
            {
                EnqueueRejection(request, request.ToReply(FlowController.BusyError));
            }
        }
    }

    /// <summary>Submits a batch, unless its memory cannot be reserved.</summary>
    private bool TrySubmitCommand(RequestBatch batch)
    {
        var bytes = batch.Bytes;
        if (bytes > 0 && call.Memory?.Reservation.TryAdd(bytes) == false)
        {
            return false;
        }

        call.Member.SubmitValidated(
            new ReplyCallback(call, replies, batch),
            call.Caller.Principal,
            batch.Command,
            batch.Session,
            call.Host.RequestTimeout,
            GetTraces(batch.Requests)
        );
        return true;
    }

    private void Reject(StreamRequest request, ResponseItem reply)
    {
        if (replies.TryAccept(count: 1, out _))
        {
            EnqueueRejection(request, reply);
        }
    }

    private void EnqueueRejection(StreamRequest request, ResponseItem reply)
    {
        request.Bytes = RequestMemory.BytesPerItem * (reply.NextGroup?.Results.Count ?? 1);
        call.Memory?.Reservation.Add(request.Bytes);
        replies.Enqueue([request], [reply]);
    }

    private sealed class ReplyCallback(OperationCall call, ReplyQueue replies, RequestBatch batch) : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position)
        {
            // A session stores each result for the client's retry at another member, so its results must stand. After
            // undoing a grant, that retry would return the token of a lock which another client may hold by then.
            if (batch.Requests[0].Session is null && call.Cancellation.IsCancellationRequested)
            {
                _ = UndoAsync(result);
            }
            else
            {
                replies.Enqueue(batch.Requests, batch.ToReplies(result));
            }
        }

        public void OnFailed(in Failure failure) =>
            replies.Enqueue(batch.Requests, batch.ToReplies(OperationError.From(failure)));

        /// <summary>
        /// Undoes the results that no client will receive, such as the grant of a lock. The requests keep their memory
        /// until that is done.
        /// </summary>
        private async Task UndoAsync(CommandResult result)
        {
            var items = batch.ToReplies(result);
            await Task.WhenAll(batch.FindUndo(result).Select(call.Host.Cleanup.SubmitUntilAppliedAsync))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            replies.Enqueue(batch.Requests, items);
        }
    }
}
