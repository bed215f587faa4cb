using System.Collections.Immutable;

namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>An entry in the registry's table.</summary>
/// <param name="Id">The node's ID, from 0 to 2^m − 1.</param>
/// <param name="Address">The host and port at which other nodes reach it.</param>
internal sealed record RegisteredNode(int Id, string Address);

/// <summary>An immutable table of all registered nodes.</summary>
/// <remarks>
/// Each change creates a new table with the next version, so readers need no lock. An address can appear more than
/// once, because a restarted process may register before its old entry is removed.
/// </remarks>
internal sealed class RegistryTable
{
    /// <summary>
    /// The maximum number of registered nodes. The registry always writes and sends the whole table, so the table must
    /// stay small. At 30 bytes per node, a full table takes about 2 MB.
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

    /// <summary>The ID length m. The ring has 2^m IDs.</summary>
    public int IdBits { get; }

    public ulong Version { get; }

    /// <summary>The <see cref="NodeIdGenerator.RandomDrawCount"/> after the latest registration.</summary>
    public long IdGeneratorPosition { get; }

    /// <summary>The nodes in the order in which they registered.</summary>
    public IReadOnlyList<RegisteredNode> Nodes => _nodesInRegistrationOrder;

    public bool IsFull => _nodesSortedById.Length == GetCapacity(IdBits);

    public static RegistryTable CreateEmpty(int bits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bits, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bits, IdSpace.MaxRegistryBits);
        return new RegistryTable(bits, 0, 0, [], []);
    }

    /// <summary>Rebuilds a table from its stored fields.</summary>
    /// <returns>
    /// The table, or null if a field is out of range, an ID is duplicated, or there are too many nodes.
    /// </returns>
    public static RegistryTable? Restore(
        int bits,
        ulong version,
        long idGeneratorPosition,
        IReadOnlyList<RegisteredNode> nodes
    )
    {
        if (bits is < 1 or > IdSpace.MaxRegistryBits || idGeneratorPosition < 0 || nodes.Count > GetCapacity(bits))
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

    /// <summary>Returns a table with an additional node, which gets the next free ID.</summary>
    /// <param name="idGenerator">A generator whose position is <see cref="IdGeneratorPosition"/>.</param>
    /// <exception cref="InvalidOperationException">The table is full.</exception>
    public RegistryTable WithNode(NodeIdGenerator idGenerator, string address, out RegisteredNode added)
    {
        if (IsFull)
        {
            throw new InvalidOperationException("The table is full. Check IsFull before adding a node.");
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

    /// <summary>Returns a table without the given node, or null if the node is not registered.</summary>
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

    public RegisteredNode? Find(int id) =>
        IndexAtOrAfter(id) is var index && index < _nodesSortedById.Length && _nodesSortedById[index].Id == id
            ? _nodesSortedById[index]
            : null;

    /// <summary>Returns the first node at or clockwise after an ID. The table must not be empty.</summary>
    public RegisteredNode FindSuccessor(int id) => _nodesSortedById[IndexAtOrAfter(id) % _nodesSortedById.Length];

    /// <summary>Returns the next node clockwise. A single node is its own successor.</summary>
    public RegisteredNode GetSuccessor(RegisteredNode node) =>
        _nodesSortedById[(IndexAtOrAfter(node.Id) + 1) % _nodesSortedById.Length];

    /// <summary>Returns the next node counterclockwise. A single node is its own predecessor.</summary>
    public RegisteredNode GetPredecessor(RegisteredNode node) =>
        _nodesSortedById[(IndexAtOrAfter(node.Id) + _nodesSortedById.Length - 1) % _nodesSortedById.Length];

    /// <summary>
    /// Returns the owners of the IDs at distances 1, 2, 4, … 2^(m−1) from a node, in that order and without duplicates.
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

    /// <summary>
    /// Returns the index of the first node with at least this ID, or the node count if all are smaller.
    /// </summary>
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
