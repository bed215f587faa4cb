namespace Ordo.Replication;

/// <summary>How and when a cluster was created. A member that joins later copies this from a peer.</summary>
/// <param name="CreatedAtUnixMs">
/// The wall-clock time of the cluster's first start in Unix milliseconds, or 0 before it. A restored cluster continues
/// an older history, so it has the time of the last command in its backup instead.
/// </param>
/// <param name="WasCreatedByBootstrap">
/// True if the cluster started empty, false if it was restored or has a static configuration.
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

/// <summary>What a running member contributes to the decisions that follow from a handshake.</summary>
/// <param name="NowUnixMs">The wall-clock time in Unix milliseconds.</param>
/// <param name="HasLeader">Whether the member knows a leader, which implies that its cluster has a quorum.</param>
/// <param name="Metadata">What the member remembers of its peers, or null until it has read its log.</param>
/// <param name="IsLogEmpty">Whether the member has read its log and no leader has ever added an entry to it.</param>
public readonly record struct LocalHandshakeContext(
    long NowUnixMs,
    bool HasLeader = false,
    MemberMetadata? Metadata = null,
    bool IsLogEmpty = false
);

/// <summary>
/// Decides whether this member's cluster was bootstrapped beside an existing one that was unreachable at the time.
/// </summary>
/// <remarks>
/// Stopping a cluster is drastic, so it takes more than meeting another one. This cluster must be the newer one and
/// recently bootstrapped. The older cluster must list this member's address or have the same name. It must also have a
/// leader, or show as many members as this cluster needs for a quorum. For a cluster of one, that is a single member.
/// </remarks>
/// <param name="nameHash">This member's <see cref="Handshake.ClusterNameHash"/>.</param>
internal sealed class DuplicateClusterDetector(Guid nameHash)
{
    /// <summary>The number of older clusters whose members are counted at the same time.</summary>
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
        // A member dials only the addresses that its cluster lists, but it responds to anyone. A response may thus come
        // from an unrelated cluster behind a reused IP address or a mistyped port.
        var hasSameName = nameHash != Guid.Empty && handshake.ClusterNameHash == nameHash;
        if (handshake.IsReplyToOutboundDial && !hasSameName)
        {
            return false;
        }

        // The predecessor of a restored cluster is the older of the two, whatever the clocks say.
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

        // A member without a leader serves nothing. It may be a data directory that was mounted on the wrong machine,
        // and then it must not carry a stop back to its own cluster.
        if (!isRecent || !isPeerOlder || !status.HasLeader)
        {
            return false;
        }

        if (handshake.HasLeader)
        {
            return true;
        }

        // The older cluster has no quorum, perhaps because the members that lost their data were its quorum.
        if (configuration[handshake.From.Value] is { } entry)
        {
            // Only a named cluster starts without having seen all of its members. Any other member's address held an
            // empty directory at the bootstrap, so the peer's directory was put there afterwards.
            var isUnseen =
                configuration.IsNamedCluster
                && entry.Id.Generation == 0
                && status.Metadata?.GetPeerIncarnationRecord(entry.Id) is { Incarnation: 0 };

            // The peer may have created a named cluster that never had a quorum, and so issued nothing. If it had one,
            // that quorum overlaps ours: the peer remembers one of our members, which then stops the others.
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
                _foreignMemberNumbersByCluster.Clear(); // Running members dial again, and are then counted again.
            }

            _foreignMemberNumbersByCluster[clusterId] = foreignMembers = [];
        }

        foreignMembers.Add(handshake.From.Value);
        return foreignMembers.Count;
    }
}
