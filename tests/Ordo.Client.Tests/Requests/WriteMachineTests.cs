using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>Tests when a write is sent, when it is sent again, and how it ends.</summary>
public sealed class WriteMachineTests : WriteMachineFixture
{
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
        Assert.Equal((expected, sessionCount), (Run(new NextRequest(), script), (int)SessionCount));

    [Theory]
    [MemberData(nameof(SessionScripts))]
    public void Call_in_the_session_follows_the_table(string script, string expected, int sessionCount) =>
        Assert.Equal((expected, sessionCount), (Run(new CreateSequenceRequest(), script), (int)SessionCount));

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
        Batcher = new(useSessions: false);
        Assert.Equal(idempotent, Run(new NextRequest { IdempotencyKey = "k" }, script));
        Assert.Equal(unrepeatable, Run(new NextRequest(), script));
        Assert.Equal(expiring, Run(new CreateLeaseRequest(), script));
        Assert.Equal(0UL, SessionCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Retries_of_a_write_in_doubt_are_identical(bool isStreamed)
    {
        Run(isStreamed ? new NextRequest() : new CreateSequenceRequest(), "lost unavailable outcome-unknown lost ok");
        Assert.Single(Identities);
    }

    [Fact]
    public void Call_in_doubt_does_not_hold_up_the_window_after_a_rejection()
    {
        Assert.Equal("ok", Run(new NextRequest(), "lost forbidden ok"));
        Assert.Equal("unknown", Run(new CreateSequenceRequest(), "lost forbidden ok"));
    }

    [Fact]
    public void Invalid_write_in_doubt_fails_at_once() =>
        Assert.Equal("unknown", Run(new NextRequest(), "lost invalid ok"));

    [Fact]
    public void Rejected_write_in_doubt_fails_when_it_would_fill_the_window()
    {
        Run(new NextRequest(), "ok");
        var rejected = Submit(new NextRequest());
        Answer(TakeFrame(), "outcome-unknown");
        Tick();
        Answer(TakeFrame(), "disk-space-low");

        CompleteWritesWithoutDelay(RequestWindow.Capacity - 2);
        Assert.Null(rejected.Result);

        CompleteWritesWithoutDelay(2);
        Assert.Equal("unknown", rejected.Result);
    }

    [Fact]
    public void Rejected_write_in_doubt_survives_a_burst_that_it_does_not_hold_up()
    {
        Run(new NextRequest(), "ok");
        var rejected = Submit(new NextRequest());
        Answer(TakeFrame(), "outcome-unknown");
        Tick();
        Answer(TakeFrame(), "forbidden");
        for (var key = 0; key < 5000; key++)
        {
            Submit(new NextRequest { Name = "other", IdempotencyKey = $"{key}" });
        }

        TakeFrame();
        Tick();
        Answer(TakeFrame(), "ok");

        Assert.Equal("ok", rejected.Result);
    }

    [Fact]
    public void Rejected_messages_in_doubt_do_not_fill_the_window_with_their_size()
    {
        Run(new NextRequest(), "ok");
        var message = new Protocol.V1.NewMessage { Data = ByteString.CopyFrom(new byte[1_000_000]) };
        for (var i = 0; i < 5; i++)
        {
            Submit(new PublishRequest { Messages = { message } });
        }

        foreach (var error in (string[])["outcome-unknown", "disk-space-low"])
        {
            Tick();
            Enumerable.Range(0, 5).Select(_ => TakeFrame()).ToList().ForEach(frame => Answer(frame, error));
        }

        CompleteWritesWithoutDelay(1);
    }

    [Fact]
    public void Write_without_effect_takes_a_new_number_when_it_would_fill_the_window()
    {
        Run(new NextRequest(), "ok");
        var delayed = Submit(new NextRequest());
        Answer(TakeFrame(), "unavailable");

        CompleteWritesWithoutDelay(3 * RequestWindow.Capacity);
        Tick();
        Answer(TakeFrame(), "ok");

        Assert.Equal("ok", delayed.Result);
    }

    [Fact]
    public void Write_in_doubt_that_is_only_delayed_keeps_its_number_and_its_result()
    {
        Run(new NextRequest(), "ok");
        var delayed = Submit(new NextRequest());
        Answer(TakeFrame(), "outcome-unknown");
        CompleteWritesWithoutDelay(RequestWindow.Capacity - 1);
        Submit(Unmerged());
        Tick();

        var frame = TakeFrame();
        Assert.Equal(2UL, Assert.Single(frame.Items).RequestNumber);
        Answer(frame, "ok");
        Assert.Equal("ok", delayed.Result);
    }

    [Fact]
    public void Open_stream_still_delivers_its_replies_after_a_permanent_error()
    {
        Run(new NextRequest(), "ok");
        var (next, call) = (Submit(new NextRequest()), Submit(new DeleteLeaseRequest()));
        var frame = Machine.TakeFrame(Now)!.Message;

        Machine.OnNoUsableMember(new OrdoUnavailableException("Stopping."), isPermanent: true);
        Answer(frame, "ok");
        Tick();

        Assert.Equal(("ok", "unavailable"), (next.Result, call.Result));
    }

    [Fact]
    public void Backlog_expires_behind_a_younger_call()
    {
        var burst = Enumerable.Range(0, 3 * RequestWindow.Capacity).Select(_ => Submit(Unmerged())).ToList();
        Now += CallTimeout / 2;
        var call = Submit(new CreateSequenceRequest());
        Now += CallTimeout / 2;

        Tick();

        Assert.All(burst, write => Assert.Equal("unavailable", write.Result));
        Assert.Null(call.Result);
    }

    [Fact]
    public void Second_lost_session_in_a_row_delays_the_next()
    {
        Run(new NextRequest(), "session-not-found ok");
        Assert.InRange(Now.TotalMilliseconds, 0, 100);

        var startedAt = Now;
        Run(new NextRequest(), "session-not-found session-not-found ok");
        Assert.InRange((Now - startedAt).TotalMilliseconds, 125, 400);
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
        Assert.Equal(leaves, LeftMembers.Count > 0);
    }

    [Fact]
    public void Write_that_has_waited_too_long_for_a_stream_is_sent_again_to_the_same_member()
    {
        Assert.Equal("ok", Run(new UpdateNodeRequest(), "queued ok"));
        Assert.Empty(LeftMembers);
    }

    [Fact]
    public void Client_changes_members_ever_more_slowly_while_none_can_write()
    {
        Run(new NextRequest(), "unavailable");
        Assert.InRange(LeftMembers.Count, 4, 10);
    }

    [Fact]
    public void Silence_first_causes_inquiries_and_then_a_failover()
    {
        Run(new NextRequest(), "ok");
        Submit(new NextRequest());
        Assert.NotNull(Machine.TakeFrame(Now));
        var sentAt = Now;
        while (LeftMembers.Count == 0)
        {
            Tick();
        }

        Assert.InRange((Now - sentAt).TotalMilliseconds, 2000, 2020);
        Assert.InRange((InquiryTimes[0] - sentAt).TotalMilliseconds, 250, 270);
        Assert.InRange(InquiryTimes.Count, 10, 20);
    }

    [Fact]
    public void Large_write_gets_time_for_its_upload()
    {
        Run(new NextRequest(), "ok");
        var data = ByteString.CopyFrom(new byte[512 * 1024]);
        Submit(new PublishRequest { Messages = { new Protocol.V1.NewMessage { Data = data } } });
        Assert.NotNull(Machine.TakeFrame(Now));
        var sentAt = Now;
        while (LeftMembers.Count == 0)
        {
            Tick();
        }

        Assert.InRange((Now - sentAt).TotalMilliseconds, 6000, 6020);
        Submit(new UpdateNodeRequest { Data = data });
        Assert.Equal(TimeSpan.FromSeconds(6), Machine.TakeCall("a", Now)!.Timeout);
    }

    [Fact]
    public void Queued_calls_do_not_time_out_while_earlier_ones_complete()
    {
        Run(new NextRequest(), "ok");
        var calls = Enumerable.Range(0, 30).Select(_ => Submit(new CreateSequenceRequest())).ToList();
        while (Machine.TakeCall("a", Now) is { } call)
        {
            Now += TimeSpan.FromSeconds(1);
            Answer(call, "ok");
            Tick();
        }

        Assert.All(calls, call => Assert.Equal("ok", call.Result));
    }

    [Fact]
    public void Calls_for_one_name_are_sent_one_at_a_time_and_do_not_delay_the_stream()
    {
        Run(new NextRequest(), "ok");
        var (first, second) = (Submit(new CreateSequenceRequest()), Submit(new DeleteSequenceRequest()));
        Submit(new NextRequest());

        var call = Machine.TakeCall("a", Now)!;
        Assert.Same(first.Batch, call.Batch);
        Assert.Null(Machine.TakeCall("a", Now));
        var frame = Machine.TakeFrame(Now)!.Message;
        Assert.Equal((2UL, 3UL), (frame.LowestPending, Assert.Single(frame.Items).RequestNumber));

        Machine.OnCallSucceeded(call, new Sequence(), Now);
        Assert.Same(second.Batch, Machine.TakeCall("a", Now)!.Batch);
    }

    [Fact]
    public void Canceled_write_is_not_retried_after_an_attempt_without_effect()
    {
        Run(new NextRequest(), "ok");
        var write = Submit(new DeleteSequenceRequest());
        var call = Machine.TakeCall("a", Now)!;
        Assert.IsType<OperationCanceledException>(Cancel(write));

        Answer(call, "unavailable");
        Tick();

        Assert.Equal("unavailable", write.Result);
    }

    private void CompleteWritesWithoutDelay(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var write = Submit(new NextRequest { Name = "other" });
            Answer(TakeFrame(), "ok");
            Assert.Equal("ok", write.Result);
        }
    }
}
