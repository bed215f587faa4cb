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
internal sealed class NextStream(MemberHost host, Caller caller, TimeSpan deadline, CancellationToken stopping)
#pragma warning restore CA1001
{
    internal const int MaxFrameItems = SessionPlace.Window; // No number of a session may run further ahead.
    internal const int MaxFrameBytes = CommandCodec.MaxBytes; // The longest message, or as many items with the longest names and keys (430 KiB).

    private const int MaxOutstanding = 8192; // Items without an answer sent: beyond, nothing is read, and the client's flow control waits.
    private const int MaxReplyItems = 1024; // With a sentence of some 300 bytes each, they stay far below the 4 MiB that clients take.
    private const int MaxReplyText = 1 << 20; // In characters, of printed numbers; one reply has at most 130 000.

    private readonly SemaphoreSlim _room = new(MaxOutstanding);
    private readonly SemaphoreSlim _news = new(0);
    private readonly Lock _lock = new();
    private readonly Queue<NextReplyFrame> _full = new();
    private NextReplyFrame _gathered = new();
    private int _gatheredText;
    private int _waiting;
    private bool _ends;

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
        using var stop = stopping.UnsafeRegister(static stream => ((NextStream)stream!).End(), this);
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = SendAsync(replies, failed.Token);
        var receiving = ReceiveAsync(requests, cancellation);
        await Task.WhenAny(sending, receiving);
        if (receiving.IsCompleted && !receiving.IsCompletedSuccessfully)
        {
            await failed.CancelAsync();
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
            throw CallProblem.Stopping.AsException();
        }
    }

    private async Task ReceiveAsync(IAsyncStreamReader<NextFrame> requests, CancellationToken cancellation)
    {
        while (await requests.MoveNext(CancellationToken.None))
        {
            var frame = requests.Current;
            if (frame.Items.Count > MaxFrameItems)
            {
                throw CallProblem
                    .Invalid($"A frame has {frame.Items.Count} items; allowed: at most {MaxFrameItems}.")
                    .AsException();
            }

            var hasCaughtUp = false;
            foreach (var item in frame.Items)
            {
                await _room.WaitAsync(cancellation);
                var command = CommandOf(item);
                var (right, name) = Permissions.Of(command);
                var denial = caller.Check(right, name);
                if (denial is not null && !hasCaughtUp)
                {
                    denial = await caller.CheckOrCatchUpAsync(right, name);
                    hasCaughtUp = true; // Once is enough for all items that were sent together.
                }

                Submit(frame, item, command, denial);
            }
        }

        End();
    }

    /// <summary>Nothing more is taken; the stream ends once all that was has its answer.</summary>
    private void End()
    {
        lock (_lock)
        {
            _ends = true;
        }

        _news.Release();
    }

    private static Command CommandOf(NextItem item) =>
        item.WhatCase == NextItem.WhatOneofCase.Issue ? RegistersFace.CommandOf(item.Name, item.Issue, item.Key)
        : item.WhatCase != NextItem.WhatOneofCase.None ? TopicsFace.CommandOf(item)
        : new NextCommand(
            item.Name,
            SequencesFace.CountOf(item.Count),
            !item.MustExist,
            item.Key.Length == 0 ? null : item.Key
        );

    private void Submit(NextFrame frame, NextItem item, Command command, Problem? denial)
    {
        var session =
            frame.SessionId == 0
                ? (SessionPlace?)null
                : new SessionPlace(frame.SessionId, item.Number, frame.LowestAwaited);
        var waiting = new Item(this, item.Number, command);
        lock (_lock)
        {
            if (_ends)
            {
                return;
            }

            _waiting++;
        }

        if (denial is { } problem)
        {
            waiting.End(CallProblem.Of(problem));
        }
        else if (host.TrySubmit(waiting, caller.Principal, command, session, deadline, TraceOf(item)) is { } error)
        {
            waiting.End(CallProblem.Invalid(error));
        }
    }

    /// <summary>The stream has a trace of its own at most, which is none of its items'.</summary>
    private static ActivityContext TraceOf(NextItem item) =>
        item.TraceParent.Length > 0
        && ActivityContext.TryParse(item.TraceParent, traceState: null, isRemote: true, out var trace)
            ? trace
            : default;

    /// <summary>
    /// Called from the member's loop: it adds the answer and wakes the sender, once for each frame of answers.
    /// </summary>
    private void Answer(NextItemReply reply)
    {
        bool wakes;
        lock (_lock)
        {
            if (_gathered.Items.Count == MaxReplyItems || _gatheredText > MaxReplyText)
            {
                _full.Enqueue(_gathered);
                _gathered = new NextReplyFrame();
                _gatheredText = 0;
            }

            wakes = _gathered.Items.Count == 0;
            _gathered.Items.Add(reply);
            _gatheredText += reply.Text.Length;
            _waiting--;
        }

        if (wakes)
        {
            _news.Release();
        }
    }

    private async Task SendAsync(IServerStreamWriter<NextReplyFrame> replies, CancellationToken cancellation)
    {
        while (true)
        {
            await _news.WaitAsync(cancellation);
            NextReplyFrame frame;
            bool last;
            lock (_lock)
            {
                if (!_full.TryDequeue(out frame!))
                {
                    frame = _gathered;
                    _gathered = new NextReplyFrame();
                    _gatheredText = 0;
                }

                last = _ends && _waiting == 0 && _full.Count == 0 && _gathered.Items.Count == 0;
            }

            if (frame.Items.Count > 0)
            {
                await replies.WriteAsync(frame, cancellation);
                _room.Release(frame.Items.Count);
            }

            if (last)
            {
                return;
            }
        }
    }

    private sealed class Item(NextStream stream, ulong number, Command command) : ICommandCaller
    {
        public void Done(in CommandResult result)
        {
            if (result.Status != CommandStatus.Ok)
            {
                End(CallProblem.Of(result, command));
                return;
            }

            var reply = new NextItemReply
            {
                Number = number,
                First = result.First,
                Last = result.Last,
                Step = result.Step,
                KeyExpiresMs = result.KeyExpiresMs,
                Repeated = result.KeyRepeated,
            };
            if (result.Form is { } form)
            {
                reply.Text = form.LinesOf(result.First, result.Last);
                reply.Date = form.DateText;
            }

            stream.Answer(reply);
        }

        public void Failed(in Failure failure) => End(CallProblem.Of(failure));

        public void End(in CallProblem problem) =>
            stream.Answer(
                new NextItemReply
                {
                    Number = number,
                    Code = (int)problem.Status.StatusCode,
                    Detail = problem.Status.Detail,
                    Reason = problem.Reason,
                }
            );
    }
}
