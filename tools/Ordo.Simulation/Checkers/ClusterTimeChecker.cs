using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 4: the cluster gets older as time passes, whatever a minority of clocks shows: never faster than the
/// fastest monotonic clock of a member, and without faults hardly slower. It may stand still meanwhile: then things
/// live longer. A member alone has no other clock than its own, and is not judged by how fast it gets older.
/// </summary>
/// <param name="memberCount">The number of members.</param>
/// <param name="isRestored">
/// Whether the cluster is restored. Faults then strike before its first commit, so the first command can take effect
/// seconds after it got its time. The pace is therefore measured from the start of the run.
/// </param>
internal sealed class ClusterTimeChecker(int memberCount, bool isRestored = false)
{
    private const double MaxClusterTimeToElapsedRatio = 1.2;
    private const long ToleranceMs = 2000;

    private (Instant Time, long ClusterTimeMs)? _firstSample;
    private (Instant Time, long ClusterTimeMs)? _firstFaultFreeSample;
    private (Instant Time, long ClusterTimeMs) _lastSample;
    private Instant _faultsEndAt = Instant.DistantFuture;

    /// <summary>A command took effect, and the cluster had an age by then.</summary>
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
                $"the cluster got {clusterTimeMs - startMs} ms older within {(now - start).TotalMilliseconds:F0} ms"
            );
        }
    }

    /// <summary>From an instant on there are no faults.</summary>
    public void SetFaultsEndTime(Instant instant) => _faultsEndAt = instant;

    /// <summary>Everything is over.</summary>
    public void CheckFinalState()
    {
        if (
            _firstFaultFreeSample is var (start, startMs)
            && _lastSample.ClusterTimeMs - startMs < ((_lastSample.Time - start).TotalMilliseconds / 2) - ToleranceMs
        )
        {
            throw new InvariantViolationException(
                nameof(ClusterTimeChecker),
                $"the cluster got only {_lastSample.ClusterTimeMs - startMs} ms older within {(_lastSample.Time - start).TotalMilliseconds:F0} ms without faults"
            );
        }
    }
}
