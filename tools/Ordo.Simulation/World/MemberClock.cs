using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// The clocks of one host. The monotonic one starts anywhere and runs at its own rate; the wall clock is what somebody
/// set it to. Neither is the time of the world.
/// </summary>
internal sealed class MemberClock(Instant start)
{
    /// <summary>
    /// The first of October 2026 in Unix milliseconds: any day will do, as long as it is always the same.
    /// </summary>
    private const long WallClockStartMs = 1_790_812_800_000;

    private const long PartsPerMillionScale = 1_000_000;

    private Instant _baseWorldTime;
    private Instant _baseLocalTime = start;
    private long _driftPartsPerMillion;

    /// <summary>How far the wall clock is off, in milliseconds.</summary>
    public long WallClockOffsetMs { get; set; }

    /// <summary>
    /// What the monotonic clock shows at an instant of the world that is not before the last change of its rate.
    /// </summary>
    public Instant ToLocalMonotonicTime(Instant worldTime) =>
        new(
            _baseLocalTime.Microseconds
                + (worldTime.Microseconds - _baseWorldTime.Microseconds)
                    * (PartsPerMillionScale + _driftPartsPerMillion)
                    / PartsPerMillionScale
        );

    /// <summary>
    /// The first instant of the world at which the monotonic clock shows an instant, if its rate stays as it is.
    /// </summary>
    public Instant ToWorldTime(Instant localTime)
    {
        var rate = PartsPerMillionScale + _driftPartsPerMillion;
        var elapsed = Math.Min(
            localTime.Microseconds - _baseLocalTime.Microseconds,
            Instant.DistantFuture.Microseconds / (2 * PartsPerMillionScale)
        );
        return new Instant(_baseWorldTime.Microseconds + ((elapsed * PartsPerMillionScale + rate - 1) / rate));
    }

    /// <summary>What the wall clock shows.</summary>
    public long GetWallClockMs(Instant worldTime) =>
        WallClockStartMs + (worldTime.Microseconds / 1000) + WallClockOffsetMs;

    /// <summary>From now on the monotonic clock runs fast (or slow, below 0) by so many parts in a million.</summary>
    public void SetDrift(Instant now, long partsPerMillion)
    {
        _baseLocalTime = ToLocalMonotonicTime(now);
        _baseWorldTime = now;
        _driftPartsPerMillion = partsPerMillion;
    }
}
