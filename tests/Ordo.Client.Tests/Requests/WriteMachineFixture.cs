using Google.Protobuf;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>Runs the rules for writes without a network. A connection is just the name of its member.</summary>
public abstract class WriteMachineFixture
{
    private protected static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);

    private bool _isStreamOpen;

    private protected WriteMachine<string> Machine { get; } = CreateMachine();

    private protected Batcher Batcher { get; set; } = new(useSessions: true);

    private protected TimeSpan Now { get; set; }

    private protected ulong SessionCount { get; private set; }

    private protected List<string> LeftMembers { get; } = [];

    private protected List<TimeSpan> InquiryTimes { get; } = [];

    private protected HashSet<(ulong Session, ulong Number, ulong Nonce)> Identities { get; } = [];

    /// <summary>Returns a request that always has a batch of its own.</summary>
    private protected static NextRequest Unmerged() => new() { Count = 1 };

    private protected TestCaller Submit(IMessage request)
    {
        var caller = new TestCaller(request);
        if (Batcher.Add(caller, Now) is { } batch)
        {
            Machine.Submit(batch, Now);
        }

        return caller;
    }

    private protected Exception Cancel(TestCaller caller)
    {
        var batch = caller.Batch!;
        var error = batch.Cancel(caller);
        Machine.OnCallerCanceled(batch, Now);
        return error;
    }

    /// <summary>Drives one write to its end, and returns how it has ended.</summary>
    private protected string Run(IMessage request, string script)
    {
        var events = new Queue<string>(script.Split(' '));
        var caller = Submit(request);
        while (caller.Result is null)
        {
            if (Machine.TakeCall("a", Now) is { } call)
            {
                Answer(call, call.Batch.Request is CreateSessionRequest ? "ok" : NextEvent());
            }

            OpenStreamIfNeeded();
            if (Machine.TakeFrame(Now) is { } frame)
            {
                Answer(frame.Message, NextEvent());
            }

            Tick();
        }

        return caller.Result;

        string NextEvent() => events.Count > 1 ? events.Dequeue() : events.Peek();
    }

    /// <summary>Returns a copy of the next frame, which must exist.</summary>
    private protected ExecuteRequest TakeFrame()
    {
        OpenStreamIfNeeded();
        var frame = Machine.TakeFrame(Now);
        Assert.NotNull(frame);
        return frame.Message.Clone();
    }

    private protected void Answer(WriteCall<string> call, string scripted)
    {
        if (call.Session is { } session)
        {
            Identities.Add((session.SessionId, session.RequestNumber, session.Nonce));
        }

        if (scripted == "ok")
        {
            var id = call.Batch.Request is CreateSessionRequest ? ++SessionCount : 0;
            IMessage reply =
                call.Batch.Request is NextRequest ? new NextResponse() : new CreateSessionResponse { Id = id };
            Machine.OnCallSucceeded(call, reply, Now);
            return;
        }

        MemberCallException failure = scripted switch
        {
            "lost" or "unsent" => Broken(wasSent: scripted == "lost"),
            "queued" => new(StatusCode.DeadlineExceeded, "Timed out.") { WasRequestSent = false, WasQueued = true },
            _ => new(ToProblem(scripted).ToRpcException()),
        };
        Machine.OnCallFailed(call, failure, Now);
    }

    /// <summary>Gives all items of a frame the same answer. "ok" issues the IDs from 1 to each item's count.</summary>
    private protected void Answer(ExecuteRequest frame, string scripted)
    {
        var replies = new ExecuteResponse();
        foreach (var item in frame.Items)
        {
            Identities.Add((frame.SessionId, item.RequestNumber, item.Nonce));
            ResponseItem reply = scripted is "ok" or "lost"
                ? new()
                {
                    Next = new() { First = 1, Last = Math.Max(item.Next?.Count ?? 0, 1) },
                }
                : new() { Problem = ToProblem(scripted) };
            reply.RequestNumber = item.RequestNumber;
            replies.Items.Add(reply);
        }

        if (scripted == "lost" || !Machine.OnReplyFrame(replies, hasClientMoved: false, Now))
        {
            _isStreamOpen = false;
            Machine.OnStreamClosed("a", scripted == "lost" ? Broken() : null);
        }

        CarryOutEffects();
    }

    private protected void Tick()
    {
        Now += ClientHarness.TickInterval;
        Machine.Tick(Now, "None.");
        CarryOutEffects();
    }

    private protected void CarryOutEffects()
    {
        var effects = Machine.TakeEffects(new());
        effects.EndedCallers.ForEach(caller => caller.Resume());
        LeftMembers.AddRange(effects.FailedConnections.Select(failed => failed.Connection));
        InquiryTimes.AddRange(effects.SilentConnections.Select(_ => Now));
    }

    private static WriteMachine<string> CreateMachine()
    {
        var nonce = 0UL;
        var retryPolicy = new RetryPolicy(new Random(TestSeed.Get()));
        return new(new WriteSettings(StallTimeout, retryPolicy, () => ++nonce) { CanTokenChange = true });
    }

    private static Problem ToProblem(string wireCode)
    {
        Assert.True(ErrorTable.TryParse(wireCode, out var code));
        return Problems.Create(code, "Injected.");
    }

    private static MemberCallException Broken(bool wasSent = true) =>
        new(StatusCode.Unavailable, "Broken.") { WasRequestSent = wasSent };

    private void OpenStreamIfNeeded()
    {
        if (!_isStreamOpen && Machine.NeedsStream)
        {
            _isStreamOpen = true;
            Machine.OnStreamOpened("a");
        }
    }

    private protected sealed class TestCaller(IMessage request)
        : WaitingCaller(request, CallTimeout, CancellationToken.None)
    {
        public string? Result { get; private set; }

        public long? Id { get; private set; }

        public override void Accept(ReplyShare share) => Id = Request is NextRequest ? share.FirstId : null;

        public override void Resume()
        {
            Assert.Null(Result);
            Result = Failure switch
            {
                null => "ok",
                OrdoRejectedException => "rejected",
                OrdoUnavailableException => "unavailable",
                OrdoOutcomeUnknownException => "unknown",
                _ => throw Failure,
            };
        }
    }
}
