using Ordo.Machine;

namespace Ordo.Node;

/// <summary>Decides when a member with an empty data directory may take part in bootstrapping a cluster.</summary>
/// <remarks>
/// <para>
/// A member is ready once it has listened for the discovery period without finding an existing cluster. Members report
/// this in their handshakes, so a cluster that lists the address of any one of them prevents the bootstrap.
/// </para>
/// <para>
/// A cluster without a name needs all configured members to be ready, and the member with the lowest number creates it.
/// A named cluster needs a quorum to be ready and all other members to be unreachable. Each of its members derives the
/// same cluster configuration from the name.
/// </para>
/// </remarks>
internal sealed class Bootstrapper
{
    private readonly IReadOnlyList<MemberId> _members;
    private readonly DirectoryIdentity _empty;
    private readonly Guid _newCluster;
    private readonly bool _isSecure;
    private readonly Dictionary<MemberId, Guid> _readyMarks = [];
    private readonly HashSet<MemberId> _unreachable = [];
    private DirectoryIdentity? _named;
    private bool _isNamedClusterServing;

    /// <param name="members">The configured members, including this one.</param>
    /// <param name="empty">The identity of the empty data directory.</param>
    /// <param name="newCluster">The ID to use if this member creates a cluster without a name.</param>
    /// <param name="name">The name of the cluster, or an empty string.</param>
    /// <param name="isSecure">Whether the members of the new cluster require TLS.</param>
    public Bootstrapper(
        IReadOnlyList<MemberId> members,
        DirectoryIdentity empty,
        Guid newCluster,
        string name,
        bool isSecure
    )
    {
        (_members, _empty, _newCluster, _isSecure) = (members, empty, newCluster, isSecure);
        _readyMarks[empty.Member] = empty.Mark;

        // A single member has no peers to wait for. A random ID distinguishes its cluster from every earlier one.
        if (name.Length > 0 && members.Count > 1)
        {
            _named = Formation.ByName(name, members, empty.Member, isSecure);
        }
    }

    /// <summary>The configured members that are not known to be ready.</summary>
    public IEnumerable<MemberId> NotReady => _members.Where(member => !_readyMarks.ContainsKey(member));

    /// <summary>Whether the sender of a handshake belongs to an existing cluster that rules out a bootstrap.</summary>
    /// <remarks>
    /// A member may join its own named cluster late, but only once. If that cluster remembers or has replaced the
    /// member, the member has lost its data.
    /// </remarks>
    public bool IsFromExistingCluster(Hello hello)
    {
        if (hello.Roster is not { } roster || roster.Of(_empty.Mark) is not null)
        {
            return false;
        }

        if (_named is null || roster.Cluster != _named.Roster!.Cluster)
        {
            return true;
        }

        var remembersThisMember = hello.To.Value == _empty.Member.Value && hello.Remembered is { Boot: > 0 };
        return remembersThisMember || roster.Of(_named.Mark) is null;
    }

    /// <summary>Records a handshake that is addressed to this member and is not from an existing cluster.</summary>
    public void OnHandshake(Hello hello)
    {
        var peer = hello.From.Number;
        _unreachable.Remove(peer);
        _readyMarks.Remove(peer);

        // A peer that has not read its log yet cannot say whether it remembers this member.
        var isUndecided = hello.Roster is null ? hello.IsListening : hello.Remembered is null;
        if (isUndecided || hello.FoundCluster != Guid.Empty)
        {
            return;
        }

        _readyMarks[peer] = hello.Mark;
        if (hello.Roster is { } roster && roster.Version >= _named!.Roster!.Version)
        {
            _named = _named with { Roster = roster, Origin = hello.Origin };
            _isNamedClusterServing |= hello.HasLeader;
        }
    }

    /// <summary>Records a connection attempt that ended without a handshake.</summary>
    /// <param name="peer">The configured member that was dialed.</param>
    /// <param name="isReachable">Whether something accepted the connection. It may belong to a cluster.</param>
    public void OnDialFailed(MemberId peer, bool isReachable)
    {
        if (isReachable)
        {
            _unreachable.Remove(peer);
            _readyMarks.Remove(peer);
        }
        else
        {
            _unreachable.Add(peer);
        }
    }

    /// <summary>Returns the identity of this member in the new cluster, or null if it has to wait.</summary>
    /// <param name="isListening">Whether this member's own discovery period is still running.</param>
    public DirectoryIdentity? TryComplete(bool isListening)
    {
        if (_isNamedClusterServing)
        {
            return _named; // The bootstrap is over, and this member joins late.
        }

        if (isListening)
        {
            return null;
        }

        if (_named is not null)
        {
            var hasQuorum = 2 * NotReady.Count() < _members.Count;
            return hasQuorum && NotReady.All(_unreachable.Contains) ? _named : null;
        }

        if (NotReady.Any() || _empty.Member.Value != _members.Min(member => member.Value))
        {
            return null;
        }

        var marks = _members.ToDictionary(member => member, member => _readyMarks[member]);
        return _empty with
        {
            Roster = Roster.Formed(_newCluster, marks) with { IsSecure = _isSecure },
            Origin = ClusterOrigin.Bootstrapped,
        };
    }
}
