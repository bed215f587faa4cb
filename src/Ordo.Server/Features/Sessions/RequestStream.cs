using System.Diagnostics;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Admission;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>
/// Serves one stream of batched requests. A frame is one gRPC message, and an item is one request or reply in a frame.
/// Each request becomes its own command.
/// </summary>
/// <remarks>
/// This is the hot path. One loop receives and submits items without waiting for their results. The event loop adds
/// each result to the current reply frame. A second loop sends that frame, so replies that complete during a write are
/// batched into the next one.
/// </remarks>
#pragma warning disable CA1001 // The semaphores own no handles, and results can arrive after the stream has ended.
internal sealed class RequestStream(IDuplexStream<ExecuteRequest, ExecuteResponse> stream, OperationCall call)
#pragma warning restore CA1001
{
    /// <summary>
    /// The most requests in one frame. It equals the number of requests that a client session may have pending.
    /// </summary>
    public const int MaxItemsPerRequestFrame = SessionRequestId.RequestWindowSize;

    /// <summary>
    /// The size limit of a request frame. The longest topic message fits within it. So does a full frame in which every
    /// name, idempotency key and fence has the maximum length.
    /// </summary>
    public const int MaxRequestFrameBytes = 1024 * 1024;

    /// <summary>The stream stops reading while this many items are waiting for their reply to be sent.</summary>
    private const int MaxOutstandingItems = 8192;

    // These two limits keep a reply frame far below the 4 MiB that gRPC clients accept by default. An error message has
    // a few hundred bytes, and the formatted numbers of one reply have at most 130,000 characters.
    private const int MaxItemsPerReplyFrame = 1024;
    private const int MaxFormattedCharsPerReplyFrame = 1 << 20;

    /// <summary>The memory of a command with a name and a key, or of a reply with an error message.</summary>
    private const int BytesPerItem = 1024;

    /// <summary>The memory of the longest formatted number, as a string and on the wire.</summary>
    private const int BytesPerNumber = 400;

    /// <summary>Completes when the stream accepts no more items, and the member holds none of its commands.</summary>
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _outstandingItemSemaphore = new(MaxOutstandingItems);
    private readonly SemaphoreSlim _sendSignal = new(0);
    private readonly Lock _lock = new();
    private readonly Queue<ReplyBatch> _fullBatches = new();
    private ReplyBatch _currentBatch = new();
    private int _itemsAwaitingResultCount;
    private bool _hasStoppedAcceptingRequests;

    /// <summary>Serves a stream until the client has sent its last frame and has received every reply.</summary>
    /// <remarks>
    /// When the member stops, every item that was submitted still gets its reply. The client can therefore conclude
    /// that an item without a reply was not executed.
    /// </remarks>
    public static async Task<OperationError?> RunAsync(
        IDuplexStream<ExecuteRequest, ExecuteResponse> stream,
        OperationCall call
    )
    {
        var requests = new RequestStream(stream, call);

        // A client that resets the stream does not take its commands back.
        call.Memory?.RemainingWork = requests._drained.Task;
        try
        {
            return await requests.RunAsync();
        }
        finally
        {
            requests.StopAcceptingRequests();
        }
    }

    private async Task<OperationError?> RunAsync()
    {
        var stopping = call.Host.Stopping;
        using var stopRegistration = stopping.UnsafeRegister(
            static self => ((RequestStream)self!).StopAcceptingRequests(),
            this
        );
        using var sendCancellation = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        var sending = SendRepliesAsync(sendCancellation.Token);
        var receiving = ReceiveRequestsAsync();
        await Task.WhenAny(sending, receiving);
        if (receiving.IsCompleted && (!receiving.IsCompletedSuccessfully || await receiving is not null))
        {
            await sendCancellation.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await receiving;
        }

        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!receiving.IsCompleted)
        {
            // No read may be pending when the call ends.
            stream.CancelPendingRead();
            await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await sending;
        return stopping.IsCancellationRequested ? OperationError.MemberStopping : null;
    }

    private async Task<OperationError?> ReceiveRequestsAsync()
    {
        while (await stream.ReadAsync() is { } frame)
        {
            if (frame.Items.Count > MaxItemsPerRequestFrame)
            {
                return OperationError.Invalid(
                    $"A frame has {frame.Items.Count} items. Send at most {MaxItemsPerRequestFrame} in each "
                        + "ExecuteRequest message."
                );
            }

            if (frame.Items.Any(static item => item.RequestCase == RequestItem.RequestOneofCase.None))
            {
                return OperationError.Invalid(
                    "An item has no request that this member knows. Set next, publish, acquire_lock or release_lock."
                );
            }

            await SubmitFrameAsync(frame);
        }

        StopAcceptingRequests();
        return null;
    }

    private async ValueTask SubmitFrameAsync(ExecuteRequest frame)
    {
        var (caller, cancellation) = (call.Caller, call.Cancellation);
        var hasTriedToCatchUp = false;
        OperationError? catchUpError = null;
        foreach (var item in frame.Items)
        {
            await _outstandingItemSemaphore.WaitAsync(cancellation);
            var command = ToCommand(item);
            var (permission, name) = (command.RequiredPermission, command.TargetName);
            var denial = caller.CheckPermission(permission, name);
            if (denial is not null && !hasTriedToCatchUp)
            {
                denial = await caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name);
                hasTriedToCatchUp = true; // Refresh the user list only once for all items of a frame.
                catchUpError = denial?.Code == OrdoErrorCode.Unavailable ? denial : null;
            }
            else if (denial is not null)
            {
                denial = catchUpError ?? denial;
            }

            SubmitItem(frame, item, command, denial ?? Validate(item));
        }
    }

    /// <summary>Ignores further items. The stream ends once all earlier items have their reply.</summary>
    private void StopAcceptingRequests()
    {
        lock (_lock)
        {
            _hasStoppedAcceptingRequests = true;
            SignalIfDrained();
        }

        _sendSignal.Release();
    }

    private void SignalIfDrained()
    {
        if (_hasStoppedAcceptingRequests && _itemsAwaitingResultCount == 0)
        {
            _drained.TrySetResult();
        }
    }

    /// <summary>Returns how much memory an item holds until its reply has been sent.</summary>
    private static long EstimateBytes(RequestItem item, Command command) =>
        item switch
        {
            { Publish: { } publish } => BytesPerItem
                + (CallMemory.CopiesPerMessage * command.PayloadSizeBytes)
                + MessageOperations.EstimateObjectBytes(publish),
            { Next: { HasDate: true } next } => BytesPerItem
                + (BytesPerNumber * Math.Min(next.Count, RegisterCommand.MaxNumbersPerCommand)),
            _ => BytesPerItem + (CallMemory.CopiesPerMessage * command.PayloadSizeBytes),
        };

    private static Command ToCommand(RequestItem item) =>
        item switch
        {
            { Next: { } next } => SequenceOperations.ToNextCommand(next).WithFence(next.Fence),
            { Publish: { } publish } => MessageOperations.Publish.ToCommand(publish).WithFence(publish.Fence),
            { AcquireLock: { } acquire } => LockOperations.ToAcquireCommand(acquire).WithFence(acquire.Fence),
            _ => LockOperations.Release.ToCommand(item.ReleaseLock).WithFence(item.ReleaseLock.Fence),
        };

    private static ResponseItem ToReply(ulong number, string name, in CommandResult result) =>
        result.Payload switch
        {
            IssuedIds => new() { RequestNumber = number, Next = SequenceMapper.ToNextResponse(name, result) },
            PublishedOffsets => new() { RequestNumber = number, Publish = MessageOperations.ToPublished(name, result) },
            ClaimedLock claim => new()
            {
                RequestNumber = number,
                AcquireLock = LockOperations.ToGrant(name, claim.Token),
            },
            _ => new() { RequestNumber = number, ReleaseLock = new() },
        };

    /// <summary>Returns an upper bound. The last number of a range is the longest.</summary>
    private static int CountFormattedChars(ResponseItem reply) =>
        reply.Next?.Numbers is [.., var last] numbers ? numbers.Count * last.Length : 0;

    private static OperationError? Validate(RequestItem item)
    {
        var violation = item switch
        {
            { Next.Session: not null } or { Publish.Session: not null } or { ReleaseLock.Session: not null } =>
                "An item cannot have a session of its own. Set the session_id of the batch instead.",
            { AcquireLock.Wait: not null } =>
                "An item cannot wait for a lock. Set enqueue, and then call GetLockGrant.",
            { Next: { } next } => SequenceOperations.ValidateNext(next),
            _ => null,
        };
        return violation is null ? null : OperationError.Invalid(violation);
    }

    private void SubmitItem(ExecuteRequest frame, RequestItem item, Command command, OperationError? rejection)
    {
        SessionRequestId? session = !frame.HasSessionId
            ? null
            : new SessionRequestId(frame.SessionId, item.RequestNumber, frame.LowestPending);
        lock (_lock)
        {
            if (_hasStoppedAcceptingRequests)
            {
                // The item is ignored, so release its semaphore slot here. A slot is normally released when the reply
                // is sent, and leaked slots could block the receive loop forever.
                _outstandingItemSemaphore.Release();
                return;
            }

            _itemsAwaitingResultCount++;
        }

        // The call's own memory covers one small item, so even a user without free memory can release a lock.
        var bytes = EstimateBytes(item, command);
        var isOnlyItem = _outstandingItemSemaphore.CurrentCount == MaxOutstandingItems - 1;
        bytes = isOnlyItem && bytes == BytesPerItem ? 0 : bytes;
        if (rejection is not null || (bytes > 0 && call.Memory?.Reservation.TryAdd(bytes) == false))
        {
            call.Memory?.Reservation.Add(BytesPerItem);
            new PendingItem(this, item.RequestNumber, command, BytesPerItem).Fail(
                rejection ?? AdmissionControl.BusyError
            );
            return;
        }

        var pending = new PendingItem(this, item.RequestNumber, command, bytes);
        var violation = call.Member.TrySubmit(
            pending,
            call.Caller.Principal,
            command,
            session,
            call.Host.RequestTimeout,
            GetTrace(item)
        );
        if (violation is not null)
        {
            pending.Fail(OperationError.Invalid(violation));
        }
    }

    /// <summary>
    /// Returns the trace context that the client sent with an item. The stream's own trace is never used, because one
    /// stream carries many unrelated requests.
    /// </summary>
    private static ActivityContext GetTrace(RequestItem item) =>
        item.TraceParent.Length > 0
        && ActivityContext.TryParse(item.TraceParent, traceState: null, isRemote: true, out var trace)
            ? trace
            : default;

    /// <summary>
    /// Adds a reply to the current frame, and wakes the send loop if it is the frame's first reply. This method usually
    /// runs on the event loop.
    /// </summary>
    private void EnqueueReply(ResponseItem reply, long reservedBytes)
    {
        bool shouldSignal;
        lock (_lock)
        {
            if (
                _currentBatch.Frame.Items.Count == MaxItemsPerReplyFrame
                || _currentBatch.FormattedChars > MaxFormattedCharsPerReplyFrame
            )
            {
                _fullBatches.Enqueue(_currentBatch);
                _currentBatch = new ReplyBatch();
            }

            shouldSignal = _currentBatch.Frame.Items.Count == 0;
            _currentBatch.Frame.Items.Add(reply);
            _currentBatch.FormattedChars += CountFormattedChars(reply);
            _currentBatch.ReservedBytes += reservedBytes;
            _itemsAwaitingResultCount--;
            SignalIfDrained();
        }

        if (shouldSignal)
        {
            _sendSignal.Release();
        }
    }

    private async Task SendRepliesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _sendSignal.WaitAsync(cancellation);
            ReplyBatch batch;
            bool isLast;
            lock (_lock)
            {
                if (!_fullBatches.TryDequeue(out batch!))
                {
                    batch = _currentBatch;
                    _currentBatch = new ReplyBatch();
                }

                isLast =
                    _hasStoppedAcceptingRequests
                    && _itemsAwaitingResultCount == 0
                    && _fullBatches.Count == 0
                    && _currentBatch.Frame.Items.Count == 0;
            }

            // Count the items before writing. An in-process client receives this same object and may change it.
            var itemCount = batch.Frame.Items.Count;
            if (itemCount > 0)
            {
                await stream.WriteAsync(batch.Frame, cancellation);
                call.Memory?.Reservation.Release(batch.ReservedBytes);
                _outstandingItemSemaphore.Release(itemCount);
            }

            if (isLast)
            {
                return;
            }
        }
    }

    private sealed class ReplyBatch
    {
        public ExecuteResponse Frame { get; } = new();

        public int FormattedChars { get; set; }

        public long ReservedBytes { get; set; }
    }

    private sealed class PendingItem(RequestStream owner, ulong number, Command command, long reservedBytes)
        : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position)
        {
            if (result.Status == CommandStatus.Ok)
            {
                owner.EnqueueReply(ToReply(number, command.TargetName, result), reservedBytes);
            }
            else
            {
                Fail(CommandErrors.FromResult(result, command));
            }
        }

        public void OnFailed(in Failure failure) => Fail(OperationError.From(failure));

        public void Fail(OperationError error) =>
            owner.EnqueueReply(new ResponseItem { RequestNumber = number, Problem = error.ToProblem() }, reservedBytes);
    }
}
