using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

public sealed record DirectoryIdentity(MemberId Member, Guid DirectoryId, ClusterConfiguration? Configuration)
{
    /// <summary>Whether the member has started over it: from then on there must be a log.</summary>
    public bool HasEverStarted { get; init; }

    /// <summary>The member's newest starts over it, the oldest first, each with the first record it wrote.</summary>
    public IReadOnlyList<IncarnationRecord> Incarnations { get; init; } = [];

    /// <summary>Whether another member has found it to be an older copy.</summary>
    public bool IsRolledBack { get; init; }

    /// <summary>How and when the cluster was created.</summary>
    public ClusterOrigin ClusterOrigin { get; init; }

    /// <summary>
    /// The ID of an existing cluster that this directory has found and does not belong to, or an empty ID. A directory
    /// without a cluster never bootstraps one after that. A directory with a cluster belongs to a duplicate.
    /// </summary>
    public Guid DiscoveredClusterId { get; init; }

    /// <summary>The member with its life, which the cluster gives it.</summary>
    public MemberId MemberIdWithGeneration => Configuration?.FindByDirectoryId(DirectoryId)?.Id ?? Member;
}

/// <summary>What two members tell each other first on every connection.</summary>
/// <param name="To">Nobody, when it is asked who is there.</param>
/// <param name="MaxFeatureLevel">The highest feature level that the greeting member knows (INVARIANTS 22).</param>
/// <param name="LastSeenReceiverIncarnation">
/// The greeted member's newest start and flushed record, as far as known; null until the log is read.
/// </param>
/// <param name="PeerAddress">Where the greeting member says that others reach it.</param>
/// <param name="ApiAddress">Where clients do.</param>
/// <param name="SenderSupportsTls">Whether it speaks TLS to members that do.</param>
/// <param name="ServerVersion">The version of the program that it runs.</param>
/// <param name="IsSenderDirectoryCorrupt">Whether its directory has lost something, so that it asks to go on with a new one.</param>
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

    /// <summary>Whether the receiver dialed the sender. The receiver sets this; it is never sent.</summary>
    public bool IsReplyToOutboundDial { get; init; }

    /// <summary>Whether the handshake arrived over mutual TLS. The receiver sets this; it is never sent.</summary>
    public bool ArrivedOverMutualTls { get; init; }
}

/// <summary>
/// Why a connection to a peer is of no use; <paramref name="IsTransient"/>: nothing is wrong with the peer.
/// </summary>
/// <param name="ShouldNotifyLeader">The leader is to hear of it: the peer comes with a new directory, or asks for one.</param>
public sealed record HandshakeRejection(string Reason, bool IsTransient = false, bool ShouldNotifyLeader = false);

public enum BootstrapState
{
    /// <summary>Its directory is part of a formed cluster: it may vote and acknowledge.</summary>
    Bootstrapped,

    /// <summary>It may bootstrap a cluster, and waits until <see cref="BootstrapPolicy"/> allows that.</summary>
    Bootstrapping,

    /// <summary>
    /// Its directory is new, and nobody said that a cluster is to be formed, or that it belongs to one.
    /// </summary>
    NotBootstrapped,

    /// <summary>
    /// Its directory is new, but the cluster knows another one: what it acknowledged is lost (INVARIANTS 9).
    /// </summary>
    DataLost,

    /// <summary>
    /// Its directory is an older copy of what it had: part of what it acknowledged is lost (INVARIANTS 9).
    /// </summary>
    RolledBack,

    /// <summary>Part of what its directory held is lost: it asks the others to go on without that.</summary>
    Corrupt,

    /// <summary>
    /// The cluster goes on without its directory and awaits another one: it may set this one aside, and begin anew.
    /// </summary>
    Replaced,

    /// <summary>The cluster goes on without it, or with another directory in its place.</summary>
    Removed,

    /// <summary>Its cluster was bootstrapped beside an existing one and has stopped for good.</summary>
    DuplicateCluster,
}

