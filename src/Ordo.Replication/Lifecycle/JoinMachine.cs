using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Whether a data directory belongs to a cluster.</summary>
public enum DirectoryState
{
    /// <summary>The directory belongs to a cluster, so the member may vote and acknowledge entries.</summary>
    Joined,

    /// <summary>The directory is new. It waits until a cluster adds it or is initialized with it.</summary>
    Uninitialized,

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
}

/// <summary>
/// Decides whether a data directory belongs to a cluster, and prevents an emptied or rolled-back one from voting.
/// </summary>
/// <remarks>
/// <para>
/// Every directory gets an ID when it is created, and the cluster configuration lists these IDs. An emptied directory
/// has a different ID, so it can join only through a configuration change. Members exchange their latest applied
/// configuration in the handshake. <see cref="InitializationRound"/> describes how the first one is created.
/// </para>
/// <para>
/// A rolled-back directory, which was overwritten with an older copy of itself, still has the right ID. A peer reveals
/// the rollback, because the peer remembers a process start or a log record that the directory lacks. This follows the
/// crash vectors of Michael et al., "Recovering Shared Objects Without Stable Storage", DISC 2017.
/// </para>
/// </remarks>
public sealed class JoinMachine
{
    /// <summary>
    /// How many recent process starts a data directory records. A peer may remember a start that is older than all of
    /// these. Such a start cannot be checked, so it does not count as evidence of a rollback.
    /// </summary>
    private const int MaxStoredIncarnations = 1000;

    private readonly IReadOnlyList<MemberId> _configuredMemberIds;

    /// <summary>Initializes the machine from the stored identity of the directory.</summary>
    /// <param name="members">The configured members.</param>
    public JoinMachine(IReadOnlyList<MemberId> members, DirectoryIdentity identity)
    {
        _configuredMemberIds = members;
        Identity = identity;
        if (identity.Configuration is { } configuration && ValidateMemberList(configuration, members) is { } error)
        {
            throw new MemberInvariantException(error);
        }

        State = identity switch
        {
            { IsRolledBack: true } => DirectoryState.RolledBack,
            { Configuration: not null } => DirectoryState.Joined,
            _ => DirectoryState.Uninitialized,
        };
    }

    /// <summary>The identity of the directory. The caller must save a change before acting on it.</summary>
    public DirectoryIdentity Identity { get; private set; }

    /// <summary>The log backend in the member's settings. A new directory joins only a cluster that uses it.</summary>
    public string LogBackendName { get; init; } = ClusterConfiguration.DefaultLogBackendName;

    public DirectoryState State { get; private set; }

    /// <summary>The record number of the last flushed log record, or 0 before <see cref="OnStorageOpened"/>.</summary>
    public ulong FlushedRecordNumber { get; set; }

    private bool HasLeftCluster => State is DirectoryState.Removed or DirectoryState.Replaced;

    /// <summary>Creates the handshake that the caller is about to send on an open connection to a peer.</summary>
    public Handshake CreateOutgoingHandshake(MemberId peer, IncarnationRecord? lastSeen = null) =>
        new(
            Identity.MemberIdWithGeneration,
            peer,
            Identity.DirectoryId,
            Identity.Configuration,
            lastSeen,
            Identity.IsRolledBack,
            IsSenderDirectoryCorrupt: State == DirectoryState.Corrupt
        );

    /// <summary>Accepts a proposal that lists this directory, unless the directory has already accepted one.</summary>
    public void AcceptProposal(ClusterProposal proposal)
    {
        var listsDirectory = proposal.DirectoryIds.GetValueOrDefault(Identity.Member) == Identity.DirectoryId;
        if (listsDirectory && Identity.AcceptedProposal is null)
        {
            Identity = Identity with { AcceptedProposal = proposal };
        }
    }

    /// <summary>Makes a new directory part of the cluster whose committed configuration lists it.</summary>
    public void JoinCluster(ClusterConfiguration configuration)
    {
        if (Identity.Configuration is not null || configuration.FindByDirectoryId(Identity.DirectoryId) is null)
        {
            throw new MemberInvariantException(
                $"Member {Identity.Member} cannot join cluster {configuration.ClusterId}, because its directory "
                    + "already belongs to a cluster or is not listed."
            );
        }

        State = DirectoryState.Joined;
        Identity = Identity with
        {
            Configuration = configuration,
            AcceptedProposal = HasAcceptedProposalFor(configuration) ? Identity.AcceptedProposal : null,
            DiscoveredClusterId = Guid.Empty,
        };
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
        State = State == DirectoryState.Joined ? DirectoryState.Corrupt : State;
        return true;
    }

