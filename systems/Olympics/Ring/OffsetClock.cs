using System.Globalization;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Ring;

/// <summary>A server's clock: the system clock plus an offset. The system clock itself is never changed.</summary>
/// <param name="offset">The initial offset, in seconds.</param>
internal sealed class OffsetClock(TimeProvider time, double offset)
{
    /// <summary>
    /// The largest offset in either direction. The limit keeps timestamps and clock messages valid even if
    /// <c>setClock</c> is called with an extreme value.
    /// </summary>
    private const double MaxOffsetSeconds = 1_000_000;

    private readonly Lock _lock = new();
    private double _offsetSeconds = offset;

    /// <summary>The current offset, in seconds.</summary>
    public double OffsetSeconds => Volatile.Read(ref _offsetSeconds);

    /// <summary>The current time in Unix seconds, with six decimals.</summary>
    public string NowAsUnixSecondsText
    {
        get
        {
            var seconds = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalSeconds + OffsetSeconds;
            return seconds.ToString("F6", CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Returns this clock minus the leader's clock, in seconds.</summary>
    public double MeasureDifferenceToLeader(double leaderOffset) => OffsetSeconds - leaderOffset;

    /// <summary>
    /// Sets this clock to the average that the leader computed in a round of clock synchronization. Repeating the call
    /// changes nothing.
    /// </summary>
    /// <param name="leaderOffset">
    /// The leader's offset from the system clock in that round, in seconds.
    /// </param>
    /// <returns>The new offset.</returns>
    public double AdjustToBerkeleyAverage(double average, double leaderOffset)
    {
        lock (_lock)
        {
            var difference = MeasureDifferenceToLeader(leaderOffset);
            _offsetSeconds = Math.Clamp(
                BerkeleyClocks.ComputeAdjustedOffset(_offsetSeconds, difference, average),
                -MaxOffsetSeconds,
                MaxOffsetSeconds
            );
            return _offsetSeconds;
        }
    }
}
