using System.Diagnostics;
using System.IO.Pipelines;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// One stream of <c>ordo.v1.Sequences/NextStream</c>: each item of each frame becomes a command of its own.
/// </summary>
/// <remarks>What is answered while a frame of answers is under way travels in the next one.</remarks>
#pragma warning disable CA1001 // The semaphores hold nothing to give back, and answers may come when the stream has ended.
internal sealed class NextAndPublishStreamHandler(
    MemberHost host,
    Caller caller,
    TimeSpan deadline,
    CancellationToken stopping
)
#pragma warning restore CA1001
{
    internal const int MaxItemsPerRequestFrame = SessionRequestId.RequestWindowSize; // No number of a session may run further ahead.
    internal const int MaxRequestFrameBytes = CommandCodec.MaxCommandBytes; // The longest message, or as many items with the longest names and keys (430 KiB).

    private const int MaxOutstandingItems = 8192; // Items without an answer sent: beyond, nothing is read, and the client's flow control waits.
    private const int MaxItemsPerReplyFrame = 1024; // With a sentence of some 300 bytes each, they stay far below the 4 MiB that clients take.
    private const int MaxFormattedCharsPerReplyFrame = 1 << 20; // In characters, of printed numbers; one reply has at most 130 000.

    private readonly SemaphoreSlim _outstandingItemSemaphore = new(MaxOutstandingItems);
    private readonly SemaphoreSlim _sendSignal = new(0);
    private readonly Lock _lock = new();
    private readonly Queue<NextReplyFrame> _fullReplyFrames = new();
    private NextReplyFrame _currentReplyFrame = new();
    private int _currentFrameFormattedChars;
    private int _itemsAwaitingResultCount;
    private bool _hasStoppedAcceptingRequests;

    /// <summary>
    /// Serves the stream until the client has sent its last frame and has every answer, or the call is cancelled.
    /// </summary>
    /// <remarks>
    /// When the member stops, everything is answered that it took from the stream: what has no answer is not done.
    /// </remarks>
    public async Task RunAsync(
        IAsyncStreamReader<NextFrame> requests,
        IServerStreamWriter<NextReplyFrame> replies,
        PipeReader body,
        CancellationToken cancellation
    )
    {
        using var stopRegistration = stopping.UnsafeRegister(
            static stream => ((NextAndPublishStreamHandler)stream!).StopAcceptingRequests(),
            this
        );
        using var sendCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = SendRepliesAsync(replies, sendCancellation.Token);
        var receiving = ReceiveRequestsAsync(requests, cancellation);
        await Task.WhenAny(sending, receiving);
        if (receiving.IsCompleted && !receiving.IsCompletedSuccessfully)
        {
            await sendCancellation.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await receiving;
        }

        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!receiving.IsCompleted)
        {
            // No read may be left under way; to cancel it by a token would reset the stream, which says less than its
            // status.
            body.CancelPendingRead();
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await sending;
        if (stopping.IsCancellationRequested)
        {
            throw GrpcError.MemberStoppingError.ToException();
        }
    }

    private async Task ReceiveRequestsAsync(IAsyncStreamReader<NextFrame> requests, CancellationToken cancellation)
    {
        while (await requests.MoveNext(CancellationToken.None))
        {
            var frame = requests.Current;
            if (frame.Items.Count > MaxItemsPerRequestFrame)
            {
                throw GrpcError
                    .InvalidArgument(
                        $"A frame has {frame.Items.Count} items; allowed: at most {MaxItemsPerRequestFrame}."
                    )
                    .ToException();
            }

            var hasCaughtUp = false;
            foreach (var item in frame.Items)
            {
                await _outstandingItemSemaphore.WaitAsync(cancellation);
                var command = ToCommand(item);
                var (permission, name) = CommandPermissions.GetRequiredPermissionAndTarget(command);
                var denial = caller.CheckPermission(permission, name);
                if (denial is not null && !hasCaughtUp)
                {
                    denial = await caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name);
                    hasCaughtUp = true; // Once is enough for all items that were sent together.
                }

                SubmitItem(frame, item, command, denial);
            }
        }

        StopAcceptingRequests();
    }

    /// <summary>Nothing more is taken; the stream ends once all that was has its answer.</summary>
    private void StopAcceptingRequests()
    {
        lock (_lock)
        {
            _hasStoppedAcceptingRequests = true;
        }

        _sendSignal.Release();
    }

    private static Command ToCommand(NextItem item) =>
        item.PayloadCase == NextItem.PayloadOneofCase.Issue
            ? RegistersService.ToCommand(item.Name, item.Issue, item.Key)
        : item.PayloadCase != NextItem.PayloadOneofCase.None ? TopicsService.ToCommand(item)
        : new NextIdsCommand(
            item.Name,
            SequencesService.NormalizeCount(item.Count),
            !item.MustExist,
            item.Key.Length == 0 ? null : item.Key
        );

    private void SubmitItem(NextFrame frame, NextItem item, Command command, HttpProblem? denial)
    {
        var session =
            frame.SessionId == 0
                ? (SessionRequestId?)null
                : new SessionRequestId(frame.SessionId, item.Number, frame.LowestPending);
        var pending = new PendingStreamItem(this, item.Number, command);
        lock (_lock)
        {
            if (_hasStoppedAcceptingRequests)
            {
                return;
            }

            _itemsAwaitingResultCount++;
        }

        if (denial is { } problem)
        {
            pending.CompleteWithError(GrpcError.From(problem));
        }
        else if (
            host.TrySubmit(pending, caller.Principal, command, session, deadline, GetTraceContext(item)) is { } error
        )
        {
            pending.CompleteWithError(GrpcError.InvalidArgument(error));
        }
    }

    /// <summary>The stream has a trace of its own at most, which is none of its items'.</summary>
    private static ActivityContext GetTraceContext(NextItem item) =>
        item.TraceParent.Length > 0
        && ActivityContext.TryParse(item.TraceParent, traceState: null, isRemote: true, out var trace)
            ? trace
            : default;

    /// <summary>
    /// Called from the member's loop: it adds the answer and wakes the sender, once for each frame of answers.
    /// </summary>
    private void EnqueueReply(NextItemReply reply)
    {
        bool shouldSignal;
        lock (_lock)
        {
            if (
                _currentReplyFrame.Items.Count == MaxItemsPerReplyFrame
                || _currentFrameFormattedChars > MaxFormattedCharsPerReplyFrame
            )
            {
                _fullReplyFrames.Enqueue(_currentReplyFrame);
                _currentReplyFrame = new NextReplyFrame();
                _currentFrameFormattedChars = 0;
            }

            shouldSignal = _currentReplyFrame.Items.Count == 0;
            _currentReplyFrame.Items.Add(reply);
            _currentFrameFormattedChars += reply.Text.Length;
            _itemsAwaitingResultCount--;
        }

        if (shouldSignal)
        {
            _sendSignal.Release();
        }
    }

    private async Task SendRepliesAsync(IServerStreamWriter<NextReplyFrame> replies, CancellationToken cancellation)
    {
        while (true)
        {
            await _sendSignal.WaitAsync(cancellation);
            NextReplyFrame frame;
            bool isLast;
            lock (_lock)
            {
                if (!_fullReplyFrames.TryDequeue(out frame!))
                {
                    frame = _currentReplyFrame;
                    _currentReplyFrame = new NextReplyFrame();
                    _currentFrameFormattedChars = 0;
                }

                isLast =
                    _hasStoppedAcceptingRequests
                    && _itemsAwaitingResultCount == 0
                    && _fullReplyFrames.Count == 0
                    && _currentReplyFrame.Items.Count == 0;
            }

            if (frame.Items.Count > 0)
            {
                await replies.WriteAsync(frame, cancellation);
                _outstandingItemSemaphore.Release(frame.Items.Count);
            }

            if (isLast)
            {
                return;
            }
        }
    }

    private sealed class PendingStreamItem(NextAndPublishStreamHandler stream, ulong number, Command command)
        : ICommandCallback
    {
        public void OnCompleted(in CommandResult result)
        {
            if (result.Status != CommandStatus.Ok)
            {
                CompleteWithError(GrpcError.From(result, command));
                return;
            }

            var reply = new NextItemReply
            {
                Number = number,
                First = result.FirstIdOrOffset,
                Last = result.LastIdOrOffset,
                Step = result.SequenceStep,
                KeyExpiresMs = result.IdempotencyKeyExpiresAtMs,
                Replayed = result.IsReplayedByIdempotencyKey,
            };
            if (result.NumberTemplate is { } form)
            {
                reply.Text = form.FormatRangeAsLines(result.FirstIdOrOffset, result.LastIdOrOffset);
                reply.Date = form.DocumentDateText;
            }

            stream.EnqueueReply(reply);
        }

        public void OnFailed(in Failure failure) => CompleteWithError(GrpcError.From(failure));

        public void CompleteWithError(in GrpcError problem) =>
            stream.EnqueueReply(
                new NextItemReply
                {
                    Number = number,
                    Code = (int)problem.Status.StatusCode,
                    Detail = problem.Status.Detail,
                    Reason = problem.ReasonCode,
                }
            );
    }
}
