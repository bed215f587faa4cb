using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Options;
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
    /// <summary>Whether the responding member is running. If not, it knows nothing about the others.</summary>
    public bool IsResponderRunning { get; init; }

    /// <summary>
    /// Why the responding member's Raft has no leader, or null. That is a problem of the cluster, so a member that only
    /// reports the same reason counts as working.
    /// </summary>
    public string? RaftOutage { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.FeatureLevel"/>
    public int FeatureLevel { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.FeatureLevelObstacle"/>
    public string? FeatureLevelObstacle { get; init; }

    /// <summary>
    /// Builds the status. A peer whose last status arrived before <paramref name="unreachableBefore"/> is reported as
    /// unreachable, and so is one whose connection has closed.
    /// </summary>
    /// <param name="configuration">The newest cluster configuration, or null before initialization.</param>
    /// <param name="getHandshake">Returns the last handshake of a member, or null if none was received.</param>
    internal static ClusterStatus Create(
        ClusterConfiguration? configuration,
        IEnumerable<ClusterFileMember> configured,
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
        var raftOutage = backend.IsExternal ? null : info?.BackendHealth.Outage;
        return new(
            info is { LeaderId.IsNone: false } ? info.LeaderId.Value : null,
            info?.Term.Value ?? 0,
            [.. entries.Select(Describe)],
            backend,
            configuration?.ClusterId
        )
        {
            IsResponderRunning = info is not null,
            RaftOutage = raftOutage,
            FeatureLevel = info?.FeatureLevel ?? 0,
            FeatureLevelObstacle = info?.FeatureLevelObstacle,
        };

        ClusterMemberInfo Describe(MemberEntry entry)
        {
            var member = CreateMemberInfo(entry, GetApiAddress(entry), info, unreachableBefore, backend);
            return member with
            {
                ReportedProblem = member.ReportedProblem == raftOutage ? null : member.ReportedProblem,
                SoftwareVersion =
                    entry.Id == info?.SelfId
                        ? ProductVersion.InformationalVersion
                        : getHandshake(entry.Id.Value)?.ServerVersion ?? "",
            };
        }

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
        var role = info is null ? MemberRole.Joining : GetRole(entry, info, unreachableBefore, backend);
        var member = new ClusterMemberInfo(id.Value, role, entry.IsVoter, AppliedIndex: 0, address)
        {
            ShouldBeVoter = entry.ShouldBeVoter,
            Refusal = info?.Refusals.GetValueOrDefault(id),
        };
        if (id == info?.SelfId)
        {
            return member with
            {
                Term = info.Term.Value,
                AppliedIndex = info.AppliedIndex.Value,
                EstimatedAppliedIndex = info.AppliedIndex.Value,
                FlushTime = info.FlushTime,
                Host = info.Host,
                IsDiskSpaceLow = info.IsDiskSpaceLow,
                ReportedProblem = info.Problem,
                SnapshotTransfer = info.SnapshotTransfer,
            };
        }

        if (info?.PeerStatuses.GetValueOrDefault(id).Status is not { } status)
        {
            return member;
        }

        // A peer's status is up to half a second old. On a busy cluster, comparing it with the current index would make
        // every peer appear to lag. Assume that a reachable peer has made the same progress as this member since then.
        var isReachable = role != MemberRole.Unreachable;
        var progressSinceStatus = isReachable ? info.AppliedIndex.Value - info.AppliedIndexAtPeerStatus[id].Value : 0;
        return member with
        {
            Term = status.Term.Value,
            AppliedIndex = status.AppliedIndex.Value,
            EstimatedAppliedIndex = status.AppliedIndex.Value + progressSinceStatus,
            FlushTime = status.FlushTime,
            Host = status.Host,
            IsDiskSpaceLow = isReachable && status.IsDiskSpaceLow,
            ReportedProblem = status.Problem,
            SnapshotTransfer = isReachable ? status.SnapshotTransfer : null,
        };
    }

    private static MemberRole GetRole(
        MemberEntry entry,
        LocalMemberInfo info,
        Instant unreachableBefore,
        LogBackendStatus backend
    ) =>
        entry switch
        {
            _ when info.Refusals.GetValueOrDefault(entry.Id) is not null => MemberRole.Refused,
            { IsWaitingToJoin: true } => MemberRole.Awaited,

            // The leader counts as reachable for as long as this member follows it.
            _ when entry.Id == info.LeaderId => MemberRole.Leader,
            _ when IsUnreachable(entry, info, unreachableBefore) => MemberRole.Unreachable,
            { ShouldBeVoter: false } => MemberRole.Learner,
            { IsVoter: false } => MemberRole.Joining,
            _ when backend.IsExternal => MemberRole.Member,
            _ when entry.Id == info.SelfId => ToRole(info.Role),
            _ => ToRole(CorrectStaleLeaderRole(info.PeerStatuses[entry.Id].Status.Role)),
        };

    private static bool IsUnreachable(MemberEntry entry, LocalMemberInfo info, Instant unreachableBefore)
    {
        // Learners do not connect to each other, so a learner never reports another learner as unreachable.
        var isLearner = info.Configuration.FindMember(info.SelfId) is { ShouldBeVoter: false };
        if (entry.Id == info.SelfId || (isLearner && !entry.ShouldBeVoter))
        {
            return false;
        }

        return !info.PeerStatuses.TryGetValue(entry.Id, out var peer)
            || peer.ReceivedAt < unreachableBefore
            || info.DisconnectedPeers.Contains(entry.Id);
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
    /// <summary>Whether another system orders the log, so that the members have no leader and no quorum.</summary>
    public bool IsExternal => Endpoints.Count > 0;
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
)
{
    /// <summary>Whether the member is a voter, or becomes one once it has joined and caught up.</summary>
    public bool ShouldBeVoter { get; init; }

    /// <summary>The latest term that the member has reported, or 0 if that is unknown.</summary>
    public long Term { get; init; }

    /// <summary>Why the member is not allowed to join or to vote, or null.</summary>
    public string? Refusal { get; init; }

    /// <inheritdoc cref="PeerLink.AddressConflict"/>
    public string? AddressConflict { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.Problem"/>
    public string? ReportedProblem { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.SnapshotTransfer"/>
    public SnapshotTransferProgress? SnapshotTransfer { get; init; }

    public HostStatus Host { get; init; }

    /// <inheritdoc cref="LocalMemberInfo.IsDiskSpaceLow"/>
    public bool IsDiskSpaceLow { get; init; }
}
