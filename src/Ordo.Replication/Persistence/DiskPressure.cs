using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Tracks whether this member or another voter is short of disk space, or cannot save fast enough.</summary>
/// <remarks>
/// Every voter must store every command. One voter with too little space therefore makes all members hold back bulk
/// data, such as messages. A learner does not, because the cluster can commit without it.
/// </remarks>
internal sealed class DiskPressure(StepContext step, AppliedState applied, ClusterTracker cluster)
{
    public DiskSpace Space { get; } = new(step.Options.DiskMarginBytes);

    /// <summary>False if the log has run out of space, so that this member cannot store further entries.</summary>
    public bool HasFreeSpace { get; set; } = true;

    /// <inheritdoc cref="LocalMemberInfo.IsDiskSpaceLow"/>
    public bool IsLow { get; private set; }

    /// <summary>Whether the history in memory is close to the limit at which this member must pause.</summary>
    public bool IsHistoryNearlyFull { get; private set; }

    /// <summary>A current or future voter whose disk space is low, or none. Bulk data is rejected meanwhile.</summary>
    public MemberId VoterWithLowSpace { get; private set; }

    /// <summary>Whether new messages should wait, because a voter receives them faster than it can save them.</summary>
    public bool ShouldDelayMessages { get; private set; }

    /// <summary>
    /// Whether to free disk space at once. This is also the case if another voter is low on space. That voter may need
    /// a copy of this member's snapshot, and the copy must fit on its disk.
    /// </summary>
    public bool IsReclaimUrgent => Space.Level != DiskSpaceLevel.Ample || !VoterWithLowSpace.IsNone;

    /// <summary>Compares the free space with what the current state needs.</summary>
    /// <returns>Whether <see cref="IsLow"/> has changed.</returns>
    public bool Update(bool isHistoryNearlyFull)
    {
        if (applied is { IsAwaitingRepair: false, State: var state })
        {
            Space.OnStateChanged(state.WorkingStateBytes + state.History.TailBytes, state.Quotas.Disk.UsedBytes);
        }

        var isLow = Space.Level == DiskSpaceLevel.Low;
        var hasLevelChanged = isLow != IsLow;
        if (hasLevelChanged || isHistoryNearlyFull != IsHistoryNearlyFull)
        {
            (IsLow, IsHistoryNearlyFull) = (isLow, isHistoryNearlyFull);
            step.SendStatusSoon();
            UpdateLimitsOnBulkData();
        }

        step.Effects.IsReclaimUrgent = IsReclaimUrgent;
        return hasLevelChanged;
    }

    /// <summary>
    /// Recomputes whether bulk data is rejected or delayed. Call this when a peer's status has arrived. Also call it
    /// periodically, because the last status of a voter stops counting once that voter has been silent for too long.
    /// </summary>
    public void UpdateLimitsOnBulkData()
    {
        VoterWithLowSpace = FindVoter(IsLow, static status => status.IsDiskSpaceLow);
        ShouldDelayMessages = !FindVoter(IsHistoryNearlyFull, static status => status.IsHistoryNearlyFull).IsNone;
    }

    /// <summary>
    /// Returns a current or future voter that meets a condition, or none. This member is checked first, and then the
    /// peers that have recently sent a status.
    /// </summary>
    private MemberId FindVoter(bool isSelfAffected, Func<MemberStatus, bool> isPeerAffected)
    {
        var peers = cluster.Peers.GetRunning(PeerStatusTable.SilenceTimeout);
        var affectedPeers = peers.Where(peer => isPeerAffected(cluster.Peers[peer]));
        var affected = isSelfAffected ? affectedPeers.Prepend(step.Self) : affectedPeers;
        return affected.FirstOrDefault(cluster.CurrentAndFutureVoters.Contains);
    }
}