    /// <summary>Handles a peer's handshake. Returns the rejection, or null if the connection may be used.</summary>
    public HandshakeRejection? HandleHandshake(Handshake handshake)
    {
        // Record the contact even if the handshake is rejected below. For example, an existing cluster may expect
        // another member number at this address. The contact still shows that a cluster exists, so this directory must
        // not help to initialize a second one.
        RecordContactByCluster(handshake);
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

        // This member must not store such a configuration, because it could not read its own identity again.
        if (handshake.SenderConfiguration is { InitialFeatureLevel: > OrdoModules.MaxFeatureLevel and var level })
        {
            return new HandshakeRejection(
                $"The cluster of member {handshake.From} requires feature level {level}, but member {Identity.Member} "
                    + $"supports only level {OrdoModules.MaxFeatureLevel}. Upgrade member {Identity.Member}."
            );
        }

        if (
            Identity.Configuration is null
            && handshake.SenderConfiguration is { } offered
            && offered.FindByDirectoryId(Identity.DirectoryId) is not null
        )
        {
            if ((ValidateLogBackend(offered) ?? ValidateMemberList(offered, _configuredMemberIds)) is { } error)
            {
                return new HandshakeRejection(error);
            }

            JoinCluster(offered);
        }

        if (Identity.Configuration is not { } configuration)
        {
            return CreateNoClusterRejection(Identity.Member);
        }

        if (
            handshake.SenderConfiguration is { } peerConfiguration
            && peerConfiguration.ClusterId == configuration.ClusterId
        )
        {
            ApplyNewerConfiguration(peerConfiguration);
        }

        return ValidatePeer(Identity.Configuration, handshake) ?? CheckLocalState(handshake);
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
                ? DirectoryState.Replaced
                : DirectoryState.Removed;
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
    private HandshakeRejection? CheckLocalState(Handshake handshake)
    {
        if (HasLeftCluster)
        {
            return new HandshakeRejection(
                $"Member {Identity.Member} no longer belongs to the cluster.",
                IsTransient: true
            );
        }

        if (State == DirectoryState.Corrupt)
        {
            return CreateCorruptRejection(Identity.Member);
        }

        if (
            State == DirectoryState.Joined
            && (FlushedRecordNumber == 0 || handshake.LastSeenReceiverIncarnation is null)
        )
        {
            return new HandshakeRejection(
                $"Member {(FlushedRecordNumber == 0 ? Identity.Member : handshake.From)} is still reading its log.",
                IsTransient: true
            );
        }

        if (State == DirectoryState.Joined && !HasRecordLastSeenByPeer(handshake.LastSeenReceiverIncarnation!.Value))
        {
            Identity = Identity with { IsRolledBack = true };
            State = DirectoryState.RolledBack;
        }

        // The rejection is transient because the problem is with this member, not with the peer.
        return State == DirectoryState.RolledBack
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
            $"The directory that holds the data of member {member} is corrupt. The member is waiting for the cluster "
                + "to let it rejoin with an empty directory. The member will then copy the data from the others "
                + "automatically.",
            IsTransient: true,
            ShouldNotifyMember: true
        );

    private static HandshakeRejection CreateNoClusterRejection(MemberId member) =>
        new($"Member {member} does not belong to a cluster yet.", IsTransient: true);

    /// <summary>
    /// Checks that this member's startup options list every member of the initial cluster configuration. Until the
    /// first membership change, the startup options are the only source of the members' addresses.
    /// </summary>
    private static string? ValidateMemberList(ClusterConfiguration configuration, IReadOnlyList<MemberId> members) =>
        configuration.Version > 0 || configuration.Members.All(entry => members.Contains(entry.Id))
            ? null
            : $"Cluster {configuration.ClusterId} was initialized with the members "
                + $"{FormatMemberIds(configuration.Members.Select(entry => entry.Id))}, but the settings list "
                + $"{FormatMemberIds(members)}. Add the missing members to the settings.";

    private string? ValidateLogBackend(ClusterConfiguration configuration) =>
        configuration.LogBackendName == LogBackendName
            ? null
            : $"Cluster {configuration.ClusterId} uses the log backend '{configuration.LogBackendName}', but member "
                + $"{Identity.Member} uses '{LogBackendName}'. Restart that member with the settings of the cluster.";

    internal static string FormatMemberIds(IEnumerable<MemberId> members) =>
        string.Join(", ", members.Select(member => member.Value).Order());

    private bool HasAcceptedProposalFor(ClusterConfiguration configuration) =>
        Identity.AcceptedProposal?.ClusterId == configuration.ClusterId;

    /// <summary>Records that a cluster exists which this new directory is not part of.</summary>
    private void RecordContactByCluster(Handshake handshake)
    {
        if (
            Identity.Configuration is not null
            || handshake.SenderConfiguration is not { } configuration
            || configuration.FindByDirectoryId(Identity.DirectoryId) is not null
        )
        {
            return;
        }

        var hasLostData = configuration[Identity.Member.Value] is { IsWaitingToJoin: false };
        State = hasLostData ? DirectoryState.DataLost : DirectoryState.Uninitialized;
        if (configuration.ClusterId != Identity.DiscoveredClusterId)
        {
            Identity = Identity with { DiscoveredClusterId = configuration.ClusterId };
        }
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
                $"Member {handshake.From} is waiting for the cluster to let it join.",
                IsTransient: true,
                ShouldNotifyMember: true
            );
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
            : handshake.SenderConfiguration is null ? CreateNoClusterRejection(handshake.From)
            : entry.Id != handshake.From
                ? new HandshakeRejection(
                    $"Member {handshake.From} connected with an outdated cluster configuration. It must reconnect "
                        + "with the current configuration.",
                    IsTransient: true
                )
            : null;
    }
}
