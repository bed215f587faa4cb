using Ordo.Primitives;

namespace Ordo.Systems.Shared.Core;

/// <summary>Limits how fast messages from other servers can raise a counter, such as a Zab epoch.</summary>
/// <remarks>
/// A server adopts any higher epoch or view that it receives, so one forged message with a huge value could exhaust the
/// range of numbers. A fixed limit on the size of a jump would not work, because a server that was down or lost its
/// disk may be arbitrarily far behind. Instead, the limit rises when a number exceeds it, but only by one step per
/// interval. A legitimate sender keeps resending its number until the limit has risen far enough.
/// </remarks>
/// <param name="step">How much the limit rises at once. A working cluster must advance far more slowly.</param>
/// <param name="interval">The shortest time between two steps.</param>
internal sealed class RateLimitedCeiling(long step, TimeSpan interval)
{
    private long _ceiling;
    private Instant _nextRaiseAt = Instant.DistantPast;

    /// <summary>
    /// Returns whether a number is within the limit. If the number is too high and the interval has passed, the limit
    /// is first raised by one step.
    /// </summary>
    /// <param name="number">The counter value that another server has sent.</param>
    /// <param name="storedNumber">This server's stored counter value. The limit is never below it.</param>
    /// <param name="now">The current time.</param>
    public bool TryRaiseToAllow(long number, long storedNumber, Instant now)
    {
        _ceiling = Math.Max(_ceiling, storedNumber);
        if (number > _ceiling && now >= _nextRaiseAt)
        {
            _ceiling += step;
            _nextRaiseAt = now + interval;
        }

        return number <= _ceiling;
    }
}
