using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>What somebody wants changed about who takes part.</summary>
/// <param name="MemberNumber">The number of the member that is meant.</param>
public abstract record MembershipChange(int MemberNumber)
{
    /// <summary>
    /// A member that has just been started joins, with a vote once it has caught up, or as a learner for good.
    /// </summary>
    public sealed record AddMember(Handshake NewMemberHandshake, bool IsLearner)
        : MembershipChange(NewMemberHandshake.From.Value);

    /// <summary>A learner gets a vote.</summary>
    public sealed record PromoteLearner(int MemberNumber) : MembershipChange(MemberNumber);

    /// <summary>The cluster goes on without a member.</summary>
    public sealed record RemoveMember(int MemberNumber) : MembershipChange(MemberNumber);

    /// <summary>The directory of a member is lost: it is awaited with a new one.</summary>
    public sealed record ReplaceMember(int MemberNumber) : MembershipChange(MemberNumber);
}

/// <summary>
/// The roster in force, and what a leader does about it: one step at a time, each a roster that is ordered (thesis §4).
/// </summary>
/// <remarks>A member that is to vote comes by steps: awaited, learner, voter. Each stands in the roster, so that
/// whoever leads then goes on with the next. The vote of a lost directory is gone for good before the new one takes
/// part: no two with one number count.</remarks>
/// <param name="isSecure">Whether this member speaks TLS to others.</param>
internal sealed class MembershipManager(MemberId self, ClusterConfiguration configuration, bool isSecure)
{
    /// <summary>
    /// How long a word of somebody says that it is there: members tell how they stand twice a second.
    /// </summary>
    private static readonly TimeSpan LivenessTimeout = TimeSpan.FromSeconds(2);

    private const string ChangeInProgressMessage =
        "Another change of the members is under way. See 'ordo cluster status', and ask again when it is done.";
    private const string LeaderChangedMessage =
        "Another member leads now, and may or may not have made the change. See 'ordo cluster status'.";

    private readonly Dictionary<int, (Handshake Handshake, Instant ReceivedAt)> _lastHandshakeByMemberNumber = [];
    private readonly Dictionary<MemberId, Instant> _lastSeenAtByMember = [];
    private readonly Dictionary<MemberId, int> _maxFeatureLevelByMember = [];
    private ICommandCallback? _pendingChangeCallback;
    private long _proposedConfigurationVersion; // The version of the last roster that this leader put into the log.

    /// <summary>The newest one that is ordered and applied here.</summary>
    public ClusterConfiguration Configuration { get; private set; } = configuration;

    private bool IsChangeInProgress => _proposedConfigurationVersion > Configuration.Version;

    public void OnHandshake(Handshake handshake, Instant now)
    {
        _lastHandshakeByMemberNumber[handshake.From.Value] = (handshake, now);
        if (handshake.SenderConfiguration is not null)
        {
            _maxFeatureLevelByMember[handshake.From] = handshake.MaxFeatureLevel;
        }
    }

    public void RecordMemberSeen(MemberId member, Instant now) => _lastSeenAtByMember[member] = now;

    /// <summary>A member's connection is closed: most likely its process has ended.</summary>
    public void OnPeerDisconnected(MemberId member) => _lastSeenAtByMember.Remove(member);

    /// <summary>The members besides this one that do not know a feature level, or have not been seen.</summary>
    public IEnumerable<(MemberId Member, bool IsSeen)> GetMembersBelowFeatureLevel(int level) =>
        Configuration
            .Members.Where(entry =>
                !entry.IsWaitingToJoin
                && entry.Id != self
                && _maxFeatureLevelByMember.GetValueOrDefault(entry.Id) < level
            )
            .Select(entry => (entry.Id, _maxFeatureLevelByMember.ContainsKey(entry.Id)));

