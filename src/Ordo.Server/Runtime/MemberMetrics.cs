using System.Diagnostics.Metrics;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// What a member tells of itself: the instruments of its own meter. Every member's is named Ordo and has the tag
/// member.
/// </summary>
/// <remarks>Counting costs a few stores, whoever listens. Listeners come at any time and on any thread, and wait for
/// nobody. The names are an outer contract (docs/OPERATIONS.md): Prometheus sees <c>ordo.flush</c> in seconds as
/// <c>ordo_flush_seconds_total</c>.</remarks>
internal sealed class MemberMetrics : IDisposable
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "Ordo";

    private const double MicrosecondsPerSecond = 1_000_000;

    /// <summary>From the flush of a fast disk to one that costs the leader its place.</summary>
    private static readonly InstrumentAdvice<double> DurationBuckets = new()
    {
        HistogramBucketBoundaries =
        [
            0.0001,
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
    };

    private readonly Lock _lock = new();
    private readonly Histogram<double> _requestDurationHistogram;
    private readonly Histogram<double> _flushDurationHistogram;
    private MemberStats? _statistics;
    private IReadOnlyList<(int Member, long Applied)> _peerAppliedIndexes = [];
    private long _flushCount;
    private long _flushedBytes;
    private long _flushTotalMicroseconds;
    private long _flushMaxMicroseconds;
    private long _eventLoopStepCount;
    private long _eventLoopInputCount;
    private long _busyRejectionCount;
    private long _peerFramesSent;
    private long _peerBytesSent;
    private long _savedSnapshotCount;
    private long _snapshotDiskFullCount;
    private long _corruptionRepairCount;

    public MemberMetrics(int member = 0)
    {
        Meter = new Meter(MeterName, ProductVersion.InformationalVersion, [new("member", member)]);
        _requestDurationHistogram = Meter.CreateHistogram(
            "ordo.request.duration",
            "s",
            "How long commands and linearizable reads of clients took here, whichever way they came.",
            tags: null,
            DurationBuckets
        );
        _flushDurationHistogram = Meter.CreateHistogram(
            "ordo.flush.duration",
            "s",
            "How long each flush of the log took.",
            tags: null,
            DurationBuckets
        );
        Meter.CreateObservableGauge(
            "ordo.build.info",
            () => CreateMeasurement(1, "version", ProductVersion.InformationalVersion),
            description: "Always 1; the label is the version of the program."
        );
        Meter.CreateObservableGauge(
            "ordo.running",
            () => Statistics is null ? 0 : 1,
            description: "1 while the member takes part in its cluster."
        );
        RegisterRaftMetrics();
        RegisterStateMetrics();
        RegisterActivityMetrics();
    }

    /// <summary>For whoever has more to tell of the same member.</summary>
    public Meter Meter { get; }

    /// <summary>
    /// When the loop began to answer those of its newest turn: one look at the clock for all of them.
    /// </summary>
    internal Instant StepResponsesStartedAt { get; set; }

    internal MemberTraceTimings TraceTimings { get; } = new();

    /// <summary>Whether somebody wants to know how long requests take: else no clock is read for them.</summary>
    internal bool IsRequestTimingEnabled => _requestDurationHistogram.Enabled;

    public long SavedSnapshotCount => Interlocked.Read(ref _savedSnapshotCount);

    /// <summary>How many snapshots, own and received ones, could not be written because the disk was full.</summary>
    public long SnapshotDiskFullCount => Interlocked.Read(ref _snapshotDiskFullCount);

    /// <summary>How often something on the disk was found damaged while the member ran, and written anew.</summary>
    public long CorruptionRepairCount => Interlocked.Read(ref _corruptionRepairCount);

    private MemberStats? Statistics
    {
        get
        {
            lock (_lock)
            {
                return _statistics;
            }
        }
    }

    public FeatureMetrics Features { get; } = new();

    public void Dispose() => Meter.Dispose();

    /// <summary>Leaves where the member stands after a turn; null when it takes no part any more.</summary>
    internal void SetStatistics(in MemberStats? statistics)
    {
        lock (_lock)
        {
            _statistics = statistics;
        }
    }

    /// <summary>Leaves how far the other members were, as they last told.</summary>
    internal void SetPeerAppliedIndexes(IReadOnlyList<(int Member, long Applied)> peers) =>
        Volatile.Write(ref _peerAppliedIndexes, peers);

    internal void RecordFlush(TimeSpan duration, long totalBytes)
    {
        var microseconds = (long)duration.TotalMicroseconds;
        Interlocked.Increment(ref _flushCount);
        Interlocked.Exchange(ref _flushedBytes, totalBytes);
        Interlocked.Add(ref _flushTotalMicroseconds, microseconds);
        if (microseconds > Interlocked.Read(ref _flushMaxMicroseconds))
        {
            Interlocked.Exchange(ref _flushMaxMicroseconds, microseconds); // One writer: the storage thread.
        }

        RecordCatchingListenerErrors(_flushDurationHistogram, duration.TotalSeconds);
        TraceTimings.RecordFlush(duration);
    }

    /// <summary>A request is over. One that the loop never saw took no time.</summary>
    /// <param name="error">Why it did not end well, in one word; null when it did.</param>
    internal void RecordRequestDuration(string operation, string? error, Instant startedAt)
    {
        var seconds = Math.Max(0, (StepResponsesStartedAt - startedAt).TotalSeconds);
        if (error is null)
        {
            RecordCatchingListenerErrors(
                _requestDurationHistogram,
                seconds,
                new KeyValuePair<string, object?>("operation", operation)
            );
        }
        else
        {
            RecordCatchingListenerErrors(
                _requestDurationHistogram,
                seconds,
                new("operation", operation),
                new("error.type", error)
            );
        }
    }

    internal void RecordEventLoopStep(int inputs)
    {
        Interlocked.Increment(ref _eventLoopStepCount);
        Interlocked.Add(ref _eventLoopInputCount, inputs);
    }

    internal void RecordBusyRejection() => Interlocked.Increment(ref _busyRejectionCount);

    internal void RecordFramesSent(int frames, int bytes)
    {
        Interlocked.Add(ref _peerFramesSent, frames);
        Interlocked.Add(ref _peerBytesSent, bytes);
    }

    internal void RecordSnapshotSaved() => Interlocked.Increment(ref _savedSnapshotCount);

    internal void RecordCorruptionRepair() => Interlocked.Increment(ref _corruptionRepairCount);

    internal void RecordSnapshotDiskFull() => Interlocked.Increment(ref _snapshotDiskFullCount);

    // Listeners are the program's, and may throw; the loop and the log's thread must not end by that. As a task that
    // nobody waits for, a listener's exception goes to TaskScheduler.UnobservedTaskException.
    private static void RecordCatchingListenerErrors(
        Histogram<double> histogram,
        double value,
        params ReadOnlySpan<KeyValuePair<string, object?>> tags
    )
    {
        try
        {
            histogram.Record(value, tags);
        }
#pragma warning disable CA1031 // See above.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _ = Task.FromException(failure);
        }
    }

    private void RegisterRaftMetrics()
    {
        AddGauge("ordo.term", "The current term.", stats => stats.Term);
        AddLabeledGauge("ordo.role", "1 for the role this member has.", stats =>
            Enum.GetValues<ConsensusRole>()
                .Select(role => CreateMeasurement(role == stats.Role ? 1 : 0, "role", ClusterStatus.FormatRole(role)))
        );
        AddGauge("ordo.leader", "The leader's id; 0 while none is known.", stats => stats.LeaderId);
        AddGauge("ordo.backend.healthy", "1 while this member can have commands committed.", stats =>
            stats.IsBackendHealthy ? 1 : 0
        );
        AddCounter("ordo.leader.changes", "Leaders that this member has followed or been since it started.", stats =>
            stats.LeaderChangeCount
        );
        AddGauge("ordo.last_index", "The last entry of the log.", stats => stats.LastLogIndex);
        AddGauge("ordo.flushed_index", "The last entry flushed here.", stats => stats.FlushedIndex);
        AddGauge("ordo.commit_index", "The last entry known to be committed.", stats => stats.CommitIndex);
        AddGauge("ordo.applied_index", "The last entry applied here.", stats => stats.AppliedIndex);
        AddLabeledGauge(
            "ordo.lag.entries",
            "Committed entries that a member has not applied, as far as it told.",
            stats =>
                Volatile
                    .Read(ref _peerAppliedIndexes)
                    .Select(peer =>
                        CreateMeasurement(Math.Max(0, stats.CommitIndex - peer.Applied), "member", $"{peer.Member}")
                    )
        );
    }

    private void RegisterStateMetrics()
    {
        AddGauge("ordo.position", "The position of the state: how many commands were delivered ever.", stats =>
            stats.StateMachinePosition
        );
        AddGauge("ordo.sequences", "How many sequences there are.", _ => Features.SequenceCount);
        AddGauge("ordo.idempotency_keys", "The number of stored idempotency keys.", _ => Features.IdempotencyKeyCount);
        AddGauge("ordo.register.numbers", "The number of entries in all registers.", _ =>
            Features.RegisteredNumberCount
        );
        AddGauge("ordo.topics", "How many topics there are.", _ => Features.TopicCount);
        AddGauge("ordo.topic.bytes", "The bytes of all messages and checkpoints.", _ => Features.TopicBytes, "By");
        AddGauge(
            "ordo.quota.used_percent",
            "The used percentage of the cluster quota that is closest to its limit.",
            _ => Features.HighestQuotaUsedPercent
        );
        AddCounter("ordo.ids", "Ids given by the whole cluster, as this member has applied them since it started.", _ =>
            Features.IssuedIdCount
        );
        AddCounter(
            "ordo.messages",
            "Messages published in the whole cluster, as this member has applied them since it started.",
            _ => Features.PublishedMessageCount
        );
        AddGauge("ordo.pending_commands", "Commands of clients that wait at this member.", stats =>
            stats.PendingCommandCount
        );
        AddGauge("ordo.disk.has_free_space", "0 while the disk is full.", stats => stats.HasFreeDiskSpace ? 1 : 0);
    }

    private void RegisterActivityMetrics()
    {
        AddCounter("ordo.flushes", "Flushes of the log.", () => Interlocked.Read(ref _flushCount));
        AddCounter(
            "ordo.flushed",
            "Bytes of log records that the flushes made durable.",
            () => Interlocked.Read(ref _flushedBytes),
            "By"
        );
        Meter.CreateObservableCounter(
            "ordo.flush",
            () => Interlocked.Read(ref _flushTotalMicroseconds) / MicrosecondsPerSecond,
            "s",
            "How long all flushes took together."
        );
        Meter.CreateObservableGauge(
            "ordo.flush.max",
            () => Interlocked.Read(ref _flushMaxMicroseconds) / MicrosecondsPerSecond,
            "s",
            "The longest flush."
        );
        AddCounter("ordo.event_loop.steps", "Steps of the member's event loop.", () =>
            Interlocked.Read(ref _eventLoopStepCount)
        );
        AddCounter("ordo.event_loop.inputs", "Inputs handled by the event loop.", () =>
            Interlocked.Read(ref _eventLoopInputCount)
        );
        AddCounter("ordo.requests.overloaded", "Requests refused because the inbox was full.", () =>
            Interlocked.Read(ref _busyRejectionCount)
        );
        AddCounter("ordo.peer.frames_sent", "Frames sent to peers.", () => Interlocked.Read(ref _peerFramesSent));
        AddCounter("ordo.peer.bytes_sent", "Bytes sent to peers.", () => Interlocked.Read(ref _peerBytesSent));
        AddCounter("ordo.snapshots", "Snapshots written.", () => SavedSnapshotCount);
        AddCounter("ordo.snapshots.disk_full", "Snapshots that found no room on the disk.", () =>
            SnapshotDiskFullCount
        );
        AddCounter("ordo.repairs", "Files found damaged while the member ran, and written anew.", () =>
            CorruptionRepairCount
        );
    }

    private void AddCounter(string name, string description, Func<long> value, string? unit = null) =>
        Meter.CreateObservableCounter(name, value, unit, description);

    // What the loop knows is told while the member takes part, and else not at all.
    private void AddCounter(string name, string description, Func<MemberStats, long> value) =>
        Meter.CreateObservableCounter(
            name,
            () => ObserveStatistics(stats => [new Measurement<long>(value(stats))]),
            unit: null,
            description
        );

    private void AddGauge(string name, string description, Func<MemberStats, long> value, string? unit = null) =>
        Meter.CreateObservableGauge(
            name,
            () => ObserveStatistics(stats => [new Measurement<long>(value(stats))]),
            unit,
            description
        );

    private void AddLabeledGauge(
        string name,
        string description,
        Func<MemberStats, IEnumerable<Measurement<long>>> values
    ) => Meter.CreateObservableGauge(name, () => ObserveStatistics(values), unit: null, description);

    private IEnumerable<Measurement<long>> ObserveStatistics(
        Func<MemberStats, IEnumerable<Measurement<long>>> values
    ) => Statistics is { } stats ? values(stats) : [];

    private static Measurement<long> CreateMeasurement(long value, string label, string labelValue) =>
        new(value, new KeyValuePair<string, object?>(label, labelValue));
}
