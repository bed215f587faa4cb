using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

public sealed record DirectoryIdentity(MemberId Member, Guid DirectoryId, ClusterConfiguration? Configuration)
{
    /// <summary>Whether the member has ever started with this directory. If so, a log must exist.</summary>
    public bool HasEverStarted { get; init; }

    /// <summary>
    /// The member's most recent process starts, oldest first. Each item identifies the first log record that the
    /// process wrote.
    /// </summary>
    public IReadOnlyList<IncarnationRecord> Incarnations { get; init; } = [];

    /// <summary>Whether a peer's handshake has shown that this directory is an outdated copy.</summary>
    public bool IsRolledBack { get; init; }

    /// <summary>How and when the cluster was created.</summary>
    public ClusterOrigin ClusterOrigin { get; init; }

    /// <summary>
    /// The ID of another, existing cluster that this member has discovered, or an empty ID. After such a discovery, the
    /// member never bootstraps a cluster. If the member already belongs to a cluster, this ID marks the member's own
    /// cluster as an accidental duplicate.
    /// </summary>
    public Guid DiscoveredClusterId { get; init; }

    /// <summary>
    /// The member's ID, including its generation. The generation distinguishes this data directory from earlier
    /// directories with the same member number.
    /// </summary>
    public MemberId MemberIdWithGeneration => Configuration?.FindByDirectoryId(DirectoryId)?.Id ?? Member;
}

/// <summary>The first message that each side sends on a peer connection.</summary>
/// <param name="To">
/// The intended receiver, or none if the sender only asks which member listens at this address.
/// </param>
/// <param name="MaxFeatureLevel">The highest feature level that the sender supports.</param>
/// <param name="LastSeenReceiverIncarnation">
/// What the sender remembers about the receiver: its latest process start and its last flushed log record. If the
/// receiver's data directory lacks either one, that directory is an outdated copy. Null until the sender has read its
/// log.
/// </param>
/// <param name="PeerAddress">The address at which other members reach the sender.</param>
/// <param name="ApiAddress">The address at which clients reach the sender.</param>
/// <param name="SenderSupportsTls">Whether the sender can use TLS on peer connections.</param>
/// <param name="ServerVersion">The version of Ordo that the sender runs.</param>
/// <param name="IsSenderDirectoryCorrupt">Whether the sender asks to be replaced because its data is corrupt.</param>
public sealed record Handshake(
    MemberId From,
    MemberId To,
    Guid DirectoryId,
    ClusterConfiguration? SenderConfiguration,
    IncarnationRecord? LastSeenReceiverIncarnation = null,
    bool IsSenderRolledBack = false,
    int MaxFeatureLevel = OrdoModules.MaxFeatureLevel,
    string PeerAddress = "",
    string ApiAddress = "",
    bool SenderSupportsTls = false,
    bool IsSenderDirectoryCorrupt = false,
    string ServerVersion = ""
)
{
    /// <summary>How and when the sender's cluster was created.</summary>
    public ClusterOrigin ClusterOrigin { get; init; }

    /// <summary>The sender's <see cref="DirectoryIdentity.DiscoveredClusterId"/>.</summary>
    public Guid DiscoveredClusterId { get; init; }

    /// <summary>Whether the sender has no cluster and is still listening for an existing one.</summary>
    public bool IsDiscoveringCluster { get; init; }

    /// <summary>Whether the sender knows a leader of its cluster.</summary>
    public bool HasLeader { get; init; }

    /// <summary>The sender's <see cref="LocalHandshakeContext.IsLogEmpty"/>.</summary>
    public bool IsLogEmpty { get; init; }

    /// <summary>A hash of the cluster name in the sender's configuration, or an empty ID if there is none.</summary>
    public Guid ClusterNameHash { get; init; }

    /// <summary>Whether the sender has no cluster and is allowed to bootstrap one.</summary>
    public bool MayBootstrap { get; init; }

    /// <summary>
    /// Whether the receiver of this handshake opened the connection. The receiver sets this property locally, and it is
    /// not transmitted.
    /// </summary>
    public bool IsReplyToOutboundDial { get; init; }

    /// <summary>
    /// Whether the handshake arrived over mutual TLS. The receiver sets this property locally, and it is not
    /// transmitted.
    /// </summary>
    public bool ArrivedOverMutualTls { get; init; }
}