    /// <summary>Somebody asks for a change, and hears when it is in force, or why it cannot be.</summary>
    public void HandleChangeRequest(
        MembershipChangeInput request,
        ILogBackend log,
        IStateView state,
        Instant now,
        MemberEffects effects
    )
    {
        if (log.CheckCanChangeMembership() is { } failure)
        {
            effects.CommandFailures.Add((request.Callback, failure));
            return;
        }

        var (next, error) = IsChangeInProgress
            ? (null, ChangeInProgressMessage)
            : PlanChange(request.Change, log, state.ClusterFeatureLevel, now);
        error ??= next is null ? null : ValidateConfiguration(next, now);
        if (error is not null)
        {
            effects.CommandFailures.Add((request.Callback, new Failure(FailureKind.Rejected, error)));
        }
        else if (next is null)
        {
            effects.CommandResults.Add((request.Callback, CommandResult.Ok(), state.Position)); // It is so already.
        }
        else if (TryProposeConfiguration(next, log))
        {
            _pendingChangeCallback = request.Callback;
        }
        else
        {
            effects.CommandFailures.Add(
                (
                    request.Callback,
                    new Failure(FailureKind.Unavailable, "The leader takes nothing at the moment. Retry.")
                )
            );
        }
    }

    /// <summary>The leader takes the next step towards what is wanted, if there is one.</summary>
    public void ProposeAutomaticChange(ILogBackend log, int level, Instant now)
    {
        if (
            log.CheckCanChangeMembership() is null
            && !IsChangeInProgress
            && PlanAutomaticChange(log, level, now) is { } next
        )
        {
            TryProposeConfiguration(next, log);
        }
    }

    /// <summary>A roster is ordered: it is in force.</summary>
    public void OnConfigurationApplied(ClusterConfiguration configuration, ulong position, MemberEffects effects)
    {
        Configuration = configuration;
        effects.NewConfiguration = configuration;
        if (_pendingChangeCallback is { } callback && !IsChangeInProgress)
        {
            effects.CommandResults.Add((callback, CommandResult.Ok(), position));
            _pendingChangeCallback = null;
        }
    }

    /// <summary>Somebody else leads, or in another term: what this member was asked for may happen or not.</summary>
    public void OnLeaderChanged(MemberEffects effects)
    {
        _proposedConfigurationVersion = 0;
        if (_pendingChangeCallback is { } callback)
        {
            effects.CommandFailures.Add((callback, new Failure(FailureKind.OutcomeUnknown, LeaderChangedMessage)));
            _pendingChangeCallback = null;
        }
    }

