namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>Decides which nodes the registry removes.</summary>
/// <remarks>Silence is counted in ticks, so a pause of the registry itself does not count against the nodes.</remarks>
internal sealed class FailureDetector(TimeSpan timeout)
{
    private Dictionary<Member, Health> _healthByMember = [];

    public void Watch(IEnumerable<Member> members) =>
        _healthByMember = members.ToDictionary(
            member => member,
            member => _healthByMember.GetValueOrDefault(member) ?? new Health()
        );

    public void OnHeartbeat(Member member) => _healthByMember[member] = new Health();

    public void OnExited(Member member) => _healthByMember[member].HasExited = true;

    public void Tick()
    {
        foreach (var health in _healthByMember.Values)
        {
            health.Silence += ChordNode.TickInterval;
        }
    }

    public bool IsOverdue(Member member) => _healthByMember[member].Silence > ChordNode.TickInterval;

    public bool HasFailed(Member member) => HasExited(member) || _healthByMember[member].Silence > timeout;

    /// <summary>Returns all members that have exited, and the silent ones whose keys have another replica.</summary>
    /// <remarks>A silent node may be paused or cut off. If it has the last copy of a key, the ring waits.</remarks>
    public HashSet<Member> ChooseMembersToRemove(Ring ring)
    {
        var removed = ring.Members.Where(HasExited).ToHashSet();
        foreach (var member in ring.Members.Where(HasFailed))
        {
            Member[] neighbors = [ring.GetPredecessor(member), ring.GetSuccessor(member)];
            if (ring.Members.Count > 1 && !removed.Overlaps(neighbors))
            {
                removed.Add(member);
            }
        }

        return removed;
    }

    private bool HasExited(Member member) => _healthByMember[member].HasExited;

    private sealed class Health
    {
        public TimeSpan Silence { get; set; }

        public bool HasExited { get; set; }
    }
}
