using Ordo.Protocol.V1;

namespace Ordo.Server.Runtime;

/// <summary>Defines the health of a cluster. The API, the CLI, the console and the alerts show this result.</summary>
/// <remarks>A member is <em>working</em> if it has no problem. Most problems of a learner do not count.</remarks>
internal static class HealthRules
{
    private const double MiB = 1024 * 1024;

    /// <summary>
    /// Returns how many members must hold the log in their snapshots before it is trimmed from etcd. This is a
    /// majority, and so at least two unless the cluster has only one member.
    /// </summary>
    public static int CountMembersNeededToTrim(int memberCount) => (memberCount / 2) + 1;

    public static ClusterHealth GetHealth(ClusterStatus cluster)
    {
        // etcd has a quorum of its own, so the responding member needs no other member.
        var hasQuorum = cluster.Backend.IsExternal || CountWorkingVoters(cluster) >= GetQuorum(cluster);
        if (!cluster.Backend.IsHealthy || !hasQuorum)
        {
            return ClusterHealth.Unavailable;
        }

        var isDegraded = cluster.Members.Any(member =>
            member.AddressConflict is not null
            || (member.ShouldBeVoter && (!IsWorking(member) || member.IsDiskSpaceLow))
        );
        return isDegraded ? ClusterHealth.Degraded : ClusterHealth.Healthy;
    }

    /// <summary>Explains the health, and names each member that has a problem.</summary>
    public static string Explain(ClusterStatus cluster)
    {
        if (!cluster.IsResponderRunning)
        {
            return cluster.Backend.Detail;
        }

        var count = $"{CountWorkingVoters(cluster)} of {CountVoters(cluster)}";
        var summary = cluster.Backend.IsExternal
            ? $"{count} members working."
            : $"{count} voters working, and a quorum needs {GetQuorum(cluster)}.";
        string?[] sentences =
        [
            summary,
            cluster.RaftOutage,
            .. cluster.Members.Select(FindProblem),
            .. cluster.Members.Select(FindDiskProblem),
            FindTrimmingAdvice(cluster),
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    /// <summary>Returns why a member is not working, or null if it is.</summary>
    public static string? FindProblem(ClusterMemberInfo member) =>
        member switch
        {
            { AddressConflict: { } conflict } => conflict,
            { Refusal: { } refusal } => refusal,
            { Role: MemberRole.Unreachable } => $"Member {member.Id} is unreachable.",
            { Role: MemberRole.Awaited } => $"Member {member.Id} has not rejoined with an empty data directory yet.",
            { SnapshotTransfer.TotalBytes: 0 } => $"Member {member.Id} is waiting for a snapshot.",
            { SnapshotTransfer: var (received, total) } =>
                $"Member {member.Id} is receiving a snapshot, and has {received / MiB:N1} of {total / MiB:N1} MiB.",
            { ReportedProblem: { } problem } => $"Member {member.Id} reports: {problem}",
            { Role: MemberRole.Joining } => $"Member {member.Id} is still joining.",
            _ => null,
        };

    /// <summary>Returns what <see cref="FindProblem"/> leaves unsaid about a member's disk, or null.</summary>
    /// <remarks>
    /// A member with low disk space still works, because it issues numbers and counts for the quorum.
    /// </remarks>
    private static string? FindDiskProblem(ClusterMemberInfo member) =>
        member switch
        {
            { SnapshotTransfer: not null, ReportedProblem: Replication.Member.HistoryDamagedMessage } =>
                $"The history of member {member.Id} is damaged. See its log.",
            { IsDiskSpaceLow: false }
            or { SnapshotTransfer: null, ReportedProblem: Replication.Member.DiskFullMessage } => null,
            { ShouldBeVoter: false } => $"Member {member.Id} is low on disk space.",
            _ => $"Member {member.Id} is low on disk space, so the cluster rejects messages and large nodes.",
        };

    private static string? FindTrimmingAdvice(ClusterStatus cluster)
    {
        var joined = cluster
            .Members.Where(member =>
                member is { ShouldBeVoter: true, Role: not (MemberRole.Awaited or MemberRole.Refused) }
            )
            .ToList();
        var missing = joined.FindAll(member => member.Role == MemberRole.Unreachable);
        var presentCount = joined.Count - missing.Count;
        var neededCount = CountMembersNeededToTrim(joined.Count);
        var hasState = joined.Except(missing).Any(member => member.SnapshotTransfer is null);
        if (!cluster.Backend.IsExternal || !hasState || missing.Count == 0 || presentCount >= neededCount)
        {
            return null;
        }

        var id = missing[0].Id;
        return $"The log cannot be trimmed without {neededCount} of the {joined.Count} members, so it will fill etcd. "
            + $"If member {id} will not return, run 'ordo cluster remove {id}' or 'ordo cluster replace {id}'.";
    }

    private static bool IsWorking(ClusterMemberInfo member) => FindProblem(member) is null;

    private static int CountVoters(ClusterStatus cluster) => cluster.Members.Count(member => member.IsVoter);

    private static int CountWorkingVoters(ClusterStatus cluster) =>
        cluster.Members.Count(member => member.IsVoter && IsWorking(member));

    private static int GetQuorum(ClusterStatus cluster) => (CountVoters(cluster) / 2) + 1;
}
