using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Measures the TTLs of all leases with the member's monotonic clock, and proposes their expiry.</summary>
/// <remarks>
/// <para>
/// A lease never expires early. Its timer starts when this member applies a renewal, which is after the client sent
/// that renewal. The expiry names the renewal, and the state machine ignores the expiry if a later renewal precedes it
/// in the log. This holds on any member, even on a deposed leader or on one that lags behind.
/// </para>
/// <para>
/// An outage does not cost clients their leases. While leases exist, the member probes the cluster with linearizable
/// reads, and it proposes expiries only when a probe has just succeeded. A long gap between two successful probes means
/// that the quorum was lost or this process was paused. Clients may have been unable to renew, so all timers restart.
/// </para>
/// </remarks>
internal sealed class LeaseExpirer(ProposalQueue proposals, LinearizableReadQueue reads) : IStateReadCallback
{
    /// <summary>The most expiries that are pending for the leases of one user.</summary>
    private const int MaxPendingExpiries = 1000;

    /// <summary>The time between probes while no lease is due.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The shortest time between probes. Leases that become due within this time share a probe.</summary>
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>The gap between successful probes that counts as an outage. It equals the shortest TTL.</summary>
    private static readonly TimeSpan OutageThreshold = TimeSpan.FromMilliseconds(LeaseRules.MinTtlMs);

    private readonly Dictionary<ulong, (Instant Deadline, OwnerTimers Owner)> _timersByLease = [];
    private readonly SortedDictionary<ulong, OwnerTimers> _timersByOwner = [];
    private bool _isProbePending;
    private Instant _probeStartedAt = Instant.DistantPast;

    /// <summary>
    /// The earliest time at which a lease expires, as of the last successful probe. It need not be updated when a timer
    /// starts. Every TTL is longer than <see cref="ProbeInterval"/>, so the next probe runs before the new timer is
    /// due.
    /// </summary>
    private Instant _firstDeadline = Instant.DistantPast;

    /// <summary>When the last probe succeeded, or null while the timers are stopped.</summary>
    private Instant? _probeSucceededAt;

    /// <summary>When <see cref="EndStep"/> must be called again, even if nothing happens.</summary>
    public Instant NextStepAt { get; private set; } = Instant.DistantFuture;

    /// <summary>
    /// Call this in every step, after entries are applied and completed reads are added to the effects.
    /// </summary>
    /// <param name="isEnabled">
    /// Whether this member should expire leases now. When this becomes true again, every lease gets a full TTL.
    /// </param>
    public void EndStep(Instant now, bool isEnabled, OrdoState state, MemberEffects effects)
    {
        var leases = state.Leases;

        // A probe has succeeded if it is among the reads that are ready to run. Remove it from that list and handle it
        // here. Its callback would run after the step, where it could neither get the time nor propose commands.
        var hasProbeSucceeded = _isProbePending && effects.ReadsToRun.Remove(this);
        _isProbePending &= !hasProbeSucceeded;
        NextStepAt = Instant.DistantFuture;
        if (!isEnabled || leases.Count == 0)
        {
            StopTimers();
            return;
        }

        if (now - _probeSucceededAt >= OutageThreshold)
        {
            StopTimers();
        }

        UpdateTimers(now, leases, effects.Events);
        if (hasProbeSucceeded)
        {
            if (_probeSucceededAt is null)
            {
                StartAllTimers(now, leases);
            }

            _probeSucceededAt = now;
            CheckTimers(now, state);
        }

        StartOrScheduleProbe(now);
    }

    void IStateReadCallback.OnReadReady(IStateView state)
    {
        // EndStep handles a successful probe.
    }

    void IStateReadCallback.OnFailed(in Failure failure) => _isProbePending = false;

    private void UpdateTimers(Instant now, ILeasesView leases, List<StateEvent> events)
    {
        for (var i = 0; i < events.Count && _probeSucceededAt is not null; i++)
        {
            if (events[i] is SnapshotInstalled)
            {
                StopTimers(); // The snapshot may contain renewals for which this member has seen no event.
            }
            else if (events[i] is LeaseChanged changed)
            {
                StopTimer(changed.LeaseId);
                if (leases.Find(changed.LeaseId) is { } lease)
                {
                    StartTimer(now, lease);
                }
            }
        }
    }

