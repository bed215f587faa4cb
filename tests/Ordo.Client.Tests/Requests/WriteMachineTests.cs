using Google.Protobuf;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>Runs the rules for writes without a network. A connection is just the name of its member.</summary>
public sealed class WriteMachineTests
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);

    private readonly List<string> _leftMembers = [];
    private readonly List<TimeSpan> _inquiryTimes = [];
    private readonly HashSet<(ulong Session, ulong Number, ulong Nonce)> _identities = [];
    private WriteMachine<string> _machine = CreateMachine();
    private TimeSpan _now;
    private bool _isStreamOpen;
    private ulong _sessionCount;

    /// <summary>
    /// Each attempt gets the next event of the script, which is an error code, "ok", "lost" for a connection that
    /// breaks after sending, or "unsent" for one that breaks before. The last event repeats. The same table holds for
    /// the stream and for unary calls.
    /// </summary>
    public static TheoryData<string, string, int> SessionScripts =>
        new()
        {
            { "ok", "ok", 1 },
            { "unavailable ok", "ok", 1 },
            { "lost outcome-unknown ok", "ok", 1 },
            { "unavailable", "unavailable", 1 },
            { "lost unavailable", "unknown", 1 },
            { "sequence-not-found", "rejected", 1 },
            { "forbidden", "rejected", 1 },
            { "lost sequence-not-found", "rejected", 1 },
            { "lost forbidden", "unknown", 1 },
            { "response-quota-exceeded ok", "ok", 1 },
            { "response-quota-exceeded", "unavailable", 1 },
            { "unauthenticated ok", "ok", 1 },
            { "unauthenticated", "rejected", 1 },
            { "session-not-found ok", "ok", 2 },
            { "session-not-found session-not-found ok", "ok", 3 },
            { "lost session-not-found", "unknown", 1 },
            { "lost response-discarded", "unknown", 1 },
            { "lost request-number-reused ok", "ok", 2 },
        };

    [Theory]
    [MemberData(nameof(SessionScripts))]
    public void Streamed_write_follows_the_table(string script, string expected, int sessionCount) =>
        Assert.Equal((expected, sessionCount), (Run(new NextRequest(), script), (int)_sessionCount));

    [Theory]
    [MemberData(nameof(SessionScripts))]
    public void Call_in_the_session_follows_the_table(string script, string expected, int sessionCount) =>
        Assert.Equal((expected, sessionCount), (Run(new CreateSequenceRequest(), script), (int)_sessionCount));

    [Theory]
    [InlineData("unsent ok", "ok", "ok", "ok")]
    [InlineData("unavailable ok", "ok", "ok", "ok")]
    [InlineData("unauthenticated ok", "ok", "ok", "ok")]
    [InlineData("lost ok", "ok", "unknown", "ok")]
    [InlineData("outcome-unknown ok", "ok", "unknown", "ok")]
    [InlineData("lost unavailable", "unknown", "unknown", "unavailable")]
    [InlineData("lost sequence-not-found", "unknown", "unknown", "rejected")]
    [InlineData("lost disk-space-low ok", "ok", "unknown", "rejected")]
    [InlineData("unsent", "unavailable", "unavailable", "unavailable")]
    public void Write_without_a_session_is_resent_only_if_that_is_safe(
        string script,
        string idempotent,
        string unrepeatable,
        string expiring
    )
    {
        _machine = CreateMachine(useSessions: false);
        Assert.Equal(idempotent, Run(new NextRequest { IdempotencyKey = "k" }, script));
        Assert.Equal(unrepeatable, Run(new NextRequest(), script));
        Assert.Equal(expiring, Run(new CreateLeaseRequest(), script));
        Assert.Equal(0UL, _sessionCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Retries_of_a_write_in_doubt_are_identical(bool isStreamed)
    {
        Run(isStreamed ? new NextRequest() : new CreateSequenceRequest(), "lost unavailable outcome-unknown lost ok");
        Assert.Single(_identities);
    }

    [Fact]
    public void Call_in_doubt_does_not_hold_up_the_window_after_a_rejection()
    {
        Assert.Equal("ok", Run(new NextRequest(), "lost forbidden ok"));
        Assert.Equal("unknown", Run(new CreateSequenceRequest(), "lost forbidden ok"));
    }

    [Fact]
    public void Open_stream_still_delivers_its_replies_after_a_permanent_error()
    {
        Run(new NextRequest(), "ok");
        var (next, call) = (Submit(new NextRequest()), Submit(new DeleteLeaseRequest()));
        var frame = _machine.TakeFrame(_now, out _)!;

        _machine.OnNoUsableMember(new OrdoUnavailableException("Stopping."), isPermanent: true);
        Answer(frame, "ok");
        Tick();

        Assert.Equal(("ok", "unavailable"), (next.Result, call.Result));
    }

    [Fact]
    public void Backlog_expires_behind_a_younger_call()
    {
        var burst = Enumerable.Range(0, 3 * RequestWindow.Capacity).Select(_ => Submit(new NextRequest())).ToList();
        _now += CallTimeout / 2;
        var call = Submit(new CreateSequenceRequest());
        _now += CallTimeout / 2;

        Tick();

        Assert.All(burst, write => Assert.Equal("unavailable", write.Result));
        Assert.Null(call.Result);
    }

    [Fact]
    public void Second_lost_session_in_a_row_delays_the_next()
    {
        Run(new NextRequest(), "session-not-found ok");
        Assert.InRange(_now.TotalMilliseconds, 0, 100);

        var startedAt = _now;
        Run(new NextRequest(), "session-not-found session-not-found ok");
        Assert.InRange((_now - startedAt).TotalMilliseconds, 125, 400);
    }

    [Theory]
    [InlineData("unavailable unavailable ok", false)]
    [InlineData("unavailable", true)]
    [InlineData("outcome-unknown", true)]
    [InlineData("response-quota-exceeded", false)]
    [InlineData("unauthenticated ok", false)]
    [InlineData("lost ok", true)]
    public void Client_leaves_only_a_member_that_keeps_failing(string script, bool leaves)
    {
        Run(new NextRequest(), script);
        Assert.Equal(leaves, _leftMembers.Count > 0);
    }

    [Fact]
    public void Client_changes_members_ever_more_slowly_while_none_can_write()
    {
        Run(new NextRequest(), "unavailable");
        Assert.InRange(_leftMembers.Count, 4, 10);
    }

    [Fact]
    public void Silence_first_causes_inquiries_and_then_a_failover()
    {
        Run(new NextRequest(), "ok");
        Submit(new NextRequest());
        Assert.NotNull(_machine.TakeFrame(_now, out _));
        var sentAt = _now;
        while (_leftMembers.Count == 0)
        {
            Tick();
        }

        Assert.InRange((_now - sentAt).TotalMilliseconds, 2000, 2020);
        Assert.InRange((_inquiryTimes[0] - sentAt).TotalMilliseconds, 250, 270);
        Assert.InRange(_inquiryTimes.Count, 10, 20);
    }

    [Fact]
    public void Large_write_gets_time_for_its_upload()
    {
        Run(new NextRequest(), "ok");
        var data = ByteString.CopyFrom(new byte[512 * 1024]);
        Submit(new PublishRequest { Messages = { new Protocol.V1.NewMessage { Data = data } } });
        Assert.NotNull(_machine.TakeFrame(_now, out _));
        var sentAt = _now;
        while (_leftMembers.Count == 0)
        {
            Tick();
        }

        Assert.InRange((_now - sentAt).TotalMilliseconds, 6000, 6020);
        Submit(new UpdateNodeRequest { Data = data });
        Assert.Equal(TimeSpan.FromSeconds(6), _machine.TakeCall("a", _now)!.Timeout);
    }

    [Fact]
    public void Queued_calls_do_not_time_out_while_earlier_ones_complete()
    {
        Run(new NextRequest(), "ok");
        var calls = Enumerable.Range(0, 30).Select(_ => Submit(new CreateSequenceRequest())).ToList();
        while (_machine.TakeCall("a", _now) is { } call)
        {
            _now += TimeSpan.FromSeconds(1);
            Answer(call, "ok");
            Tick();
        }

        Assert.All(calls, call => Assert.Equal("ok", call.Result));
    }

    [Fact]
    public void Calls_in_the_session_are_sent_one_at_a_time_and_do_not_delay_the_stream()
    {
        Run(new NextRequest(), "ok");
        var (first, second) = (Submit(new CreateSequenceRequest()), Submit(new DeleteSequenceRequest()));
        Submit(new NextRequest());

        var call = _machine.TakeCall("a", _now)!;
        Assert.Same(first, call.Request);
        Assert.Null(_machine.TakeCall("a", _now));
        var frame = _machine.TakeFrame(_now, out _)!;
        Assert.Equal((2UL, 3UL), (frame.LowestPending, Assert.Single(frame.Items).RequestNumber));

        _machine.OnCallSucceeded(call, new Sequence(), _now);
        Assert.Same(second, _machine.TakeCall("a", _now)!.Request);
    }

    [Fact]
    public void Canceled_write_is_not_retried_after_an_attempt_without_effect()
    {
        Run(new NextRequest(), "ok");
        var write = Submit(new DeleteSequenceRequest());
        var call = _machine.TakeCall("a", _now)!;
        Assert.IsType<OperationCanceledException>(_machine.Cancel(write, _now));

        Answer(call, "unavailable");
        Tick();

        Assert.Equal("unavailable", write.Result);
    }

    private static WriteMachine<string> CreateMachine(bool useSessions = true)
    {
        var nonce = 0UL;
        var retryPolicy = new RetryPolicy(new Random(TestSeed.Get()));
        return new(
            new WriteSettings(StallTimeout, retryPolicy, () => ++nonce)
            {
                UseSessions = useSessions,
                CanTokenChange = true,
            }
        );
    }

    private static Problem ToProblem(string wireCode)
    {
        Assert.True(ErrorTable.TryParse(wireCode, out var code));
        return Problems.Create(code, "Injected.");
    }

    private static MemberCallException Broken(bool wasSent = true) =>
        new(StatusCode.Unavailable, "Broken.") { WasRequestSent = wasSent };

    private TestWrite Submit(IMessage payload)
    {
        var write = new TestWrite(payload);
        Assert.Null(_machine.Submit(write, _now));
        return write;
    }

    /// <summary>Drives one write to its end, and returns how it has ended.</summary>
    private string Run(IMessage payload, string script)
    {
        var events = new Queue<string>(script.Split(' '));
        var write = Submit(payload);
        while (write.Result is null)
        {
            if (_machine.TakeCall("a", _now) is { } call)
            {
                Answer(call, call.Request.Payload is CreateSessionRequest ? "ok" : NextEvent());
            }

            if (!_isStreamOpen && _machine.NeedsStream)
            {
                _isStreamOpen = true;
                _machine.OnStreamOpened("a");
            }

            if (_machine.TakeFrame(_now, out _) is { } frame)
            {
                Answer(frame, NextEvent());
            }

            Tick();
        }

        return write.Result;

        string NextEvent() => events.Count > 1 ? events.Dequeue() : events.Peek();
    }

    private void Answer(WriteCall<string> call, string scripted)
    {
        if (call.Session is { } session)
        {
            _identities.Add((session.SessionId, session.RequestNumber, session.Nonce));
        }

        if (scripted == "ok")
        {
            var id = call.Request.Payload is CreateSessionRequest ? ++_sessionCount : 0;
            _machine.OnCallSucceeded(call, new CreateSessionResponse { Id = id }, _now);
            return;
        }

        var failure = scripted is "lost" or "unsent"
            ? Broken(wasSent: scripted == "lost")
            : new MemberCallException(ToProblem(scripted).ToRpcException());
        _machine.OnCallFailed(call, failure, _now);
    }

    private void Answer(ExecuteRequest frame, string scripted)
    {
        var item = Assert.Single(frame.Items);
        _identities.Add((frame.SessionId, item.RequestNumber, item.Nonce));
        if (scripted != "lost")
        {
            ResponseItem reply = scripted == "ok" ? new() { Next = new() } : new() { Problem = ToProblem(scripted) };
            reply.RequestNumber = item.RequestNumber;
            if (_machine.OnReplyFrame(new() { Items = { reply } }, hasClientMoved: false, _now))
            {
                return;
            }
        }

        _isStreamOpen = false;
        _machine.OnStreamClosed("a", scripted == "lost" ? Broken() : null);
    }

    private void Tick()
    {
        _now += ClientHarness.TickInterval;
        _machine.Tick(_now, "None.");
        var effects = _machine.TakeEffects(new());
        effects.EndedWrites.ForEach(ended => ended.Request.Complete(ended.Failure));
        _leftMembers.AddRange(effects.FailedConnections.Select(failed => failed.Connection));
        _inquiryTimes.AddRange(effects.SilentConnections.Select(_ => _now));
    }

    private sealed class TestWrite : PendingRequest
    {
        public TestWrite(IMessage payload) => Initialize(payload, CallTimeout, CancellationToken.None);

        public string? Result { get; private set; }

        protected override void StoreResult(IMessage reply, int? index) { }

        public override void Complete(Exception? failure)
        {
            Assert.Null(Result);
            Result = failure switch
            {
                null => "ok",
                OrdoRejectedException => "rejected",
                OrdoUnavailableException => "unavailable",
                OrdoOutcomeUnknownException => "unknown",
                _ => throw failure,
            };
        }
    }
}
