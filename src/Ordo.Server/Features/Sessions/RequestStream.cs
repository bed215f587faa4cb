using System.Diagnostics;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Admission;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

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
internal sealed class RequestStream(IDuplexStream<NextFrame, NextReplyFrame> stream, OperationCall call)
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
        IDuplexStream<NextFrame, NextReplyFrame> stream,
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
        if (call.Fence.IsError || call.Fence.Value is not null)
        {
            return OperationError.Invalid(
                "A stream does not accept ordo-fence metadata. Set the field 'fence' of each NextItem instead."
            );
        }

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
                        + "NextFrame message."
                );
            }

            await SubmitFrameAsync(frame);
        }

        StopAcceptingRequests();
        return null;
    }

    private async ValueTask SubmitFrameAsync(NextFrame frame)
    {
        var (caller, cancellation) = (call.Caller, call.Cancellation);
        var hasTriedToCatchUp = false;
        OperationError? catchUpError = null;
        foreach (var item in frame.Items)
        {
            await _outstandingItemSemaphore.WaitAsync(cancellation);
            var fence = FenceParser.Parse(RequestFields.NullIfEmpty(item.Fence));
            var command = fence.Value is null ? ToCommand(item) : ToCommand(item) with { Fence = fence.Value };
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

            SubmitItem(frame, item, command, denial ?? Validate(item) ?? fence.Error);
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
    private static long EstimateBytes(NextItem item, Command command) =>
        item switch
        {
            { Publication: { } publication } => BytesPerItem + MessageOperations.EstimateBytes(publication),
            { Issue: { } issue } => BytesPerItem
                + (BytesPerNumber * Math.Min(issue.Count, RegisterCommand.MaxNumbersPerCommand)),
            _ => BytesPerItem
                + (CallMemory.CopiesPerMessage * command.PayloadSizeBytes)
                + MessageOperations.EstimateHeaderObjectBytes(item.Message),
        };

    private static Command ToCommand(NextItem item) =>
        item.PayloadCase switch
        {
            NextItem.PayloadOneofCase.None => SequenceOperations.ToNextCommand(
                item.Name,
                item.Count,
                item.MustExist,
                item.Key
            ),
            NextItem.PayloadOneofCase.Issue => RegisterOperations.ToIssueCommand(item.Name, item.Issue, item.Key),
            NextItem.PayloadOneofCase.Acquire => LockOperations.ToAcquireCommand(item.Name, item.Acquire),
            NextItem.PayloadOneofCase.Release => new ReleaseLockCommand(item.Name, item.Release.Lease),
            _ => MessageOperations.ToPublishCommand(item),
        };

    private static NextItemReply ToReply(ulong number, in CommandResult result) =>
        result.Payload switch
        {
            null => new NextItemReply { Number = number },
            ClaimedLock claim => new NextItemReply { Number = number, First = (long)claim.Token },
            _ => IssuedRange.From(result).ToItemReply(number),
        };

    private static OperationError? Validate(NextItem item) =>
        item is { HasExpectOffset: true, Message: null, Publication: null }
            ? OperationError.Invalid(
                "An item can have expect_offset only if it publishes messages to a topic. "
                    + "Remove expect_offset from this NextItem."
            )
            : null;

    private void SubmitItem(NextFrame frame, NextItem item, Command command, OperationError? rejection)
    {
        SessionRequestId? session =
            frame.SessionId == 0 ? null : new SessionRequestId(frame.SessionId, item.Number, frame.LowestPending);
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
            new PendingItem(this, item.Number, command, BytesPerItem).Fail(rejection ?? AdmissionControl.BusyError);
            return;
        }

        var pending = new PendingItem(this, item.Number, command, bytes);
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
    private static ActivityContext GetTrace(NextItem item) =>
        item.TraceParent.Length > 0
        && ActivityContext.TryParse(item.TraceParent, traceState: null, isRemote: true, out var trace)
            ? trace
            : default;

    /// <summary>
    /// Adds a reply to the current frame, and wakes the send loop if it is the frame's first reply. This method usually
    /// runs on the event loop.
    /// </summary>
    private void EnqueueReply(NextItemReply reply, long reservedBytes)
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
            _currentBatch.FormattedChars += reply.Text.Length;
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
        public NextReplyFrame Frame { get; } = new();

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
                owner.EnqueueReply(ToReply(number, result), reservedBytes);
            }
            else
            {
                Fail(CommandErrors.FromResult(result, command));
            }
        }

        public void OnFailed(in Failure failure) => Fail(OperationError.From(failure));

        public void Fail(OperationError error) =>
            owner.EnqueueReply(
                new NextItemReply
                {
                    Number = number,
                    Code = (int)error.Definition.GrpcStatus,
                    Detail = error.Message,
                    Reason = error.Definition.WireCode,
                },
                reservedBytes
            );
    }
}
