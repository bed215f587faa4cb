using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The entry of one member in the cluster configuration.</summary>
/// <param name="DirectoryId">
/// The ID of the member's data directory, or <see cref="Guid.Empty"/> until the member joins with a new one.
/// </param>
/// <param name="IsVoter">Whether this is a full member. With Raft, it counts in elections and commits.</param>
/// <param name="ShouldBeVoter">Whether the member is a voter, or is promoted as soon as it has caught up.</param>
/// <param name="PeerAddress">
/// The <c>host:port</c> for other members. If empty, the address comes from the member list in the startup options.
/// </param>
/// <param name="ApiAddress">
/// The <c>host:port</c> for clients. If empty, the address comes from the member list in the startup options.
/// </param>
public sealed record MemberEntry(
    MemberId Id,
    Guid DirectoryId,
    bool IsVoter = true,
    bool ShouldBeVoter = true,
    string PeerAddress = "",
    string ApiAddress = ""
)
{
    public bool IsWaitingToJoin => DirectoryId == Guid.Empty;
}

/// <summary>The ID of a cluster and its members, sorted by member number.</summary>
/// <param name="RequiresPeerTls">Whether peer connections must use TLS.</param>
/// <param name="Version">The number of changes so far. A higher version supersedes a lower one.</param>
public sealed record ClusterConfiguration(
    Guid ClusterId,
    IReadOnlyList<MemberEntry> Members,
    long Version = 0,
    bool RequiresPeerTls = false
)
{
    public const string DefaultLogBackendName = "raft";

    /// <summary>The voters and learners to which Raft replicates the log.</summary>
    public Membership Membership =>
        new(
            Members.Where(entry => entry.IsVoter).Select(entry => entry.Id),
            Members.Where(entry => !entry.IsVoter && !entry.IsWaitingToJoin).Select(entry => entry.Id)
        );

    /// <summary>The <see cref="ILogBackendFactory.Name"/> of the backend that the cluster was created with.</summary>
    public string LogBackendName { get; init; } = DefaultLogBackendName;

    /// <summary>
    /// The SHA-256 hash of the admin token that the cluster was initialized with, in hexadecimal, or empty for none. It
    /// determines the state before the first log entry, so it stays the same even if that admin is deleted.
    /// </summary>
    public string AdminTokenHash { get; init; } = "";

    /// <summary>
    /// The feature level that the cluster was created at. It determines the state before the first log entry, so it
    /// stays the same when the level rises.
    /// </summary>
    public int InitialFeatureLevel { get; init; } = OrdoModules.MaxFeatureLevel;

    public IReadOnlyList<MemberId> Voters => [.. Members.Where(entry => entry.IsVoter).Select(entry => entry.Id)];

    /// <summary>Returns the peers that the given member connects to. Learners do not connect to each other.</summary>
    public IEnumerable<MemberEntry> GetPeersOf(MemberId member)
    {
        var isLearner = this[member.Value] is { ShouldBeVoter: false };
        return Members.Where(entry => entry.Id.Value != member.Value && (!isLearner || entry.ShouldBeVoter));
    }

    /// <summary>
    /// Returns a copy in which missing member addresses are filled in from <paramref name="configuredMembers"/>. The
    /// initial configuration stores no addresses. The first membership change is built from this copy, and so stores
    /// the addresses of all members.
    /// </summary>
    public ClusterConfiguration WithDefaultAddresses(IReadOnlyList<MemberEntry> configuredMembers)
    {
        return this with { Members = [.. Members.Select(AddAddresses)] };

        MemberEntry AddAddresses(MemberEntry entry)
        {
            var configured = configuredMembers.FirstOrDefault(member => member.Id.Value == entry.Id.Value);
            return entry.PeerAddress.Length > 0 || configured is null
                ? entry
                : entry with
                {
                    PeerAddress = configured.PeerAddress,
                    ApiAddress = configured.ApiAddress,
                };
        }
    }

    /// <summary>Returns the entry of the member with the given number, or null.</summary>
    public MemberEntry? this[int number] => Members.FirstOrDefault(entry => entry.Id.Value == number);

    /// <summary>Returns the entry of the member that uses the given data directory, or null.</summary>
    public MemberEntry? FindByDirectoryId(Guid directoryId) =>
        Members.FirstOrDefault(entry => entry.DirectoryId == directoryId);

    /// <summary>
    /// Returns the entry with exactly this ID, or null. An ID from before the member's data directory was replaced does
    /// not match, because its generation differs.
    /// </summary>
    public MemberEntry? FindMember(MemberId member) => Members.FirstOrDefault(entry => entry.Id == member);

    /// <summary>Creates the configuration of a newly initialized cluster.</summary>
    public static ClusterConfiguration CreateInitial(
        Guid clusterId,
        IReadOnlyDictionary<MemberId, Guid> directoryIds,
        int? voterCount = null
    ) =>
        new(
            clusterId,
            [
                .. directoryIds
                    .OrderBy(pair => pair.Key.Value)
                    .Select(
                        (pair, index) =>
                            new MemberEntry(
                                pair.Key,
                                pair.Value,
                                index < (voterCount ?? directoryIds.Count),
                                index < (voterCount ?? directoryIds.Count)
                            )
                    ),
            ]
        );

    /// <summary>
    /// Returns the next version of the configuration, with the given entry added. The entry replaces any existing entry
    /// with the same member number.
    /// </summary>
    public ClusterConfiguration WithMember(MemberEntry entry) =>
        this with
        {
            Members =
            [
                .. Members
                    .Where(other => other.Id.Value != entry.Id.Value)
                    .Append(entry)
                    .OrderBy(other => other.Id.Value),
            ],
            Version = Version + 1,
        };

    /// <summary>Returns the next version of the configuration, without the given member.</summary>
    public ClusterConfiguration WithoutMember(int number) =>
        this with
        {
            Members = [.. Members.Where(entry => entry.Id.Value != number)],
            Version = Version + 1,
        };

    // The compiler-generated Equals would compare the member lists by reference.
    public bool Equals(ClusterConfiguration? other) =>
        other is not null
        && ClusterId == other.ClusterId
        && Version == other.Version
        && LogBackendName == other.LogBackendName
        && AdminTokenHash == other.AdminTokenHash
        && InitialFeatureLevel == other.InitialFeatureLevel
        && RequiresPeerTls == other.RequiresPeerTls
        && Members.SequenceEqual(other.Members);

    public override int GetHashCode() => HashCode.Combine(ClusterId, Version);
}