/// <summary>
/// Forms a cluster once, and keeps a member whose directory was emptied or is an old copy from voting (INVARIANTS 9).
/// </summary>
/// <remarks>Every directory gets a random mark when it is made. The member with the lowest number forms the cluster
/// when it has met all the others, all new, and notes their marks: a new directory with another mark was emptied or
/// replaced, and takes part once the cluster has ordered that it does. Members tell each other the newest roster they
/// have applied. An older copy has the right mark; the others know it by what they remember of the member's starts and
/// records (after the crash vectors of Michael et al., "Recovering Shared Objects Without Stable Storage", DISC
/// 2017).</remarks>
public sealed class BootstrapMachine
{
    /// <summary>
    /// How many starts a directory remembers; who was away for more of them cannot tell an older copy.
    /// </summary>
    private const int MaxStoredIncarnations = 1000;

    private readonly IReadOnlyList<MemberId> _configuredMemberIds;
    private readonly bool _requiresTls;
    private readonly BootstrapPolicy _bootstrapPolicy;
    private readonly Guid _clusterNameHash;
    private readonly DuplicateClusterDetector _duplicateDetector;
    private bool _isDiscoveringCluster;

    /// <summary>
    /// Starts with what the directory holds. <paramref name="newClusterId"/> is the id if this member is the one to form.
    /// </summary>
    /// <param name="members">Those of the configuration.</param>
    /// <param name="isSecure">Whether a cluster that it forms speaks TLS only.</param>
    /// <param name="name">The name of a cluster that a quorum of its members may bootstrap, or an empty string.</param>
    /// <param name="waitForDiscovery">Whether an empty directory waits for <see cref="EndDiscoveryAndTryBootstrap"/>.</param>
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

    /// <summary>What the directory is to hold; to be made durable before anything follows from it.</summary>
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

    /// <summary>The status of the member. The caller updates it before a handshake and before a start.</summary>
    public LocalHandshakeContext HandshakeContext { get; set; }

    /// <summary>The newest record that this start has flushed; 0 until <see cref="OnStorageOpened"/>.</summary>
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

    /// <summary>What the directory is to hold, durably, before a new start over it is <see cref="OnStorageOpened"/>.</summary>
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

    /// <summary>The new start is durable: from now on peers are greeted.</summary>
    public void OnStorageOpened(DirectoryIdentity identity)
    {
        Identity = identity;
        FlushedRecordNumber = identity.Incarnations[^1].RecordNumber;
    }

    /// <summary>
    /// Its log or its snapshot is damaged. False when no majority is left without it: people must decide.
    /// </summary>
    public bool TryMarkCorruptForReplacement()
    {
        var voters = Identity.Configuration!.Voters;
        if (2 * voters.Count(voter => voter != Identity.MemberIdWithGeneration) <= voters.Count)
        {
            return false;
        }

        State = State == BootstrapState.Bootstrapped ? BootstrapState.Corrupt : State; // It may have learned meanwhile that the cluster went on.
        return true;
    }

    /// <summary>For a cluster that is formed at once, as <c>ordo up</c> does for its own members.</summary>
    /// <param name="voterCount">How many of them vote, the first ones; null for all.</param>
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
    /// A new directory in the cluster that a name and a list of members stand for, so that a majority can begin.
    /// </summary>
    /// <remarks>
    /// An emptied directory gets its mark again; it is known as an older copy by those who remember its starts.
    /// <see cref="BootstrapPolicy"/> replaces half of the cluster ID, so that every bootstrap has its own.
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