/// <summary>The reason why a peer connection must be closed after the handshake.</summary>
/// <param name="IsTransient">Whether the rejection is expected and does not indicate a problem with the peer.</param>
/// <param name="ShouldNotifyLeader">
/// Whether the leader must still process the handshake, because the peer is waiting to join or to be replaced.
/// </param>
public sealed record HandshakeRejection(string Reason, bool IsTransient = false, bool ShouldNotifyLeader = false);

public enum BootstrapState
{
    /// <summary>The directory belongs to a cluster, so the member may vote and acknowledge entries.</summary>
    Bootstrapped,

    /// <summary>The member waits until <see cref="BootstrapPolicy"/> allows it to bootstrap a cluster.</summary>
    Bootstrapping,

    /// <summary>The directory is new, the member may not bootstrap, and no cluster has admitted it.</summary>
    NotBootstrapped,

    /// <summary>
    /// The directory is new, but the cluster configuration lists a different directory for this member. The entries
    /// that the member acknowledged are lost, so the member must not vote.
    /// </summary>
    DataLost,

    /// <summary>
    /// The directory is an outdated copy that lacks acknowledged entries, so the member must not vote.
    /// </summary>
    RolledBack,

    /// <summary>The log or the snapshot is corrupt. The member asks the leader to replace it.</summary>
    Corrupt,

    /// <summary>
    /// The cluster no longer relies on this directory. The member may move its files into a quarantine folder, and
    /// rejoin with an empty directory.
    /// </summary>
    Replaced,

    /// <summary>The member was removed, or another directory has taken its place.</summary>
    Removed,

    /// <summary>
    /// The member's cluster was bootstrapped by mistake while an older cluster existed. The newer cluster has stopped
    /// permanently, because it could issue duplicate numbers.
    /// </summary>
    DuplicateCluster,
}

/// <summary>
/// Bootstraps a cluster once, and prevents a member with an emptied or rolled-back data directory from voting.
/// </summary>
/// <remarks>
/// <para>
/// Every directory gets an ID when it is created, and the cluster configuration lists these IDs. An emptied directory
/// has a different ID, so it can join only through a configuration change. Members exchange their latest applied
/// configuration in the handshake. <see cref="BootstrapPolicy"/> decides which member creates the first one.
/// </para>
/// <para>
/// A rolled-back directory, which was overwritten with an older copy of itself, still has the right ID. A peer reveals
/// the rollback, because the peer remembers a process start or a log record that the directory lacks. This follows the
/// crash vectors of Michael et al., "Recovering Shared Objects Without Stable Storage", DISC 2017.
/// </para>
/// </remarks>
public sealed class BootstrapMachine
{
    /// <summary>
    /// How many recent process starts a data directory records. A peer may remember a start that is older than all of
    /// these. Such a start cannot be checked, so it does not count as evidence of a rollback.
    /// </summary>
    private const int MaxStoredIncarnations = 1000;

    private readonly IReadOnlyList<MemberId> _configuredMemberIds;
    private readonly bool _requiresTls;
    private readonly BootstrapPolicy _bootstrapPolicy;
    private readonly Guid _clusterNameHash;
    private readonly DuplicateClusterDetector _duplicateDetector;
    private bool _isDiscoveringCluster;

