using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Decides when a member with an empty data directory may participate in a bootstrap.</summary>
/// <remarks>
/// <para>
/// A new member first waits for an existing cluster to contact it. If none does in time, the member is ready to
/// bootstrap. Members report their readiness in handshakes. An existing cluster dials every address that it lists. If
/// it reaches one of the new members, that member never becomes ready, which prevents the bootstrap.
/// </para>
/// <para>
/// A cluster without a name (the <c>cluster:name</c> setting) needs all configured members to be ready, and the member
/// with the lowest number creates it. A named cluster needs a quorum to be ready and all other members to be
/// unreachable. Among the ready members that may bootstrap, the member with the lowest number creates the named
/// cluster. The first half of that cluster's ID is derived from the name and the member numbers, so that a member with
/// an empty directory recognizes the cluster. The second half is random, so that two bootstraps never share an ID.
/// </para>
/// </remarks>
internal sealed class BootstrapPolicy
{
    /// <summary>How many leading bytes of a named cluster's ID are the same for every bootstrap.</summary>
    private const int ClusterIdPrefixBytes = 8;

    private readonly IReadOnlyList<MemberId> _configuredMemberIds;
    private readonly DirectoryIdentity _emptyDirectoryIdentity;
    private readonly Guid _proposedClusterId;
    private readonly bool _requiresTls;
    private readonly Dictionary<MemberId, Handshake> _readyPeerHandshakes = [];
    private readonly HashSet<MemberId> _unreachablePeers = [];

    /// <summary>
    /// The peers that this member has sent a handshake to. A failed connection attempt removes the peer from the set.
    /// </summary>
    private readonly HashSet<MemberId> _peersContactedSinceDialFailure = [];
    private readonly DirectoryIdentity? _namedClusterDirectoryIdentity;

    /// <param name="members">The configured members, including this one.</param>
    /// <param name="emptyIdentity">The identity of the empty data directory.</param>
    /// <param name="newClusterId">A random ID, which is used if this member creates the cluster.</param>
    /// <param name="name">The name of the cluster, or an empty string.</param>
    /// <param name="isSecure">Whether the members of the new cluster require TLS.</param>
    public BootstrapPolicy(
        IReadOnlyList<MemberId> members,
        DirectoryIdentity emptyIdentity,
        Guid newClusterId,
        string name,
        bool isSecure
    )
    {
        (_configuredMemberIds, _emptyDirectoryIdentity, _proposedClusterId, _requiresTls) = (
            members,
            emptyIdentity,
            newClusterId,
            isSecure
        );

        // Deriving the cluster ID from the cluster name lets a quorum bootstrap without the remaining members. A
        // single-member cluster does not need that. It gets a fully random ID, which distinguishes it from every
        // earlier cluster.
        if (name.Length > 0 && members.Count > 1)
        {
            var namedIdentity = BootstrapMachine.CreateNamedClusterDirectoryIdentity(
                name,
                members,
                emptyIdentity.Member,
                isSecure
            );
            byte[] id =
            [
                .. GetClusterIdPrefix(namedIdentity.Configuration!.ClusterId),
                .. newClusterId.ToByteArray(bigEndian: true)[ClusterIdPrefixBytes..],
            ];
            _namedClusterDirectoryIdentity = namedIdentity with
            {
                Configuration = namedIdentity.Configuration with { ClusterId = new Guid(id, bigEndian: true) },
            };
        }
    }

    /// <summary>The configured members that are not known to be ready.</summary>
    public IEnumerable<MemberId> UnreadyMembers =>
        _configuredMemberIds.Where(member =>
            member != _emptyDirectoryIdentity.Member && !_readyPeerHandshakes.ContainsKey(member)
        );

    /// <summary>
    /// Whether a peer already has log entries, but no peer knows a leader. This check applies only to a cluster with a
    /// configured name, which members may join after the bootstrap.
    /// </summary>
    /// <remarks>
    /// A member with an empty directory must not join in this state. The member may have acknowledged commands and then
    /// lost its data, and all peers that remember the member may be down. Its vote could then elect a peer that lacks
    /// those commands. Waiting is safe, because a leader that is elected without this member has all committed
    /// commands.
    /// </remarks>
    public bool IsWaitingForLeader =>
        _readyPeerHandshakes.Values.Any(peer => peer is { SenderConfiguration: not null, IsLogEmpty: false })
        && !_readyPeerHandshakes.Values.Any(peer => peer.HasLeader);

    /// <summary>
    /// Whether the sender belongs to an existing cluster that this empty directory is not part of. If so, this member
    /// must not bootstrap.
    /// </summary>
    /// <remarks>
    /// If a cluster has a configured name, a member with an empty directory may join after the bootstrap, but only if
    /// the member has never run in that cluster. If the cluster remembers or has replaced the member, the empty
    /// directory means that the member has lost its data.
    /// </remarks>
    public bool IsFromExistingCluster(Handshake handshake)
    {
        if (
            handshake.SenderConfiguration is not { } configuration
            || configuration.FindByDirectoryId(_emptyDirectoryIdentity.DirectoryId) is not null
        )
        {
            return false;
        }

        if (
            _namedClusterDirectoryIdentity is null
            || !GetClusterIdPrefix(configuration.ClusterId)
                .SequenceEqual(GetClusterIdPrefix(_namedClusterDirectoryIdentity.Configuration!.ClusterId))
        )
        {
            return true;
        }

        var remembersThisMember =
            handshake.To.Value == _emptyDirectoryIdentity.Member.Value
            && handshake.LastSeenReceiverIncarnation is { Incarnation: > 0 };
        return remembersThisMember
            || configuration.FindByDirectoryId(_namedClusterDirectoryIdentity.DirectoryId) is null;
    }

