using System.Diagnostics;
using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Requests;

/// <summary>Callers share the number and the outcome of a batch, but keep their own timeout and cancellation.</summary>
public sealed class BatchTests : WriteMachineFixture
{
    public BatchTests() => Run(new NextRequest(), "ok");

    public static TheoryData<string, string> MalformedReplies =>
        new()
        {
            { "plain", """{"next": {"first": 1, "last": 2}}""" },
            { "plain", """{"next": {"first": 1, "last": 4}}""" },
            { "plain", """{"next": {"first": 3, "last": 1}}""" },
            { "plain", """{"next": {"first": 1, "last": 6, "step": 2}}""" },
            { "plain", """{"next": {"first": 1, "last": 3, "step": 0}}""" },
            { "plain", """{"publish": {"first": 1, "last": 3}}""" },
            { "plain", "{}" },
            { "range", """{"next": {"first": 1, "last": 2}}""" },
            { "dated", """{"next": {"first": 1, "last": 3, "numbers": ["1", "2", "3"]}}""" },
            { "dated", """{"nextGroup": {"results": [{"next": {"first": 1, "last": 3, "numbers": ["1", "2"]}}]}}""" },
            { "dated", """{"nextGroup": {"results": [{"next": {"first": 1, "last": 2, "numbers": ["1", "2"]}}]}}""" },
            { "dated", """{"nextGroup": {"results": [{"problem": {}}, {"problem": {}}, {}]}}""" },
            { "messages", """{"publish": {"first": 1, "last": 4}}""" },
        };

    [Fact]
    public void Callers_join_the_open_batch_of_their_own_sequence_or_topic()
    {
        for (var i = 0; i < 3; i++)
        {
            Submit(new NextRequest { Name = "a" });
            Submit(CreateMessage("a", size: 10));
            Submit(new NextRequest { Name = "b", IdempotencyKey = $"{i}" });
            Submit(new AcquireLockRequest { Name = "a" });
        }

        Assert.Equal(["3 IDs", "3 messages", "3 requests", "lock", "lock", "lock"], Describe(TakeFrame()));
    }

    [Fact]
    public void Caller_never_overtakes_an_earlier_one_with_the_same_name()
    {
        Submit(new NextRequest());
        Submit(new NextRequest { Count = 5 });
        Submit(new NextRequest());
        Submit(new NextRequest());

        Assert.Equal(["1 IDs", "5 IDs", "2 IDs"], Describe(TakeFrame()));
    }

    [Fact]
    public void Sent_batch_takes_no_more_callers_even_while_it_awaits_a_retry()
    {
        SubmitPlain(2);
        Answer(TakeFrame(), "unavailable");
        SubmitPlain(3);
        Tick();

        Assert.Equal(["2 IDs", "3 IDs"], Describe(TakeFrame()));
    }

    [Theory]
    [InlineData(10, 100, "64 messages,36 messages")]
    [InlineData(30_000, 3, "2 messages,1 messages")]
    public void Batch_of_messages_is_limited_in_count_and_size(int size, int count, string expected)
    {
        for (var i = 0; i < count; i++)
        {
            Submit(CreateMessage("a", size));
        }

        Assert.Equal(expected.Split(','), Describe(TakeFrame()));
    }

    [Fact]
    public void Batch_has_no_more_traced_callers_than_a_span_has_links()
    {
        using var span = new Activity("request");
        span.ActivityTraceFlags = ActivityTraceFlags.Recorded;
        span.Start();
        SubmitPlain(200);

        Assert.Equal(["128 IDs", "72 IDs"], Describe(TakeFrame()));
    }

    [Fact]
    public void Burst_of_keys_waits_in_the_client()
    {
        for (var i = 0; i < 10_000; i++)
        {
            Submit(new NextRequest { IdempotencyKey = $"{i}" });
        }

        Assert.Equal(4096, TakeFrame().Items.Sum(item => item.NextGroup.Requests.Count));
        Assert.False(Machine.HasFrameToSend);
    }

    [Fact]
    public void Callers_that_leave_before_the_batch_is_sent_get_no_ID()
    {
        var expired = Submit(new NextRequest());
        Now += CallTimeout / 2;
        var callers = SubmitPlain(3);
        Now += CallTimeout / 2;
        Tick();
        Cancel(callers[1]);

        var frame = TakeFrame();
        Answer(frame, "ok");

        Assert.Equal(["2 IDs"], Describe(frame));
        Assert.Equal("unavailable", expired.Result);
        Assert.Equal([1, null, 2], callers.Select(caller => caller.Id));
    }

    [Fact]
    public void Batch_whose_callers_have_all_canceled_is_not_sent()
    {
        SubmitPlain(2).ForEach(caller => Cancel(caller));
        Assert.Equal(0, Machine.PendingCount);

        Submit(new NextRequest());
        Assert.Equal(["1 IDs"], Describe(TakeFrame()));
    }