    /// <summary>Initializes the machine from the stored identity of the directory.</summary>
    /// <param name="members">The configured members.</param>
    /// <param name="newClusterId">The cluster ID to use if this member creates the cluster.</param>
    /// <param name="isSecure">Whether a cluster that this member creates requires TLS between members.</param>
    /// <param name="name">
    /// The cluster name, or an empty string. With a name, the bootstrap needs only a quorum of the members.
    /// </param>
    /// <param name="waitForDiscovery">Whether to wait for <see cref="EndDiscoveryAndTryBootstrap"/>.</param>
    public BootstrapMachine(
        IReadOnlyList<MemberId> members,
        DirectoryIdentity identity,
        bool bootstrap,
        Guid newClusterId,
        bool isSecure = false,
        string name = "",
        bool waitForDiscovery = false
    )
    {
        _configuredMemberIds = members;
        _requiresTls = isSecure;
        _bootstrapPolicy = new BootstrapPolicy(members, identity, newClusterId, name, isSecure);
        _clusterNameHash = name.Length > 0 ? CreateNameBasedId(name) : Guid.Empty;
        _duplicateDetector = new DuplicateClusterDetector(_clusterNameHash);
        _isDiscoveringCluster = waitForDiscovery;
        Identity = identity;
        if (identity.Configuration is { } configuration && ValidateMemberList(configuration, members) is { } error)
        {
            throw new MemberInvariantException(error);
        }

        var hasDiscoveredCluster = identity.DiscoveredClusterId != Guid.Empty;
        State = identity switch
        {
            { IsRolledBack: true } => BootstrapState.RolledBack,
            { Configuration: not null } => hasDiscoveredCluster
                ? BootstrapState.DuplicateCluster
                : BootstrapState.Bootstrapped,
            _ => bootstrap && !hasDiscoveredCluster ? BootstrapState.Bootstrapping : BootstrapState.NotBootstrapped,
        };
        TryBootstrap();
    }

    /// <summary>The identity of the directory. The caller must save a change before acting on it.</summary>
    public DirectoryIdentity Identity { get; private set; }

    public BootstrapState State { get; private set; }

    /// <inheritdoc cref="DirectoryIdentity.DiscoveredClusterId"/>
    public Guid DiscoveredClusterId => Identity.DiscoveredClusterId;

    /// <summary>Whether the member has no cluster and is still listening for an existing one.</summary>
    public bool IsDiscoveringCluster => _isDiscoveringCluster && Identity.Configuration is null;

    /// <summary>The configured members that are not known to be ready for a bootstrap.</summary>
    public IEnumerable<MemberId> UnreadyMembers => _bootstrapPolicy.UnreadyMembers;

    /// <inheritdoc cref="BootstrapPolicy.IsWaitingForLeader"/>
    public bool IsWaitingForLeader => _bootstrapPolicy.IsWaitingForLeader;

    /// <summary>
    /// The member's current status, such as whether it knows a leader. The caller must update it before each handshake
    /// and before starting the member.
    /// </summary>
    public LocalHandshakeContext HandshakeContext { get; set; }

    /// <summary>
    /// The sequence number of the last flushed log record, or 0 before <see cref="OnStorageOpened"/>.
    /// </summary>
    public ulong FlushedRecordNumber { get; set; }

    private bool HasLeftCluster =>
        State is BootstrapState.Removed or BootstrapState.Replaced or BootstrapState.DuplicateCluster;

    /// <summary>Creates the handshake that the caller is about to send on an open connection to a peer.</summary>
    public Handshake CreateOutgoingHandshake(MemberId peer, IncarnationRecord? lastSeen = null)
    {
        _bootstrapPolicy.OnSendingHandshake(peer);
        return new Handshake(
            Identity.MemberIdWithGeneration,
            peer,
            Identity.DirectoryId,
            Identity.Configuration,
            lastSeen,
            Identity.IsRolledBack,
            IsSenderDirectoryCorrupt: State == BootstrapState.Corrupt
        )
        {
            ClusterOrigin = Identity.ClusterOrigin,
            DiscoveredClusterId = DiscoveredClusterId,
            IsDiscoveringCluster = IsDiscoveringCluster,
            HasLeader = HandshakeContext.HasLeader,
            IsLogEmpty = HandshakeContext.IsLogEmpty,
            ClusterNameHash = _clusterNameHash,
            MayBootstrap = State == BootstrapState.Bootstrapping,
        };
    }

    /// <summary>Ends the discovery period, in which an empty directory listens for an existing cluster.</summary>
    public void EndDiscoveryAndTryBootstrap()
    {
        _isDiscoveringCluster = false;
        TryBootstrap();
    }

    /// <inheritdoc cref="BootstrapPolicy.OnDialFailed"/>
    public void OnDialFailed(MemberId peer, bool isReachable)
    {
        _bootstrapPolicy.OnDialFailed(peer, isReachable);
        TryBootstrap();
    }

