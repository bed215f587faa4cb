using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// One membership follows another, each by one vote at most, so that any two majorities of neighbours have a member in
/// common (thesis §4.1); and no life of a member comes back.
/// </summary>
internal sealed class MembershipChangeChecker(Membership initial)
{
    private readonly HashSet<MemberId> _removedMembers = [];
    private readonly List<Membership> _observedMemberships = [];
    private Membership _committedMembership = initial;

    public MembershipChangeChecker(IReadOnlyList<MemberId> members)
        : this(new Membership(members)) { }

    /// <summary>
    /// The last one that was delivered, and those that were in some log and may come next: a leader counts by its own.
    /// </summary>
    public IEnumerable<Membership> PossiblyActiveMemberships =>
        [_committedMembership, .. _observedMemberships.Where(_committedMembership.DiffersByAtMostOneVoter)];

    /// <summary>Who takes part, by what was delivered.</summary>
    public Membership CommittedMembership => _committedMembership;

    /// <summary>A member's log says who takes part.</summary>
    public void OnMembershipObserved(Membership members)
    {
        if (!_observedMemberships.Exists(observed => observed.Voters.SequenceEqual(members.Voters)))
        {
            _observedMemberships.Add(members);
        }
    }

    /// <summary>A member delivers an entry as the first.</summary>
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
                $"M{member} delivers entry {entry.Index}, which changes more than one vote"
            );
        }

        _removedMembers.UnionWith(_committedMembership.AllMembers.Except(changed.AllMembers));
        if (changed.AllMembers.FirstOrDefault(_removedMembers.Contains) is { IsNone: false } returned)
        {
            throw new InvariantViolationException(
                nameof(MembershipChangeChecker),
                $"entry {entry.Index} brings a life of M{returned} back that had ended"
            );
        }

        _committedMembership = changed;
    }
}