    /// <remarks>Each user has separate timers, so that one user's many due leases do not delay another's.</remarks>
    private void CheckTimers(Instant now, OrdoState state)
    {
        _firstDeadline = Instant.DistantFuture;
        foreach (var (userId, owner) in _timersByOwner.ToArray())
        {
            if (owner.Timers.Count == 0)
            {
                _timersByOwner.Remove(userId);
                continue;
            }

            _firstDeadline = Instant.Min(_firstDeadline, owner.Timers.Min.Deadline);
            ProposeDueExpiries(now, owner, state);
        }
    }

    /// <remarks>
    /// Proposing an expiry does not stop the lease's timer. The timer stops only when the lease ends or is renewed, so
    /// an expiry that fails is proposed again after a later probe.
    /// </remarks>
    private void ProposeDueExpiries(Instant now, OwnerTimers owner, OrdoState state)
    {
        if (owner.PendingExpiryCount > 0)
        {
            return;
        }

        foreach (var timer in owner.Timers.TakeWhile(timer => timer.Deadline <= now).Take(MaxPendingExpiries))
        {
            var lease = state.Leases.Find(timer.LeaseId)!.Value;
            var command = new ExpireLeaseCommand(lease.Id, lease.RenewalPosition);
            var input = new SubmitCommandInput(
                owner,
                command,
                SessionRequestId: null,
                now + OutageThreshold,
                Principal.System
            );
            if (proposals.EnqueueOrReject(input, state) is not null)
            {
                return;
            }

            owner.PendingExpiryCount++;
        }
    }

    private void StartOrScheduleProbe(Instant now)
    {
        if (_isProbePending)
        {
            return;
        }

        var wantedAt = Instant.Min(_firstDeadline, _probeStartedAt + ProbeInterval);
        var dueAt = Instant.Max(wantedAt, _probeStartedAt + MinProbeInterval);
        if (now < dueAt)
        {
            NextStepAt = dueAt;
            return;
        }

        _probeStartedAt = now;
        _isProbePending = true;
        reads.Add(new ReadInput(this, IsLocal: false, now + OutageThreshold));
    }

    private void StartAllTimers(Instant now, ILeasesView leases)
    {
        foreach (var lease in leases.EnumerateAfter(0))
        {
            StartTimer(now, lease);
        }
    }

    private void StartTimer(Instant now, in LeaseState lease)
    {
        var timer = new LeaseTimer(now + TimeSpan.FromMilliseconds(lease.TtlMs), lease.Id);
        if (!_timersByOwner.TryGetValue(lease.OwnerUserId, out var owner))
        {
            owner = new OwnerTimers();
            _timersByOwner.Add(lease.OwnerUserId, owner);
        }

        _timersByLease.Add(lease.Id, (timer.Deadline, owner));
        owner.Timers.Add(timer);
    }

    private void StopTimer(ulong leaseId)
    {
        if (_timersByLease.Remove(leaseId, out var timer))
        {
            timer.Owner.Timers.Remove(new LeaseTimer(timer.Deadline, leaseId));
        }
    }

    private void StopTimers()
    {
        _probeSucceededAt = null;
        _timersByLease.Clear();
        _timersByOwner.Clear();
        _firstDeadline = Instant.DistantPast;
    }

    /// <summary>The timers of one user's leases. It also receives the outcomes of their expiries.</summary>
    private sealed class OwnerTimers : ICommandCallback
    {
        public SortedSet<LeaseTimer> Timers { get; } = [];

        public int PendingExpiryCount { get; set; }

        public void OnCompleted(in CommandResult result, ulong position) => PendingExpiryCount--;

        public void OnFailed(in Failure failure) => PendingExpiryCount--;
    }

    private readonly record struct LeaseTimer(Instant Deadline, ulong LeaseId) : IComparable<LeaseTimer>
    {
        public int CompareTo(LeaseTimer other) =>
            (Deadline.Microseconds, LeaseId).CompareTo((other.Deadline.Microseconds, other.LeaseId));
    }
}