    /// <summary>
    /// Returns the directory's identity with the current process start (incarnation) added. The caller must save the
    /// identity before calling <see cref="OnStorageOpened"/>.
    /// </summary>
    public DirectoryIdentity CreateIdentityForStart(IncarnationRecord incarnation) =>
        Identity with
        {
            HasEverStarted = true,
            Incarnations = [.. Identity.Incarnations.TakeLast(MaxStoredIncarnations - 1), incarnation],
            ClusterOrigin =
                Identity.ClusterOrigin.CreatedAtUnixMs == 0
                    ? Identity.ClusterOrigin with
                    {
                        CreatedAtUnixMs = HandshakeContext.NowUnixMs,
                    }
                    : Identity.ClusterOrigin,
        };

    /// <summary>
    /// Reports that the current process start has been recorded on disk, so that handshakes can now be accepted.
    /// </summary>
    public void OnStorageOpened(DirectoryIdentity identity)
    {
        Identity = identity;
        FlushedRecordNumber = identity.Incarnations[^1].RecordNumber;
    }

    /// <summary>Marks the directory as corrupt, so that the member asks to be replaced.</summary>
    /// <returns>
    /// False if the other voters are too few to form a quorum and replace this member. An operator must then recover
    /// the cluster.
    /// </returns>
    public bool TryMarkCorruptForReplacement()
    {
        var voters = Identity.Configuration!.Voters;
        if (2 * voters.Count(voter => voter != Identity.MemberIdWithGeneration) <= voters.Count)
        {
            return false;
        }

        // The member may already have learned that it was replaced or removed. That state takes precedence.
        State = State == BootstrapState.Bootstrapped ? BootstrapState.Corrupt : State;
        return true;
    }

    /// <summary>Creates the identities of all members of a new cluster at once, as <c>ordo up</c> does.</summary>
    /// <param name="voterCount">How many members vote, starting with the lowest number. Null for all.</param>
    public static IReadOnlyList<DirectoryIdentity> CreateBootstrappedIdentities(
        Guid clusterId,
        IReadOnlyList<MemberId> members,
        Func<Guid> newDirectoryId,
        int? voterCount = null
    )
    {
        var directoryIds = members.ToDictionary(member => member, _ => newDirectoryId());
        return
        [
            .. members.Select(member => new DirectoryIdentity(
                member,
                directoryIds[member],
                ClusterConfiguration.CreateInitial(clusterId, directoryIds, voterCount)
            )
            {
                ClusterOrigin = ClusterOrigin.NewlyBootstrapped,
            }),
        ];
    }

    /// <summary>
    /// Derives a provisional cluster ID and the data directory IDs from the cluster name and the member list, so that a
    /// quorum can bootstrap without contacting the remaining members.
    /// </summary>
    /// <remarks>
    /// A member whose directory was emptied derives the same directory ID again. Peers still detect the data loss,
    /// because they remember the member's earlier starts. <see cref="BootstrapPolicy"/> later replaces half of the
    /// provisional cluster ID with random bytes, so that every bootstrap has a different cluster ID.
    /// </remarks>
    public static DirectoryIdentity CreateNamedClusterDirectoryIdentity(
        string name,
        IReadOnlyList<MemberId> members,
        MemberId self,
        bool isSecure = false
    )
    {
        var directoryIds = members.ToDictionary(member => member, member => CreateNameBasedId($"{name}/{member}"));
        return new DirectoryIdentity(
            self,
            directoryIds[self],
            ClusterConfiguration.CreateInitial(
                CreateNameBasedId($"{name} of {FormatMemberIds(members)}"),
                directoryIds
            ) with
            {
                RequiresPeerTls = isSecure,
            }
        )
        {
            ClusterOrigin = ClusterOrigin.NewlyBootstrapped,
        };
    }

