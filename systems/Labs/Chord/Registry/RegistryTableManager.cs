using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>Serializes all changes to the registry's table.</summary>
/// <remarks>A change is durable before it becomes visible. Readers get the current table without locking.</remarks>
/// <param name="file">The file to which each change is written first.</param>
/// <param name="print">
/// Receives a line for each registration, in order. This class holds its lock during the call, so the callback must not
/// block.
/// </param>
internal sealed class RegistryTableManager(RegistryTable table, RegistryTableFile file, Action<string> print)
{
    private readonly Lock _lock = new();
    private NodeIdGenerator _idGenerator = NodeIdGenerator.FromPosition(table.IdBits, table.IdGeneratorPosition);
    private volatile RegistryTable _table = table;

    public RegistryTable Table => _table;

    /// <summary>Registers a node and prints its ID and neighbors.</summary>
    /// <returns>The node, or null if the table is full.</returns>
    /// <exception cref="IOException">The table cannot be written to disk. The node is not registered.</exception>
    public RegisteredNode? RegisterNode(HostAndPort address)
    {
        lock (_lock)
        {
            if (_table.IsFull)
            {
                return null;
            }

            RegistryTable next;
            RegisteredNode added;
            try
            {
                next = _table.WithNode(_idGenerator, address.ToString(), out added);
                file.Save(next);
            }
            catch (IOException)
            {
                _idGenerator = NodeIdGenerator.FromPosition(_table.IdBits, _table.IdGeneratorPosition);
                throw;
            }

            _table = next;
            print(
                ProtocolStrings.FormatIdAssigned(added.Id, next.GetSuccessor(added).Id, next.GetPredecessor(added).Id)
            );
            return added;
        }
    }

    /// <summary>Removes a node.</summary>
    /// <returns>Whether the node was registered.</returns>
    /// <exception cref="IOException">The table cannot be written to disk. The node stays registered.</exception>
    public bool RemoveNode(int id)
    {
        lock (_lock)
        {
            return RemoveNodeLocked(_table.Find(id));
        }
    }

    /// <summary>Removes a node unless its ID has since been assigned to another node.</summary>
    /// <returns>Whether the node was removed.</returns>
    /// <exception cref="IOException">The table cannot be written to disk. The node stays registered.</exception>
    public bool RemoveNode(RegisteredNode node)
    {
        lock (_lock)
        {
            return ReferenceEquals(_table.Find(node.Id), node) && RemoveNodeLocked(node);
        }
    }

    private bool RemoveNodeLocked(RegisteredNode? node)
    {
        if (node is null || _table.WithoutNode(node.Id) is not { } next)
        {
            return false;
        }

        file.Save(next);
        _table = next;
        return true;
    }
}
