using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;
using Operation = Ordo.Protocol.V1.NodeOperation;

namespace Ordo.Client.Tests.Requests;

/// <summary>Tests which unary calls of a session are in flight together.</summary>
public sealed class OverlappingCallTests : WriteMachineFixture
{
    public OverlappingCallTests() => Run(new CreateSequenceRequest(), "ok");

    [Theory]
    [InlineData("sequence a", "sequence a", false)]
    [InlineData("sequence a", "sequence ab", true)]
    [InlineData("sequence a", "topic a", true)]
    [InlineData("sequence a", "node /a", true)]
    [InlineData("topic a", "consumer a", false)]
    [InlineData("topic a", "consumer b", true)]
    [InlineData("void a A1", "void a A2", true)]
    [InlineData("void a A1", "void a A1", false)]
    [InlineData("void a A1", "void b A1", true)]
    [InlineData("void-id a 1", "void-id a 2", true)]
    [InlineData("void-id a 1", "void-id a 1", false)]
    [InlineData("void-id a 1", "void a A2", false)]
    [InlineData("void a A1", "close a", false)]
    [InlineData("node /a", "node /a", false)]
    [InlineData("node /a", "node /ab", true)]
    [InlineData("node /a", "node /a/b/c", false)]
    [InlineData("node /", "node /a", false)]
    [InlineData("node /a/b", "node /a/c", true)]
    [InlineData("sequential /a/x-", "sequential /a/y-", false)]
    [InlineData("sequential /a/", "node /a/b", false)]
    [InlineData("sequential /x-", "node /a", false)]
    [InlineData("sequential /a/x-", "node /b", true)]
    [InlineData("commit /a/b1 /a/b2", "node /a/b2", false)]
    [InlineData("commit /a/b1 /a/b2", "node /b", true)]
    [InlineData("commit /a/b /a/b/c", "node /a/c", true)]
    [InlineData("commit /a /b", "node /b/c", false)]
    [InlineData("commit /a /b", "sequence a", true)]
    [InlineData("commit", "node /a", false)]
    [InlineData("user a", "sequence b", false)]
    [InlineData("user a", "user b", false)]
    public void Only_unrelated_calls_overlap(string first, string second, bool overlap)
    {
        Assert.Equal(overlap, CountCallsInFlight(first, second) == 2);
        Assert.Equal(overlap, CountCallsInFlight(second, first) == 2);
    }

    [Fact]
    public void Call_does_not_overtake_one_that_waits() =>
        Assert.Equal(1, CountCallsInFlight("node /a/b", "node /a", "node /a/c"));

    [Fact]
    public void Number_of_calls_in_flight_is_limited() =>
        Assert.Equal(
            SessionCalls.Capacity,
            CountCallsInFlight([.. Enumerable.Range(0, 100).Select(i => $"topic {i}")])
        );

    [Theory]
    [InlineData(SessionCalls.MaxRequestBytes / 3, 2)]
    [InlineData(SessionCalls.MaxRequestBytes * 2, 1)]
    public void Size_of_calls_in_flight_is_limited(int size, int expected)
    {
        for (var i = 0; i < 10; i++)
        {
            Submit(new UpdateNodeRequest { Path = $"/{i}", Data = ByteString.CopyFrom(new byte[size]) });
        }

        var calls = TakeCalls();
        Assert.Equal(expected, calls.Count);
        calls.ForEach(call => Answer(call, "ok"));
        Assert.Equal(expected, TakeCalls().Count);
    }

    [Fact]
    public void Calls_need_no_stream_and_do_not_delay_a_call_without_a_session()
    {
        SubmitUnrelated(100);
        var lease = Submit(new CreateLeaseRequest());

        Assert.Contains(TakeCalls().Take(2), call => call.Batch == lease.Batch);
        Assert.False(Machine.NeedsStream);
    }

    [Fact]
    public void Throttled_calls_start_again_with_the_oldest()
    {
        var callers = SubmitUnrelated(3);
        var calls = TakeCalls();
        Answer(calls[2], "response-quota-exceeded");
        Answer(calls[1], "response-quota-exceeded");
        Tick();
        Assert.Empty(TakeCalls());

        Answer(calls[0], "response-quota-exceeded");
        var oldest = Assert.Single(AwaitCalls());
        Assert.Same(callers[0].Batch, oldest.Batch);
        Answer(oldest, "ok");
        Assert.Equal(2, TakeCalls().Count);
    }

    [Fact]
    public void Throttled_calls_leave_numbers_for_the_stream()
    {
        Run(new CreateSequenceRequest(), "response-quota-exceeded ok");
        SubmitUnrelated(100);
        Submit(new NextRequest());

        Assert.Single(TakeFrame().Items);
    }

