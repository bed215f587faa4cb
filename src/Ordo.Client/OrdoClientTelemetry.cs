using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Ordo.Client;

/// <summary>
/// Identifies the client's metrics and traces. The meter and the activity source are both named <c>Ordo.Client</c>.
/// </summary>
public static class OrdoClientTelemetry
{
    /// <summary>The name of the meter and of the activity source.</summary>
    public const string Name = "Ordo.Client";

    private static readonly ActivitySource ActivitySource = new(Name);
    private static readonly Meter Meter = new(Name);
    private static readonly Counter<long> ReceivedIdCounter = Meter.CreateCounter<long>(
        "ordo.client.ids",
        "{id}",
        "The number of IDs returned to callers."
    );
    private static readonly Counter<long> FailedCallCounter = Meter.CreateCounter<long>(
        "ordo.client.failures",
        "{call}",
        "The number of failed requests for IDs, by outcome."
    );
    private static readonly Counter<long> RetryCounter = Meter.CreateCounter<long>(
        "ordo.client.retries",
        "{request}",
        "The number of times that a request of any kind was resent."
    );
    private static readonly Counter<long> OpenedConnectionCounter = Meter.CreateCounter<long>(
        "ordo.client.connections",
        "{connection}",
        "The number of connections that the client opened to each member."
    );
    private static readonly Counter<long> AbandonedIdCounter = Meter.CreateCounter<long>(
        "ordo.client.abandoned_ids",
        "{id}",
        "The number of IDs that arrived after the application had canceled the request."
    );

    private static readonly Histogram<double> NextIdDurationHistogram = Meter.CreateHistogram<double>(
        "ordo.client.next.duration",
        "s",
        "The duration of requests for IDs, including retries.",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries =
            [
                0.00025,
                0.0005,
                0.001,
                0.0025,
                0.005,
                0.01,
                0.025,
                0.05,
                0.1,
                0.25,
                0.5,
                1,
                2.5,
                5,
                10,
            ],
        }
    );

    internal static bool HasTraceListeners => ActivitySource.HasListeners();

    /// <summary>
    /// Whether anything collects the client's metrics or traces. If not, requests for IDs skip all measurement.
    /// </summary>
    internal static bool HasNextIdCallListeners =>
        NextIdDurationHistogram.Enabled || ReceivedIdCounter.Enabled || FailedCallCounter.Enabled || HasTraceListeners;

    /// <summary>Starts to measure a request for IDs. Dispose of the result when the request has ended.</summary>
    internal static NextIdCall StartNext(string sequence, int count, TimeProvider clock)
    {
        var span = ActivitySource.StartActivity("ordo.next", ActivityKind.Client);
        if (span is { IsAllDataRequested: true })
        {
            span.AddTag("ordo.sequence", sequence).AddTag("ordo.count", count);
        }

        return new NextIdCall(span, count, NextIdDurationHistogram.Enabled ? clock : null);
    }

    internal static Activity? StartPublish(string topic, int count) =>
        ActivitySource
            .StartActivity("ordo.publish", ActivityKind.Producer)
            ?.SetTag("ordo.topic", topic)
            .SetTag("ordo.count", count);

    /// <summary>Starts the span of a request that several traced callers share. It links to the span of each.</summary>
    /// <remarks>
    /// It is a child of the first caller's span, so it follows that trace's sampling, and starts no trace of its own.
    /// </remarks>
    internal static Activity? StartBatch(List<Activity> callerSpans)
    {
        Activity? span = null;
        if (HasTraceListeners)
        {
            var links = callerSpans.Select(static caller => new ActivityLink(caller.Context));
            _ = RunIsolatedAsync(() =>
                span = ActivitySource
                    .StartActivity("ordo.batch", ActivityKind.Client, callerSpans[0].Context, links: links)
                    ?.SetTag("ordo.count", callerSpans.Count)
            );
        }

        return span;
    }

    internal static void StopBatch(Activity span, string? error) =>
        _ = RunIsolatedAsync(() =>
            span.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, error).Stop()
        );

    /// <summary>Starts the activity in which a handler runs, as a child of the publisher's activity.</summary>
    internal static Activity? StartProcessing(TopicMessage message, string topic, string consumer) =>
        ActivitySource
            .StartActivity("ordo.process", ActivityKind.Consumer, message.TraceContext)
            ?.SetTag("ordo.topic", topic)
            .SetTag("ordo.consumer", consumer)
            .SetTag("ordo.offset", message.Offset);

    internal static void RecordRetries(int requests)
    {
        if (requests > 0)
        {
            AddToCounterIfEnabled(RetryCounter, requests);
        }
    }

    internal static void RecordConnectionOpened(string member) =>
        AddToCounterIfEnabled(OpenedConnectionCounter, 1, new KeyValuePair<string, object?>("member", member));

    internal static void RecordAbandonedIds(int ids) => AddToCounterIfEnabled(AbandonedIdCounter, ids);

    private static void AddToCounterIfEnabled(
        Counter<long> counter,
        long count,
        params KeyValuePair<string, object?>[] tags
    )
    {
        if (counter.Enabled)
        {
            _ = RunIsolatedAsync(() => counter.Add(count, tags));
        }
    }

    /// <summary>Runs the application's listeners at once, on behalf of the client's send and receive loops.</summary>
    /// <remarks>
    /// An async method restores <see cref="Activity.Current"/> when it returns. It also keeps an exception in its task,
    /// which reports it to <see cref="TaskScheduler.UnobservedTaskException"/> instead of stopping the loop.
    /// </remarks>
    private static async Task RunIsolatedAsync(Action action)
    {
        action();
        await Task.CompletedTask.ConfigureAwait(false);
    }

    private static string GetOutcomeTag(Exception failure) =>
        failure switch
        {
            OrdoRejectedException => "rejected",
            OrdoUnavailableException => "unavailable",
            OrdoOutcomeUnknownException => "outcome-unknown",
            OperationCanceledException => "canceled",
            _ => "failed",
        };

    /// <summary>The span and the metrics of one request for IDs.</summary>
    /// <param name="clock">Measures the duration. It is null if nothing collects it.</param>
    internal readonly struct NextIdCall(Activity? span, int count, TimeProvider? clock) : IDisposable
    {
        private readonly long _startedAt = clock?.GetTimestamp() ?? 0;

        public void RecordSuccess(long firstId)
        {
            ReceivedIdCounter.Add(count);
            if (span is { IsAllDataRequested: true })
            {
                span.AddTag("ordo.first", firstId);
            }
        }

        public void RecordFailure(Exception failure)
        {
            FailedCallCounter.Add(1, new KeyValuePair<string, object?>("outcome", GetOutcomeTag(failure)));
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
        }

        public void Dispose()
        {
            if (clock is not null)
            {
                NextIdDurationHistogram.Record(clock.GetElapsedTime(_startedAt).TotalSeconds);
            }

            span?.Dispose();
        }
    }
}
