using Ordo.Chord.Core.Registry;
using Ordo.Chord.Legacy;
using Ordo.CommandLine;

namespace Ordo.Chord.Registry;

/// <summary>The one place where the table changes.</summary>
/// <remarks>
/// A change is on disk before anybody hears of it; readers take the table that stands and never wait.
/// </remarks>
/// <param name="file">Where each change is written first.</param>
/// <param name="print">
/// Gets a line for each node that comes, in the order of the ids: under the gate, so it must not wait.
/// </param>
internal sealed class RegistryTableManager(RegistryTable table, RegistryTableFile file, Action<string> print)
{
    private readonly Lock _lock = new();
    private NodeIdGenerator _idGenerator = NodeIdGenerator.FromPosition(table.IdBits, table.IdGeneratorPosition);
    private volatile RegistryTable _table = table;

    public RegistryTable Table => _table;

    /// <summary>Adds a node and says so.</summary>
    /// <returns>The node; null when the table is full.</returns>
    /// <exception cref="IOException">The table cannot be written; nothing has changed.</exception>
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
                LegacyProtocolStrings.FormatIdAssigned(
                    added.Id,
                    next.GetSuccessor(added).Id,
                    next.GetPredecessor(added).Id
                )
            );
            return added;
        }
    }

    /// <summary>Removes a node.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="IOException">The table cannot be written; nothing has changed.</exception>
    public bool RemoveNode(int id)
    {
        lock (_lock)
        {
            return RemoveNodeLocked(_table.Find(id));
        }
    }

    /// <summary>Removes a node unless its id belongs to another one by now.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="IOException">The table cannot be written; nothing has changed.</exception>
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