    /// <summary>Handles a peer's handshake. Returns the rejection, or null if the connection may be used.</summary>
    public HandshakeRejection? HandleHandshake(Handshake handshake)
    {
        // First check whether the sender belongs to another cluster. Such a sender may know this address under a
        // different member number, so the member number checks would reject it too early.
        DetectOtherCluster(handshake);
        if (State == BootstrapState.DuplicateCluster)
        {
            return new HandshakeRejection(
                $"Member {Identity.Member} has stopped, because its cluster was bootstrapped while an older cluster "
                    + "already existed. If both clusters kept running, they could issue duplicate numbers.",
                IsTransient: true
            );
        }

        if (handshake.To.IsNone)
        {
            return new HandshakeRejection(
                "The peer connected only to request this member's identity, so the connection is not used "
                    + "for replication.",
                IsTransient: true
            );
        }

        if (
            handshake.To.Value != Identity.Member.Value
            || handshake.From.Value == Identity.Member.Value
            || (
                Identity.Configuration is null
                && handshake.SenderConfiguration is null
                && !_configuredMemberIds.Contains(handshake.From)
            )
        )
        {
            return new HandshakeRejection(
                $"Member {handshake.From} expected member {handshake.To} at this address, but reached member "
                    + $"{Identity.Member}. Compare the member lists in the settings of both members."
            );
        }

        if (Identity.Configuration is null && HandleBootstrapHandshake(handshake) is { } error)
        {
            return new HandshakeRejection(error);
        }

        if (Identity.Configuration is not { } configuration)
        {
            return CreateNotBootstrappedRejection(Identity.Member);
        }

        if (
            handshake.SenderConfiguration is { } peerConfiguration
            && peerConfiguration.ClusterId == configuration.ClusterId
        )
        {
            ApplyNewerConfiguration(peerConfiguration);
        }

        return ValidatePeer(Identity.Configuration, handshake) ?? CheckLocalStateAndDetectRollback(handshake);
    }

    /// <summary>Adopts a configuration that some member has applied, if it is newer than the stored one.</summary>
    public void ApplyNewerConfiguration(ClusterConfiguration configuration)
    {
        if (HasLeftCluster || configuration.Version <= Identity.Configuration!.Version)
        {
            return;
        }

        if (configuration.FindByDirectoryId(Identity.DirectoryId) is null)
        {
            State = configuration[Identity.Member.Value] is { IsWaitingToJoin: true }
                ? BootstrapState.Replaced
                : BootstrapState.Removed;
        }
        else
        {
            Identity = Identity with { Configuration = configuration };
        }
    }

    /// <summary>
    /// Checks that this member may participate in the cluster. Also checks that the data directory contains the last
    /// log record that this member reported to the peer.
    /// </summary>
    private HandshakeRejection? CheckLocalStateAndDetectRollback(Handshake handshake)
    {
        if (HasLeftCluster)
        {
            return new HandshakeRejection(
                $"Member {Identity.Member} no longer belongs to the cluster.",
                IsTransient: true
            );
        }

        if (State == BootstrapState.Corrupt)
        {
            return CreateCorruptRejection(Identity.Member);
        }

        if (
            State == BootstrapState.Bootstrapped
            && (FlushedRecordNumber == 0 || handshake.LastSeenReceiverIncarnation is null)
        )
        {
            return new HandshakeRejection(
                $"Member {(FlushedRecordNumber == 0 ? Identity.Member : handshake.From)} is still reading its log.",
                IsTransient: true
            );
        }

        if (
            State == BootstrapState.Bootstrapped
            && !HasRecordLastSeenByPeer(handshake.LastSeenReceiverIncarnation!.Value)
        )
        {
            Identity = Identity with { IsRolledBack = true };
            State = BootstrapState.RolledBack;
        }

        // The rejection is transient because the problem is with this member, not with the peer.
        return State == BootstrapState.RolledBack
            ? CreateRolledBackRejection(Identity.Member) with
            {
                IsTransient = true,
            }
            : null;
    }

    private bool HasRecordLastSeenByPeer(IncarnationRecord lastSeen)
    {
        var incarnations = Identity.Incarnations;
        for (var index = incarnations.Count - 1; index >= 0; index--)
        {
            if (incarnations[index].Incarnation == lastSeen.Incarnation)
            {
                return lastSeen.RecordNumber
                    <= (
                        index == incarnations.Count - 1 ? FlushedRecordNumber : incarnations[index + 1].RecordNumber - 1
                    );
            }
        }

        return lastSeen.Incarnation <= IncarnationRecord.GetBaseIncarnation(Identity.MemberIdWithGeneration)
            || lastSeen == IncarnationRecord.Unknown
            || (incarnations.Count == MaxStoredIncarnations && lastSeen.Incarnation < incarnations[0].Incarnation);
    }

