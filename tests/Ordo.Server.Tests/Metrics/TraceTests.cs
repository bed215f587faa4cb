using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Client;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

/// <summary>One trace leads from the program that asks to the flush that makes its ids last.</summary>
public sealed class TraceTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new(3);
    private readonly ConcurrentQueue<Activity> _spans = [];
    private readonly ActivityTraceId _id = ActivityTraceId.CreateRandom();
    private readonly Activity _trace = new("test");
    private readonly ActivityListener _listener;

    public TraceTests()
    {
        _trace.SetParentId(_id, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "Ordo" or "Microsoft.AspNetCore" or OrdoClientTelemetry.Name,
            Sample = (ref options) =>
                options.Parent.TraceId == _id ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None, // Other tests run beside.
            ActivityStopped = span =>
            {
                // A listener also receives the spans that the listeners of other tests have sampled.
                if (span.TraceId == _id)
                {
                    _spans.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_cluster.Members.Select(member => _cluster.StartAsync(member.Id)));
        await _cluster.Api(1).PostAsync("/v1/sequences/warm/next"); // There is a leader.
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _trace.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_client_library_brings_its_trace_to_the_member_that_it_asks(int member)
    {
        await using var client = new OrdoClient(
            new OrdoClientOptions { Endpoints = [$"http://127.0.0.1:{_cluster.Members[member - 1].ApiPort}"] }
        );
        _trace.Start();
        await client.Sequence("traced").NextAsync(cancellationToken: TestContext.Current.CancellationToken);
        _trace.Stop();
        var asked = Assert.Single(_spans, span => span is { OperationName: "ordo.next", Kind: ActivityKind.Client });
        var command = Assert.Single(_spans, span => span is { OperationName: "ordo.next", Kind: ActivityKind.Server });
        Assert.Equal((asked.SpanId, member), (command.ParentSpanId, command.GetTagItem("ordo.member")));
        ExpectParts(command);
    }

    [Fact]
    public async Task A_request_over_HTTP_brings_its_trace_in_its_header()
    {
        var traceParent = _trace.Start().Id!;
        _trace.Stop();
        await _cluster.Api(2).PostAsync("/v1/sequences/traced/next", ("traceparent", traceParent));
        var command = Assert.Single(_spans, span => span is { OperationName: "ordo.next" });
        ExpectParts(command);
        await Until.TrueAsync("the request has ended, which it does after its answer", () =>
            _spans.Any(span => span.SpanId == command.ParentSpanId)
        );
        Assert.Single(_spans, span =>
            span.SpanId == command.ParentSpanId
            && span.Kind == ActivityKind.Server
            && span.ParentSpanId == _trace.SpanId
        );
    }

    /// <remarks>The library may open its session in the same trace, which is another command.</remarks>
    private void ExpectParts(Activity command)
    {
        var parts = _spans
            .Where(span => span.ParentSpanId == command.SpanId)
            .OrderBy(span => span.StartTimeUtc)
            .ToList();
        Assert.Equal(["ordo.queue", "ordo.order", "ordo.apply"], parts.Select(span => span.OperationName));
        var flushes = _spans.Where(span => span.ParentSpanId == parts[1].SpanId).ToList();
        Assert.NotEmpty(flushes);
        Assert.All(flushes, flush => Assert.Equal("ordo.flush", flush.OperationName));
        Assert.All([command, .. parts, .. flushes], span =>
        {
            Assert.Equal(_id, span.TraceId);
            Assert.InRange(
                span.StartTimeUtc,
                command.StartTimeUtc.AddTicks(-10),
                command.StartTimeUtc + command.Duration
            );
            Assert.InRange(
                span.StartTimeUtc + span.Duration,
                command.StartTimeUtc,
                command.StartTimeUtc + command.Duration + TimeSpan.FromTicks(10)
            );
        });
    }
}
