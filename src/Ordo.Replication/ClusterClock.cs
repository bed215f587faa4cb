using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The age of the cluster in milliseconds, by which keys and sessions end (INVARIANTS 4).</summary>
/// <remarks>Each member has a belief of the age, which grows with its monotonic clock and which it tells with its
/// status. The leader orders what a majority believes to be reached: one clock, wrong by any amount, changes nothing. A
/// belief starts from the last note and the wall clock; from the first word of a leader on it is the leader's, so that
/// a start with a wrong clock leaves nothing behind. A new cluster's age is its wall clocks' unix time: people can read
/// times of expiry, and nothing depends on that. Where a member may come late, a new one cannot know whether the
/// cluster has an age: it says none, and the first leader's clock begins.</remarks>
internal sealed class ClusterClock
{
    /// <summary>
    /// How long a new leader waits for everybody's word when all beliefs rest on wall clocks alone: a short election.
    /// </summary>
    private static readonly TimeSpan TimeReportTimeout = TimeSpan.FromMilliseconds(300);
    private const long CheckpointIntervalMs = 1000;

    private readonly MemberId _selfId;
    private readonly bool _isNamedCluster;
    private readonly Dictionary<MemberId, ClusterTimeReport> _timeReportsByMember = [];
    private ClusterTimeCheckpoint _checkpoint;
    private long _baseClusterTimeMs;
    private Instant _baseInstant;
    private Instant _leaderSince = Instant.DistantFuture;
    private bool _wasEverConfirmedByLeader;
    private bool _isSyncedWithCurrentLeader;
    private bool _hasNewTimeReport;

    /// <summary>Starts with what the member noted in its last life; the default when it noted nothing.</summary>
    public ClusterClock(MemberId self, ClusterTimeCheckpoint checkpoint, StepTime start, bool isNamedCluster = false)
    {
        _selfId = self;
        _checkpoint = checkpoint;
        _isNamedCluster = isNamedCluster;
        _baseInstant = start.ClusterClockInstant;
        _baseClusterTimeMs =
            checkpoint.ClusterTimeMs == 0
                ? start.WallClockUnixMs
                : checkpoint.ClusterTimeMs + Math.Max(0, start.WallClockUnixMs - checkpoint.WallClockUnixMs);
    }

    /// <summary>While this member leads: the age that a majority has reached; 0 until that is settled.</summary>
    public long QuorumTimeMs { get; private set; }

    /// <summary>Somebody else leads, or in another term: everybody is heard anew.</summary>
    public void OnLeaderChanged()
    {
        QuorumTimeMs = 0;
        _isSyncedWithCurrentLeader = false;
        _leaderSince = Instant.DistantFuture;
        _timeReportsByMember.Clear();
    }

    public ClusterTimeReport CreateTimeReportToSend(StepTime time, bool isLeader) =>
        isLeader ? new ClusterTimeReport(QuorumTimeMs, _isSyncedWithCurrentLeader) : CreateLocalReport(time);

    /// <summary>
    /// Takes what another member tells; the first word of a leader that has settled the age is taken over.
    /// </summary>
    public void HandlePeerTimeReport(MemberId from, ClusterTimeReport report, bool isFromLeader, StepTime time)
    {
        _hasNewTimeReport = true;
        if (report.IsConfirmedByLeader || !_isSyncedWithCurrentLeader)
        {
            _timeReportsByMember[from] = report;
        }

        if (isFromLeader && !_isSyncedWithCurrentLeader && report.IsConfirmedByLeader)
        {
            AdoptConfirmedClusterTime(report.ClusterTimeMs, time);
        }
    }

    /// <summary>
    /// Looks how far a majority is. This member leads and has applied what earlier leaders ordered, up to an age.
    /// </summary>
    public void UpdateQuorumTime(long appliedTimeMs, VoterSet voters, StepTime time)
    {
        if (_isSyncedWithCurrentLeader && !_hasNewTimeReport && voters.Count > 1)
        {
            return; // How far a majority is depends on what others say.
        }

        _hasNewTimeReport = false;
        _leaderSince = Instant.Min(_leaderSince, time.Now);
        _timeReportsByMember[_selfId] = CreateLocalReport(time);
        var reports = new ClusterTimeReport[voters.Count];
        var times = new long[voters.Count];
        for (var index = 0; index < reports.Length; index++)
        {
            reports[index] = _timeReportsByMember.GetValueOrDefault(voters[index]);
            times[index] = reports[index].ClusterTimeMs;
        }

        var quorumTimeMs = voters.ComputeQuorumIndex(times);
        var isWaiting = time.Now - _leaderSince < TimeReportTimeout;
        if (_isNamedCluster && !_isSyncedWithCurrentLeader && quorumTimeMs == 0 && (appliedTimeMs == 0 || !isWaiting))
        {
            // New members have no word. Without any age nothing is there that could end; else things live longer by the
            // time since.
            (quorumTimeMs, isWaiting) = (appliedTimeMs == 0 ? EstimateClusterTimeMs(time) : appliedTimeMs, false);
        }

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
            quorumTimeMs = Math.Max(quorumTimeMs, appliedTimeMs);
            AdoptConfirmedClusterTime(quorumTimeMs, time);
            _timeReportsByMember.Clear(); // From now on only words count that rest on a leader's.
        }

        QuorumTimeMs = _isSyncedWithCurrentLeader ? Math.Max(QuorumTimeMs, quorumTimeMs) : 0;
    }

    /// <summary>
    /// What to write with the next record: what a leader has confirmed, and not anew within a second.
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
        new(
            _isNamedCluster && !_wasEverConfirmedByLeader && _checkpoint.ClusterTimeMs == 0
                ? 0
                : EstimateClusterTimeMs(time),
            _wasEverConfirmedByLeader
        );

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
/// What a member says of the cluster's age, and whether a leader has confirmed it since the member started.
/// </summary>
public readonly record struct ClusterTimeReport(long ClusterTimeMs, bool IsConfirmedByLeader);

/// <summary>The cluster's age, and what this member's wall clock showed at that moment.</summary>
public readonly record struct ClusterTimeCheckpoint(long ClusterTimeMs, long WallClockUnixMs);
