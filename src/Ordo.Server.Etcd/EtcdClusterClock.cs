using Ordo.Primitives;

namespace Ordo.Server.Etcd;

/// <summary>
/// Estimates the cluster time, which is the shared clock by which idempotency keys expire. The estimate is the last
/// value read from etcd plus the local time that has elapsed since.
/// </summary>
/// <remarks>
/// One elected member advances the cluster time by writing its estimate to etcd every second. Every batch of commands
/// also carries its sender's estimate. Without that estimate, the first command after an idle period would get an
/// outdated time, and its idempotency key would expire early.
/// </remarks>
internal sealed class EtcdClusterClock
{
    /// <summary>
    /// How far the estimate may run ahead of the last time read from etcd. If no member writes the time, the estimate
    /// stops at this limit, so idempotency keys expire late and never early.
    /// </summary>
    private const long MaxExtrapolationMs = 2000;
    private static readonly TimeSpan MaxStaleness = TimeSpan.FromSeconds(3);

    private long _lastObservedClusterTimeMs;
    private Instant _observedAt;
    private Instant _freshUntil = Instant.DistantPast;

    /// <summary>Records a cluster time that etcd held at some instant between the request and its response.</summary>
    public void RecordObservedClusterTime(long clusterTimeMs, Instant requestedAt, Instant now)
    {
        (_lastObservedClusterTimeMs, _observedAt) =
            clusterTimeMs > _lastObservedClusterTimeMs
                ? (clusterTimeMs, now)
                : (_lastObservedClusterTimeMs, _observedAt);
        _freshUntil = requestedAt + MaxStaleness;
    }

    /// <summary>
    /// Returns the estimated cluster time. Returns null if the time has not been read from etcd recently, because the
    /// estimate could then be far too low.
    /// </summary>
    public long? EstimateClusterTimeMs(Instant now) =>
        now < _freshUntil
            ? _lastObservedClusterTimeMs
                + Math.Clamp((long)(now - _observedAt).TotalMilliseconds, 0, MaxExtrapolationMs)
            : null;
}
