using Ordo.Primitives;

namespace Ordo.Transfer.Relay;

/// <summary>
/// One direction of a relay: decides which datagrams pass, and when; the same seed decides the same again.
/// </summary>
internal sealed class RelayWay(RelayOptions options, SeededRandom random)
{
    /// <summary>The largest packet of Ethernet, less the headers of IPv4 and UDP.</summary>
    private const int MaxDatagram = 1_500 - 28;

    /// <summary>How long those are held back that are to be overtaken.</summary>
    private static readonly TimeSpan HeldBack = TimeSpan.FromMilliseconds(5);

    private Instant _free = Instant.Never;

    /// <summary>When the copies of a datagram leave: none when it is lost.</summary>
    /// <param name="departures">Gets the times; it has room for two.</param>
    /// <returns>How many there are.</returns>
    public int Pass(int size, Instant now, Span<Instant> departures)
    {
        if (size > MaxDatagram || random.Chance(options.Loss) || TurnOf(size, now) is not { } turn)
        {
            return 0;
        }

        var count = random.Chance(options.Duplicated) ? 2 : 1;
        for (var i = 0; i < count; i++)
        {
            departures[i] = turn + options.Delay + (random.Chance(options.Reordered) ? HeldBack : TimeSpan.Zero);
        }

        return count;
    }

    /// <summary>When the link has sent it; null when too many wait before it.</summary>
    private Instant? TurnOf(int size, Instant now)
    {
        if (options.Rate == 0)
        {
            return now;
        }

        var start = Instant.Max(now, _free);
        return start - now > options.Queue ? null : _free = start + TimeSpan.FromSeconds((double)size / options.Rate);
    }
}
