using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The age of the cluster (INVARIANTS 4) as one member knows it: what etcd told last, and the moment since then.
/// </summary>
/// <remarks>The member that holds the lease key writes its own into etcd each second, and so makes it grow. Every batch
/// carries that of its sender: a command that got the age of before a quiet night would lose that night of the life of
/// its key.</remarks>
internal sealed class EtcdClusterClock
{
    private const long MaxExtrapolationMs = 2000; // While nobody writes it, it stands still: things live longer.
    private static readonly TimeSpan MaxStaleness = TimeSpan.FromSeconds(3);

    private long _lastObservedClusterTimeMs;
    private Instant _observedAt;
    private Instant _freshUntil = Instant.DistantPast;

    /// <summary>etcd has held this age at some moment between two.</summary>
    public void RecordObservedClusterTime(long clusterTimeMs, Instant requestedAt, Instant now)
    {
        (_lastObservedClusterTimeMs, _observedAt) =
            clusterTimeMs > _lastObservedClusterTimeMs
                ? (clusterTimeMs, now)
                : (_lastObservedClusterTimeMs, _observedAt);
        _freshUntil = requestedAt + MaxStaleness;
    }

    /// <summary>In ms; null when the member has not heard it lately, so that others may be far ahead.</summary>
    public long? EstimateClusterTimeMs(Instant now) =>
        now < _freshUntil
            ? _lastObservedClusterTimeMs
                + Math.Clamp((long)(now - _observedAt).TotalMilliseconds, 0, MaxExtrapolationMs)
            : null;
}
