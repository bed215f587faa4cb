using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>A node that has an ID.</summary>
/// <param name="Incarnation">
/// A random number that identifies the process. A restarted node has lost its keys, so it must not be mistaken for the
/// earlier process at its address.
/// </param>
internal sealed record Member(int Id, Address Address, long Incarnation);

/// <summary>A set of nodes, which determines where each key is stored.</summary>
/// <param name="Members">The nodes in the order of registration.</param>
/// <param name="DrawnIdCount">How many values of <see cref="IdSpace.DrawNodeIds"/> have been used.</param>
/// <param name="Version">The version of the <see cref="View"/> that proposed this ring.</param>
internal sealed record Ring(IdSpace Ids, IReadOnlyList<Member> Members, int DrawnIdCount = 0, long Version = 0)
{
    /// <summary>The registry sends the whole list to every node, and the methods below search it linearly.</summary>
    public const int MaxMembers = 1024;

    public bool IsFull => Members.Count >= Math.Min(Ids.Size, MaxMembers);

    /// <summary>Returns the first node at or after an ID. The ring must not be empty.</summary>
    public Member GetOwner(int id) => Members.MinBy(member => Ids.GetDistance(id, member.Id))!;

    public Member GetSuccessor(Member member) => GetOwner(Ids.Add(member.Id, 1));

    public Member GetPredecessor(Member member) => Members.MaxBy(other => Ids.GetDistance(member.Id, other.Id))!;

    /// <summary>Returns the nodes that store the keys with an ID: first the owner, and then its successor.</summary>
    public IReadOnlyList<Member> GetReplicas(int id)
    {
        if (Members.Count < 2)
        {
            return Members;
        }

        var owner = GetOwner(id);
        return [owner, GetSuccessor(owner)];
    }

    /// <summary>Adds a node with the next free ID. The ring must not be full.</summary>
    public Ring With(Address address, long incarnation)
    {
        // An empty ring starts again with the document's first ID.
        var draws = Ids.DrawNodeIds().Index().Skip(Members.Count == 0 ? 0 : DrawnIdCount);
        var (index, id) = draws.First(draw => Members.All(member => member.Id != draw.Item));
        return this with { Members = [.. Members, new Member(id, address, incarnation)], DrawnIdCount = index + 1 };
    }

    public Ring Without(params IEnumerable<Member> removed) => this with { Members = [.. Members.Except(removed)] };
}
