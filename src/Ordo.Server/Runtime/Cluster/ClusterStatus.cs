using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using MemberRole = Ordo.Protocol.V1.MemberRole;

namespace Ordo.Server.Runtime;

/// <summary>A cluster as one of its members sees it (<c>GET /v1/cluster</c>).</summary>
/// <param name="Id">The cluster ID, or null before initialization.</param>
internal sealed record ClusterStatus(
    int? LeaderId,
    long Term,
    IReadOnlyList<ClusterMemberInfo> Members,
    LogBackendStatus Backend,
    Guid? Id = null
)
{
    /// <summary>
    /// Builds the status. A peer whose last status arrived before <paramref name="unreachableBefore"/> is reported as
    /// unreachable.
    /// </summary>
    /// <param name="configuration">The newest cluster configuration, or null before initialization.</param>
    /// <param name="getHandshake">Returns the last handshake of a member, or null if none was received.</param>
    internal static ClusterStatus Create(
        ClusterConfiguration? configuration,
        IReadOnlyList<ConfiguredMember> configured,
        Func<int, Handshake?> getHandshake,
        LocalMemberInfo? info,
        Instant unreachableBefore,
        LogBackendStatus backend
    )
    {
        var entries = (info?.Configuration ?? configuration)?.Members
            ??
            [
                .. configured
                    .OrderBy(member => member.Id)
                    .Select(member => new MemberEntry(new MemberId(member.Id), default)),
            ];
        return new(
            info is { LeaderId.IsNone: false } ? info.LeaderId.Value : null,
            info?.Term.Value ?? 0,
            [
                .. entries.Select(entry =>
                    CreateMemberInfo(entry, GetApiAddress(entry), info, unreachableBefore, backend) with
                    {
                        SoftwareVersion =
                            entry.Id == info?.SelfId
                                ? ProductVersion.InformationalVersion
                                : getHandshake(entry.Id.Value)?.ServerVersion ?? "",
                    }
                ),
            ],
            backend,
            configuration?.ClusterId
        );

        string GetApiAddress(MemberEntry entry) =>
            new[] { getHandshake(entry.Id.Value)?.ApiAddress, entry.ApiAddress }.FirstOrDefault(address =>
                !string.IsNullOrEmpty(address)
            )
            ?? configured.FirstOrDefault(member => member.Id == entry.Id.Value)?.ApiAddress
            ?? "";
    }

    /// <summary>Estimates how many entries a member is behind the most advanced member.</summary>
    public long GetLag(ClusterMemberInfo member) =>
        Members.Max(other => other.EstimatedAppliedIndex) - member.EstimatedAppliedIndex;

    private static ClusterMemberInfo CreateMemberInfo(
        MemberEntry entry,
        string address,
        LocalMemberInfo? info,
        Instant unreachableBefore,
        LogBackendStatus backend
    )
    {
        var id = entry.Id;
        var (role, applied) = info switch
        {
            null => (MemberRole.Joining, default),
            _ when entry.IsWaitingToJoin => (MemberRole.Awaited, default),
            _ when id == info.SelfId => (ToRole(info.Role), info.AppliedIndex),
            _ when id == info.LeaderId => (
                ToRole(ConsensusRole.Leader),
                info.PeerStatuses.GetValueOrDefault(id).Status?.AppliedIndex ?? default
            ), // The leader counts as reachable for as long as this member follows it.
            // Learners do not connect to each other, so a learner never reports another learner as unreachable.
            _ when !entry.ShouldBeVoter
                    && info.Configuration.Voters.Count > 0
                    && info.Configuration.FindMember(info.SelfId) is { ShouldBeVoter: false } => (
                MemberRole.Learner,
                default
            ),
            _ when !info.PeerStatuses.ContainsKey(id) => (MemberRole.Unreachable, default),
            _ when info.PeerStatuses[id].ReceivedAt < unreachableBefore => (
                MemberRole.Unreachable,
                info.PeerStatuses[id].Status.AppliedIndex
            ),
            _ => (
                ToRole(CorrectStaleLeaderRole(info.PeerStatuses[id].Status.Role)),
                info.PeerStatuses[id].Status.AppliedIndex
            ),
        };
        role =
            entry.IsVoter || role is not (MemberRole.Follower or MemberRole.Candidate) ? role
            : entry.ShouldBeVoter ? MemberRole.Joining
            : MemberRole.Learner;
        // A peer's status is up to half a second old. On a busy cluster, comparing it with the current index would make
        // every peer appear to lag. Assume that a reachable peer has made the same progress as this member since then.
        var progressSinceStatus =
            role != MemberRole.Unreachable
            && info is not null
            && info.AppliedIndexAtPeerStatus.TryGetValue(id, out var then)
                ? info.AppliedIndex.Value - then.Value
                : 0;
        var flushTime =
            id == info?.SelfId ? info.FlushTime : info?.PeerStatuses.GetValueOrDefault(id).Status?.FlushTime;
        return new ClusterMemberInfo(
            id.Value,
            role == MemberRole.Unreachable && backend.BlocksPeerStatus ? MemberRole.Unknown : role,
            entry.IsVoter,
            applied.Value,
            address,
            FlushTime: flushTime ?? default,
            EstimatedAppliedIndex: applied.Value + progressSinceStatus
        );
    }

    internal static MemberRole ToRole(ConsensusRole role) =>
        role switch
        {
            ConsensusRole.Leader => MemberRole.Leader,
            ConsensusRole.Follower => MemberRole.Follower,
            _ => MemberRole.Candidate,
        };

    /// <summary>
    /// Returns the follower role if a peer reported itself as leader. Call this method only for peers other than the
    /// current leader. If such a peer claims to be the leader, its report is outdated.
    /// </summary>
    private static ConsensusRole CorrectStaleLeaderRole(ConsensusRole reportedRole) =>
        reportedRole == ConsensusRole.Leader ? ConsensusRole.Follower : reportedRole;
}

/// <summary>The log backend of a cluster, as one member sees it.</summary>
/// <param name="Name">The value of the <c>backend</c> setting.</param>
/// <param name="Endpoints">
/// The servers of an external backend. Empty if the members replicate the log themselves.
/// </param>
/// <param name="IsHealthy">Whether this member's log backend can commit commands.</param>
/// <param name="Detail">Why the backend is not healthy, or an empty string.</param>
internal sealed record LogBackendStatus(string Name, IReadOnlyList<string> Endpoints, bool IsHealthy, string Detail)
{
    /// <summary>Whether a silent peer may be running, because it reports through a backend that fails.</summary>
    public bool BlocksPeerStatus => !IsHealthy && Endpoints.Count > 0;
}

/// <summary>One member of the cluster.</summary>
/// <param name="SoftwareVersion">The version from the member's last handshake, or empty if unknown.</param>
/// <param name="FlushTime">The recent average duration of its log flushes, or zero if unknown.</param>
/// <param name="EstimatedAppliedIndex">The applied index, corrected for the age of the member's status.</param>
internal sealed record ClusterMemberInfo(
    int Id,
    MemberRole Role,
    bool IsVoter,
    long AppliedIndex,
    string ApiAddress,
    string SoftwareVersion = "",
    TimeSpan FlushTime = default,
    long EstimatedAppliedIndex = 0
);
