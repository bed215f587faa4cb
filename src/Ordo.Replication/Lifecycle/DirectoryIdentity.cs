using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Records which member and cluster a data directory belongs to.</summary>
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

    /// <summary>The only proposal for a new cluster that this directory has accepted, or null.</summary>
    public ClusterProposal? AcceptedProposal { get; init; }

    /// <summary>
    /// The ID of an existing cluster that has contacted this directory without adding it, or an empty ID. After such a
    /// contact, the directory takes no part in an initialization, because a second cluster would repeat the numbers of
    /// the existing one.
    /// </summary>
    public Guid DiscoveredClusterId { get; init; }

    /// <summary>
    /// The member's ID, including its generation. The generation distinguishes this data directory from earlier
    /// directories with the same member number.
    /// </summary>
    public MemberId MemberIdWithGeneration => Configuration?.FindByDirectoryId(DirectoryId)?.Id ?? Member;

    /// <summary>Creates the identities of a new cluster, for a caller that writes all directories itself.</summary>
    /// <param name="voterCount">How many members vote, starting with the lowest number. Null for all.</param>
    /// <param name="adminTokenHash">See <see cref="ClusterConfiguration.AdminTokenHash"/>.</param>
    public static IReadOnlyList<DirectoryIdentity> CreateForNewCluster(
        Guid clusterId,
        IReadOnlyList<MemberId> members,
        Func<Guid> newDirectoryId,
        int? voterCount = null,
        string adminTokenHash = ""
    )
    {
        var directoryIds = members.ToDictionary(member => member, _ => newDirectoryId());
        var configuration = ClusterConfiguration.CreateInitial(clusterId, directoryIds, voterCount) with
        {
            AdminTokenHash = adminTokenHash,
        };
        return [.. members.Select(member => new DirectoryIdentity(member, directoryIds[member], configuration))];
    }
}
