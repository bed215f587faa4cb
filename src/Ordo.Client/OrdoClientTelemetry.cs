using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Ordo.Client;

/// <summary>
/// What the library tells of itself: the meter and the activity source, both named <c>Ordo.Client</c>.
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
        "Ids that callers got."
    );
    private static readonly Counter<long> FailedCallCounter = Meter.CreateCounter<long>(
        "ordo.client.failures",
        "{call}",
        "Calls that ended otherwise; the tag outcome says how."
    );
    private static readonly Counter<long> RetryCounter = Meter.CreateCounter<long>(
        "ordo.client.retries",
        "{request}",
        "Requests of all kinds that were sent once more."
    );
    private static readonly Counter<long> OpenedConnectionCounter = Meter.CreateCounter<long>(
        "ordo.client.connections",
        "{connection}",
        "Connections made to a member."
    );
    private static readonly Counter<long> AbandonedIdCounter = Meter.CreateCounter<long>(
        "ordo.client.abandoned_ids",
        "{id}",
        "Ids that were given after their caller had cancelled."
    );

    private static readonly Histogram<double> NextIdDurationHistogram = Meter.CreateHistogram<double>(
        "ordo.client.next.duration",
        "s",
        "How long callers waited for ids."
    );

    /// <summary>Whether anybody looks: otherwise calls are not measured at all.</summary>
    internal static bool HasNextIdCallListeners =>
        NextIdDurationHistogram.Enabled
        || ReceivedIdCounter.Enabled
        || FailedCallCounter.Enabled
        || ActivitySource.HasListeners();

    internal static async ValueTask<IdRange> MeasureNextIdCallAsync(
        string sequence,
        int count,
        Func<ValueTask<IdRange>> operation
    )
    {
        using var activity = ActivitySource.StartActivity("ordo.next", ActivityKind.Client);
        activity?.SetTag("ordo.sequence", sequence);
        activity?.SetTag("ordo.count", count);
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            var ids = await operation().ConfigureAwait(false);
            ReceivedIdCounter.Add(ids.Count);
            activity?.SetTag("ordo.first", ids.First);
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
            NextIdDurationHistogram.Record(Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
        }
    }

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

    // Listeners are the program's, and may throw. The loops that count here serve all callers and must not end by that:
    // as a task that nobody waits for, a listener's exception goes to TaskScheduler.UnobservedTaskException.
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
