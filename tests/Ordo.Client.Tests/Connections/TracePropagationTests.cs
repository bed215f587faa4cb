using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>The listener samples every span, whatever its parent, and would also see those of other tests.</summary>
[Kind(TestKind.Exclusive)]
public sealed class TracePropagationTests
{
    private const string HttpSource = "System.Net.Http";
    private const string GrpcSource = "Grpc.Net.Client";

    private readonly ConcurrentQueue<Activity> _startedSpans = [];

    [Theory]
    [InlineData(HttpSource)]
    [InlineData(HttpSource, GrpcSource)]
    public async Task Housekeeping_records_no_span_and_sends_no_trace(params string[] sources)
    {
        using var listener = Listen(sources);
        await using var harness = await ClientHarness.StartAsync();
        var calls = harness.FakeMembers[0].ReceivedCalls;

        await harness.Client.GetSequence("orders").NextAsync();
        await harness.Client.DisposeAsync();

        var methods = calls.Select(call => call.Method).ToHashSet();
        Assert.Superset(new HashSet<string> { "GetCluster", "CreateSession", "Execute", "DeleteSession" }, methods);
        Assert.All(calls, call => Assert.Null(call.TraceParent));
        Assert.DoesNotContain(_startedSpans, span => span.Recorded);
    }

    [Fact]
    public async Task Only_the_call_of_the_application_carries_its_trace()
    {
        using var listener = Listen(HttpSource);
        using var request = StartRequest(ActivityTraceFlags.Recorded);

        var traced = await ReadSequenceAsync();

        Assert.Equal([("GetSequence", request.Id)], traced);
    }

    [Fact]
    public async Task Recorded_span_of_gRPC_is_the_parent_of_the_members_span()
    {
        using var listener = Listen(GrpcSource);
        using var request = StartRequest(ActivityTraceFlags.Recorded);

        var traced = await ReadSequenceAsync();

        var grpcSpan = Assert.Single(_startedSpans, span => span.Recorded);
        Assert.Equal(request.SpanId, grpcSpan.ParentSpanId);
        Assert.Equal([("GetSequence", grpcSpan.Id)], traced);
    }

    [Fact]
    public async Task Call_in_an_unsampled_request_such_as_a_health_check_stays_unsampled()
    {
        using var listener = Listen(HttpSource, GrpcSource);
        using var request = StartRequest(ActivityTraceFlags.None);

        var traced = await ReadSequenceAsync();

        Assert.Equal([("GetSequence", request.Id)], traced);
        Assert.DoesNotContain(_startedSpans, span => span.Recorded);
    }

    [Fact]
    public async Task Loop_that_outlives_its_request_leaves_the_trace()
    {
        using var listener = Listen(HttpSource, GrpcSource);
        var requestEnded = new TaskCompletionSource();
        Task<(string, string?)[]> loop;
        using (StartRequest(ActivityTraceFlags.Recorded))
        {
            loop = ReadLaterAsync();
        }

        requestEnded.SetResult();

        Assert.Empty(await loop);
        Assert.DoesNotContain(_startedSpans, span => span.Recorded);

        async Task<(string, string?)[]> ReadLaterAsync()
        {
            await requestEnded.Task;
            return await ReadSequenceAsync();
        }
    }

    private static Activity StartRequest(ActivityTraceFlags flags)
    {
        var request = new Activity("request") { ActivityTraceFlags = flags };
        return request.Start();
    }

    /// <summary>Makes one read with a new client. Returns the calls that reach the member with a trace.</summary>
    private static async Task<(string, string?)[]> ReadSequenceAsync()
    {
        await using var harness = await ClientHarness.StartAsync();
        await harness.Client.GetSequence("orders").GetAsync();
        return [.. harness.FakeMembers[0].ReceivedCalls.Where(call => call.TraceParent is not null)];
    }

    private ActivityListener Listen(params string[] sources)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => sources.Contains(source.Name),
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = _startedSpans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
