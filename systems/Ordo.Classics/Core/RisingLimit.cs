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
internal sealed class RisingLimit(long step, TimeSpan interval)
{
    private long _limit;
    private Instant _nextStepAt = Instant.Never;

    /// <summary>Raises the limit if that is needed and due, and returns whether a number is within it.</summary>
    /// <param name="number">The number that another server has sent.</param>
    /// <param name="stored">A number that this server has stored. The limit is never below it.</param>
    /// <param name="now">The current time.</param>
    public bool TryAllow(long number, long stored, Instant now)
    {
        _limit = Math.Max(_limit, stored);
        if (number > _limit && now >= _nextStepAt)
        {
            _limit += step;
            _nextStepAt = now + interval;
        }

        return number <= _limit;
    }
}
