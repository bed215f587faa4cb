using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks that each membership change affects at most one voter, so that the old and new quorums overlap (Ongaro's
/// thesis, section 4.1). It also checks that a removed member never returns with the same generation, the number that
/// distinguishes a member's successive data directories.
/// </summary>
internal sealed class MembershipChangeChecker(Membership initial)
{
    private readonly HashSet<MemberId> _removedMembers = [];
    private readonly List<Membership> _observedMemberships = [];
    private Membership _committedMembership = initial;

    public MembershipChangeChecker(IReadOnlyList<MemberId> members)
        : this(new Membership(members)) { }

    /// <summary>
    /// The committed membership, and each membership seen in a log that could be committed next. A leader uses the
    /// newest membership in its log without waiting for the commit.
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

    /// <summary>Checks an entry when the first member applies it.</summary>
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
