using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 4: the cluster gets older as time passes, whatever a minority of clocks shows: never faster than the
/// fastest monotonic clock of a member, and without faults hardly slower. It may stand still meanwhile: then things
/// live longer. A member alone has no other clock than its own, and is not judged by how fast it gets older.
/// </summary>
/// <param name="members">The number of members.</param>
/// <param name="isRestored">
/// Whether the cluster is restored. Faults then strike before its first commit, so the first command can take effect
/// seconds after it got its time. The pace is therefore measured from the start of the run.
/// </param>
internal sealed class AgeKeepsPace(int members, bool isRestored = false)
{
    private const double Fastest = 1.2;
    private const long SlackMs = 2000;

    private (Instant At, long AgeMs)? _first;
    private (Instant At, long AgeMs)? _calm;
    private (Instant At, long AgeMs) _last;
    private Instant _calmFrom = Instant.Forever;

    /// <summary>A command took effect, and the cluster had an age by then.</summary>
    public void Executed(Instant now, long ageMs)
    {
        _last = (now, ageMs);
        _first ??= (isRestored ? default : now, ageMs);
        _calm ??= now >= _calmFrom ? _last : null;
        var (start, startMs) = _first.Value;
        if (members > 1 && ageMs - startMs > (Fastest * (now - start).TotalMilliseconds) + SlackMs)
        {
            throw new Violation(
                nameof(AgeKeepsPace),
                $"the cluster got {ageMs - startMs} ms older within {(now - start).TotalMilliseconds:F0} ms"
            );
        }
    }

    /// <summary>From an instant on there are no faults.</summary>
    public void CalmFrom(Instant instant) => _calmFrom = instant;

    /// <summary>Everything is over.</summary>
    public void Finish()
    {
        if (
            _calm is var (start, startMs)
            && _last.AgeMs - startMs < ((_last.At - start).TotalMilliseconds / 2) - SlackMs
        )
        {
            throw new Violation(
                nameof(AgeKeepsPace),
                $"the cluster got only {_last.AgeMs - startMs} ms older within {(_last.At - start).TotalMilliseconds:F0} ms without faults"
            );
        }
    }
}