    private static HandshakeRejection CreateRolledBackRejection(MemberId member) =>
        new(
            $"The directory of member {member} is an older copy that lacks acknowledged entries, so the member does "
                + "not vote. Put its newest directory back. If that directory is lost, start the member with an "
                + "empty directory "
                + $"and run 'ordo cluster replace {member}'."
        );

    private static HandshakeRejection CreateCorruptRejection(MemberId member) =>
        new(
            $"The directory that holds the data of member {member} is corrupt. The member is waiting for the leader "
                + "to let it rejoin with an empty directory. The member will then copy the data from the leader "
                + "automatically.",
            IsTransient: true,
            ShouldNotifyLeader: true
        );

    private static HandshakeRejection CreateNotBootstrappedRejection(MemberId member) =>
        new($"Member {member} does not belong to a cluster yet.", IsTransient: true);

    /// <summary>
    /// Checks that this member's startup options list every member of the initial cluster configuration. Until the
    /// first membership change, the startup options are the only source of the members' addresses.
    /// </summary>
    private static string? ValidateMemberList(ClusterConfiguration configuration, IReadOnlyList<MemberId> members) =>
        configuration.Version > 0 || configuration.Members.All(entry => members.Contains(entry.Id))
            ? null
            : $"Cluster {configuration.ClusterId} was bootstrapped with the members "
                + $"{FormatMemberIds(configuration.Members.Select(entry => entry.Id))}, but the settings list "
                + $"{FormatMemberIds(members)}. Add the missing members to the settings.";

    private static string FormatMemberIds(IEnumerable<MemberId> members) =>
        string.Join(", ", members.Select(member => member.Value).Order());

