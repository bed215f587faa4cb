namespace Ordo.Replication;

/// <summary>Combines the health of the log backend with this member's own ability to apply entries.</summary>
internal sealed class HealthMonitor(
    AppliedState applied,
    ILogBackend backend,
    SnapshotSaver snapshots,
    PeerStatusTable peers
)
{
    public const string BehindMessage =
        "This member has not caught up with the others. If that lasts, check its disk, processor and network.";

    /// <summary>Whether the member accepts commands and reads, and why not.</summary>
    public LogBackendHealth Current
    {
        get
        {
            if (!applied.IsAwaitingRepair && !snapshots.IsPausedByFailedSave)
            {
                return backend.Health;
            }

            var reason = applied.HistoryDamage is null ? Member.DiskFullMessage : Member.HistoryDamagedMessage;
            return new LogBackendHealth(backend.Health.Outage, reason, reason, IsStalled: true);
        }
    }

    /// <inheritdoc cref="LocalMemberInfo.Problem"/>
    public string? Problem =>
        Current.Problem
        ?? (applied.HistoryDamage is null ? null : Member.HistoryDamagedMessage)
        ?? (peers.IsBehindPeers(applied.Index) ? BehindMessage : null);

    /// <summary>Whether the backend is available and all entries known to be committed are applied.</summary>
    public bool IsCaughtUp =>
        !applied.IsAwaitingRepair && Current.IsAvailable && applied.Index >= backend.Status.CommitIndex;
}
