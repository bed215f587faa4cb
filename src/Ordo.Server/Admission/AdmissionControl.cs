using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;

namespace Ordo.Server.Admission;

/// <summary>Assigns the requests of all network front ends to flows, which share memory and CPU time fairly.</summary>
/// <remarks>
/// The model is API Priority and Fairness in Kubernetes. Each user has a flow. In a cluster without users, all clients
/// count as one user. Separate pools are the reserves that a flood of ordinary requests cannot touch.
/// </remarks>
internal sealed class AdmissionControl
{
    /// <summary>The smallest pool for ordinary requests. The largest request and its reply fit in it.</summary>
    private const long MinPoolBytes = 32L * 1024 * 1024;

    private readonly Authenticator _authenticator;
    private readonly FairScheduler _scheduler;
    private readonly FairPool _ordinaryMemory;
    private readonly FairPool _priorityMemory;
    private readonly ConcurrentDictionary<(ulong UserId, FairPool Pool), Flow> _flows = [];

    /// <param name="heapBytes">The heap size that the member plans for.</param>
    public AdmissionControl(Authenticator authenticator, FairScheduler scheduler, long heapBytes)
    {
        var poolBytes = Math.Max(heapBytes / 6, MinPoolBytes);
        _authenticator = authenticator;
        _scheduler = scheduler;
        _ordinaryMemory = new FairPool(poolBytes);
        _priorityMemory = new FairPool(poolBytes / 8);
        WatchMemory = new FairPool(Math.Max(heapBytes / 16, MinPoolBytes / 4));
        Anonymous = new Flow(_scheduler, new FairPool(MinPoolBytes / 4));
        Logins = new Flow(_scheduler, Anonymous.Memory) { CanBeThrottled = false };
        HealthChecks = new Flow(_scheduler, new FairPool(MinPoolBytes / 4)) { CanBeThrottled = false };
    }

    public static OperationError BusyError { get; } =
        OperationError.Unavailable(
            "Busy: this user's requests have used up their share of this member's memory. Retry after a moment, "
                + "or send fewer requests at once."
        );

    public FairScheduler Scheduler => _scheduler;

    /// <summary>The one small allowance of all callers who still have to authenticate.</summary>
    public Flow Anonymous { get; }

    /// <summary>Serves ZooKeeper clients until they have sent a token, apart from anonymous HTTP calls.</summary>
    public Flow Logins { get; }

    /// <summary>The reserve for single health checks, which need no credentials.</summary>
    public Flow HealthChecks { get; }

    /// <summary>The pool for ZooKeeper watches and their events. Idle watches could fill any pool for good.</summary>
    public FairPool WatchMemory { get; }

    /// <summary>Returns the flow for a caller's ordinary requests.</summary>
    public Flow GetFlow(Caller caller) => GetFlow(caller, _ordinaryMemory);

    /// <summary>
    /// Returns the flow for a caller's lease renewals and cluster administration. They wait neither for other users nor
    /// for the caller's own ordinary requests.
    /// </summary>
    public Flow GetPriorityFlow(Caller caller) => GetFlow(caller, _priorityMemory);

    public void RegisterMetrics(Meter meter)
    {
        (string Name, FairPool Pool)[] pools =
        [
            ("ordinary", _ordinaryMemory),
            ("priority", _priorityMemory),
            ("anonymous", Anonymous.Memory),
            ("health", HealthChecks.Memory),
            ("watches", WatchMemory),
        ];
        meter.CreateObservableGauge(
            "ordo.admission.memory",
            () => Measure(pool => pool.Held),
            "By",
            "The memory that the requests, replies and watches of clients hold."
        );
        meter.CreateObservableCounter(
            "ordo.admission.rejected",
            () => Measure(pool => pool.RejectionCount),
            description: "Attempts to reserve memory that failed because the user's share was used up."
        );
        meter.CreateObservableCounter(
            "ordo.admission.evicted",
            () => Measure(pool => pool.EvictionCount),
            description: "Calls and connections that were ended because their user held the most of a full pool."
        );

        IEnumerable<Measurement<long>> Measure(Func<FairPool, long> read) =>
            pools.Select(item => new Measurement<long>(
                read(item.Pool),
                KeyValuePair.Create("pool", (object?)item.Name)
            ));
    }

    private Flow GetFlow(Caller caller, FairPool pool)
    {
        var user = caller.User;
        if (user is null && caller.MustAuthenticate)
        {
            return Anonymous;
        }

        var key = (user?.Id ?? 0, pool);
        if (_flows.TryGetValue(key, out var flow))
        {
            return flow;
        }

        ForgetRevokedUsers();
        return _flows.GetOrAdd(key, new Flow(_scheduler, pool));
    }

    private void ForgetRevokedUsers()
    {
        var userIds = _authenticator.Users.Select(user => user.Id).Append(0UL).ToHashSet();
        foreach (var key in _flows.Keys.Where(key => !userIds.Contains(key.UserId)))
        {
            _flows.TryRemove(key, out _);
        }
    }
}
