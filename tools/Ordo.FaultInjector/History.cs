using System.Collections.Concurrent;
using System.Diagnostics;

namespace Ordo.FaultInjector;

/// <summary>Everything that was observed during a run. This is the only input of the checkers and the report.</summary>
/// <remarks>All requests are timed in this process, so their times come from one monotonic clock.</remarks>
internal sealed class History
{
    private readonly long _startTimestamp = Stopwatch.GetTimestamp();
    private readonly ConcurrentQueue<Observation> _observations = new();

    /// <summary>The number of seconds since the run began.</summary>
    public double Now => Stopwatch.GetElapsedTime(_startTimestamp).TotalSeconds;

    public void Add(Observation observation) => _observations.Enqueue(observation);

    /// <summary>Records that an administrative change has just been acknowledged.</summary>
    public void AddChange(string action, string name, int clusterNumber) =>
        Add(new AdminAttempt(AdminAttempt.NameChange(action, name, clusterNumber), Outcome.Ok, Now));

    public IEnumerable<T> All<T>()
        where T : Observation => _observations.OfType<T>();
}

/// <summary>An entry of the history. Its times are values of <see cref="History.Now"/>.</summary>
internal abstract record Observation;

internal enum Outcome
{
    Ok,

    /// <summary>The attempt was rejected, or the cluster was unavailable. It must have had no effect.</summary>
    Failed,

    /// <summary>The attempt may take effect at any time after its start, or never.</summary>
    Unknown,
}

/// <summary>One attempt to read or write a <see cref="FaultInjector.Counter"/>.</summary>
/// <param name="WriteId">The unique ID that all attempts of one write share, or null for a read.</param>
internal sealed record Attempt(string Client, string Counter, string? WriteId) : Observation
{
    public double Start { get; init; }

    public double End { get; init; }

    public Outcome Outcome { get; init; }

    /// <summary>The reply, if the outcome is <see cref="Outcome.Ok"/>.</summary>
    public Reply Reply { get; init; }

    /// <summary>The fencing token that the write carried.</summary>
    public long? Token { get; init; }

    /// <summary>The error code that the cluster returned, or null if the client received none.</summary>
    public string? ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    public override string ToString()
    {
        var request = WriteId is null ? "read" : $"write {WriteId}";
        var result = Outcome == Outcome.Ok ? $"{Reply.Value}" : $"{Outcome} {ErrorCode} {ErrorMessage}";
        return $"[{Client}: {request} on {Counter}, {Start:F3} to {End:F3} s, returned {result}]";
    }
}

/// <param name="Value">The value of the counter. For a write, this is the value that the write produced.</param>
/// <param name="Position">The log position of a write to a node, which is also what a watch reports.</param>
/// <param name="WriteId">For a read of a node, the ID of the write whose data the node holds.</param>
internal readonly record struct Reply(long Value, long Position = 0, string? WriteId = null);

/// <summary>The kinds of calls that the Python and TypeScript clients merge.</summary>
internal enum BurstKind
{
    PlainIds,
    KeyedIds,
    DocumentNumbers,
    KeyedDocumentNumbers,
    Messages,
}

/// <summary>Concurrent calls, and the number of POST requests that were sent for them, or 0 if a call failed.</summary>
internal sealed record Burst(string Client, BurstKind Kind, int CallCount, int RequestCount) : Observation
{
    /// <summary>A count of 0 would mean that the driver does not see the requests, which proves nothing.</summary>
    public bool WasMerged => RequestCount > 0 && RequestCount < CallCount;
}

/// <summary>The messages that a consumer received, in order, from the beginning of a topic.</summary>
/// <param name="CompleteAsOf">Every write that was acknowledged before this time must be included.</param>
internal sealed record ConsumerLog(
    string Client,
    string Counter,
    IReadOnlyList<Delivery> Deliveries,
    double CompleteAsOf
) : Observation;

internal readonly record struct Delivery(long Offset, string WriteId);

/// <summary>The changes that a continuous watch reported for a range of log positions.</summary>
internal sealed record WatchLog(string Client, string Counter, long After, long Through, IReadOnlyList<long> Positions)
    : Observation;

/// <summary>Two consecutive reads of a node in one ZooKeeper session. The first read set a watch.</summary>
/// <param name="Fired">Whether the watch event arrived before the reply to the second read.</param>
internal sealed record OneTimeWatch(double Time, long FirstVersion, long SecondVersion, bool Fired) : Observation;

/// <summary>An interval in which a client was entitled to believe that it held the lock.</summary>
internal sealed record LockHold(string Client, long Token, double Start, double End) : Observation;

/// <summary>A client got the lock of a scheduled job, which then stays taken for <see cref="HoldSeconds"/>.</summary>
/// <param name="FiredAt">When the client began to request the lock.</param>
internal sealed record JobRun(string Client, string Lock, double FiredAt) : Observation
{
    public const double HoldSeconds = 8;

    /// <summary>Requests that begin within this time count as the same occurrence of the job.</summary>
    public const double MaxSkewSeconds = 2;
}

/// <summary>The cluster acknowledged the revocation of a user.</summary>
internal sealed record Revocation(string User, double Time) : Observation;

/// <summary>A request with the credentials of a user who is revoked at some time during the run.</summary>
internal sealed record AccessAttempt(string User, string Request, double Start, bool Accepted) : Observation;

/// <summary>One attempt to make an administrative change.</summary>
/// <param name="Change">The action of its audit record, followed by a text that no other change has.</param>
internal sealed record AdminAttempt(string Change, Outcome Outcome, double End) : Observation
{
    /// <summary>Includes the <see cref="Cluster.Number"/>, because a restored cluster reuses member IDs.</summary>
    public static string NameChange(string action, string name, int clusterNumber) =>
        $"{action} {name} in cluster {clusterNumber}";
}

/// <summary>The changes in the audit log, and the advances that the register shows.</summary>
internal sealed record AuditListing(double Start, IReadOnlyList<string> Records, IReadOnlyList<string> Advances)
    : Observation;

/// <summary>A restore, which may lose the changes that were acknowledged after its backup began.</summary>
internal sealed record RestoredBackup(double BackupStart, double Time) : Observation;

/// <summary>A member named its cluster, in its status or in its reply to an initialization.</summary>
/// <param name="ClusterNumber">The <see cref="Cluster.Number"/> at that time.</param>
internal sealed record ClusterIdReport(double Time, string Host, int ClusterNumber, Guid ClusterId) : Observation;

/// <summary>The time from the end of the faults until the cluster or its clients worked again.</summary>
/// <param name="Problem">What still did not work when the time limit expired, or null after a recovery.</param>
internal sealed record Recovery(double Start, double End, string? Problem) : Observation;

/// <summary>A process exited, or a workload stopped, in a way that no injected fault explains.</summary>
internal sealed record Crash(double Time, string Description) : Observation;

/// <summary>The start of a round of the schedule.</summary>
/// <param name="Actions">The planned faults and operation, with the names that <c>--only</c> accepts.</param>
internal sealed record RoundStart(double Time, string Actions) : Observation;

/// <summary>A fault that was injected, or an administrative operation that was completed.</summary>
internal sealed record TimelineEvent(string Kind, string Detail, double Start, double End) : Observation;
