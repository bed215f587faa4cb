using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Follows who belongs to the cluster, and checks what the other members report about themselves.</summary>
/// <remarks>
/// <see cref="MembershipManager"/> plans changes of the configuration. This class passes handshakes, statuses and
/// requests to it, and adopts each configuration once it is committed.
/// </remarks>
internal sealed class ClusterTracker
{
    private readonly StepContext _step;
    private readonly AppliedState _applied;
    private readonly ILogBackend _backend;
    private readonly MembershipManager _membership;
    private readonly StateHashChecker _hashChecker;
    private long _leaderChangeCount;

    public ClusterTracker(StepContext step, AppliedState applied, ILogBackend backend, MemberMetadata metadata)
    {
        (_step, _applied, _backend) = (step, applied, backend);
        _membership = new MembershipManager(
            step.Self,
            ReadConfiguration(applied.State, step.Options),
            step.Options.SupportsPeerTls,
            step.Options.MaxFeatureLevel,
            () => applied.State.Quotas
        )
        {
            OwnExposure = step.Options.Exposure,
            HasUsers = () => applied.State.AccessControl.Users.Count > 0,
        };
        _hashChecker = new StateHashChecker { ParticipatingMemberCount = Configuration.Voters.Count };
        Peers = new PeerStatusTable(step);
        OwnEntry = Configuration.FindMember(step.Self);
        Metadata = metadata;
    }

    public PeerStatusTable Peers { get; }

    /// <summary>The latest committed cluster configuration that this member has adopted.</summary>
    public ClusterConfiguration Configuration => _membership.Configuration;

    /// <summary>
    /// The newer of <see cref="Configuration"/> and the configuration that the data directory had at startup. After a
    /// restart, the directory's is newer until the member has replayed the changes in its log.
    /// </summary>
    public ClusterConfiguration NewestConfiguration =>
        _step.Options.InitialConfiguration is var stored && stored.Version > Configuration.Version
            ? stored
            : Configuration;

    /// <summary>This member's entry in the configuration, or null if it has none.</summary>
    public MemberEntry? OwnEntry { get; private set; }

    /// <summary>The voters, and the learners that will become voters once they have caught up.</summary>
    public IEnumerable<MemberId> CurrentAndFutureVoters =>
        Configuration.Members.Where(entry => entry.ShouldBeVoter).Select(entry => entry.Id);

    public bool HasOtherVoters => NewestConfiguration.Voters.Any(voter => voter != _step.Self);

    /// <summary>The metadata that is stored with the next log record. It includes each peer's progress.</summary>
    public MemberMetadata Metadata { get; set; }

    /// <summary>Returns the configuration in a state, or the initial one if no change has been applied.</summary>
    public static ClusterConfiguration ReadConfiguration(OrdoState state, MemberOptions options) =>
        state.EncodedClusterConfiguration.IsEmpty
            ? options.InitialConfiguration
            : ClusterConfigurationCodec.ReadLogEntry(state.EncodedClusterConfiguration.Span);

    public void OnHandshake(Handshake handshake)
    {
        if (_backend.GetConfigurationToAdopt(handshake) is { } configuration)
        {
            AdoptIfNewer(configuration);
        }

        _membership.OnHandshake(handshake, _step.Now);
        ProposeAutomaticChange();
    }

    /// <returns>False if the status was ignored, because its sender is not a member.</returns>
    public bool OnPeerStatus(MemberId from, MemberStatus status)
    {
        Metadata = Metadata.WithPeerIncarnationRecord(from, status.LastFlushedRecord);

        // Accept a status from a member of the applied configuration, or from a voter that only the log lists so far. A
        // member that awaits repair applies no membership changes, so its configuration can be old. If that member
        // leads, it still needs the statuses of the current voters to choose a successor.
        var entry = Configuration.FindMember(from);
        if (entry is null && !_backend.PossibleLeaders.Contains(from))
        {
            return false; // The peer was removed, or it is a learner whose addition has not been applied yet.
        }

        Peers.Record(from, status, _applied.Index);
        if (status.IsAwaitingRepair)
        {
            // The peer's history is damaged, so it has no usable copy of the state. Treat it as not running. Otherwise,
            // a membership change could count on it and remove the last intact copy.
            StopRelyingOn(from);
            return true;
        }

        _membership.RecordMemberSeen(from, _step.Now);
        if (entry is { IsVoter: true } && !_applied.IsAwaitingRepair)
        {
            StopIfOutgrown(status);
            _hashChecker.HandlePeerHash(from, status.AppliedIndex, status.StateHash, _applied.Index, _applied.State);
        }

        return true;
    }

    public void OnPeerDisconnected(MemberId peer)
    {
        Peers.OnDisconnected(peer);
        StopRelyingOn(peer);
    }

