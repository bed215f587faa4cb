namespace Ordo.Replication;

/// <summary>How and when a cluster was created. A member that joins later copies this from a peer.</summary>
/// <param name="CreatedAtUnixMs">
/// The wall-clock time of the cluster's first start in Unix milliseconds, or 0 if the cluster has not started yet. A
/// restored cluster continues an older history, so it uses the time of the last command in its backup instead.
/// </param>
/// <param name="WasCreatedByBootstrap">
/// True if the members bootstrapped an empty cluster. False if the cluster was restored from a backup, or if its member
/// list comes directly from the startup options, as with etcd.
/// </param>
/// <param name="RestoredFromClusterId">The ID of the cluster whose backup was restored, or an empty ID.</param>
public readonly record struct ClusterOrigin(
    long CreatedAtUnixMs,
    bool WasCreatedByBootstrap,
    Guid RestoredFromClusterId = default
)
{
    /// <summary>A bootstrapped cluster before its first start.</summary>
    public static ClusterOrigin NewlyBootstrapped => new(CreatedAtUnixMs: 0, WasCreatedByBootstrap: true);
}

/// <summary>The current status of the local member, which is needed to create and evaluate handshakes.</summary>
/// <param name="NowUnixMs">The wall-clock time in Unix milliseconds.</param>
/// <param name="HasLeader">Whether the member knows a leader, which implies that its cluster has a quorum.</param>
/// <param name="Metadata">
/// Holds the last process start and log record that each peer has reported. Null until this member has read its log.
/// </param>
/// <param name="IsLogEmpty">Whether the member has read its log and no leader has ever added an entry to it.</param>
public readonly record struct LocalHandshakeContext(
    long NowUnixMs,
    bool HasLeader = false,
    MemberMetadata? Metadata = null,
    bool IsLogEmpty = false
);

/// <summary>
/// Decides whether this member's cluster is a duplicate. A duplicate is bootstrapped by mistake while the existing
/// cluster is unreachable.
/// </summary>
/// <remarks>
/// A duplicate cluster stops permanently, so several conditions must hold. This cluster must be the newer of the two,
/// must have been bootstrapped recently, and must have a leader. The older cluster must list this member's address or
/// have the same name. If the older cluster has no leader, the detector needs more evidence. Suppose that this cluster
/// lists members 1 to 3. A handshake from the older cluster's member 3 is evidence if member 3 has never run in this
/// cluster. Handshakes from unlisted members, such as 4 and 5, are evidence if there are as many senders as this
/// cluster needs for a quorum.
/// </remarks>
/// <param name="nameHash">This member's <see cref="Handshake.ClusterNameHash"/>.</param>
internal sealed class DuplicateClusterDetector(Guid nameHash)
{
    /// <summary>How many other clusters the detector can track at once.</summary>
    private const int MaxTrackedClusters = 64;

    /// <summary>
    /// After this time a cluster counts as established, and no other cluster can stop it. Without a limit, a reused IP
    /// address could stop a cluster that has served for years.
    /// </summary>
    private static readonly TimeSpan MaxDuplicateClusterAge = TimeSpan.FromHours(24);

    private readonly Dictionary<Guid, HashSet<int>> _foreignMemberNumbersByCluster = [];

    /// <summary>Returns whether a handshake shows that this member's cluster must stop.</summary>
    /// <param name="identity">The identity of this member, which belongs to a cluster.</param>
    /// <param name="status">The current status of this member.</param>
    /// <param name="handshake">A handshake from a member of another cluster.</param>
    public bool IsOwnClusterDuplicate(DirectoryIdentity identity, LocalHandshakeContext status, Handshake handshake)
    {
        // If the other cluster opened the connection, it lists this member's address, so the clusters are related. If
        // this member opened it, a reused IP address or a mistyped port may have led to an unrelated cluster. In that
        // case, ignore the handshake unless the cluster names match.
        var hasSameName = nameHash != Guid.Empty && handshake.ClusterNameHash == nameHash;
        if (handshake.IsReplyToOutboundDial && !hasSameName)
        {
            return false;
        }

        // If the peer's cluster was restored from a backup of this cluster, this cluster is the older one regardless of
        // the recorded times. It is therefore not the duplicate.
        var configuration = identity.Configuration!;
        if (handshake.ClusterOrigin.RestoredFromClusterId == configuration.ClusterId)
        {
            return false;
        }

        var clusterAgeMs = status.NowUnixMs - identity.ClusterOrigin.CreatedAtUnixMs;
        var isRecent =
            identity.ClusterOrigin.WasCreatedByBootstrap && clusterAgeMs < MaxDuplicateClusterAge.TotalMilliseconds;
        var isPeerOlder =
            handshake.ClusterOrigin.CreatedAtUnixMs > 0
            && handshake.ClusterOrigin.CreatedAtUnixMs < identity.ClusterOrigin.CreatedAtUnixMs;

        // A member without a leader issues no numbers, so it does not need to stop. Stopping could even do harm,
        // because the member's data directory may belong to a healthy cluster and be mounted on the wrong machine. If
        // the directory were marked as a duplicate and then moved back, the mark would stop the healthy cluster.
        if (!isRecent || !isPeerOlder || !status.HasLeader)
        {
            return false;
        }

        if (handshake.HasLeader)
        {
            return true;
        }

        // The older cluster has no leader. The reason may be that most of its members lost their data and then
        // bootstrapped this cluster, so this cluster can still be a duplicate.
        if (configuration[handshake.From.Value] is { } entry)
        {
            // Both clusters list the peer's member number, for example 3. If member 3 has run in this cluster, someone
            // has since mounted the wrong data directory on it, and this cluster is not a duplicate. If member 3 has
            // never run here, it may have stayed in the older cluster. That requires a configured cluster name, because
            // only a named cluster can bootstrap without all its members.
            var isUnseen =
                configuration.IsNamedCluster
                && entry.Id.Generation == 0
                && status.Metadata?.GetPeerIncarnationRecord(entry.Id) is { Incarnation: 0 };

            // Do not stop for an older named cluster that never had a quorum, because it issued no numbers. If it did
            // have a quorum, at least one member has run in both clusters, because quorums overlap. That member learns
            // of its earlier run from the peer's handshake, and then stops this cluster.
            var mayHaveServed =
                handshake.SenderConfiguration is not { IsNamedCluster: true, Version: 0 }
                || handshake.LastSeenReceiverIncarnation is { Incarnation: > 0 };
            return isUnseen && mayHaveServed;
        }

        return 2 * RecordAndCountForeignMembers(handshake) > configuration.Membership.Voters.Count;
    }

    /// <summary>Records the sender, and returns how many members of its cluster have been recorded.</summary>
    private int RecordAndCountForeignMembers(Handshake handshake)
    {
        var clusterId = handshake.SenderConfiguration!.ClusterId;
        if (!_foreignMemberNumbersByCluster.TryGetValue(clusterId, out var foreignMembers))
        {
            if (_foreignMemberNumbersByCluster.Count == MaxTrackedClusters)
            {
                _foreignMemberNumbersByCluster.Clear(); // Running members reconnect, which refills the table.
            }

            _foreignMemberNumbersByCluster[clusterId] = foreignMembers = [];
        }

        foreignMembers.Add(handshake.From.Value);
        return foreignMembers.Count;
    }
}
