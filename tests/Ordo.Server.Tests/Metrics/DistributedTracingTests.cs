using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Client;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

/// <summary>One trace covers a request from the client to the member.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class DistributedTracingTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(3)
    {
        // Spans need a clock that moves while a command runs.
        ConfigureOptions = options => options with { Clock = TimeProvider.System },
    };
    private readonly ConcurrentQueue<Activity> _completedSpans = [];
    private readonly ActivityTraceId _traceId = ActivityTraceId.CreateRandom();
    private readonly Activity _rootActivity = new("test");
    private readonly ActivityListener _activityListener;

    public DistributedTracingTests()
    {
        _rootActivity.SetParentId(_traceId, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);
        _activityListener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "Ordo" or "Microsoft.AspNetCore" or OrdoClientTelemetry.Name,
            Sample = (ref options) =>
                options.Parent.TraceId == _traceId
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None, // Ignore the spans of concurrent tests.
            ActivityStopped = span =>
            {
                // A listener also receives the spans that the listeners of other tests have sampled. Keep only the
                // spans of this test's trace.
                if (span.TraceId == _traceId)
                {
                    _completedSpans.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(_activityListener);
    }

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartAllAsync();
        await _cluster.CreateApiClient(1).PostAsync("/v1/sequences/warm/next");
    }

    public async ValueTask DisposeAsync()
    {
        _activityListener.Dispose();
        _rootActivity.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Client_propagates_its_trace_context_to_the_member(int memberId)
    {
        await using var client = CreateClient(memberId);
        _rootActivity.Start();
        await client.GetSequence("traced").NextAsync(cancellationToken: TestContext.Current.CancellationToken);
        _rootActivity.Stop();
        var clientSpan = Assert.Single(_completedSpans, span =>
            span is { OperationName: "ordo.next", Kind: ActivityKind.Client }
        );
        var commandSpan = Assert.Single(_completedSpans, span =>
            span is { OperationName: "ordo.next", Kind: ActivityKind.Server }
        );
        Assert.Equal((clientSpan.SpanId, memberId), (commandSpan.ParentSpanId, commandSpan.GetTagItem("ordo.member")));
        Assert.True(commandSpan.Duration.Ticks > 1);
    }

    [Fact]
    public async Task Traced_calls_share_a_request_whose_span_links_to_each_of_them()
    {
        await using var client = CreateClient(memberId: 1);
        var sequence = client.GetSequence("traced");
        _rootActivity.Start();

        // While the lock is held, the client cannot send, so the calls share a batch.
        var calls = client.WriteInvoker.Locked(_ =>
            Enumerable.Range(0, 5).Select(key => sequence.NextAsync($"{key}", CancellationToken.None).AsTask()).ToList()
        );
        var ids = await Task.WhenAll(calls);

        Assert.Same(_rootActivity, Activity.Current);
        var callSpans = FindSpans("ordo.next", ActivityKind.Client)
            .OrderBy(span => span.GetTagItem("ordo.first"))
            .ToList();
        Assert.Equal(ids.Cast<object>(), callSpans.Select(span => span.GetTagItem("ordo.first")));
        Assert.All(callSpans, span => Assert.Equal(_rootActivity.SpanId, span.ParentSpanId));
        var batchSpan = Assert.Single(FindSpans("ordo.batch", ActivityKind.Client));
        Assert.Equal(callSpans.Select(span => span.Context), batchSpan.Links.Select(link => link.Context));
        Assert.Equal(batchSpan.SpanId, Assert.Single(FindSpans("ordo.next", ActivityKind.Server)).ParentSpanId);
    }

    [Fact]
    public async Task Member_traces_a_document_number_like_an_ID()
    {
        await using var client = CreateClient(memberId: 1);
        var invoices = client.GetSequence("invoices");
        await invoices.CreateAsync(new SequenceOptions { Format = "INV-{id}" }, TestContext.Current.CancellationToken);
        _rootActivity.Start();

        await invoices.NextNumberAsync(new DateOnly(2026, 12, 31), cancellationToken: CancellationToken.None);

        Assert.Single(FindSpans("ordo.next", ActivityKind.Server));
    }

    [Fact]
    public async Task Each_merged_message_carries_the_span_that_has_published_it()
    {
        await using var client = CreateClient(memberId: 1);
        var topic = client.GetTopic("traced");
        _rootActivity.Start();

        await Task.WhenAll(client.WriteInvoker.Locked(_ => Enumerable.Range(0, 3).Select(Publish).ToList()));

        var page = await topic.ReadAsync(new TopicCursor(1), cancellationToken: TestContext.Current.CancellationToken);
        var published = page.Messages.Select(message => message.TraceContext.SpanId).ToList();
        var spans = FindSpans("ordo.publish", ActivityKind.Producer);
        Assert.Equal(published.ToHashSet(), [.. spans.Select(span => span.SpanId)]);
        var batchSpan = Assert.Single(FindSpans("ordo.batch", ActivityKind.Client));
        Assert.Equal(published, batchSpan.Links.Select(link => link.Context.SpanId));

        Task<long> Publish(int index) => topic.PublishAsync(new NewMessage(new[] { (byte)index })).AsTask();
    }

    [Fact]
    public async Task HTTP_request_propagates_its_trace_in_the_traceparent_header()
    {
        var traceParent = _rootActivity.Start().Id!;
        _rootActivity.Stop();
        await _cluster.CreateApiClient(2).PostAsync("/v1/sequences/traced/next", ("traceparent", traceParent));
        var commandSpan = Assert.Single(_completedSpans, span => span is { OperationName: "ordo.next" });
        await Eventually.TrueAsync("the HTTP span has ended", () =>
            _completedSpans.Any(span => span.SpanId == commandSpan.ParentSpanId)
        );
        Assert.Single(_completedSpans, span =>
            span.SpanId == commandSpan.ParentSpanId
            && span.Kind == ActivityKind.Server
            && span.ParentSpanId == _rootActivity.SpanId
        );
    }

    private OrdoClient CreateClient(int memberId) =>
        new(new OrdoClientOptions { Endpoints = [$"127.0.0.1:{_cluster.MemberConfigEntries[memberId - 1].ApiPort}"] });

    private IEnumerable<Activity> FindSpans(string name, ActivityKind kind) =>
        _completedSpans.Where(span => span.OperationName == name && span.Kind == kind);
}
