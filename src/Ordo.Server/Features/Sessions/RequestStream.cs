using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>
/// Serves one stream of batched requests. A frame is one gRPC message, and an item is one request or reply in a frame.
/// Consecutive small requests of a frame share one <see cref="BatchCommand"/>.
/// </summary>
/// <remarks>
/// This is the hot path. One loop receives and submits items without waiting for their results. The event loop adds
/// each result to the current reply frame. A second loop sends that frame, so replies that complete during a write are
/// batched into the next one.
/// </remarks>
#pragma warning disable CA1001 // The semaphore owns no handle, and results can arrive after the stream has ended.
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
    public const int MaxRequestFrameBytes = ProtocolLimits.MaxRequestBytes;

    /// <summary>The stream stops reading while this many items are waiting for their reply to be sent.</summary>
    private const int MaxOutstandingItems = 8192;

    // These two limits keep a reply frame far below the 4 MiB that gRPC clients accept by default. An error message has
    // a few hundred bytes, and the formatted numbers of one reply have at most 130,000 characters.
    private const int MaxItemsPerReplyFrame = 1024;
    private const int MaxFormattedCharsPerReplyFrame = 1 << 20;

    /// <summary>Completes when the stream accepts no more items, and the member holds none of its commands.</summary>
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _sendSignal = new(0);
    private readonly Lock _lock = new();
    private readonly Queue<PendingFrame> _fullFrames = new();

    /// <summary>The requests that have yet to be submitted. Only the receive loop uses this list.</summary>
    private readonly List<StreamRequest> _collected = [];

    private PendingFrame _currentFrame = new();

    /// <summary>Completes when the receive loop may continue after it has reached the limit of items.</summary>
    private TaskCompletionSource? _capacityFreed;
    private int _outstandingItemCount;
    private int _itemsAwaitingResultCount;
    private bool _hasStoppedAcceptingRequests;

    private bool HasClientLeft => call.Cancellation.IsCancellationRequested;

    /// <summary>Serves a stream until the client has sent its last frame and has received every reply.</summary>
    /// <remarks>
    /// When the member stops or the token expires, every item that was submitted still gets its reply. The client can
    /// therefore conclude that an item without a reply was not executed.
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
        using var expiry = call.Caller.CreateExpirySource();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, expiry.Token);
        using var endRegistration = ending.Token.UnsafeRegister(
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
        if (stopping.IsCancellationRequested)
        {
            return OperationError.MemberStopping;
        }

        return expiry.IsCancellationRequested ? VerifiedJwt.ExpiredError : null;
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
                    "An item has no request that this member knows. Set one field of its request, such as next."
                );
            }

            // The whole stream waits, because its requests must keep their order.
            if (frame.Items.Any(static item => item.Publish is not null))
            {
                await call.Member.DelayMessagesAsync();
            }

            await WaitForCapacityAsync();
            await SubmitFrameAsync(frame);
        }

        StopAcceptingRequests();
        return null;
    }

    private Task WaitForCapacityAsync()
    {
        call.Cancellation.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_outstandingItemCount < MaxOutstandingItems)
            {
                return Task.CompletedTask;
            }

            _capacityFreed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _capacityFreed.Task.WaitAsync(call.Cancellation);
        }
    }

    private async ValueTask SubmitFrameAsync(ExecuteRequest frame)
    {
        var caller = call.Caller;
        var hasTriedToCatchUp = false;
        OperationError? catchUpError = null;
        foreach (var item in frame.Items)
        {
            var request = StreamRequest.From(item);
            var (permission, name) = (request.Command.RequiredPermission, request.Command.TargetName);
            var denial = caller.CheckPermission(permission, name);
            if (denial is not null && !hasTriedToCatchUp)
            {
                SubmitCollected(frame);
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

            if (denial is not null || request.Violation is not null)
            {
                Reject(request, denial ?? OperationError.Invalid(request.Violation!));
            }
            else
            {
                Collect(frame, request, GetTrace(item));
            }
        }

        SubmitCollected(frame);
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

    /// <summary>
    /// Returns an upper bound. The last number of a range is the longest. A group counts with its whole size, because
    /// it can also have many error messages.
    /// </summary>
    private static int CountFormattedChars(ResponseItem reply) =>
        reply.Next?.Numbers is [.., var last] numbers
            ? numbers.Count * last.Length
            : reply.NextGroup?.CalculateSize() ?? 0;

    /// <summary>Keeps a request for a batch. A large or traced request gets a command of its own.</summary>
    private void Collect(ExecuteRequest frame, StreamRequest request, ActivityContext trace)
    {
        // The member never rejects a batch for low disk space, because it may hold requests for numbers. While space is
        // low, a message is therefore submitted alone.
        var mayBeRejected = call.Member.RejectsBulkData && request.Command.AddsBulkData;
        if (!request.Command.FitsInBatch || mayBeRejected || trace.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
        {
            SubmitCollected(frame);
            Submit(frame, [request], trace);
            return;
        }

        _collected.Add(request);
    }

    /// <remarks>The commands are submitted back to back, so that they are likely to share a flush.</remarks>
    private void SubmitCollected(ExecuteRequest frame)
    {
        var collected = CollectionsMarshal.AsSpan(_collected);
        for (var start = 0; start < collected.Length; start += BatchCommand.MaxItems)
        {
            var count = Math.Min(BatchCommand.MaxItems, collected.Length - start);
            Submit(frame, collected.Slice(start, count).ToArray(), trace: default);
        }

        _collected.Clear();
    }

    private void Submit(ExecuteRequest frame, StreamRequest[] requests, ActivityContext trace)
    {
        if (!TryAccept(requests.Length, out var wasIdle))
        {
            return;
        }

        if (requests.Length > 1 && TrySubmitCommand(frame, requests, trace) is null)
        {
            return;
        }

        // The call's own memory covers one small item, so even a user without free memory can release a lock.
        if (wasIdle && requests[0].Bytes == StreamRequest.BytesPerItem)
        {
            requests[0].Bytes = 0;
        }

        // If a batch is invalid or needs too much memory, some of its requests may still succeed on their own.
        foreach (var request in requests)
        {
            if (TrySubmitCommand(frame, [request], trace) is { } error)
            {
                EnqueueRejection(request, error);
            }
        }
    }

    /// <summary>Reserves memory for requests, and submits them as one command. An error has no effect.</summary>
    private OperationError? TrySubmitCommand(ExecuteRequest frame, StreamRequest[] requests, ActivityContext trace)
    {
        var bytes = requests.Sum(static request => request.Bytes);
        if (bytes > 0 && call.Memory?.Reservation.TryAdd(bytes) == false)
        {
            return FlowController.BusyError;
        }

        var items = Array.ConvertAll(requests, request => new BatchItem(request.Command, GetSession(frame, request)));
        var (command, session) = items is [var only] ? only : new BatchItem(new BatchCommand(items));
        var callback = new ReplyCallback(this, requests, frame.HasSessionId);
        var timeout = call.Host.RequestTimeout;
        if (call.Member.TrySubmit(callback, call.Caller.Principal, command, session, timeout, trace) is { } violation)
        {
            call.Memory?.Reservation.Release(bytes);
            return OperationError.Invalid(violation);
        }

        return null;
    }

    private static SessionRequestId? GetSession(ExecuteRequest frame, StreamRequest request) =>
        frame.HasSessionId
            ? new SessionRequestId(frame.SessionId, request.Number, frame.LowestPending, request.Nonce)
            : null;

    private void Reject(StreamRequest request, OperationError error)
    {
        if (TryAccept(count: 1, out _))
        {
            EnqueueRejection(request, error);
        }
    }

    /// <summary>Counts items that must get a reply. Returns false if the stream ignores them instead.</summary>
    /// <param name="wasIdle">Whether the replies of all earlier items have been sent.</param>
    private bool TryAccept(int count, out bool wasIdle)
    {
        lock (_lock)
        {
            wasIdle = _outstandingItemCount == 0;
            if (_hasStoppedAcceptingRequests)
            {
                return false;
            }

            _outstandingItemCount += count;
            _itemsAwaitingResultCount += count;
            return true;
        }
    }

    private void EnqueueRejection(StreamRequest request, OperationError error)
    {
        request.Bytes = StreamRequest.BytesPerItem;
        call.Memory?.Reservation.Add(request.Bytes);
        EnqueueReplies([request], [request.ToReply(error)]);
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
    /// Adds replies to the current frame, and wakes the send loop once for each frame that gets its first reply. This
    /// method usually runs on the event loop.
    /// </summary>
    private void EnqueueReplies(ReadOnlySpan<StreamRequest> requests, ReadOnlySpan<ResponseItem> replies)
    {
        var newFrameCount = 0;
        lock (_lock)
        {
            for (var i = 0; i < replies.Length; i++)
            {
                if (_currentFrame.IsFull)
                {
                    _fullFrames.Enqueue(_currentFrame);
                    _currentFrame = new PendingFrame();
                }

                newFrameCount += _currentFrame.Message.Items.Count == 0 ? 1 : 0;
                _currentFrame.Message.Items.Add(replies[i]);
                _currentFrame.FormattedChars += CountFormattedChars(replies[i]);
                _currentFrame.ReservedBytes += requests[i].Bytes;
            }

            _itemsAwaitingResultCount -= replies.Length;
            SignalIfDrained();
        }

        if (newFrameCount > 0)
        {
            _sendSignal.Release(newFrameCount);
        }
    }

    /// <summary>
    /// Undoes the results that no client will receive, such as the grant of a lock. The requests keep their memory
    /// until that is done.
    /// </summary>
    private async Task UndoAsync(StreamRequest[] requests, ResponseItem[] replies, CommandResult result)
    {
        var undoCommands = requests.Select((request, index) => request.FindUndo(result.ForRequest(index)));
        await Task.WhenAll(undoCommands.OfType<Command>().Select(call.Host.Cleanup.SubmitUntilAppliedAsync))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EnqueueReplies(requests, replies);
    }

    private async Task SendRepliesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _sendSignal.WaitAsync(cancellation);
            PendingFrame frame;
            bool isLast;
            lock (_lock)
            {
                if (!_fullFrames.TryDequeue(out frame!))
                {
                    frame = _currentFrame;
                    _currentFrame = new PendingFrame();
                }

                isLast =
                    _hasStoppedAcceptingRequests
                    && _itemsAwaitingResultCount == 0
                    && _fullFrames.Count == 0
                    && _currentFrame.Message.Items.Count == 0;
            }

            // Count the items before writing. An in-process client receives this same object and may change it.
            var itemCount = frame.Message.Items.Count;
            if (itemCount > 0)
            {
                await stream.WriteAsync(frame.Message, cancellation);
                call.Memory?.Reservation.Release(frame.ReservedBytes);
                OnRepliesSent(itemCount);
            }

            if (isLast)
            {
                return;
            }
        }
    }

    private void OnRepliesSent(int count)
    {
        lock (_lock)
        {
            _outstandingItemCount -= count;
            if (_outstandingItemCount < MaxOutstandingItems)
            {
                _capacityFreed?.TrySetResult();
            }
        }
    }

    private sealed class PendingFrame
    {
        public ExecuteResponse Message { get; } = new();

        public int FormattedChars { get; set; }

        public long ReservedBytes { get; set; }

        public bool IsFull =>
            Message.Items.Count == MaxItemsPerReplyFrame || FormattedChars > MaxFormattedCharsPerReplyFrame;
    }

    private sealed class ReplyCallback(RequestStream owner, StreamRequest[] requests, bool hasSession)
        : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position)
        {
            var replies = new ResponseItem[requests.Length];
            for (var i = 0; i < replies.Length; i++)
            {
                replies[i] = requests[i].ToReply(result.ForRequest(i));
            }

            // A session stores each result for the client's retry at another member, so its results must stand. After
            // undoing a grant, that retry would return the token of a lock which another client may hold by then.
            if (!hasSession && owner.HasClientLeft)
            {
                _ = owner.UndoAsync(requests, replies, result);
            }
            else
            {
                owner.EnqueueReplies(requests, replies);
            }
        }

        public void OnFailed(in Failure failure)
        {
            var error = OperationError.From(failure);
            owner.EnqueueReplies(requests, Array.ConvertAll(requests, request => request.ToReply(error)));
        }
    }
}
