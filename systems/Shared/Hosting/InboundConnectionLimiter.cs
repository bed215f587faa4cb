using Ordo.Shared;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Limits the incoming connections of several servers, and closes old ones to admit new ones.</summary>
/// <remarks>
/// <para>
/// If new connections were rejected at the limit, anyone could lock out clients and peers by opening connections and
/// staying silent. Instead, each server has two queues. The first holds connections that have not sent a request yet,
/// in order of arrival. The second holds all other connections, in order of their last request.
/// </para>
/// <para>
/// At the limit, the first connection of the longest queue is closed. A flood soon makes its own queue the longest, so
/// only connections in that queue are closed. A flood of silent connections therefore does not affect connections that
/// are in use, and a flood on one server does not affect other servers. A flood of connections that do send requests
/// can close a long-lived stream on the same server.
/// </para>
/// </remarks>
/// <param name="capacity">How many connections all servers together may have open.</param>
internal sealed class InboundConnectionLimiter(int capacity)
{
    private const int MinCapacity = 16;

    private readonly Lock _lock = new();
    private readonly HashSet<LinkedList<Entry>> _nonEmptyEvictionQueues = [];
    private int _connectionCount;

    /// <summary>
    /// The limiter that all servers in this process share. Incoming connections may use half of the free file
    /// descriptors, which leaves the other half for outgoing connections.
    /// </summary>
    public static InboundConnectionLimiter Shared { get; } =
        new(Math.Max(MinCapacity, (FileDescriptorLimit.Read() - FileDescriptorLimit.ReservedDescriptors) / 2));

    public int Capacity => capacity;

    /// <summary>
    /// Returns how many file descriptors the process needs for <see cref="Shared"/> to allow
    /// <paramref name="capacity"/> connections.
    /// </summary>
    public static int GetRequiredFileDescriptors(int capacity) =>
        FileDescriptorLimit.ReservedDescriptors + (2 * capacity);

    private void AddToEvictionQueue(LinkedListNode<Entry> node, LinkedList<Entry> queue)
    {
        queue.AddLast(node);
        _nonEmptyEvictionQueues.Add(queue);
        _connectionCount++;
    }

    /// <summary>Returns false if the connection has already been removed.</summary>
    private bool Remove(LinkedListNode<Entry> node)
    {
        if (node.List is not { } queue)
        {
            return false;
        }

        queue.Remove(node);
        _connectionCount--;
        if (queue.Count == 0)
        {
            _nonEmptyEvictionQueues.Remove(queue);
        }

        return true;
    }

    /// <summary>The connections of one server.</summary>
    /// <param name="table">
    /// The limiter that counts the connections of this server together with those of other servers.
    /// </param>
    /// <param name="maxConnections">How many connections this server may have open.</param>
    public sealed class ServerConnections(InboundConnectionLimiter table, int maxConnections)
    {
        private readonly LinkedList<Entry> _connectionsAwaitingFirstRequest = new();
        private readonly LinkedList<Entry> _activeConnections = new();

        /// <summary>Adds a connection that has just been accepted. If a limit is reached, it closes another.</summary>
        /// <param name="close">Closes the new connection. It may be called on any thread.</param>
        /// <returns>The entry, which the caller disposes when the connection has ended.</returns>
        public Entry AddAndEvictIfFull(Action close)
        {
            var entry = new Entry(table, _activeConnections, close);
            Entry? evicted;
            lock (table._lock)
            {
                evicted = FindEvictionQueue()?.First!.Value;
                if (evicted is not null)
                {
                    table.Remove(evicted.ListNode);
                }

                table.AddToEvictionQueue(entry.ListNode, _connectionsAwaitingFirstRequest);
            }

            if (evicted is not null)
            {
                evicted.CloseConnection();
                RejectionLog.Shared.Report(
                    "Closed a connection to admit another.",
                    $"The limit is {maxConnections} for this server, and {table.Capacity} for the process (ulimit -n)."
                );
            }

            return entry;
        }

        private LinkedList<Entry>? FindEvictionQueue()
        {
            if (_connectionsAwaitingFirstRequest.Count + _activeConnections.Count >= maxConnections)
            {
                return _connectionsAwaitingFirstRequest.Count >= _activeConnections.Count
                    ? _connectionsAwaitingFirstRequest
                    : _activeConnections;
            }

            return table._connectionCount >= table.Capacity
                ? table._nonEmptyEvictionQueues.MaxBy(queue => queue.Count)
                : null;
        }
    }

    /// <summary>One open connection. <see cref="KestrelHost"/> provides it as a feature of the connection.</summary>
    public sealed class Entry : IDisposable
    {
        private readonly InboundConnectionLimiter _table;
        private readonly LinkedList<Entry> _activeConnections;

        internal Entry(InboundConnectionLimiter table, LinkedList<Entry> activeQueue, Action close)
        {
            _table = table;
            _activeConnections = activeQueue;
            CloseConnection = close;
            ListNode = new LinkedListNode<Entry>(this);
        }

        internal Action CloseConnection { get; }

        internal LinkedListNode<Entry> ListNode { get; }

        /// <summary>Records that the connection has carried a valid request.</summary>
        public void MarkActive()
        {
            lock (_table._lock)
            {
                if (_table.Remove(ListNode))
                {
                    _table.AddToEvictionQueue(ListNode, _activeConnections);
                }
            }
        }

        public void Dispose()
        {
            lock (_table._lock)
            {
                _table.Remove(ListNode);
            }
        }
    }
}
