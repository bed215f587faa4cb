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
    private static readonly InstrumentAdvice<double> Seconds = new()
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
    private readonly Histogram<double> _requestDuration;
    private readonly Histogram<double> _flushDuration;
    private MemberFigures? _figures;
    private IReadOnlyList<(int Member, long Applied)> _others = [];
    private long _flushes;
    private long _flushedBytes;
    private long _flushMicroseconds;
    private long _flushMaxMicroseconds;
    private long _turns;
    private long _inputs;
    private long _refused;
    private long _framesSent;
    private long _bytesSent;
    private long _snapshots;
    private long _snapshotsWithoutRoom;
    private long _repairs;

    public MemberMetrics(int member = 0)
    {
        Meter = new Meter(MeterName, ProductVersion.Text, [new("member", member)]);
        _requestDuration = Meter.CreateHistogram(
            "ordo.request.duration",
            "s",
            "How long commands and linearizable reads of clients took here, whichever way they came.",
            tags: null,
            Seconds
        );
        _flushDuration = Meter.CreateHistogram(
            "ordo.flush.duration",
            "s",
            "How long each flush of the log took.",
            tags: null,
            Seconds
        );
        Meter.CreateObservableGauge(
            "ordo.build.info",
            () => Labelled(1, "version", ProductVersion.Text),
            description: "Always 1; the label is the version of the program."
        );
        Meter.CreateObservableGauge(
            "ordo.running",
            () => Figures is null ? 0 : 1,
            description: "1 while the member takes part in its cluster."
        );
        TellOrder();
        TellState();
        TellWork();
    }

    /// <summary>For whoever has more to tell of the same member.</summary>
    public Meter Meter { get; }

    /// <summary>
    /// When the loop began to answer those of its newest turn: one look at the clock for all of them.
    /// </summary>
    internal Instant AnsweringAt { get; set; }

    internal MemberTraces Traces { get; } = new();

    /// <summary>Whether somebody wants to know how long requests take: else no clock is read for them.</summary>
    internal bool IsTimed => _requestDuration.Enabled;

    public long Snapshots => Interlocked.Read(ref _snapshots);

    /// <summary>How many snapshots, own and received ones, could not be written because the disk was full.</summary>
    public long SnapshotsWithoutRoom => Interlocked.Read(ref _snapshotsWithoutRoom);

    /// <summary>How often something on the disk was found damaged while the member ran, and written anew.</summary>
    public long Repairs => Interlocked.Read(ref _repairs);

    private MemberFigures? Figures
    {
        get
        {
            lock (_lock)
            {
                return _figures;
            }
        }
    }

    public void Dispose() => Meter.Dispose();

    /// <summary>Leaves where the member stands after a turn; null when it takes no part any more.</summary>
    internal void Stands(in MemberFigures? figures)
    {
        lock (_lock)
        {
            _figures = figures;
        }
    }

    /// <summary>Leaves how far the other members were, as they last told.</summary>
    internal void Heard(IReadOnlyList<(int Member, long Applied)> others) => Volatile.Write(ref _others, others);

    internal void Flushed(TimeSpan time, long bytesSoFar)
    {
        var microseconds = (long)time.TotalMicroseconds;
        Interlocked.Increment(ref _flushes);
        Interlocked.Exchange(ref _flushedBytes, bytesSoFar);
        Interlocked.Add(ref _flushMicroseconds, microseconds);
        if (microseconds > Interlocked.Read(ref _flushMaxMicroseconds))
        {
            Interlocked.Exchange(ref _flushMaxMicroseconds, microseconds); // One writer: the storage thread.
        }

        Record(_flushDuration, time.TotalSeconds);
        Traces.Flushed(time);
    }

    /// <summary>A request is over. One that the loop never saw took no time.</summary>
    /// <param name="error">Why it did not end well, in one word; null when it did.</param>
    internal void Answered(string operation, string? error, Instant askedAt)
    {
        var seconds = Math.Max(0, (AnsweringAt - askedAt).TotalSeconds);
        if (error is null)
        {
            Record(_requestDuration, seconds, new KeyValuePair<string, object?>("operation", operation));
        }
        else
        {
            Record(_requestDuration, seconds, new("operation", operation), new("error.type", error));
        }
    }

    internal void Turned(int inputs)
    {
        Interlocked.Increment(ref _turns);
        Interlocked.Add(ref _inputs, inputs);
    }

    internal void Busy() => Interlocked.Increment(ref _refused);

    internal void Sent(int frames, int bytes)
    {
        Interlocked.Add(ref _framesSent, frames);
        Interlocked.Add(ref _bytesSent, bytes);
    }

    internal void SnapshotSaved() => Interlocked.Increment(ref _snapshots);

    internal void DamageFound() => Interlocked.Increment(ref _repairs);

    internal void SnapshotLackedRoom() => Interlocked.Increment(ref _snapshotsWithoutRoom);

    // Listeners are the program's, and may throw; the loop and the log's thread must not end by that. As a task that
    // nobody waits for, a listener's exception goes to TaskScheduler.UnobservedTaskException.
    private static void Record(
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

    private void TellOrder()
    {
        Gauge("ordo.term", "The current term.", now => now.Term);
        Gauges("ordo.role", "1 for the role this member has.", now =>
            Enum.GetValues<OrderRole>()
                .Select(role => Labelled(role == now.Role ? 1 : 0, "role", ClusterView.NameOf(role)))
        );
        Gauge("ordo.leader", "The leader's id; 0 while none is known.", now => now.Leader);
        Counter("ordo.leader.changes", "Leaders that this member has followed or been since it started.", now =>
            now.Leaders
        );
        Gauge("ordo.last_index", "The last entry of the log.", now => now.LastIndex);
        Gauge("ordo.flushed_index", "The last entry flushed here.", now => now.FlushedIndex);
        Gauge("ordo.commit_index", "The last entry known to be committed.", now => now.CommitIndex);
        Gauge("ordo.applied_index", "The last entry applied here.", now => now.AppliedIndex);
        Gauges("ordo.lag.entries", "Committed entries that a member has not applied, as far as it told.", now =>
            Volatile
                .Read(ref _others)
                .Select(other => Labelled(Math.Max(0, now.CommitIndex - other.Applied), "member", $"{other.Member}"))
        );
    }

    private void TellState()
    {
        Gauge("ordo.position", "The position of the state: how many commands were delivered ever.", now =>
            now.Position
        );
        Gauge("ordo.sequences", "How many sequences there are.", now => now.Sequences);
        Gauge("ordo.keys", "The number of stored idempotency keys.", now => now.Keys);
        Gauge("ordo.register.numbers", "The number of entries in all registers.", now => now.Numbers);
        Gauge("ordo.topics", "How many topics there are.", now => now.Topics);
        Gauge("ordo.topic.bytes", "The bytes of all messages and checkpoints.", now => now.TopicBytes, "By");
        Gauge(
            "ordo.quota.used_percent",
            "The used percentage of the cluster quota that is closest to its limit.",
            now => (long)(100 * now.QuotaUsed)
        );
        Counter("ordo.ids", "Ids given by the whole cluster, as this member has applied them since it started.", now =>
            now.IdsGiven
        );
        Counter(
            "ordo.messages",
            "Messages published in the whole cluster, as this member has applied them since it started.",
            now => now.MessagesPublished
        );
        Gauge("ordo.pending_commands", "Commands of clients that wait at this member.", now => now.PendingCommands);
        Gauge("ordo.disk.has_room", "0 while the disk is full.", now => now.DiskHasRoom ? 1 : 0);
    }

    private void TellWork()
    {
        Counter("ordo.flushes", "Flushes of the log.", () => Interlocked.Read(ref _flushes));
        Counter(
            "ordo.flushed",
            "Bytes of log records that the flushes made durable.",
            () => Interlocked.Read(ref _flushedBytes),
            "By"
        );
        Meter.CreateObservableCounter(
            "ordo.flush",
            () => Interlocked.Read(ref _flushMicroseconds) / MicrosecondsPerSecond,
            "s",
            "How long all flushes took together."
        );
        Meter.CreateObservableGauge(
            "ordo.flush.max",
            () => Interlocked.Read(ref _flushMaxMicroseconds) / MicrosecondsPerSecond,
            "s",
            "The longest flush."
        );
        Counter("ordo.turns", "Turns of the member's loop.", () => Interlocked.Read(ref _turns));
        Counter("ordo.inputs", "Inputs that the turns took in.", () => Interlocked.Read(ref _inputs));
        Counter("ordo.refused", "Requests refused because the inbox was full.", () => Interlocked.Read(ref _refused));
        Counter("ordo.peer.frames_sent", "Frames sent to peers.", () => Interlocked.Read(ref _framesSent));
        Counter("ordo.peer.bytes_sent", "Bytes sent to peers.", () => Interlocked.Read(ref _bytesSent));
        Counter("ordo.snapshots", "Snapshots written.", () => Snapshots);
        Counter("ordo.snapshots.without_room", "Snapshots that found no room on the disk.", () => SnapshotsWithoutRoom);
        Counter("ordo.repairs", "Files found damaged while the member ran, and written anew.", () => Repairs);
    }

    private void Counter(string name, string what, Func<long> value, string? unit = null) =>
        Meter.CreateObservableCounter(name, value, unit, what);

    // What the loop knows is told while the member takes part, and else not at all.
    private void Counter(string name, string what, Func<MemberFigures, long> value) =>
        Meter.CreateObservableCounter(name, () => Told(now => [new Measurement<long>(value(now))]), unit: null, what);

    private void Gauge(string name, string what, Func<MemberFigures, long> value, string? unit = null) =>
        Meter.CreateObservableGauge(name, () => Told(now => [new Measurement<long>(value(now))]), unit, what);

    private void Gauges(string name, string what, Func<MemberFigures, IEnumerable<Measurement<long>>> values) =>
        Meter.CreateObservableGauge(name, () => Told(values), unit: null, what);

    private IEnumerable<Measurement<long>> Told(Func<MemberFigures, IEnumerable<Measurement<long>>> values) =>
        Figures is { } now ? values(now) : [];

    private static Measurement<long> Labelled(long value, string label, string text) =>
        new(value, new KeyValuePair<string, object?>(label, text));
}
