using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Estimates how much time each lease has left. Only the event loop may use it.</summary>
/// <remarks>
/// The timers that expire leases run on only one member. Every member applies the same renewals at nearly the same
/// time, so any member can make an estimate.
/// </remarks>
internal sealed class LeaseCountdown(TimeProvider clock) : IStateListener
{
    private readonly Dictionary<ulong, Instant> _renewedAt = [];
    private Instant _restartedAt;

    /// <summary>Gives every lease a full TTL, as the cluster does after a leader change or an outage.</summary>
    public void RestartAll()
    {
        _renewedAt.Clear();
        _restartedAt = clock.GetInstant();
    }

    public long GetRemainingMs(LeaseState lease)
    {
        var elapsed = clock.GetInstant() - _renewedAt.GetValueOrDefault(lease.Id, _restartedAt);
        return Math.Max(0, lease.TtlMs - (long)elapsed.TotalMilliseconds);
    }

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        for (var i = 0; i < events.Count; i++)
        {
            switch (events[i])
            {
                case SnapshotInstalled:
                    RestartAll();
                    break;
                case LeaseChanged ended when state.Leases.Find(ended.LeaseId) is null:
                    _renewedAt.Remove(ended.LeaseId);
                    break;
                case LeaseChanged renewed:
                    _renewedAt[renewed.LeaseId] = clock.GetInstant();
                    break;
            }
        }
    }
}
