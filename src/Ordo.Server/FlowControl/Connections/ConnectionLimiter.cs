using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Ordo.Shared;

namespace Ordo.Server.FlowControl;

/// <summary>Shares a number of slots between connections. It is thread-safe.</summary>
/// <remarks>
/// <para>
/// A connection takes one slot, and one more for each <see cref="BytesPerSlot"/> that Kestrel holds for it. The number
/// of slots thus bounds both the connections and their memory.
/// </para>
/// <para>
/// A new connection always gets a slot, because its user is not known yet. Anonymous connections use the slots that
/// users leave free, and displace only each other. The peer port has its own instance, so that clients cannot lock out
/// other members.
/// </para>
/// </remarks>
/// <param name="getSlotCount">Returns the number of slots. It shrinks when more members start in this process.</param>
/// <param name="memoryBytes">The memory that all slots stand for together.</param>
internal sealed partial class ConnectionLimiter(
    Func<int> getSlotCount,
    long memoryBytes,
    UserFlows anonymous,
    ILogger log,
    TimeProvider clock
)
{
    /// <summary>Waiting for each evicted socket to close would let a flood overflow the listen backlog.</summary>
    private const int MaxClosingSockets = 16;

    private readonly LogThrottle _logThrottle = new(clock);
    private readonly Lock _lock = new();
    private long _closedCount;

    public UserFlows Anonymous => anonymous;

    public long BytesPerSlot => memoryBytes / getSlotCount();

    /// <remarks>Evicting the oldest connection would make its client reconnect and evict the next one.</remarks>
    public FairPool UserSlots { get; } = new(capacity: 1) { EvictsNewest = true };

    public FairPool AnonymousSlots { get; } = new(capacity: 1);

    /// <summary>The number of connections that have been evicted and closed.</summary>
    public long ClosedCount => Volatile.Read(ref _closedCount);

    private long ClosingCount => UserSlots.EvictionCount + AnonymousSlots.EvictionCount - ClosedCount;

    /// <summary>Accepts the next connection. Returns null if the listener has stopped.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(IConnectionListener listener, CancellationToken cancellation)
    {
        // The work that closes evicted sockets is already queued. Outrunning it would exhaust the file descriptors.
        while (ClosingCount > Math.Min(MaxClosingSockets, AnonymousSlots.Capacity / 4))
        {
            await Task.Yield();
        }

        return await listener.AcceptAsync(cancellation) is { } accepted ? new LimitedConnection(accepted, this) : null;
    }

    /// <summary>Divides the slots between the two pools. Call it before a connection takes more slots.</summary>
    public void UpdateCapacities()
    {
        // Users cannot take the last eighth of the slots, in which new connections authenticate.
        var slotCount = getSlotCount();
        var maxUserSlots = slotCount * 7L / 8;
        UserSlots.SetCapacity(maxUserSlots);
        AnonymousSlots.SetCapacity(slotCount - Math.Min(UserSlots.Held, maxUserSlots));
    }

    /// <summary>Closes a connection that one of the pools has evicted.</summary>
    public void CloseEvicted(ConnectionContext connection)
    {
        // Count first, so that the metrics include every eviction that a client has seen.
        Interlocked.Increment(ref _closedCount);
        connection.Abort();
        lock (_lock)
        {
            if (_logThrottle.TryAcquireLogPermit(nameof(LogEvicted)))
            {
                LogEvicted(log, $"{connection.RemoteEndPoint}", $"{connection.LocalEndPoint}", getSlotCount());
            }
        }
    }

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "Evicted the connection from {Remote} to {Local}. The port is at its limit of {Limit} connections, "
            + "where one with much unread data counts as several. See requests:maxConnections in the configuration "
            + "reference."
    )]
    private static partial void LogEvicted(ILogger log, string remote, string local, int limit);
}
