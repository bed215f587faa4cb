using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks that each membership change affects at most one voter, so that the old and new quorums overlap (Ongaro's
/// thesis, section 4.1). Also checks that a removed member returns only with a new generation. The generation is a
/// number that changes when the member's data directory is replaced.
/// </summary>
internal sealed class MembershipChangeChecker(Membership initial)
{
    private readonly HashSet<MemberId> _removedMembers = [];
    private readonly List<Membership> _observedMemberships = [];
    private Membership _committedMembership = initial;

    public MembershipChangeChecker(IReadOnlyList<MemberId> members)
        : this(new Membership(members)) { }

    /// <summary>
    /// The memberships that a leader may be using. A leader uses the newest membership in its log without waiting for
    /// the commit. The list therefore holds the committed membership and its possible successors from the members'
    /// logs.
    /// </summary>
    public IEnumerable<Membership> PossiblyActiveMemberships =>
        [_committedMembership, .. _observedMemberships.Where(_committedMembership.DiffersByAtMostOneVoter)];

    public Membership CommittedMembership => _committedMembership;

    /// <summary>Records a membership that appears in a member's log.</summary>
    public void OnMembershipObserved(Membership members)
    {
        if (!_observedMemberships.Exists(observed => observed.Voters.SequenceEqual(members.Voters)))
        {
            _observedMemberships.Add(members);
        }
    }

    /// <summary>Checks an entry the first time that any member applies it.</summary>
    public void OnCommitted(MemberId member, in RaftEntry entry)
    {
        if (entry.Kind != EntryKind.ConfigurationChange)
        {
            return;
        }

        var changed = Membership.Read(entry.Command.Span);
        if (!changed.DiffersByAtMostOneVoter(_committedMembership))
        {
            throw new InvariantViolationException(
                nameof(MembershipChangeChecker),
                $"M{member} applied entry {entry.Index}, which changes more than one voter"
            );
        }

        _removedMembers.UnionWith(_committedMembership.AllMembers.Except(changed.AllMembers));
        if (changed.AllMembers.FirstOrDefault(_removedMembers.Contains) is { IsNone: false } returned)
        {
            throw new InvariantViolationException(
                nameof(MembershipChangeChecker),
                $"entry {entry.Index} adds a removed generation of M{returned}"
            );
        }

        _committedMembership = changed;
    }
}