    /// <summary>Records that this member sends a handshake, as a request or as a response.</summary>
    /// <remarks>
    /// The handshake may report this member as ready, and the peer may then create the cluster. From now on, this
    /// member must not create one on the assumption that the peer is unreachable.
    /// </remarks>
    public void OnSendingHandshake(MemberId peer)
    {
        if (_configuredMemberIds.Contains(peer.WithoutGeneration))
        {
            _unreachablePeers.Remove(peer.WithoutGeneration);
            _peersContactedSinceDialFailure.Add(peer.WithoutGeneration);
        }
    }

    /// <summary>
    /// Records whether the sender of a handshake is ready to bootstrap. Pass only handshakes that are addressed to this
    /// member and for which <see cref="IsFromExistingCluster"/> is false.
    /// </summary>
    public void OnHandshake(Handshake handshake)
    {
        var peer = handshake.From.WithoutGeneration;
        _unreachablePeers.Remove(peer);
        _readyPeerHandshakes.Remove(peer);

        // A peer is not ready while it is still looking for an existing cluster or reading its log. Until it has read
        // its log, it cannot tell whether this member has run before.
        var isUndecided = handshake.SenderConfiguration is null
            ? handshake.IsDiscoveringCluster
            : handshake.LastSeenReceiverIncarnation is null;
        if (isUndecided || handshake.DiscoveredClusterId != Guid.Empty)
        {
            return;
        }

        _readyPeerHandshakes[peer] = handshake;
    }

    /// <summary>Records a connection attempt that ended without a handshake.</summary>
    /// <param name="peer">The configured member that was dialed.</param>
    /// <param name="isReachable">
    /// Whether a process accepted the connection. That process may be a member of an existing cluster, so the peer must
    /// not count as unreachable.
    /// </param>
    public void OnDialFailed(MemberId peer, bool isReachable)
    {
        if (isReachable)
        {
            _unreachablePeers.Remove(peer);
            _readyPeerHandshakes.Remove(peer);
            return;
        }

        // The failed connection attempt may have begun before the last handshake, when the peer was not running yet.
        // Mark the peer as unreachable only if the next attempt fails too. Attempts do not overlap, so the next attempt
        // begins after that handshake.
        if (_peersContactedSinceDialFailure.Remove(peer))
        {
            return;
        }

        _unreachablePeers.Add(peer);
        if (_namedClusterDirectoryIdentity is not null)
        {
            _readyPeerHandshakes.Remove(peer); // Do not wait for an unreachable peer to create the cluster.
        }
    }

    /// <summary>Returns the identity of this member in the new cluster, or null if it has to wait.</summary>
    /// <param name="isDiscovering">Whether this member's own discovery period is still running.</param>
    public DirectoryIdentity? TryCompleteBootstrap(bool isDiscovering)
    {
        if (_namedClusterDirectoryIdentity is not null)
        {
            return TryBootstrapNamedCluster(_namedClusterDirectoryIdentity, isDiscovering);
        }

        if (
            isDiscovering
            || UnreadyMembers.Any()
            || _emptyDirectoryIdentity.Member.Value != _configuredMemberIds.Min(member => member.Value)
        )
        {
            return null;
        }

        var directoryIds = _configuredMemberIds.ToDictionary(
            member => member,
            member =>
                member == _emptyDirectoryIdentity.Member
                    ? _emptyDirectoryIdentity.DirectoryId
                    : _readyPeerHandshakes[member].DirectoryId
        );
        return _emptyDirectoryIdentity with
        {
            Configuration = ClusterConfiguration.CreateInitial(_proposedClusterId, directoryIds) with
            {
                RequiresPeerTls = _requiresTls,
            },
            ClusterOrigin = ClusterOrigin.NewlyBootstrapped,
        };
    }

    private static byte[] GetClusterIdPrefix(Guid clusterId) =>
        clusterId.ToByteArray(bigEndian: true)[..ClusterIdPrefixBytes];

    private DirectoryIdentity? TryBootstrapNamedCluster(DirectoryIdentity namedIdentity, bool isDiscovering)
    {
        var existing = _readyPeerHandshakes
            .Values.Where(peer => peer.SenderConfiguration is not null)
            .OrderByDescending(peer => peer.HasLeader)
            .ThenBy(peer => peer.ClusterOrigin.CreatedAtUnixMs)
            .ThenByDescending(peer => peer.SenderConfiguration!.Version)
            .FirstOrDefault();
        var hasQuorum = 2 * UnreadyMembers.Count() < _configuredMemberIds.Count;
        var mayStart = !isDiscovering && hasQuorum && UnreadyMembers.All(_unreachablePeers.Contains);
        if (existing is not null)
        {
            // If the peer knows a leader, the bootstrap has already finished, and this member can join the running
            // cluster without further waiting.
            return existing.HasLeader || (mayStart && !IsWaitingForLeader)
                ? namedIdentity with
                {
                    Configuration = existing.SenderConfiguration,
                    ClusterOrigin = existing.ClusterOrigin,
                }
                : null;
        }

        var isLowest = !_readyPeerHandshakes.Values.Any(peer =>
            peer.MayBootstrap && peer.From.Value < _emptyDirectoryIdentity.Member.Value
        );
        return mayStart && isLowest ? namedIdentity : null;
    }
}
