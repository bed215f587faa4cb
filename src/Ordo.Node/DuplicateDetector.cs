namespace Ordo.Node;

/// <summary>How and when a cluster was created. A member that joins later copies this from a peer.</summary>
/// <param name="UnixMs">The wall-clock time of the cluster's first start in Unix milliseconds, or 0 before it.</param>
/// <param name="IsBootstrapped">True if the cluster started empty, false if it was restored or runs on etcd.</param>
public readonly record struct ClusterOrigin(long UnixMs, bool IsBootstrapped)
{
    /// <summary>A bootstrapped cluster before its first start.</summary>
    public static ClusterOrigin Bootstrapped => new(UnixMs: 0, IsBootstrapped: true);
}

/// <summary>What a running member contributes to the decisions that follow from a handshake.</summary>
/// <param name="UnixMs">The wall-clock time in Unix milliseconds.</param>
/// <param name="HasLeader">Whether the member knows a leader, which implies that its cluster has a quorum.</param>
/// <param name="Notes">What the member remembers of its peers, or null until it has read its log.</param>
public readonly record struct LocalStatus(long UnixMs, bool HasLeader = false, MemberNotes? Notes = null);

/// <summary>
/// Decides whether this member's cluster was bootstrapped beside an existing one that was unreachable at the time.
/// </summary>
/// <remarks>
/// Two clusters only exchange handshakes if one of them lists an address of the other. Stopping a cluster is drastic,
/// so it takes more than that: the cluster must be the newer one, it must be recently bootstrapped, and the peer must
/// be more than a stale or misplaced data directory.
/// </remarks>
internal sealed class DuplicateDetector
{
    /// <summary>
    /// After this time a cluster counts as established, and no other cluster can stop it. Without a limit, a reused IP
    /// address could stop a cluster that has served for years.
    /// </summary>
    private static readonly TimeSpan EstablishedAfter = TimeSpan.FromHours(24);

    private readonly HashSet<int> _outsiders = [];

    /// <summary>Returns whether a handshake shows that this member's cluster must stop.</summary>
    /// <param name="own">The identity of this member, which belongs to a cluster.</param>
    /// <param name="status">The current status of this member.</param>
    /// <param name="hello">A handshake from a member of another cluster.</param>
    public bool IsDuplicate(DirectoryIdentity own, LocalStatus status, Hello hello)
    {
        var ageMs = status.UnixMs - own.Origin.UnixMs;
        var isRecent = own.Origin.IsBootstrapped && ageMs < EstablishedAfter.TotalMilliseconds;
        var isPeerOlder = hello.Origin.UnixMs > 0 && hello.Origin.UnixMs < own.Origin.UnixMs;

        // A member without a leader serves nothing. It may be a data directory that was mounted on the wrong machine,
        // and then it must not carry a stop back to its own cluster.
        if (!isRecent || !isPeerOlder || !status.HasLeader)
        {
            return false;
        }

        if (hello.HasLeader)
        {
            return true;
        }

        // The older cluster has no quorum, perhaps because the members that lost their data were its quorum.
        var roster = own.Roster!;
        if (roster[hello.From.Value] is { } entry)
        {
            // Only a named cluster starts without having seen all of its members. Any other member's address held an
            // empty directory at the bootstrap, so the peer's directory was put there afterwards.
            return roster.IsNamed && entry.Id.Life == 0 && status.Notes?.Of(entry.Id) is { Boot: 0 };
        }

        _outsiders.Add(hello.From.Value);
        return 2 * _outsiders.Count > roster.Membership.Voters.Count;
    }
}
