using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Runtime;

namespace Ordo.Server.Admission;

/// <summary>Shares connection slots, and the memory and CPU time that Kestrel spends outside of calls.</summary>
/// <remarks>
/// A new connection always gets a slot, because its user is not known yet. Anonymous connections use the slots
/// that users leave free, and displace only each other. The client ports and the peer port have separate instances.
/// </remarks>
internal sealed partial class ConnectionAdmission
{
    private const long MinUserMemoryBytes = 40L * 1024 * 1024;
    private const long AnonymousMemoryBytes = 16L * 1024 * 1024;

    /// <summary>Waiting for each evicted socket to close would let a flood overflow the listen backlog.</summary>
    private const int MaxClosingSockets = 16;

    /// <summary>The estimated time that Kestrel needs to set up and close a connection.</summary>
    private static readonly TimeSpan AcceptCost = TimeSpan.FromMicroseconds(200);

    private readonly FairScheduler _scheduler;
    private readonly InputFlow _accepts;
    private readonly ILogger _log;
    private readonly LogThrottle _logThrottle;
    private readonly Lock _lock = new();
    private readonly ConditionalWeakTable<Flow, InputFlow> _inputsByUser = [];

    public ConnectionAdmission(FairScheduler scheduler, long heapBytes, ILogger log, TimeProvider clock)
    {
        _scheduler = scheduler;
        _log = log;
        _logThrottle = new LogThrottle(clock);
        UserMemory = new FairPool(Math.Max(heapBytes / 5, MinUserMemoryBytes));
        AnonymousInput = new InputFlow(new Flow(scheduler, AnonymousMemory));

        // Many users may share a proxy's connections.
        ProxyInput = new InputFlow(new Flow(scheduler, UserMemory) { CanBeThrottled = false });

        // The new connections of all users pass through these flows, so throttling them would delay everyone.
        _accepts = new InputFlow(new Flow(scheduler, AnonymousMemory) { CanBeThrottled = false });
        NewInput = new InputFlow(new Flow(scheduler, AnonymousMemory) { CanBeThrottled = false });

        // A user has three flows: input, ordinary calls and priority calls. This weight matches their total.
        BurstInput = new InputFlow(new Flow(scheduler, AnonymousMemory) { CanBeThrottled = false, Weight = 3 });
    }

    /// <summary>Returns the number of slots. It shrinks when more members start in this process.</summary>
    public required Func<int> GetLimit { get; init; }

    /// <summary>Returns the flow of a caller's user, or null if the caller still has to authenticate.</summary>
    public Func<Caller, Flow?> FindUserFlow { get; init; } = _ => null;

    /// <remarks>Evicting the oldest connection would make its client reconnect and evict the next one.</remarks>
    public FairPool UserSlots { get; } = new(capacity: 1) { EvictsNewest = true };

    public FairPool AnonymousSlots { get; } = new(capacity: 1);

    /// <remarks>
    /// The buffers of running calls count both here and in the smaller pool for calls. That pool fills first, so an
    /// ordinary overload is answered with "busy".
    /// </remarks>
    public FairPool UserMemory { get; }

    public FairPool AnonymousMemory { get; } = new(AnonymousMemoryBytes);

    /// <summary>Serves the handshake and the first request, so that they do not wait behind a flood.</summary>
    public InputFlow NewInput { get; }

    /// <summary>Replaces <see cref="NewInput"/> for addresses that have many anonymous connections.</summary>
    public InputFlow BurstInput { get; }

    /// <summary>Serves connections that keep sending without having authenticated.</summary>
    public InputFlow AnonymousInput { get; }

    /// <summary>Serves connections that carry several users. Together they have the share of one more user.</summary>
    public InputFlow ProxyInput { get; }

    public long EvictionCount { get; private set; }

    /// <summary>Accepts the next connection. Returns null if the listener has stopped.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(IConnectionListener listener, CancellationToken cancellation)
    {
        // The work that closes evicted sockets is already queued. Outrunning it would exhaust the file descriptors.
        while (AnonymousSlots.Evicting + UserSlots.Evicting > Math.Min(MaxClosingSockets, AnonymousSlots.Capacity / 4))
        {
            await Task.Yield();
        }

        _accepts.AddCost(AcceptCost);
        if (_accepts.IsOverdrawn)
        {
            await _accepts.WaitForTurn();
        }

        return await listener.AcceptAsync(cancellation) is { } accepted ? Admit(accepted) : null;
    }

    public AdmittedConnection Admit(ConnectionContext accepted)
    {
        // Users cannot take the last eighth of the slots, in which new connections authenticate.
        var limit = GetLimit();
        UserSlots.Capacity = Math.Max(limit * 7L / 8, 1);
        AnonymousSlots.Capacity = Math.Max(limit - UserSlots.Held, 1);
        return new AdmittedConnection(accepted, this);
    }

    /// <summary>Returns the input flow of a caller's user, or null if the caller still has to authenticate.</summary>
    public InputFlow? FindUserInput(Caller? caller) =>
        caller is not null && FindUserFlow(caller) is { } flow
            ? _inputsByUser.GetOrAdd(flow, static (_, self) => self.CreateUserInput(), this)
            : null;

    public void RecordEviction(ConnectionContext connection, FairPool pool)
    {
        var reason =
            pool == UserSlots || pool == AnonymousSlots
                ? $"The port is at its limit of {GetLimit()} connections. Have clients reuse connections, or see "
                    + "requests:maxConnections in the configuration reference."
                : "The memory for connections is used up. Look for a client that does not read its responses.";
        lock (_lock)
        {
            EvictionCount++;
            if (_logThrottle.TryAcquireLogPermit(reason))
            {
                LogEvicted($"{connection.RemoteEndPoint}", $"{connection.LocalEndPoint}", EvictionCount, reason);
            }
        }
    }

    private InputFlow CreateUserInput() => new(new Flow(_scheduler, UserMemory));

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "Evicted the connection from {Remote} to {Local} ({Count} evicted since startup). {Reason}"
    )]
    private partial void LogEvicted(string remote, string local, long count, string reason);
}
