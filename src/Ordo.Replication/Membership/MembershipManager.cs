using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>A requested change to the members of the cluster.</summary>
/// <param name="MemberNumber">Identifies the member to change, such as 2 for member 2.</param>
public abstract record MembershipChange(int MemberNumber)
{
    /// <summary>
    /// Adds a running member as a learner. Unless <paramref name="IsLearner"/> is true, the member becomes a voter once
    /// it has caught up.
    /// </summary>
    public sealed record AddMember(Handshake NewMemberHandshake, bool IsLearner)
        : MembershipChange(NewMemberHandshake.From.Value);

    /// <summary>Makes a learner a voter.</summary>
    public sealed record PromoteLearner(int MemberNumber) : MembershipChange(MemberNumber);

    /// <summary>Removes a member from the cluster.</summary>
    public sealed record RemoveMember(int MemberNumber) : MembershipChange(MemberNumber);

    /// <summary>Lets a member that has lost its data directory rejoin with an empty one.</summary>
    public sealed record ReplaceMember(int MemberNumber) : MembershipChange(MemberNumber);
}

/// <summary>
/// Holds the current cluster configuration, and proposes changes to it one at a time (Ongaro, "Consensus: Bridging
/// Theory and Practice", chapter 4). With Raft, only the leader proposes. With an external log, every member does.
/// </summary>
/// <remarks>
/// A replaced member first waits to join, then becomes a learner, and finally becomes a voter. Each stage is committed
/// as a configuration, so another member can continue the process. The old directory loses its vote before the new one
/// joins, so two directories with the same member number never both count toward a quorum.
/// </remarks>
/// <param name="isSecure">Whether this member can use TLS on peer connections.</param>
/// <param name="maxFeatureLevel">The highest feature level that this member supports.</param>
/// <param name="getQuotas">Returns the current memory budget and its usage.</param>
internal sealed class MembershipManager(
    MemberId self,
    ClusterConfiguration configuration,
    bool isSecure,
    int maxFeatureLevel,
    Func<IQuotasView> getQuotas
)
{
    /// <summary>How long a peer counts as alive after its last status. Peers send one twice a second.</summary>
    private static readonly TimeSpan LivenessTimeout = TimeSpan.FromSeconds(2);

    private const string ChangeInProgressMessage =
        "Another membership change is in progress. Check 'ordo cluster status', and retry when that change has "
        + "finished.";

    private readonly Dictionary<int, (Handshake Handshake, Instant ReceivedAt)> _lastHandshakeByMemberNumber = [];
    private readonly Dictionary<MemberId, Instant> _lastSeenAtByMember = [];
    private readonly Dictionary<MemberId, int> _maxFeatureLevelByMember = [];
    private ConfigurationProposal? _proposal;

    /// <summary>The latest configuration that this member has adopted.</summary>
    public ClusterConfiguration Configuration { get; private set; } = configuration;

    public MemberExposure OwnExposure { get; init; }

    public Func<bool> HasUsers { get; init; } = () => false;

    private bool IsChangeInProgress => _proposal is { IsPending: true };

    public void OnHandshake(Handshake handshake, Instant now)
    {
        _lastHandshakeByMemberNumber[handshake.From.Value] = (handshake, now);
        if (handshake.SenderConfiguration is not null)
        {
            _maxFeatureLevelByMember[handshake.From] = handshake.MaxFeatureLevel;
        }
    }

    public void RecordMemberSeen(MemberId member, Instant now) => _lastSeenAtByMember[member] = now;

    /// <summary>Stops counting a peer as alive, because a closed connection usually means that it stopped.</summary>
    public void OnPeerDisconnected(MemberId member) => _lastSeenAtByMember.Remove(member);

    /// <summary>
    /// Returns why the cluster cannot rise to a feature level, or null if all other members are running and support it.
    /// </summary>
    /// <remarks>
    /// A member that is down counts as too old, whatever it reported earlier. An operator may have stopped it in order
    /// to undo the upgrade. Learners count too, because a standby that cannot follow the log protects nothing.
    /// </remarks>
    public string? FindObstacleToFeatureLevel(int level, Instant now)
    {
        foreach (var peer in Configuration.Members.Select(entry => entry.Id).Where(member => member != self))
        {
            if (!IsMemberAlive(peer, now) || !_maxFeatureLevelByMember.TryGetValue(peer, out var supported))
            {
                return $"Feature level {level} waits for member {peer.Value}, which is not connected. "
                    + "Start that member, or remove it from the cluster.";
            }

            if (supported < level)
            {
                return $"Feature level {level} waits for member {peer.Value}, which supports only level {supported}. "
                    + "Upgrade that member.";
            }
        }

        return null;
    }

    /// <summary>Returns why a member that is waiting to join or to vote is refused, or null.</summary>
    public string? FindRefusal(MemberEntry entry) =>
        entry switch
        {
            { IsWaitingToJoin: true } => CheckExposure(entry) ?? CheckCapacity(entry),
            { IsVoter: false, ShouldBeVoter: true } => CheckCapacity(entry),
            _ => null,
        };

    /// <remarks>
    /// If the cluster is open to other machines already, a member may return to its old address. Such a cluster can
    /// then still replace a corrupt member without an operator.
    /// </remarks>
    private string? CheckExposure(MemberEntry entry)
    {
        var handshake = _lastHandshakeByMemberNumber.GetValueOrDefault(entry.Id.Value).Handshake;
        if (handshake is not { SenderConfiguration: null })
        {
            return null;
        }

        var isClusterOpen = ExposureRule.FindRefusal(self.Value, OwnExposure, HasUsers()) is not null;
        var keepsAddress = entry.PeerAddress.Length == 0 || entry.PeerAddress == handshake.PeerAddress;
        return isClusterOpen && keepsAddress
            ? null
            : ExposureRule.FindRefusal(entry.Id.Value, handshake.Exposure, HasUsers());
    }

    private string? CheckCapacity(MemberEntry entry)
    {
        var handshake = _lastHandshakeByMemberNumber.GetValueOrDefault(entry.Id.Value).Handshake;
        var isFromReplacedDirectory = entry.IsWaitingToJoin && handshake?.SenderConfiguration is not null;
        return handshake is null || isFromReplacedDirectory
            ? null
            : MemberCapacity.CheckCanJoin(entry.Id, handshake, getQuotas());
    }

    /// <summary>Validates and proposes a change. The request completes when the change has been applied.</summary>
    public void HandleChangeRequest(
        MembershipChangeInput request,
        ILogBackend log,
        OrdoState state,
        Instant now,
        MemberEffects effects
    )
    {
        if ((log.CheckCanChangeMembership() ?? CheckLearnerIsCaughtUp(request.Change, log)) is { } failure)
        {
            effects.CommandFailures.Add((request.Callback, failure));
            return;
        }

        // A new member must support this member's highest feature level. The cluster's current level is not enough,
        // because any member may already have proposed to raise it.
        var (next, error) = IsChangeInProgress
            ? (null, ChangeInProgressMessage)
            : PlanChange(request.Change, maxFeatureLevel, now);
        if (error is not null)
        {
            effects.CommandFailures.Add((request.Callback, new Failure(FailureKind.Rejected, error)));
        }
        else if (next is null)
        {
            // The configuration already matches the request.
            effects.CommandResults.Add((request.Callback, CommandResult.Ok(), state.Position));
        }
        else if (ValidateConfiguration(next, log, now) is { } invalid)
        {
            effects.CommandFailures.Add((request.Callback, invalid));
        }
        else if (!TryPropose(new ConfigurationProposal(Configuration, next, request), log, state))
        {
            const string reason = "The log cannot accept a membership change now. Retry after a moment.";
            effects.CommandFailures.Add((request.Callback, new Failure(FailureKind.Unavailable, reason)));
        }
    }

    /// <summary>
    /// Proposes the next change that needs no operator, if this member may propose. Such a change replaces a corrupt
    /// member, lets a member join, promotes one, or makes TLS mandatory.
    /// </summary>
    public void ProposeAutomaticChange(ILogBackend log, OrdoState state, Instant now)
    {
        if (
            log.CheckCanChangeMembership() is null
            && !IsChangeInProgress
            && PlanAutomaticChange(log, state.ClusterFeatureLevel, now) is { } next
        )
        {
            TryPropose(new ConfigurationProposal(Configuration, next, request: null), log, state);
        }
    }

    /// <summary>Adopts an applied configuration, and completes the pending request.</summary>
    public void OnConfigurationApplied(ClusterConfiguration configuration, ulong position, MemberEffects effects)
    {
        Configuration = configuration;
        effects.NewConfiguration = configuration;
        _proposal?.OnConfigurationApplied(configuration, position, effects);
    }

    /// <summary>
    /// Fails the pending membership request after the leader or the term has changed. The caller gets "outcome
    /// unknown".
    /// </summary>
    public void OnLeaderChanged(MemberEffects effects) => _proposal?.Abandon(effects);

    private bool TryPropose(ConfigurationProposal proposal, ILogBackend log, OrdoState state)
    {
        _proposal = log.TryProposeConfiguration(proposal, state) ? proposal : null;
        return IsChangeInProgress;
    }

    /// <summary>
    /// Returns a failure if the request promotes a learner that has not caught up yet. The failure is "unavailable" and
    /// not a rejection, so the client keeps retrying while the learner catches up.
    /// </summary>
    private Failure? CheckLearnerIsCaughtUp(MembershipChange change, ILogBackend log) =>
        change is MembershipChange.PromoteLearner
        && Configuration[change.MemberNumber] is { ShouldBeVoter: false } learner
        && !IsCaughtUpPeer(learner.Id, log)
            ? new Failure(
                FailureKind.Unavailable,
                $"Member {learner.Id} is not known to have the newest entries. "
                    + "Promote it through a voter once 'ordo cluster status' shows that it has caught up."
            )
            : null;

    private ClusterConfiguration? PlanAutomaticChange(ILogBackend log, int level, Instant now)
    {
        foreach (var entry in Configuration.Members)
        {
            var handshake =
                _lastHandshakeByMemberNumber.TryGetValue(entry.Id.Value, out var last)
                && now - last.ReceivedAt < LivenessTimeout
                    ? last.Handshake
                    : null;
            if (
                handshake is { IsSenderDirectoryCorrupt: true }
                && handshake.DirectoryId == entry.DirectoryId
                && PlanReplaceMember(entry) is var replaced
                && CanReplaceAutomatically(replaced, log, now)
            )
            {
                return replaced;
            }

            if (FindRefusal(entry) is not null)
            {
                continue;
            }

            if (
                entry.IsWaitingToJoin
                && handshake is { SenderConfiguration: null }
                && handshake.MaxFeatureLevel >= level
            )
            {
                return Configuration.WithMember(
                    WithAdvertisedAddresses(handshake, entry with { DirectoryId = handshake.DirectoryId })
                );
            }

            if (
                entry is { IsWaitingToJoin: false, IsVoter: false, ShouldBeVoter: true }
                && IsCaughtUpPeer(entry.Id, log)
                && Configuration.WithMember(entry with { IsVoter = true }) is var next
                && CheckVotersAreReachable(next, log, now) is null
            )
            {
                return next;
            }
        }

        // TLS becomes mandatory once all current and future voters support it.
        return
            !Configuration.RequiresPeerTls
            && isSecure
            && Configuration.Members.All(entry =>
                entry.Id == self
                || !entry.ShouldBeVoter
                || (
                    _lastHandshakeByMemberNumber.TryGetValue(entry.Id.Value, out var last)
                    && last.Handshake is { SenderSupportsTls: true } lastHandshake
                    && lastHandshake.DirectoryId == entry.DirectoryId
                )
            )
            ? Configuration with
            {
                RequiresPeerTls = true,
                Version = Configuration.Version + 1,
            }
            : null;
    }

    /// <summary>
    /// Returns whether a corrupt member can be replaced without an operator. No member may be waiting to become a
    /// voter, and a quorum of the remaining voters must have caught up.
    /// </summary>
    /// <remarks>Members are replaced one at a time, so that acknowledged entries always remain on a quorum.</remarks>
    private bool CanReplaceAutomatically(ClusterConfiguration replaced, ILogBackend log, Instant now) =>
        Configuration.Members.All(entry => entry.IsVoter == entry.ShouldBeVoter)
        && 2 * replaced.Membership.Voters.Count(voter => voter == self || log.IsMemberCaughtUp(voter))
            > replaced.Membership.Voters.Count
        && ValidateConfiguration(replaced, log, now) is null;

    /// <summary>
    /// Returns the configuration in which a member has no vote and waits to join with a new directory.
    /// </summary>
    private ClusterConfiguration PlanReplaceMember(MemberEntry entry) =>
        Configuration.WithMember(
            entry with
            {
                Id = CreateNextGenerationId(entry.Id.Value),
                DirectoryId = Guid.Empty,
                IsVoter = false,
            }
        );

    /// <summary>
    /// Returns a copy of <paramref name="entry"/> that uses the addresses from the handshake, if it has any.
    /// </summary>
    private static MemberEntry WithAdvertisedAddresses(Handshake handshake, MemberEntry entry) =>
        handshake.PeerAddress.Length == 0
            ? entry
            : entry with
            {
                PeerAddress = handshake.PeerAddress,
                ApiAddress = handshake.ApiAddress,
            };

    /// <summary>
    /// Returns the configuration after a change, or an error. Both are null if nothing needs to change.
    /// </summary>
    private (ClusterConfiguration? NextConfiguration, string? Error) PlanChange(
        MembershipChange change,
        int level,
        Instant now
    )
    {
        if (change is MembershipChange.AddMember add)
        {
            return PlanAddMember(add.NewMemberHandshake, add.IsLearner, level);
        }

        var number = change.MemberNumber;
        if (Configuration[number] is not { } entry)
        {
            return (
                null,
                $"There is no member {number}. "
                    + $"The members are {string.Join(", ", Configuration.Members.Select(other => other.Id))}."
            );
        }

        return change switch
        {
            MembershipChange.PromoteLearner when entry.ShouldBeVoter => (null, null),
            MembershipChange.PromoteLearner when CheckCapacity(entry) is { } refusal => (null, refusal),
            MembershipChange.PromoteLearner => (
                Configuration.WithMember(entry with { IsVoter = true, ShouldBeVoter = true }),
                null
            ),
            MembershipChange.RemoveMember when entry.IsVoter && Configuration.Membership.Voters.Count == 1 => (
                null,
                $"Cannot remove member {number}, because it is the only voter. Add another member first."
            ),
            MembershipChange.RemoveMember => (Configuration.WithoutMember(number), null),
            _ when entry.IsWaitingToJoin => (null, null),
            _ when entry.Id == self || IsMemberAlive(entry.Id, now) => (
                null,
                $"Member {number} is running with its data directory, so there is nothing to replace. "
                    + $"To remove the member from the cluster, run 'ordo cluster remove {number}'."
            ),
            _ when entry.IsVoter && Configuration.Membership.Voters.Count == 1 => (
                null,
                $"Member {number} is the only voter, so it cannot be replaced. Restore a backup instead."
            ),
            _ => (PlanReplaceMember(entry), null),
        };
    }

    /// <summary>
    /// Creates the ID for a member that joins with a new data directory. The ID's generation is the next configuration
    /// version. This keeps the ID unique even if an earlier member had the same number.
    /// </summary>
    private MemberId CreateNextGenerationId(int number) => new(number, (int)Configuration.Version + 1);

    private (ClusterConfiguration? NextConfiguration, string? Error) PlanAddMember(
        Handshake newMember,
        bool isLearner,
        int level
    )
    {
        var number = newMember.From.Value;
        if (Configuration.FindByDirectoryId(newMember.DirectoryId) is not null)
        {
            return (null, $"Member {number} already belongs to the cluster.");
        }

        if (newMember.SenderConfiguration is { } other)
        {
            return (
                null,
                other.ClusterId == Configuration.ClusterId
                    ? $"Member {number} was removed from this cluster, and its data directory cannot be reused. "
                        + "Start the member with an empty directory, and add it again."
                    : $"Member {number} at {newMember.PeerAddress} belongs to another cluster, {other.ClusterId}. "
                        + "Start the member with an empty directory, and add it again."
            );
        }

        if (Configuration[number] is { } existing)
        {
            return (
                null,
                existing.IsWaitingToJoin
                    ? $"Member {number} is already in the cluster configuration, and joins automatically once it "
                        + "reaches the other members. Make sure that its settings list their addresses."
                    : $"Member {number} already exists. Start the new member with an unused member ID. "
                        + $"If member {number} has lost its data directory, run 'ordo cluster replace {number}'."
            );
        }

        if (ExposureRule.FindRefusal(number, newMember.Exposure, HasUsers()) is { } exposed)
        {
            return (null, exposed);
        }

        if (MemberCapacity.CheckCanJoin(newMember.From, newMember, getQuotas()) is { } refusal)
        {
            return (null, refusal);
        }

        return newMember.MaxFeatureLevel < level
            ? (null, $"Member {number} runs an older version of Ordo. Update that member, and then retry.")
            : (
                Configuration.WithMember(
                    new MemberEntry(
                        CreateNextGenerationId(number),
                        newMember.DirectoryId,
                        IsVoter: false,
                        !isLearner,
                        newMember.PeerAddress,
                        newMember.ApiAddress
                    )
                ),
                null
            );
    }

    /// <summary>Returns why a configuration cannot take effect, or null if it can.</summary>
    private Failure? ValidateConfiguration(ClusterConfiguration next, ILogBackend log, Instant now)
    {
        if (next.Version > IncarnationRecord.MaxGeneration)
        {
            return new Failure(
                FailureKind.Rejected,
                $"The cluster has reached the limit of {IncarnationRecord.MaxGeneration} configuration changes. "
                    + "To change the members again, take a backup and restore it into a new cluster."
            );
        }

        return CheckVotersAreReachable(next, log, now);
    }

    /// <summary>Returns a failure if too few voters of a configuration are alive for the cluster to continue.</summary>
    private Failure? CheckVotersAreReachable(ClusterConfiguration next, ILogBackend log, Instant now)
    {
        var unreachable = next.Voters.Where(voter => voter != self && !IsMemberAlive(voter, now)).ToList();
        return log.CheckCanContinueWith(next.Voters, unreachable);
    }

    /// <summary>
    /// Returns whether another member has caught up with the log. It is false for this member, so that a learner never
    /// promotes itself. A promotion checks the capacity in the learner's handshake, and only its peers have received
    /// that handshake.
    /// </summary>
    private bool IsCaughtUpPeer(MemberId member, ILogBackend log) => member != self && log.IsMemberCaughtUp(member);

    private bool IsMemberAlive(MemberId member, Instant now) =>
        _lastSeenAtByMember.TryGetValue(member, out var lastSeenAt) && now - lastSeenAt < LivenessTimeout;
}
