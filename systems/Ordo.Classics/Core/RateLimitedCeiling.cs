using Ordo.Primitives;

namespace Ordo.Classics.Core;

/// <summary>Limits how fast messages from other servers can raise a number that never decreases.</summary>
/// <remarks>
/// A server adopts any higher epoch or view, so one absurd message could use them all up. A fixed maximum distance does
/// not solve that, because a server that was away or has lost its disk may be arbitrarily far behind. This limit
/// therefore rises when a number exceeds it, but only by one step per interval. A real server repeats its number until
/// it is accepted.
/// </remarks>
/// <param name="step">How much the limit rises at once. A working cluster must advance far more slowly.</param>
/// <param name="interval">The shortest time between two steps.</param>
internal sealed class RateLimitedCeiling(long step, TimeSpan interval)
{
    private long _ceiling;
    private Instant _nextRaiseAt = Instant.DistantPast;

    /// <summary>Raises the limit if that is needed and due, and returns whether a number is within it.</summary>
    /// <param name="number">The number that another server has sent.</param>
    /// <param name="storedNumber">A number that this server has stored. The limit is never below it.</param>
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
