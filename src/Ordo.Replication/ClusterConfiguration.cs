using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The place of one member in a cluster.</summary>
/// <param name="DirectoryId">
/// That of its directory; <see cref="Guid.Empty"/> while a new directory is awaited in the place of a lost one.
/// </param>
/// <param name="IsVoter">Whether its vote counts.</param>
/// <param name="ShouldBeVoter">Whether it is to have a vote, and so gets one as soon as it has caught up.</param>
/// <param name="PeerAddress">
/// Where the other members reach it, as <c>host:port</c>; empty: where the configuration says.
/// </param>
/// <param name="ApiAddress">Where clients reach it, in the same way.</param>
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

/// <summary>Who belongs to a formed cluster: its id, and a seat for each member, by number.</summary>
/// <param name="RequiresPeerTls">Whether members speak TLS to each other, and nothing else.</param>
/// <param name="Version">Counts the changes since it was formed; the newest roster is right.</param>
public sealed record ClusterConfiguration(
    Guid ClusterId,
    IReadOnlyList<MemberEntry> Members,
    long Version = 0,
    bool RequiresPeerTls = false
)
{
    public const string DefaultLogBackendName = "raft";

    internal const int NameBasedUuidVersion = 8; // The version of such an id (RFC 9562, §5.8).

    /// <summary>Whether a name stands for the cluster, so that members may come which nobody has seen before.</summary>
    public bool IsNamedCluster => ClusterId.Version == NameBasedUuidVersion;

    /// <summary>Who takes part in ordering.</summary>
    public Membership Membership =>
        new(
            Members.Where(entry => entry.IsVoter).Select(entry => entry.Id),
            Members.Where(entry => !entry.IsVoter && !entry.IsWaitingToJoin).Select(entry => entry.Id)
        );

    /// <summary>The <see cref="ILogBackendFactory.Name"/> of the backend that the cluster was created with.</summary>
    public string LogBackendName { get; init; } = DefaultLogBackendName;

    /// <summary>The members that vote. There are none if the members do not replicate the log themselves.</summary>
    public IReadOnlyList<MemberId> Voters => [.. Members.Where(entry => entry.IsVoter).Select(entry => entry.Id)];

    /// <summary>The members to which a member connects. Learners do not connect to each other.</summary>
    public IEnumerable<MemberEntry> GetPeersOf(MemberId member)
    {
        var isLearner = this[member.Value] is { ShouldBeVoter: false };
        return Members.Where(entry => entry.Id.Value != member.Value && (!isLearner || entry.ShouldBeVoter));
    }

    /// <summary>
    /// Fills in missing addresses from the settings. A configuration has no addresses until its first change, and that
    /// change copies the entries of the unchanged members from this result.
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

    /// <summary>The seat with a number; null when there is none.</summary>
    public MemberEntry? this[int number] => Members.FirstOrDefault(entry => entry.Id.Value == number);

    /// <summary>The seat of the member whose directory has a mark; null when it has none.</summary>
    public MemberEntry? FindByDirectoryId(Guid directoryId) =>
        Members.FirstOrDefault(entry => entry.DirectoryId == directoryId);

    /// <summary>The seat of a member; null when it has none any more.</summary>
    public MemberEntry? FindMember(MemberId member) => Members.FirstOrDefault(entry => entry.Id == member);

    /// <summary>A cluster as it was formed.</summary>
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

    /// <summary>The next roster, with a seat put in the place of the one with its number, or added.</summary>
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

    /// <summary>The next roster, without a seat.</summary>
    public ClusterConfiguration WithoutMember(int number) =>
        this with
        {
            Members = [.. Members.Where(entry => entry.Id.Value != number)],
            Version = Version + 1,
        };

    // Lists compare by reference, and a roster is a value.
    public bool Equals(ClusterConfiguration? other) =>
        other is not null
        && ClusterId == other.ClusterId
        && Version == other.Version
        && LogBackendName == other.LogBackendName
        && RequiresPeerTls == other.RequiresPeerTls
        && Members.SequenceEqual(other.Members);

    public override int GetHashCode() => HashCode.Combine(ClusterId, Version);
}