    private bool TryProposeConfiguration(ClusterConfiguration next, ILogBackend log)
    {
        var isProposed = log.TryProposeConfiguration(next);
        _proposedConfigurationVersion = isProposed ? next.Version : _proposedConfigurationVersion;
        return isProposed;
    }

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
                && log.IsMemberCaughtUp(entry.Id)
                && Configuration.WithMember(entry with { IsVoter = true }) is var next
                && ValidateQuorumIsReachable(next, now) is null
            )
            {
                return next;
            }
        }

        // Once everybody speaks TLS, nobody needs to take anything else.
        return
            !Configuration.RequiresPeerTls
            && isSecure
            && Configuration.Members.All(entry =>
                entry.Id == self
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
    /// Whether nobody has to decide: all others are what they are to be, and a majority of them has everything.
    /// </summary>
    /// <remarks>
    /// One member after the other, so that what was acknowledged is never on fewer disks than a majority needs.
    /// </remarks>
    private bool CanReplaceAutomatically(ClusterConfiguration replaced, ILogBackend log, Instant now) =>
        Configuration.Members.All(entry => !entry.IsWaitingToJoin && entry.IsVoter == entry.ShouldBeVoter)
        && 2 * replaced.Membership.Voters.Count(voter => voter == self || log.IsMemberCaughtUp(voter))
            > replaced.Membership.Voters.Count
        && ValidateConfiguration(replaced, now) is null;

    /// <summary>The roster without the directory of a member, for which another one is awaited.</summary>
    private ClusterConfiguration PlanReplaceMember(MemberEntry entry) =>
        Configuration.WithMember(
            entry with
            {
                Id = CreateNextGenerationId(entry.Id.Value),
                DirectoryId = Guid.Empty,
                IsVoter = false,
            }
        );

    /// <summary>The seat with the addresses that its member tells.</summary>
    private static MemberEntry WithAdvertisedAddresses(Handshake handshake, MemberEntry entry) =>
        handshake.PeerAddress.Length == 0
            ? entry
            : entry with
            {
                PeerAddress = handshake.PeerAddress,
                ApiAddress = handshake.ApiAddress,
            };

    /// <summary>
    /// The roster that a change makes, or null when it is so already; or one line that says why it cannot be.
    /// </summary>
    private (ClusterConfiguration? NextConfiguration, string? Error) PlanChange(
        MembershipChange change,
        ILogBackend log,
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
                $"There is no member {number}; the cluster has {string.Join(", ", Configuration.Members.Select(other => other.Id))}."
            );
        }

        return change switch
        {
            MembershipChange.PromoteLearner when entry.ShouldBeVoter => (null, null),
            MembershipChange.PromoteLearner when !log.IsMemberCaughtUp(entry.Id) => (
                null,
                $"Member {number} lacks the newest entries. Promote it once 'ordo cluster status' shows that it has caught up."
            ),
            MembershipChange.PromoteLearner => (
                Configuration.WithMember(entry with { IsVoter = true, ShouldBeVoter = true }),
                null
            ),
            MembershipChange.RemoveMember when entry.IsVoter && Configuration.Membership.Voters.Count == 1 => (
                null,
                $"Member {number} has the only vote. Add another member first."
            ),
            MembershipChange.RemoveMember => (Configuration.WithoutMember(number), null),
            _ when entry.IsWaitingToJoin => (null, null),
            _ when entry.Id == self || IsMemberAlive(entry.Id, now) => (
                null,
                $"Member {number} is there with its directory: there is nothing to replace. To take it out of the cluster, run 'ordo cluster remove {number}'."
            ),
            _ when entry.IsVoter && Configuration.Membership.Voters.Count == 1 => (
                null,
                $"Member {number} has the only vote: nobody else can say what it had."
            ),
            _ => (PlanReplaceMember(entry), null),
        };
    }

    /// <summary>A life that no member has had, also none that was removed long ago.</summary>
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
            return (null, $"Member {number} belongs to the cluster already.");
        }

        if (newMember.SenderConfiguration is { } other)
        {
            return (
                null,
                other.ClusterId == Configuration.ClusterId
                    ? $"Member {number} was removed from this cluster, and its directory cannot come back. Start it with an empty one, and add it again."
                    : $"Member {number} at {newMember.PeerAddress} belongs to another cluster, {other.ClusterId}. Start it with an empty directory, and add it again."
            );
        }

        if (Configuration[number] is { } existing)
        {
            return (
                null,
                existing.IsWaitingToJoin
                    ? $"Member {number} is awaited, and joins by itself once it finds the others: name them in its configuration."
                    : $"There is a member {number} already. Start the new one with another number; or, if it has lost its directory, run 'ordo cluster replace {number}'."
            );
        }

        return newMember.MaxFeatureLevel < level
            ? (null, $"Member {number} runs an older version. Update it first.")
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
    private string? ValidateConfiguration(ClusterConfiguration next, Instant now)
    {
        if (next.Version > IncarnationRecord.MaxGeneration)
        {
            return "The members of this cluster have changed a million times, and cannot any more.";
        }

        return ValidateQuorumIsReachable(next, now);
    }

    /// <summary>Who keeps a roster from having a majority, in a sentence; null when nobody does.</summary>
    private string? ValidateQuorumIsReachable(ClusterConfiguration next, Instant now)
    {
        var voters = next.Membership.Voters;
        var unreachable = voters.Where(voter => voter != self && !IsMemberAlive(voter, now)).ToList();
        return voters.Count - unreachable.Count > voters.Count / 2
            ? null
            : $"Of the {voters.Count} that would vote then, {string.Join(" and ", unreachable)} cannot be heard: nothing could be ordered any more. Start {(unreachable.Count == 1 ? "it" : "them")} first.";
    }

    private bool IsMemberAlive(MemberId member, Instant now) =>
        _lastSeenAtByMember.TryGetValue(member, out var lastSeenAt) && now - lastSeenAt < LivenessTimeout;
}
