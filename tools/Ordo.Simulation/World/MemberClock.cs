using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// The clocks of one host, which both differ from simulated time. The monotonic clock has an arbitrary start and its
/// own rate. The wall clock has an offset.
/// </summary>
internal sealed class MemberClock(Instant start)
{
    /// <summary>October 1, 2026, in Unix milliseconds. Any fixed date would work.</summary>
    private const long WallClockStartMs = 1_790_812_800_000;

    private const long PartsPerMillionScale = 1_000_000;

    private Instant _baseWorldTime;
    private Instant _baseLocalTime = start;
    private long _driftPartsPerMillion;

    /// <summary>How far the wall clock is off, in milliseconds.</summary>
    public long WallClockOffsetMs { get; set; }

    /// <summary>
    /// Converts simulated time to this host's monotonic time. Do not pass a time before the last call to
    /// <see cref="SetDrift"/>.
    /// </summary>
    public Instant ToLocalMonotonicTime(Instant worldTime) =>
        new(
            _baseLocalTime.Microseconds
                + (worldTime.Microseconds - _baseWorldTime.Microseconds)
                    * (PartsPerMillionScale + _driftPartsPerMillion)
                    / PartsPerMillionScale
        );

    /// <summary>
    /// Returns the simulated time at which the monotonic clock will reach <paramref name="localTime"/>. Assumes that
    /// the clock keeps its current rate.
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

    public long GetWallClockMs(Instant worldTime) =>
        WallClockStartMs + (worldTime.Microseconds / 1000) + WallClockOffsetMs;

    /// <summary>Changes the rate of the monotonic clock from now on. A negative drift makes it run slow.</summary>
    public void SetDrift(Instant now, long partsPerMillion)
    {
        _baseLocalTime = ToLocalMonotonicTime(now);
        _baseWorldTime = now;
        _driftPartsPerMillion = partsPerMillion;
    }
}
