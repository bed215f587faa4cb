using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a client had a full TTL in which to renew a lease that expires. After the last renewal, the member that
/// proposed the expiry must have served for that long without a restart, a leader change, a pause or an outage.
/// </summary>
/// <remarks>
/// The period need not be the member's latest one, because an outage can delay an expiry that was already proposed.
/// </remarks>
internal sealed class FullTtlChecker(SimulationCounters counters)
{
    /// <summary>The shortest pause that a member must notice, which is one second on the slowest clock.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1 / LockWorkload.MinClockRate);

    private readonly Dictionary<(MemberId Member, ulong Incarnation), List<ServicePeriod>> _periodsByProcess = [];

    /// <summary>Records a step. A member is serving if it accepts commands and, with Raft, is the leader.</summary>
    public void OnStep(MemberId member, ulong incarnation, bool isServing, Instant now)
    {
        if (!_periodsByProcess.TryGetValue((member, incarnation), out var periods))
        {
            _periodsByProcess[(member, incarnation)] = periods = [];
        }

        if (periods is [.., var last] && last.IsServing == isServing && now - last.End <= MinPause)
        {
            periods[^1] = last with { End = now };
        }
        else
        {
            periods.Add(new ServicePeriod(isServing, now, now));
        }
    }

    public void OnExpired(ulong leaseId, TimeSpan ttl, Instant renewedAt, Origin proposer)
    {
        var periods = _periodsByProcess[(proposer.Member, proposer.Incarnation)];
        var longest = periods.Max(period =>
            period.IsServing ? period.End - Instant.Max(period.Start, renewedAt) : TimeSpan.Zero
        );

        // Clocks round to whole microseconds.
        if ((longest * LockWorkload.MaxClockRate) + TimeSpan.FromMicroseconds(1) < ttl)
        {
            throw new InvariantViolationException(
                nameof(FullTtlChecker),
                $"M{proposer.Member} expired lease {leaseId} with a TTL of {ttl.TotalMilliseconds} ms after only "
                    + $"{longest.TotalMilliseconds:F0} ms of uninterrupted service"
            );
        }

        counters.ExpiriesAfterInterruption += periods[^1].Start > renewedAt ? 1 : 0;
    }

    private readonly record struct ServicePeriod(bool IsServing, Instant Start, Instant End);
}
