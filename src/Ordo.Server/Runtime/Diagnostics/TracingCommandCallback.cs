using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Stores the timestamps that are needed to build a command's trace spans. Log flushes are recorded only while tracing
/// is active.
/// </summary>
internal sealed class MemberTraceTimings
{
    /// <summary>The source of every member's spans.</summary>
    public static readonly ActivitySource ActivitySource = new(MemberMetrics.MeterName);

    /// <summary>
    /// The number of log flushes that are remembered for traces. A command usually completes within one or two flushes.
    /// The trace of a very slow command may lack its earliest flushes.
    /// </summary>
    private const int MaxRecentFlushes = 16;

    private readonly Lock _lock = new();
    private readonly Queue<(Instant Start, Instant End)> _recentFlushes = new(MaxRecentFlushes);

    /// <summary>When the event loop began its latest step.</summary>
    public Instant StepStartedAt { get; set; }

    /// <summary>Records a flush that has just completed.</summary>
    public void RecordFlush(Instant start, Instant end)
    {
        if (!ActivitySource.HasListeners())
        {
            return;
        }

        lock (_lock)
        {
            if (_recentFlushes.Count == MaxRecentFlushes)
            {
                _recentFlushes.Dequeue();
            }

            _recentFlushes.Enqueue((start, end));
        }
    }

    public List<(Instant Start, Instant End)> GetFlushesSince(Instant since)
    {
        lock (_lock)
        {
            return [.. _recentFlushes.Where(flush => flush.Start >= since)];
        }
    }
}

/// <summary>Adds spans to the caller's trace for queuing, replicating, flushing and applying a command.</summary>
/// <remarks>
/// The spans are created from recorded timestamps after the command completes, so untraced commands have no overhead.
/// </remarks>
internal sealed class TracingCommandCallback(
    ICommandCallback caller,
    string operation,
    ActivityContext parent,
    int member,
    MemberTraceTimings traces,
    TimeProvider clock
) : ICommandCallback
{
    private readonly Instant _submittedAt = clock.GetInstant();
    private Instant _dequeuedAt = Instant.DistantFuture;

    /// <summary>Records that the event loop has taken the command from the inbox.</summary>
    public void OnDequeued() => _dequeuedAt = clock.GetInstant();

    public void OnCompleted(in CommandResult result, ulong position)
    {
        EmitSpansSafely(result.Status == CommandStatus.Ok ? null : $"{result.Status}");
        caller.OnCompleted(result, position);
    }

    public void OnFailed(in Failure failure)
    {
        EmitSpansSafely(failure.Reason);
        caller.OnFailed(failure);
    }

    private void EmitSpansSafely(string? error)
    {
        var current = Activity.Current;
        try
        {
            EmitSpans(error, clock.GetInstant());
        }
#pragma warning disable CA1031 // An exception from an application's listener must not stop the event loop.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // The discarded task reports the exception through TaskScheduler.UnobservedTaskException.
            _ = Task.FromException(failure);
        }

        Activity.Current = current;
    }

    private void EmitSpans(string? error, Instant now)
    {
        var utcNow = clock.GetUtcNow();
        var kind = parent.IsRemote ? ActivityKind.Server : ActivityKind.Internal;
        using var commandSpan = MemberTraceTimings.ActivitySource.StartActivity(
            $"ordo.{operation}",
            kind,
            parent,
            startTime: ToUtc(_submittedAt)
        );
        if (commandSpan is null)
        {
            return;
        }

        commandSpan.SetTag("ordo.member", member);
        commandSpan.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, error);
        var dequeuedAt = Instant.Min(_dequeuedAt, now);
        var appliedAt = Instant.Max(dequeuedAt, Instant.Min(traces.StepStartedAt, now));
        AddSpan("ordo.queue", _submittedAt, dequeuedAt);
        using (
            var replicationSpan = MemberTraceTimings.ActivitySource.StartActivity(
                "ordo.replicate",
                ActivityKind.Internal,
                commandSpan.Context,
                startTime: ToUtc(dequeuedAt)
            )
        )
        {
            traces.GetFlushesSince(dequeuedAt).ForEach(flush => AddSpan("ordo.flush", flush.Start, flush.End));
            replicationSpan?.SetEndTime(ToUtc(appliedAt).UtcDateTime);
        }

        AddSpan("ordo.apply", appliedAt, now);
        commandSpan.SetEndTime(utcNow.UtcDateTime);

        DateTimeOffset ToUtc(Instant instant) => utcNow - (now - instant);

        void AddSpan(string name, Instant start, Instant end)
        {
            using var span = MemberTraceTimings.ActivitySource.StartActivity(
                name,
                ActivityKind.Internal,
                parentContext: default,
                startTime: ToUtc(start)
            );
            span?.SetEndTime(ToUtc(end).UtcDateTime);
        }
    }
}
