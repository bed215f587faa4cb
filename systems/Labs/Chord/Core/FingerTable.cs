namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The few other nodes that a node uses for routing, and Chord's rule for choosing among them.</summary>
/// <remarks>
/// The fingers are the owners of the IDs at the distances 1, 2, 4, 8 and so on. One of them covers at least half of the
/// way to the last node before any ID, so a lookup among N nodes takes O(log N) hops. See Stoica et al., "Chord: A
/// Scalable Peer-to-peer Lookup Service for Internet Applications", SIGCOMM 2001, section 4.3.
/// </remarks>
internal sealed class FingerTable
{
    private readonly IdSpace _ids;

    public FingerTable(Ring ring, Member self)
    {
        _ids = ring.Ids;
        Self = self;
        Predecessor = ring.GetPredecessor(self);

        var starts = Enumerable.Range(0, _ids.Bits).Select(i => _ids.Add(self.Id, 1 << i));
        Fingers = [.. starts.Select(ring.GetOwner).Distinct()];
    }

    public Member Self { get; }

    public Member Predecessor { get; }

    /// <summary>The fingers in clockwise order, without duplicates.</summary>
    public IReadOnlyList<Member> Fingers { get; }

    public Member Successor => Fingers[0];

    public bool Owns(int id) => _ids.IsInRange(id, after: Predecessor.Id, upTo: Self.Id);

    /// <summary>Returns the node to which a lookup goes next, if this node does not own the ID.</summary>
    public Member GetNextHop(int id) =>
        _ids.IsInRange(id, after: Self.Id, upTo: Successor.Id) ? Successor : ClosestPrecedingFinger(id);

    /// <summary>Returns the farthest finger that does not pass the ID.</summary>
    /// <remarks>Unlike in the paper, that finger may have exactly this ID, and is then the owner.</remarks>
    private Member ClosestPrecedingFinger(int id) =>
        Fingers.Last(finger => _ids.IsInRange(finger.Id, after: Self.Id, upTo: id));
}