    internal static Guid CreateNameBasedId(string name)
    {
        var id = SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16);
        id[6] = (byte)((id[6] & 0x0F) | (ClusterConfiguration.NameBasedUuidVersion << 4));
        id[8] = (byte)((id[8] & 0x3F) | 0x80);
        return new Guid(id, bigEndian: true);
    }

    /// <summary>
    /// Checks whether the sender of a handshake belongs to another cluster, and records that discovery.
    /// </summary>
    private void DetectOtherCluster(Handshake handshake)
    {
        var requiresTls = _requiresTls || Identity.Configuration is { RequiresPeerTls: true };
        if (
            handshake.SenderConfiguration is not { } peerConfiguration
            || (requiresTls && !handshake.ArrivedOverMutualTls)
        )
        {
            return;
        }

        if (Identity.Configuration is not { } localConfiguration)
        {
            if (_bootstrapPolicy.IsFromExistingCluster(handshake))
            {
                var hasLostData = peerConfiguration[Identity.Member.Value] is { IsWaitingToJoin: false };
                OnOtherClusterDiscovered(
                    peerConfiguration.ClusterId,
                    hasLostData ? BootstrapState.DataLost : BootstrapState.NotBootstrapped
                );
            }

            return;
        }

        // A handshake that names no receiver comes from 'ordo cluster add'. Ignore such a handshake here, so that a
        // mistyped address cannot make this cluster stop as a duplicate.
        if (State != BootstrapState.Bootstrapped || handshake.To.IsNone)
        {
            return;
        }

        if (peerConfiguration.ClusterId != localConfiguration.ClusterId)
        {
            if (_duplicateDetector.IsOwnClusterDuplicate(Identity, HandshakeContext, handshake))
            {
                OnOtherClusterDiscovered(peerConfiguration.ClusterId, BootstrapState.DuplicateCluster);
            }
        }
        else if (
            handshake.DiscoveredClusterId != Guid.Empty
            && localConfiguration.FindByDirectoryId(handshake.DirectoryId) is not null
        )
        {
            // The peer has found that this cluster was bootstrapped by mistake while an older cluster still existed.
            // Both could issue the same numbers, so this member stops too. The older cluster may not know every
            // member's address, which is why the members notify each other.
            OnOtherClusterDiscovered(handshake.DiscoveredClusterId, BootstrapState.DuplicateCluster);
        }
    }

    private void OnOtherClusterDiscovered(Guid clusterId, BootstrapState state)
    {
        State = state;
        if (clusterId != DiscoveredClusterId)
        {
            Identity = Identity with { DiscoveredClusterId = clusterId };
        }
    }

    private string? HandleBootstrapHandshake(Handshake handshake)
    {
        if (
            handshake.SenderConfiguration is { } configuration
            && configuration.FindByDirectoryId(Identity.DirectoryId) is not null
        )
        {
            if (ValidateMemberList(configuration, _configuredMemberIds) is { } error)
            {
                return error;
            }

            AdoptIdentity(
                Identity with
                {
                    Configuration = configuration,
                    ClusterOrigin = handshake.ClusterOrigin,
                    DiscoveredClusterId = handshake.DiscoveredClusterId,
                }
            );
        }
        else if (!_bootstrapPolicy.IsFromExistingCluster(handshake))
        {
            _bootstrapPolicy.OnHandshake(handshake);
            TryBootstrap();
        }

        return null;
    }

    private static HandshakeRejection? ValidatePeer(ClusterConfiguration configuration, Handshake handshake)
    {
        if (
            handshake.SenderConfiguration is { } peerConfiguration
            && peerConfiguration.ClusterId != configuration.ClusterId
        )
        {
            return new HandshakeRejection(
                $"Member {handshake.From} belongs to cluster {peerConfiguration.ClusterId}, but this member belongs to "
                    + $"cluster {configuration.ClusterId}. Check that both members use the right data directory."
            );
        }

        if (configuration[handshake.From.Value] is not { } entry)
        {
            // If the peer was removed, mark the rejection as transient so that this member does not report it as a
            // problem. The peer learns of its removal from this member's handshake, and logs the removal itself.
            return handshake.SenderConfiguration is null
                ? new HandshakeRejection(
                    $"Member {handshake.From} does not belong to cluster {configuration.ClusterId}. "
                        + "To add the member, run 'ordo cluster add' with its peer address."
                )
                : new HandshakeRejection(
                    $"Member {handshake.From} was removed from cluster {configuration.ClusterId}.",
                    IsTransient: true
                );
        }

        if (entry.IsWaitingToJoin)
        {
            return new HandshakeRejection(
                $"Member {handshake.From} is waiting for the leader to admit it to the cluster.",
                IsTransient: true,
                ShouldNotifyLeader: true
            );
        }

        if (
            configuration.IsNamedCluster
            && handshake.SenderConfiguration is null
            && handshake.DiscoveredClusterId == Guid.Empty
        )
        {
            // Do not compare directory IDs yet. A cluster with a configured name assigns them in advance, and this new
            // peer adopts its assigned ID only when it joins.
            return CreateNotBootstrappedRejection(handshake.From);
        }

        if (entry.DirectoryId != handshake.DirectoryId)
        {
            return new HandshakeRejection(
                $"The directory of member {handshake.From} is not the one that cluster {configuration.ClusterId} has "
                    + "recorded for that member, so the member does not vote. Put its original directory back. If "
                    + $"that directory is lost, run 'ordo cluster replace {handshake.From}'."
            );
        }

        return handshake.IsSenderRolledBack ? CreateRolledBackRejection(handshake.From)
            : handshake.IsSenderDirectoryCorrupt ? CreateCorruptRejection(handshake.From)
            : handshake.SenderConfiguration is null ? CreateNotBootstrappedRejection(handshake.From)
            : entry.Id != handshake.From
                ? new HandshakeRejection(
                    $"Member {handshake.From} connected with an outdated cluster configuration. It must reconnect "
                        + "with the current configuration.",
                    IsTransient: true
                )
            : null;
    }

    private void TryBootstrap()
    {
        if (
            State == BootstrapState.Bootstrapping
            && _bootstrapPolicy.TryCompleteBootstrap(_isDiscoveringCluster) is { } identity
        )
        {
            AdoptIdentity(identity);
        }
    }

    private void AdoptIdentity(DirectoryIdentity identity)
    {
        Identity = identity;
        State =
            identity.DiscoveredClusterId == Guid.Empty ? BootstrapState.Bootstrapped : BootstrapState.DuplicateCluster;
    }
}
