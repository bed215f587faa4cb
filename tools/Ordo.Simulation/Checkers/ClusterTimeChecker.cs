using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// Checks that cluster time follows real time, even if a minority of members have wrong clocks. Cluster time is the
/// state machine's replicated clock. It may stall only during faults, and must never run faster than the fastest
/// monotonic clock. A single-member cluster is exempt from this speed limit, because it must trust its only clock.
/// </summary>
/// <param name="memberCount">The number of members.</param>
/// <param name="isRestored">
/// Whether the cluster was restored from a backup. If true, the checker measures real time from the start of the run.
/// If false, it measures from the first applied command. After a restore, that command is a poor starting point,
/// because faults can delay it for seconds after it gets its timestamp.
/// </param>
internal sealed class ClusterTimeChecker(int memberCount, bool isRestored = false)
{
    private const double MaxClusterTimeToElapsedRatio = 1.2;
    private const long ToleranceMs = 2000;

    private (Instant Time, long ClusterTimeMs)? _firstSample;
    private (Instant Time, long ClusterTimeMs)? _firstFaultFreeSample;
    private (Instant Time, long ClusterTimeMs) _lastSample;
    private Instant _faultsEndAt = Instant.DistantFuture;

    public void OnCommandApplied(Instant now, long clusterTimeMs)
    {
        _lastSample = (now, clusterTimeMs);
        _firstSample ??= (isRestored ? default : now, clusterTimeMs);
        _firstFaultFreeSample ??= now >= _faultsEndAt ? _lastSample : null;
        var (start, startMs) = _firstSample.Value;
        if (
            memberCount > 1
            && clusterTimeMs - startMs > (MaxClusterTimeToElapsedRatio * (now - start).TotalMilliseconds) + ToleranceMs
        )
        {
            throw new InvariantViolationException(
                nameof(ClusterTimeChecker),
                $"cluster time advanced {clusterTimeMs - startMs} ms in {(now - start).TotalMilliseconds:F0} ms"
            );
        }
    }

    public void SetFaultsEndTime(Instant instant) => _faultsEndAt = instant;

    /// <summary>Checks that cluster time kept advancing after the faults ended.</summary>
    public void CheckFinalState()
    {
        if (
            _firstFaultFreeSample is var (start, startMs)
            && _lastSample.ClusterTimeMs - startMs < ((_lastSample.Time - start).TotalMilliseconds / 2) - ToleranceMs
        )
        {
            throw new InvariantViolationException(
                nameof(ClusterTimeChecker),
                $"cluster time advanced only {_lastSample.ClusterTimeMs - startMs} ms in {(_lastSample.Time - start).TotalMilliseconds:F0} ms without faults"
            );
        }
    }
}