    [Fact]
    public void Batch_does_not_collect_expired_callers_throughout_an_outage()
    {
        var first = Submit(new NextRequest()).Batch!;
        for (var step = 0; step < 4; step++)
        {
            Now += CallTimeout / 2;
            Tick();
            Submit(new NextRequest());
        }

        Assert.False(first.IsPending);
    }

    [Fact]
    public void Older_batch_with_a_young_caller_does_not_hide_an_expired_one()
    {
        Submit(new NextRequest { Name = "a" });
        var expired = Submit(new NextRequest { Name = "b" });
        Now += CallTimeout / 2;
        var young = Submit(new NextRequest { Name = "a" });
        Now += CallTimeout / 2;

        Tick();

        Assert.Equal(("unavailable", null), (expired.Result, young.Result));
    }

    [Fact]
    public void Batch_in_doubt_keeps_its_number_and_content_when_callers_leave()
    {
        var expired = Submit(new NextRequest());
        Now += CallTimeout / 2;
        var callers = SubmitPlain(2);
        var first = TakeFrame();
        Cancel(callers[0]);
        Answer(first, "lost");
        Now += CallTimeout / 2;
        Tick();

        var second = TakeFrame();
        Answer(second, "ok");

        Assert.Equal(first, second);
        Assert.Equal(("unknown", null), (expired.Result, expired.Id));
        Assert.Equal([2, 3], callers.Select(caller => caller.Id));
    }

    [Theory]
    [InlineData("unavailable", "2 IDs")]
    [InlineData("exhausted", "1 IDs,1 IDs")]
    public void Canceled_caller_is_left_out_after_an_attempt_without_effect(string error, string expected)
    {
        var callers = SubmitPlain(3);
        var first = TakeFrame();
        Cancel(callers[1]);
        Answer(first, error);
        Tick();

        Assert.Equal(expected.Split(','), Describe(TakeFrame()));
        Assert.Equal("unavailable", callers[1].Result);
    }

    [Fact]
    public void Invalid_batches_are_split_at_once_and_in_order()
    {
        var keys = Enumerable.Range(0, 100).Select(key => $"{key}").ToList();
        keys.ForEach(key => Submit(new NextRequest { IdempotencyKey = key }));
        var frame = TakeFrame();
        Submit(new NextRequest { IdempotencyKey = "later" });

        Answer(frame, "invalid");

        Assert.Equal([.. keys, "later"], TakeFrame().Items.Select(item => item.Next.IdempotencyKey));
    }

    [Fact]
    public void Invalid_batch_in_doubt_is_not_split()
    {
        var callers = SubmitPlain(2);
        Answer(TakeFrame(), "lost");
        Answer(TakeFrame(), "invalid");

        Assert.All(callers, caller => Assert.Equal("unknown", caller.Result));
    }

    [Fact]
    public void Each_caller_of_a_rejected_batch_gets_an_exception_of_its_own()
    {
        var callers = SubmitPlain(2);
        Answer(TakeFrame(), "sequence-not-found");

        Assert.All(callers, caller => Assert.Equal("rejected", caller.Result));
        Assert.NotSame(callers[0].Failure, callers[1].Failure);
    }

    [Theory]
    [MemberData(nameof(MalformedReplies))]
    public void Reply_of_another_size_or_kind_gives_no_caller_a_result(string kind, string json)
    {
        List<TestCaller> callers = kind switch
        {
            "plain" => SubmitPlain(3),
            "range" => [Submit(new NextRequest { Count = 3 })],
            "dated" => [.. Enumerable.Range(0, 3).Select(_ => Submit(new NextRequest { Date = "2026-12-31" }))],
            _ => [.. Enumerable.Range(0, 3).Select(_ => Submit(CreateMessage("a", size: 1)))],
        };
        var reply = ResponseItem.Parser.ParseJson(json);
        reply.RequestNumber = Assert.Single(TakeFrame().Items).RequestNumber;

        Machine.OnReplyFrame(new() { Items = { reply } }, hasClientMoved: false, Now);
        CarryOutEffects();

        Assert.All(callers, caller => Assert.Equal(("unknown", null), (caller.Result, caller.Id)));
    }

    [Fact]
    public void Share_does_not_reveal_a_reply_with_numbers()
    {
        var share = new ReplyShare(new NextResponse { First = 1, Last = 3 }, index: 1, count: 1);
        Assert.Throws<InvalidOperationException>(() => share.ToWholeReply<NextResponse>());
    }

    private static PublishRequest CreateMessage(string topic, int size) =>
        new()
        {
            Name = topic,
            Messages = { new Protocol.V1.NewMessage { Data = ByteString.CopyFrom(new byte[size]) } },
        };

    private static IEnumerable<string> Describe(ExecuteRequest frame) =>
        frame.Items.Select(item =>
            item switch
            {
                { Next: { } next } => $"{BatchCodec.CountResults(next)} IDs",
                { NextGroup: { } group } => $"{group.Requests.Count} requests",
                { Publish: { } publish } => $"{publish.Messages.Count} messages",
                _ => "lock",
            }
        );

    private List<TestCaller> SubmitPlain(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => Submit(new NextRequest()))];
}
