using System.Collections.Immutable;

namespace Ordo.Chord.Core.Registry;

/// <summary>A node as the registry knows it.</summary>
/// <param name="Id">Its place, 0 to 2^m − 1.</param>
/// <param name="Address">Host and port, as others reach it.</param>
internal sealed record RegisteredNode(int Id, string Address);

/// <summary>All nodes of a ring and who follows whom.</summary>
/// <remarks>
/// A table never changes: a node that comes or goes makes another one of the next version, so that anybody may read
/// this one meanwhile. An address may stand in it several times, since a process that was killed may register again
/// before its end is seen.
/// </remarks>
internal sealed class RegistryTable
{
    /// <summary>
    /// The most nodes of one table: each change writes and sends all of it, some 30 bytes a node and 2 MB at most.
    /// </summary>
    public const int MaxNodes = 1 << 16;

    private readonly ImmutableList<RegisteredNode> _nodesInRegistrationOrder;
    private readonly ImmutableArray<RegisteredNode> _nodesSortedById;

    private RegistryTable(
        int bits,
        ulong version,
        long idGeneratorPosition,
        ImmutableList<RegisteredNode> inRegistrationOrder,
        ImmutableArray<RegisteredNode> byId
    )
    {
        (IdBits, Version, IdGeneratorPosition) = (bits, version, idGeneratorPosition);
        (_nodesInRegistrationOrder, _nodesSortedById) = (inRegistrationOrder, byId);
    }

    /// <summary>m: the ring has 2^m places.</summary>
    public int IdBits { get; }

    public ulong Version { get; }

    /// <summary>
    /// Where the sequence of ids stands after the last node that came (<see cref="NodeIdGenerator.RandomDrawCount"/>).
    /// </summary>
    public long IdGeneratorPosition { get; }

    /// <summary>The nodes in the order in which they registered.</summary>
    public IReadOnlyList<RegisteredNode> Nodes => _nodesInRegistrationOrder;

    public bool IsFull => _nodesSortedById.Length == GetCapacity(IdBits);

    /// <summary>The table of a ring without nodes.</summary>
    public static RegistryTable CreateEmpty(int bits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bits, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bits, IdSpace.MaxLegacyBits);
        return new RegistryTable(bits, 0, 0, [], []);
    }

    /// <summary>A table that was written down.</summary>
    /// <returns>
    /// Null when it cannot have been one: ids off the ring or given twice, or more of them than there may be.
    /// </returns>
    public static RegistryTable? Restore(
        int bits,
        ulong version,
        long idGeneratorPosition,
        IReadOnlyList<RegisteredNode> nodes
    )
    {
        if (bits is < 1 or > IdSpace.MaxLegacyBits || idGeneratorPosition < 0 || nodes.Count > GetCapacity(bits))
        {
            return null;
        }

        var byId = ImmutableArray.CreateRange(nodes).Sort(CompareIds);
        for (var i = 0; i < byId.Length; i++)
        {
            if (byId[i].Id < 0 || byId[i].Id > GetMaxId(bits) || (i > 0 && byId[i].Id == byId[i - 1].Id))
            {
                return null;
            }
        }

        return new RegistryTable(bits, version, idGeneratorPosition, [.. nodes], byId);
    }

    /// <summary>The table with one more node, which gets the next free id.</summary>
    /// <param name="idGenerator">The sequence of ids; it stands where this table says.</param>
    /// <exception cref="InvalidOperationException">The table is full.</exception>
    public RegistryTable WithNode(NodeIdGenerator idGenerator, string address, out RegisteredNode added)
    {
        if (IsFull)
        {
            throw new InvalidOperationException("The table is full: ask before a node is added.");
        }

        int id;
        do
        {
            id = idGenerator.Next();
        } while (Find(id) is not null);
        added = new RegisteredNode(id, address);
        return new RegistryTable(
            IdBits,
            Version + 1,
            idGenerator.RandomDrawCount,
            _nodesInRegistrationOrder.Add(added),
            _nodesSortedById.Insert(IndexAtOrAfter(id), added)
        );
    }

    /// <summary>The table without a node; null when it has no such node.</summary>
    public RegistryTable? WithoutNode(int id) =>
        Find(id) is { } node
            ? new RegistryTable(
                IdBits,
                Version + 1,
                IdGeneratorPosition,
                _nodesInRegistrationOrder.Remove(node),
                _nodesSortedById.RemoveAt(IndexAtOrAfter(id))
            )
            : null;

    /// <summary>The node with this id; null when there is none.</summary>
    public RegisteredNode? Find(int id) =>
        IndexAtOrAfter(id) is var index && index < _nodesSortedById.Length && _nodesSortedById[index].Id == id
            ? _nodesSortedById[index]
            : null;

    /// <summary>
    /// The node to which a place belongs: the first at the place, or clockwise from it. The table has a node.
    /// </summary>
    public RegisteredNode FindSuccessor(int id) => _nodesSortedById[IndexAtOrAfter(id) % _nodesSortedById.Length];

    /// <summary>The next node clockwise from this one; a lone node follows itself.</summary>
    public RegisteredNode GetSuccessor(RegisteredNode node) =>
        _nodesSortedById[(IndexAtOrAfter(node.Id) + 1) % _nodesSortedById.Length];

    /// <summary>The next node counter-clockwise from this one; a lone node precedes itself.</summary>
    public RegisteredNode GetPredecessor(RegisteredNode node) =>
        _nodesSortedById[(IndexAtOrAfter(node.Id) + _nodesSortedById.Length - 1) % _nodesSortedById.Length];

    /// <summary>
    /// The owners of the places 1, 2, 4, … 2^(m−1) after a node, in this order, each once; a lone node has itself.
    /// </summary>
    public IReadOnlyList<RegisteredNode> GetFingers(RegisteredNode node)
    {
        var fingers = new List<RegisteredNode>();
        for (var i = 0; i < IdBits; i++)
        {
            var finger = FindSuccessor((int)((node.Id + (1L << i)) & GetMaxId(IdBits)));
            if (!fingers.Contains(finger))
            {
                fingers.Add(finger);
            }
        }

        return fingers;
    }

    private static int GetCapacity(int bits) => (int)Math.Min(MaxNodes, 1L << bits);

    private static int GetMaxId(int bits) => (int)((1L << bits) - 1);

    private static int CompareIds(RegisteredNode left, RegisteredNode right) => left.Id.CompareTo(right.Id);

    /// <summary>Where the first node stands whose id is not smaller; behind all when there is none.</summary>
    private int IndexAtOrAfter(int id)
    {
        var (low, high) = (0, _nodesSortedById.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _nodesSortedById[middle].Id < id ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
