using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Ordo.Server.Access;
using Ordo.Server.Operations;

namespace Ordo.Server.FlowControl;

/// <summary>Assigns the callers of all network front ends to flows, which share memory and CPU time fairly.</summary>
/// <remarks>
/// The model is API Priority and Fairness in Kubernetes. In a cluster without users, all clients count as one user.
/// </remarks>
internal sealed class FlowController
{
    /// <summary>The smallest pool for users. The largest request and its reply fit in it.</summary>
    private const long MinUserMemoryBytes = 32L * 1024 * 1024;

    private const long AnonymousMemoryBytes = 8L * 1024 * 1024;

#pragma warning disable RS0030 // CPU time is real even if a test has stopped the member's clock.
    private readonly FairScheduler _scheduler = new(FairScheduler.DefaultMaxWorkers, TimeProvider.System);
#pragma warning restore RS0030
    private readonly Authenticator _authenticator;
    private readonly FairPool _userMemory;

    /// <summary>A separate pool, so that callers without credentials can displace only each other.</summary>
    private readonly FairPool _anonymousMemory = new(AnonymousMemoryBytes);
    private readonly ConcurrentDictionary<ulong, UserFlows> _flowsByUserId = [];

    /// <param name="heapBytes">The heap size that the member plans for.</param>
    public FlowController(Authenticator authenticator, long heapBytes)
    {
        _authenticator = authenticator;
        _userMemory = new FairPool(Math.Max(heapBytes / 5, MinUserMemoryBytes));
        Anonymous = new UserFlows(_scheduler, _anonymousMemory);
        UnknownPeers = new UserFlows(_scheduler, _anonymousMemory);
    }

    public static OperationError BusyError { get; } =
        OperationError.Unavailable(
            "Busy: this user's requests have used up their share of this member's memory. Send fewer requests at once."
        );

    /// <summary>The flows of all clients that still have to authenticate.</summary>
    public UserFlows Anonymous { get; }

    /// <summary>The flows of connections to the peer port whose handshake has not been accepted.</summary>
    public UserFlows UnknownPeers { get; }

    public UserFlows GetFlows(Caller caller)
    {
        var user = caller.User;
        if (user is null && caller.MustAuthenticate)
        {
            return Anonymous;
        }

        var userId = user?.Id ?? 0;
        if (_flowsByUserId.TryGetValue(userId, out var flows))
        {
            return flows;
        }

        ForgetDeletedUsers();
        return _flowsByUserId.GetOrAdd(userId, new UserFlows(_scheduler, _userMemory));
    }

    public void RegisterMetrics(Meter meter)
    {
        meter.CreateObservableGauge(
            "ordo.flow_control.memory",
            () => Measure(pool => pool.Held),
            "By",
            "The memory that the requests, replies and watches of clients hold."
        );
        meter.CreateObservableCounter(
            "ordo.flow_control.rejected",
            () => Measure(pool => pool.RejectionCount),
            description: "Attempts to reserve memory that failed because the user's share was used up."
        );
        meter.CreateObservableCounter(
            "ordo.flow_control.evicted",
            () => Measure(pool => pool.EvictionCount),
            description: "Calls and connections that were ended because their user held the most of a full pool."
        );
    }

    private IEnumerable<Measurement<long>> Measure(Func<FairPool, long> read)
    {
        yield return new(read(_userMemory), new KeyValuePair<string, object?>("pool", "users"));
        yield return new(read(_anonymousMemory), new KeyValuePair<string, object?>("pool", "anonymous"));
    }

    private void ForgetDeletedUsers()
    {
        var userIds = _authenticator.Users.Select(user => user.Id).Append(0UL);
        foreach (var deletedId in _flowsByUserId.Keys.Except(userIds))
        {
            _flowsByUserId.TryRemove(deletedId, out _);
        }
    }
}