    /// <summary>
    /// Takes a peer's hello. Gives why the connection is of no use, or null when messages may flow on it.
    /// </summary>
    public HandshakeRejection? HandleHandshake(Handshake handshake)
    {
        // This comes first, because another cluster may list this address under any member number.
        DetectOtherCluster(handshake);
        if (State == BootstrapState.DuplicateCluster)
        {
            return new HandshakeRejection(
                $"Member {Identity.Member} belongs to a duplicate cluster and has stopped.",
                IsTransient: true
            );
        }

        if (handshake.To.IsNone)
        {
            return new HandshakeRejection("Only asked who is there.", IsTransient: true);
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
                $"Member {handshake.From} looks for member {handshake.To}; this is member {Identity.Member}. Compare the member lists of both."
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

    /// <summary>A roster is ordered, and applied by some member: if it is newer, it is right.</summary>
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

    /// <summary>A peer must remember nothing of this directory that is not in it.</summary>
    private HandshakeRejection? CheckLocalStateAndDetectRollback(Handshake handshake)
    {
        if (HasLeftCluster)
        {
            return new HandshakeRejection(
                $"Member {Identity.Member} does not belong to the cluster any more.",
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
                $"Member {(FlushedRecordNumber == 0 ? Identity.Member : handshake.From)} still reads its log.",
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

        return State == BootstrapState.RolledBack
            ? CreateRolledBackRejection(Identity.Member) with
            {
                IsTransient = true,
            }
            : null; // Nothing is wrong with the peer.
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
            $"The directory of member {member} is an older copy of the one it had, which had acknowledged more. "
                + $"It does not vote; give it back its newest directory, or, if that is lost, an empty one, and run 'ordo cluster replace {member}'."
        );

    private static HandshakeRejection CreateCorruptRejection(MemberId member) =>
        new(
            $"The directory of member {member} is damaged: it waits until the leader lets it begin anew.",
            IsTransient: true,
            ShouldNotifyLeader: true
        );

    private static HandshakeRejection CreateNotBootstrappedRejection(MemberId member) =>
        new($"Member {member} is not part of a formed cluster yet.", IsTransient: true);

    /// <summary>
    /// Who belongs to a cluster stands in its roster; where they are, until the first change, in the configuration
    /// only.
    /// </summary>
    private static string? ValidateMemberList(ClusterConfiguration configuration, IReadOnlyList<MemberId> members) =>
        configuration.Version > 0 || configuration.Members.All(entry => members.Contains(entry.Id))
            ? null
            : $"Cluster {configuration.ClusterId} was formed with the members {FormatMemberIds(configuration.Members.Select(entry => entry.Id))}, but the configuration names {FormatMemberIds(members)}. Name all of them.";

    private static string FormatMemberIds(IEnumerable<MemberId> members) =>
        string.Join(", ", members.Select(member => member.Value).Order());

    internal static Guid CreateNameBasedId(string name)
    {
        var id = SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16);
        id[6] = (byte)((id[6] & 0x0F) | (ClusterConfiguration.NameBasedUuidVersion << 4));
        id[8] = (byte)((id[8] & 0x3F) | 0x80);
        return new Guid(id, bigEndian: true);
    }

    /// <summary>Handles a handshake that reveals an existing cluster to which this directory does not belong.</summary>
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

        // A handshake without a receiver comes from 'ordo cluster add'. A mistyped address must not stop a cluster.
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
            // The existing cluster may list only some of the members, so they pass the stop on to the others.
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
                $"Member {handshake.From} belongs to cluster {peerConfiguration.ClusterId}, this member to {configuration.ClusterId}. "
                    + "Give the one that is in the wrong cluster its own directory."
            );
        }

        if (configuration[handshake.From.Value] is not { } entry)
        {
            return handshake.SenderConfiguration is null
                ? new HandshakeRejection(
                    $"Member {handshake.From} is no member of cluster {configuration.ClusterId}. To have it join, run 'ordo cluster add' with the address of its peer port."
                )
                : new HandshakeRejection(
                    $"Member {handshake.From} was removed from cluster {configuration.ClusterId}.",
                    IsTransient: true
                ); // It learns so, and says it.
        }

        if (entry.IsWaitingToJoin)
        {
            return new HandshakeRejection(
                $"Member {handshake.From} waits until the leader lets it join.",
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
            return CreateNotBootstrappedRejection(handshake.From); // It gets the mark of its entry when it joins.
        }

        if (entry.DirectoryId != handshake.DirectoryId)
        {
            return new HandshakeRejection(
                $"The directory of member {handshake.From} is not the one that cluster {configuration.ClusterId} knows. "
                    + $"It does not vote; give it back its directory, or, if that is lost, run 'ordo cluster replace {handshake.From}'."
            );
        }

        return handshake.IsSenderRolledBack ? CreateRolledBackRejection(handshake.From)
            : handshake.IsSenderDirectoryCorrupt ? CreateCorruptRejection(handshake.From)
            : handshake.SenderConfiguration is null ? CreateNotBootstrappedRejection(handshake.From)
            : entry.Id != handshake.From
                ? new HandshakeRejection(
                    $"Member {handshake.From} greets as a program of before, and is to greet again.",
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