    [Fact]
    public void Lost_session_fails_only_the_calls_in_doubt()
    {
        var callers = SubmitUnrelated(3);
        var calls = TakeCalls();
        Answer(calls[0], "session-not-found");
        Answer(calls[1], "lost");
        Assert.Empty(TakeCalls());

        Answer(calls[2], "ok");
        Answer(Assert.Single(AwaitCalls()), "ok");
        var retry = Assert.Single(AwaitCalls());
        Answer(retry, "ok");
        Tick();

        Assert.Equal(2UL, retry.Session!.SessionId);
        Assert.Equal(["ok", "unknown", "ok"], callers.Select(caller => caller.Result));
    }

    [Fact]
    public void Related_calls_keep_their_order_whatever_happens_to_the_attempts()
    {
        var random = new Random(TestSeed.Get());
        string[] paths = ["/a", "/a/b", "/a/c", "/ab", .. Enumerable.Range(0, 40).Select(i => $"/n/{i}")];
        string[] errors = ["lost", "unsent", "unavailable", "outcome-unknown", "response-quota-exceeded", "forbidden"];
        var callers = random.GetItems(paths, 1000).Select(path => Submit(Parse($"node {path}"))).ToList();
        List<WriteCall<string>> inFlight = [];
        var maxInFlight = 0;
        while (callers.Exists(caller => caller.Result is null))
        {
            foreach (var call in TakeCalls())
            {
                var earlier = callers.TakeWhile(caller => caller.Batch != call.Batch);
                Assert.DoesNotContain(earlier, caller => caller.Batch is { } batch && AreRelated(batch, call.Batch));
                inFlight.Add(call);
            }

            maxInFlight = Math.Max(maxInFlight, inFlight.Count);
            if (inFlight.Count > 0)
            {
                var call = inFlight[random.Next(inFlight.Count)];
                inFlight.Remove(call);
                var error = random.Next(20) == 0 ? "session-not-found" : errors[random.Next(errors.Length)];
                Answer(call, call.Session is not null && random.Next(5) == 0 ? error : "ok");
            }

            if (callers[random.Next(callers.Count)] is { Batch: not null, IsCanceled: false } canceled)
            {
                Cancel(canceled);
                callers.RemoveAll(caller => caller == canceled && !caller.IsCanceled);
            }

            Tick();
        }

        Assert.InRange(maxInFlight, 2, SessionCalls.Capacity);
        Assert.Equal(0, Machine.PendingCount);

        static bool AreRelated(Batch first, Batch second) =>
            (first.Request, second.Request) is (UpdateNodeRequest one, UpdateNodeRequest other)
            && one.Path.Split('/').Zip(other.Path.Split('/')).All(names => names.First == names.Second);
    }

    private static IMessage Parse(string call) =>
        call.Split(' ') switch
        {
            ["sequence", var name] => new CreateSequenceRequest { Name = name },
            ["close", var name] => new ClosePeriodRequest { Name = name },
            ["void", var name, var number] => new VoidNumberRequest { Name = name, Number = number },
            ["void-id", var name, var id] => new VoidNumberRequest { Name = name, Id = id[0] - '0' },
            ["topic", var name] => new CreateTopicRequest { Name = name },
            ["consumer", var topic] => new CreateConsumerRequest { Topic = topic, Name = "c" },
            ["node", var path] => new UpdateNodeRequest { Path = path },
            ["sequential", var path] => new CreateNodeRequest { Path = path, Sequential = true },
            ["commit", .. var paths] => new CommitRequest
            {
                Operations = { paths.Select(path => new Operation { Check = new() { Path = path } }) },
            },
            ["user", var name] => new DeleteUserRequest { Name = name },
            _ => throw new ArgumentException($"Unknown call '{call}'.", nameof(call)),
        };

    /// <summary>Returns how many of the calls are sent at once, and then completes all of them.</summary>
    private int CountCallsInFlight(params string[] calls)
    {
        Array.ForEach(calls, call => Submit(Parse(call)));
        var inFlight = TakeCalls();
        for (var round = inFlight; round.Count > 0; round = TakeCalls())
        {
            round.ForEach(call => Answer(call, "ok"));
        }

        Assert.Equal(0, Machine.PendingCount);
        return inFlight.Count;
    }

    private List<TestCaller> SubmitUnrelated(int count) =>
        [.. Enumerable.Range(0, count).Select(i => Submit(Parse($"sequence {i}")))];

    private List<WriteCall<string>> TakeCalls()
    {
        List<WriteCall<string>> calls = [];
        while (Machine.TakeCall("a", Now) is { } call)
        {
            calls.Add(call);
        }

        return calls;
    }

    private List<WriteCall<string>> AwaitCalls()
    {
        while (Machine is { HasCallToSend: false, IsBusy: true })
        {
            Tick();
        }

        return TakeCalls();
    }
}