    /// <summary>Forgets the progress that a peer reported before it ran on an outdated copy of its directory.</summary>
    /// <remarks>
    /// Nothing is forgotten if the peer's directory has since been replaced, because the stored progress may then
    /// belong to the new one.
    /// </remarks>
    public void OnPeerRolledBack(MemberId peer)
    {
        if (Configuration.FindMember(peer) is not null)
        {
            Metadata = Metadata.WithoutPeerIncarnationRecord(peer);
        }
    }

    /// <summary>Compares this member's state with the hashes that peers have reported for the same entry.</summary>
    public void OnEntryApplied() => _hashChecker.OnApplied(_applied.Index, _applied.State);

    public void HandleChangeRequest(MembershipChangeInput change)
    {
        if (_applied.IsAwaitingRepair)
        {
            _step.Effects.CommandFailures.Add((change.Callback, Member.HistoryDamagedFailure));
        }
        else if (
            _backend.CheckCanChangeMembership() is null
            && !_applied.State.AccessControl.IsAllowed(change.Principal, Permission.Admin, "")
        )
        {
            // The sender has lost the admin permission. With Raft, only the leader reaches this check, and its state
            // includes every revocation that was acknowledged. With etcd, this member's state may be behind. There, the
            // change is a command, so its permission is checked again when it is applied.
            _step.Effects.CommandFailures.Add((change.Callback, ConfigurationProposal.PermissionLost));
        }
        else
        {
            _membership.HandleChangeRequest(change, _backend, _applied.State, _step.Now, _step.Effects);
        }
    }

    /// <summary>Proposes the next stage of an earlier change, such as promoting a learner that has caught up.</summary>
    public void ProposeAutomaticChange()
    {
        if (!_applied.IsAwaitingRepair)
        {
            _membership.ProposeAutomaticChange(_backend, _applied.State, _step.Now);
        }
    }

    /// <summary>Ends the wait for a proposed change if the leader has changed, because it may never commit.</summary>
    public void CheckForLeaderChange()
    {
        if (_leaderChangeCount != _backend.Status.LeaderChangeCount)
        {
            _leaderChangeCount = _backend.Status.LeaderChangeCount;
            FailPendingChange();
        }
    }

    public void FailPendingChange() => _membership.OnLeaderChanged(_step.Effects);

    /// <summary>Adopts the cluster configuration in the state, if it is newer.</summary>
    public void AdoptAppliedConfiguration() => AdoptIfNewer(ReadConfiguration(_applied.State, _step.Options));

    /// <inheritdoc cref="MembershipManager.FindObstacleToFeatureLevel"/>
    public string? FindObstacleToFeatureLevel(int level) => _membership.FindObstacleToFeatureLevel(level, _step.Now);

    /// <summary>Adds what this member knows about the others to a report.</summary>
    public LocalMemberInfo AddTo(LocalMemberInfo info) =>
        Peers.AddTo(info) with
        {
            Refusals = Configuration.Members.ToDictionary(entry => entry.Id, _membership.FindRefusal),
            FeatureLevel = _applied.State.ClusterFeatureLevel,

            // A learner has no connections to other learners, so it cannot know what the level waits for.
            FeatureLevelObstacle =
                OwnEntry is { IsVoter: true } && _applied.State.ClusterFeatureLevel < _step.Options.MaxFeatureLevel
                    ? FindObstacleToFeatureLevel(_step.Options.MaxFeatureLevel)
                    : null,
        };

    private void AdoptIfNewer(ClusterConfiguration configuration)
    {
        if (configuration.Version <= Configuration.Version)
        {
            return;
        }

        OwnEntry = configuration.FindMember(_step.Self);
        _backend.OnConfigurationApplied(configuration);
        _membership.OnConfigurationApplied(configuration, _applied.State.Position, _step.Effects);
        _hashChecker.ParticipatingMemberCount = Configuration.Voters.Count;
        foreach (var removed in Peers.RemovePeersOutside(configuration))
        {
            _hashChecker.RemovePeer(removed);
        }
    }

    private void StopRelyingOn(MemberId peer)
    {
        _membership.OnPeerDisconnected(peer);
        _hashChecker.RemovePeer(peer);
    }

    /// <summary>Stops a learner that the state has outgrown, before it runs out of memory.</summary>
    /// <remarks>
    /// The check uses the size that a working voter reports, because the learner's own state may be old. The learner
    /// therefore stops even if it lags or needs a snapshot, and it can start again after data was deleted.
    /// </remarks>
    private void StopIfOutgrown(MemberStatus voter)
    {
        if (
            voter.Problem is null
            && OwnEntry is { IsVoter: false, Id: var self }
            && MemberCapacity.CheckCanContinue(self, _step.Options.MaxBudgetBytes, voter.MinCapacityBytes) is { } reason
        )
        {
            throw new MemberInvariantException(reason);
        }
    }
}
