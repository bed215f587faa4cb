using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Tracks the cluster time, which decides when idempotency keys and sessions expire.</summary>
/// <remarks>
/// <para>
/// Each member advances its own estimate with its monotonic clock, and reports the estimate in its status. The leader
/// stamps commands with the time that a quorum has reached, so a single wrong clock has no effect.
/// </para>
/// <para>
/// After a restart, the estimate is the last saved cluster time plus the wall-clock time that has passed since it was
/// saved. Each new leader determines the time from a quorum and reports it as confirmed. The other members replace
/// their estimates with that time, so starting with a wrong wall clock has no lasting effect.
/// </para>
/// <para>
/// A new cluster starts at the current Unix time, so that expiry times look like real dates.
/// </para>
/// </remarks>
internal sealed class ClusterClock
{
    /// <summary>
    /// How long a new leader waits for all voters to report their estimate of the cluster time. The wait ends early if
    /// a quorum has already synchronized its estimates with an earlier leader.
    /// </summary>
    private static readonly TimeSpan TimeReportTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// How long a report of the cluster time counts as current. Members report twice a second, so this tolerates one
    /// lost report.
    /// </summary>
    private static readonly TimeSpan MaxReportAge = TimeSpan.FromMilliseconds(1200);

    private const long CheckpointIntervalMs = 1000;

    private readonly MemberId _selfId;
    private readonly Dictionary<MemberId, ClusterTimeReport> _timeReportsByMember = [];
    private readonly Dictionary<MemberId, Instant> _reportedAtByMember = [];
    private Instant _quorumReportedAt = Instant.DistantPast;
    private bool _isOnlyVoter;
    private ClusterTimeCheckpoint _checkpoint;
    private long _baseClusterTimeMs;
    private Instant _baseInstant;
    private Instant _leaderSince = Instant.DistantFuture;
    private bool _wasEverConfirmedByLeader;
    private bool _isSyncedWithCurrentLeader;
    private bool _hasNewTimeReport;

    /// <summary>
    /// Initializes the clock from the cluster time that the member last saved. A new member has saved no time, and
    /// passes <c>default</c>.
    /// </summary>
    public ClusterClock(MemberId self, ClusterTimeCheckpoint checkpoint, StepTime start)
    {
        _selfId = self;
        _checkpoint = checkpoint;
        _baseInstant = start.ClusterClockInstant;
        _baseClusterTimeMs =
            checkpoint.ClusterTimeMs == 0
                ? start.WallClockUnixMs
                : checkpoint.ClusterTimeMs + Math.Max(0, start.WallClockUnixMs - checkpoint.WallClockUnixMs);
    }

    /// <summary>
    /// On the leader, the cluster time that the clocks of a quorum have reached, in milliseconds. It is 0 until the
    /// leader has collected enough estimates.
    /// </summary>
    public long QuorumTimeMs { get; private set; }

    /// <summary>Returns whether the leader may stamp commands with <see cref="QuorumTimeMs"/>.</summary>
    /// <remarks>
    /// The time advances only when reports arrive. If they stop for a while, for example because this process was
    /// paused, the time is too early, and it jumps forward with the next reports. Commands must not get the early time.
    /// For example, a lock that is reserved for 10 seconds just before a jump of 8 seconds would be free after only 2.
    /// </remarks>
    public bool IsQuorumTimeCurrent(Instant now) =>
        QuorumTimeMs > 0 && (_isOnlyVoter || now < _quorumReportedAt + MaxReportAge);

    /// <summary>Discards the members' time estimates, because the leader or the term has changed.</summary>
    public void OnLeaderChanged()
    {
        QuorumTimeMs = 0;
        _isSyncedWithCurrentLeader = false;
        _leaderSince = Instant.DistantFuture;
        _timeReportsByMember.Clear();
        _reportedAtByMember.Clear();
    }

    public ClusterTimeReport CreateTimeReportToSend(StepTime time, bool isLeader) =>
        isLeader ? new ClusterTimeReport(QuorumTimeMs, _isSyncedWithCurrentLeader) : CreateLocalReport(time);

    /// <summary>
    /// Records a peer's estimate of the cluster time. When a new leader first reports a confirmed time, this member
    /// sets its own estimate to that time.
    /// </summary>
    public void HandlePeerTimeReport(MemberId from, ClusterTimeReport report, bool isFromLeader, StepTime time)
    {
        _hasNewTimeReport = true;
        if (report.IsConfirmedByLeader || !_isSyncedWithCurrentLeader)
        {
            _timeReportsByMember[from] = report;
            _reportedAtByMember[from] = time.Now;
        }

        if (isFromLeader && !_isSyncedWithCurrentLeader && report.IsConfirmedByLeader)
        {
            AdoptConfirmedClusterTime(report.ClusterTimeMs, time);
        }
    }

