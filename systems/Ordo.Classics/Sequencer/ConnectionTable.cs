using System.Net.Sockets;

namespace Ordo.Classics.Sequencer;

/// <summary>The open connections of all servers in a process. A full table closes the oldest one.</summary>
/// <remarks>
/// A sequencer's connections are short-lived, so the ones that get closed are those that stay silent or carry an ID
/// whose turn never comes. The servers share one table because they share the process's file descriptors.
/// </remarks>
/// <param name="capacity">How many connections may be open.</param>
internal sealed class ConnectionTable(int capacity) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, Socket> _connections = [];
    private long _oldest = 1;
    private long _newest;

    public int Capacity => capacity;

    /// <summary>Takes ownership of a connection and returns its number.</summary>
    public long Add(Socket connection)
    {
        Socket? evicted = null;
        long number;
        lock (_gate)
        {
            while (_connections.Count >= capacity)
            {
                _connections.Remove(_oldest++, out evicted);
            }

            number = ++_newest;
            _connections.Add(number, connection);
        }

        evicted?.Dispose();
        return number;
    }

    /// <summary>Hands a connection over to the caller, or returns null if it has been closed.</summary>
    public Socket? Remove(long number)
    {
        lock (_gate)
        {
            _connections.Remove(number, out var connection);
            return connection;
        }
    }

    public void Dispose()
    {
        List<Socket> remaining;
        lock (_gate)
        {
            remaining = [.. _connections.Values];
            _connections.Clear();
        }

        remaining.ForEach(connection => connection.Dispose());
    }
}
