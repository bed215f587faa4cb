using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// One membership follows another, each by one vote at most, so that any two majorities of neighbours have a member in
/// common (thesis §4.1); and no life of a member comes back.
/// </summary>
internal sealed class OneMembership(Membership first)
{
    private readonly HashSet<MemberId> _gone = [];
    private readonly List<Membership> _seen = [];
    private Membership _last = first;

    public OneMembership(IReadOnlyList<MemberId> members)
        : this(new Membership(members)) { }

    /// <summary>
    /// The last one that was delivered, and those that were in some log and may come next: a leader counts by its own.
    /// </summary>
    public IEnumerable<Membership> Possible => [_last, .. _seen.Where(_last.IsStepFrom)];

    /// <summary>Who takes part, by what was delivered.</summary>
    public Membership Now => _last;

    /// <summary>A member's log says who takes part.</summary>
    public void Seen(Membership members)
    {
        if (!_seen.Exists(seen => seen.Voters.SequenceEqual(members.Voters)))
        {
            _seen.Add(members);
        }
    }

    /// <summary>A member delivers an entry as the first.</summary>
    public void Delivered(MemberId member, in Entry entry)
    {
        if (entry.Kind != EntryKind.Members)
        {
            return;
        }

        var changed = Membership.Read(entry.Command.Span);
        if (!changed.IsStepFrom(_last))
        {
            throw new Violation(
                nameof(OneMembership),
                $"M{member} delivers entry {entry.Index}, which changes more than one vote"
            );
        }

        _gone.UnionWith(_last.All.Except(changed.All));
        if (changed.All.FirstOrDefault(_gone.Contains) is { IsNone: false } back)
        {
            throw new Violation(
                nameof(OneMembership),
                $"entry {entry.Index} brings a life of M{back} back that had ended"
            );
        }

        _last = changed;
    }
}