    /// <summary>
    /// Recomputes <see cref="QuorumTimeMs"/>. This member must be the leader and must have applied all entries of
    /// earlier terms. <paramref name="appliedTimeMs"/> is the cluster time in its state.
    /// </summary>
    /// <param name="isQuorumAMinority">
    /// Whether a quorum is only a minority of the members, because the others do not vote yet, as after a restore. It
    /// matters only until this leader has determined the time.
    /// </param>
    public void UpdateQuorumTime(long appliedTimeMs, VoterSet voters, bool isQuorumAMinority, StepTime time)
    {
        _isOnlyVoter = voters.Count == 1;
        if (_isSyncedWithCurrentLeader && !_hasNewTimeReport && !_isOnlyVoter)
        {
            return; // The time is recomputed only when a peer has sent a new report.
        }

        _hasNewTimeReport = false;
        _leaderSince = Instant.Min(_leaderSince, time.Now);
        _timeReportsByMember[_selfId] = CreateLocalReport(time);
        _reportedAtByMember[_selfId] = time.Now;
        var reports = new ClusterTimeReport[voters.Count];
        var times = new long[voters.Count];
        Span<long> reportedAt = stackalloc long[voters.Count];
        for (var index = 0; index < reports.Length; index++)
        {
            reports[index] = _timeReportsByMember.GetValueOrDefault(voters[index]);
            times[index] = reports[index].ClusterTimeMs;
            reportedAt[index] = _reportedAtByMember.GetValueOrDefault(voters[index], Instant.DistantPast).Microseconds;
        }

        _quorumReportedAt = new Instant(voters.ComputeQuorumIndex(reportedAt));
        var quorumTimeMs = voters.ComputeQuorumIndex(times);
        var isWaiting = time.Now - _leaderSince < TimeReportTimeout;
        if (
            !_isSyncedWithCurrentLeader
            && quorumTimeMs > 0
            && (
                !isWaiting
                || reports.Count(report => report.IsConfirmedByLeader) >= voters.QuorumSize
                || reports.All(report => report.ClusterTimeMs > 0)
            )
        )
        {
            if (isQuorumAMinority && _checkpoint.ClusterTimeMs > 0)
            {
                // All wall clocks of this quorum may be wrong. Continue from the saved time without counting the
                // downtime, so that keys and sessions expire late instead of early.
                quorumTimeMs = Math.Min(quorumTimeMs, _checkpoint.ClusterTimeMs);
            }

            quorumTimeMs = Math.Max(quorumTimeMs, appliedTimeMs);
            AdoptConfirmedClusterTime(quorumTimeMs, time);
            // From now on, only estimates that a leader has confirmed are counted.
            _timeReportsByMember.Clear();
        }

        QuorumTimeMs = _isSyncedWithCurrentLeader ? Math.Max(QuorumTimeMs, quorumTimeMs) : 0;
    }

    /// <summary>
    /// Returns the cluster time and the wall-clock time to store with the next log record. This method refreshes the
    /// pair at most once a second, and only after a leader has confirmed the cluster time.
    /// </summary>
    public ClusterTimeCheckpoint UpdateCheckpoint(StepTime time)
    {
        var clusterTimeMs = EstimateClusterTimeMs(time);
        if (_wasEverConfirmedByLeader && clusterTimeMs - _checkpoint.ClusterTimeMs is < 0 or >= CheckpointIntervalMs)
        {
            _checkpoint = new ClusterTimeCheckpoint(clusterTimeMs, time.WallClockUnixMs);
        }

        return _checkpoint;
    }

    private ClusterTimeReport CreateLocalReport(StepTime time) =>
        new(EstimateClusterTimeMs(time), _wasEverConfirmedByLeader);

    private long EstimateClusterTimeMs(StepTime time) =>
        _baseClusterTimeMs + (long)(time.ClusterClockInstant - _baseInstant).TotalMilliseconds;

    private void AdoptConfirmedClusterTime(long clusterTimeMs, StepTime time) =>
        (_baseClusterTimeMs, _baseInstant, _isSyncedWithCurrentLeader, _wasEverConfirmedByLeader) = (
            clusterTimeMs,
            time.ClusterClockInstant,
            true,
            true
        );
}

/// <summary>
/// A member's estimate of the cluster time, and whether a leader has confirmed it since the member started.
/// </summary>
public readonly record struct ClusterTimeReport(long ClusterTimeMs, bool IsConfirmedByLeader);

/// <summary>A cluster time, and this member's wall-clock time at the same moment.</summary>
public readonly record struct ClusterTimeCheckpoint(long ClusterTimeMs, long WallClockUnixMs);
