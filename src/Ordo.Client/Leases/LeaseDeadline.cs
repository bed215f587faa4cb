namespace Ordo.Client;

/// <summary>Tracks until when a client may rely on a lease. It reads no clock, so the simulator can use it.</summary>
/// <param name="ttl">The time to live of the lease.</param>
/// <param name="requestedAt">When the client sent the request for the lease. All times are monotonic.</param>
internal sealed class LeaseDeadline(TimeSpan ttl, TimeSpan requestedAt)
{
    /// <summary>The part of the TTL that the client relies on. The rest covers clock drift and late timers.</summary>
    private const double UsableFraction = 0.9;

    public TimeSpan ExpiresAt { get; private set; } = requestedAt + (ttl * UsableFraction);

    /// <summary>Extends the deadline, unless it has already passed.</summary>
    /// <param name="sentAt">
    /// When the keep-alive was sent. The cluster restarted the TTL at an unknown time between then and now, so only the
    /// earlier of the two times is safe to count from.
    /// </param>
    /// <param name="now">When the acknowledgment arrived.</param>
    public void OnKeepAliveAcknowledged(TimeSpan sentAt, TimeSpan now)
    {
        var extended = sentAt + (ttl * UsableFraction);
        if (now < ExpiresAt && extended > ExpiresAt)
        {
            ExpiresAt = extended;
        }
    }
}
