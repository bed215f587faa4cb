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
        "The duration of requests for IDs, including retries."
    );

    /// <summary>
    /// Whether anything collects the client's metrics or traces. If not, requests for IDs skip all measurement.
    /// </summary>
    internal static bool HasNextIdCallListeners =>
        NextIdDurationHistogram.Enabled
        || ReceivedIdCounter.Enabled
        || FailedCallCounter.Enabled
        || ActivitySource.HasListeners();

    internal static async ValueTask<TResult> MeasureNextIdCallAsync<TResult>(
        string sequence,
        int count,
        TimeProvider clock,
        Func<ValueTask<TResult>> operation,
        Func<TResult, long> getFirstId
    )
    {
        using var activity = ActivitySource.StartActivity("ordo.next", ActivityKind.Client);
        activity?.SetTag("ordo.sequence", sequence);
        activity?.SetTag("ordo.count", count);
        var startedAt = clock.GetTimestamp();
        try
        {
            var ids = await operation().ConfigureAwait(false);
            ReceivedIdCounter.Add(count);
            activity?.SetTag("ordo.first", getFirstId(ids));
            return ids;
        }
        catch (Exception failure) when (failure is OrdoException or OperationCanceledException)
        {
            FailedCallCounter.Add(1, new KeyValuePair<string, object?>("outcome", GetOutcomeTag(failure)));
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
            throw;
        }
        finally
        {
            NextIdDurationHistogram.Record(clock.GetElapsedTime(startedAt).TotalSeconds);
        }
    }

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
            AddToCounterWithoutThrowing(counter, count, tags);
        }
    }

    // Counter.Add calls the application's metrics listeners, which may throw. Such an exception must not stop the
    // client's send and receive loops. The task catches it and reports it to TaskScheduler.UnobservedTaskException.
    private static void AddToCounterWithoutThrowing(
        Counter<long> counter,
        long count,
        KeyValuePair<string, object?>[] tags
    ) => new Task(() => counter.Add(count, tags)).RunSynchronously(TaskScheduler.Default);

    private static string GetOutcomeTag(Exception failure) =>
        failure switch
        {
            OrdoRejectedException => "rejected",
            OrdoUnavailableException => "unavailable",
            OrdoOutcomeUnknownException => "outcome-unknown",
            OperationCanceledException => "canceled",
            _ => "failed",
        };
}
