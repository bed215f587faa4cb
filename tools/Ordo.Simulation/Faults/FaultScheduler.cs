using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>Injects, tracks and heals the faults of a run.</summary>
internal sealed class FaultScheduler(SimulationWorld world)
{
    private const int MaxInjectionAttempts = 20;
    private const int MinFaultsPerRun = 12;
    private const int MinFaultKindsPerRun = 5;

    /// <summary>
    /// Fault kinds that work in any cluster. The scheduler injects extra faults of these kinds if a run has had too few
    /// faults.
    /// </summary>
    private static readonly string[] FallbackFaultKindNames =
    [
        "leader killed",
        "slow disk",
        "leader paused",
        "graceful stop",
        "wall clock jump",
        "leader power loss",
    ];

    private static readonly TimeSpan FallbackInjectionWindow = TimeSpan.FromSeconds(18);
    private static readonly TimeSpan InjectionRetryDelay = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan RecentLeaderFaultWindow = TimeSpan.FromSeconds(2);

    private readonly SeededRandom _random = world.CreateNamedRandom("faults");
    private readonly List<Action> _healActions = [];
    private readonly Dictionary<MemberId, (Instant From, Instant To)> _leaderFaultIntervals = [];
    private readonly Dictionary<string, long> _countsByKind = [];
    private Instant _faultPhaseEndsAt;

    /// <summary>The number of faults that have occurred, by the name of the fault kind.</summary>
    public IReadOnlyDictionary<string, long> CountsByKind => _countsByKind;

    /// <summary>
    /// The member that the latest fault affected. Clients send more requests to this member, because bugs are most
    /// likely to show there.
    /// </summary>
    public MemberId? LatestFaultTargetId { get; private set; }

    public bool HasFaultPhaseEnded => world.EventQueue.Now >= _faultPhaseEndsAt;

    /// <summary>Schedules at least a dozen faults in a time range, including a leader crash.</summary>
    public void ScheduleFaults(Instant from, Instant until)
    {
        _faultPhaseEndsAt = until;
        var meanIntervalMs = _random.NextInRange(400, (long)(until - from).TotalMilliseconds / 14);
        var planned = 0;
        for (
            var time = from;
            time < until;
            time += _random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(2 * meanIntervalMs))
        )
        {
            world.EventQueue.ScheduleAt(time, InjectRandomFault);
            planned++;
        }

        for (; planned < MinFaultsPerRun; planned++)
        {
            world.EventQueue.ScheduleAt(from + _random.NextInRange(TimeSpan.Zero, until - from), InjectRandomFault);
        }

        for (var index = 0; index < 2 * FallbackFaultKindNames.Length; index++)
        {
            var kind = FaultKind.FromName(FallbackFaultKindNames[index % FallbackFaultKindNames.Length]);
            world.EventQueue.ScheduleAt(
                until
                    + (
                        (index * FallbackInjectionWindow / (2 * FallbackFaultKindNames.Length))
                        - FallbackInjectionWindow
                    ),
                () => InjectIfTooFewFaults(kind)
            );
        }

        var crash = FaultKind.FromName(_random.NextBool(0.5) ? "leader killed" : "leader power loss");
        world.EventQueue.ScheduleAt(from + _random.NextInRange(TimeSpan.Zero, (until - from) / 2), () =>
            InjectWithRetries(crash, int.MaxValue)
        );
    }

    /// <summary>
    /// Returns whether a member is affected by a pause, partition or clock drift that began while it was the leader.
    /// </summary>
    public bool IsFaultyLeader(MemberId member) =>
        _leaderFaultIntervals.TryGetValue(member, out var interval)
        && world.EventQueue.Now >= interval.From
        && world.EventQueue.Now < interval.To;

    /// <summary>Returns whether <see cref="IsFaultyLeader"/> was true for a member until recently.</summary>
    public bool WasRecentlyFaultyLeader(MemberId member) =>
        _leaderFaultIntervals.TryGetValue(member, out var interval)
        && world.EventQueue.Now >= interval.To
        && world.EventQueue.Now < interval.To + RecentLeaderFaultWindow;

    public void SetFaultTarget(MemberId member, bool isLeader)
    {
        LatestFaultTargetId = member;
        if (isLeader)
        {
            _leaderFaultIntervals[member] = (world.EventQueue.Now, Instant.DistantFuture);
        }
    }

    public void RecordFaultOccurred(FaultKind kind)
    {
        _countsByKind[kind.Name] = _countsByKind.GetValueOrDefault(kind.Name) + 1;
        world.Trace.WriteLine($"FAULT {kind.Name}");
    }

    /// <summary>Heals all active faults and starts all members.</summary>
    public void HealAll()
    {
        foreach (var heal in _healActions.ToArray())
        {
            heal();
        }

        foreach (var member in _leaderFaultIntervals.Keys.ToArray())
        {
            EndLeaderFaultInterval(member);
        }

        LatestFaultTargetId = null;
        world.Network.HealAllLinks();

        // Reordering counts as a fault, because TCP prevents it. A follower rejects every append that overtakes an
        // earlier one, so it may never catch up with busy clients.
        world.Network.CurrentProfile = world.Profile.NetworkProfile with { PreservesOrder = true };
        foreach (var host in world.Hosts)
        {
            host.ClearFaultsAndStartProcess();
        }
    }

    private void InjectIfTooFewFaults(FaultKind kind)
    {
        if (_countsByKind.Values.Sum() < MinFaultsPerRun || _countsByKind.Count < MinFaultKindsPerRun)
        {
            InjectWithRetries(kind, MaxInjectionAttempts);
        }
    }

    /// <summary>
    /// Injects a fault of a random kind. Injection can fail, for example because the cluster is too small. After
    /// several failed attempts, the scheduler picks a kind again.
    /// </summary>
    private void InjectRandomFault() =>
        InjectWithRetries(world.Profile.FaultTheme.PickFaultKind(_random), MaxInjectionAttempts);

    private void InjectWithRetries(FaultKind kind, int remainingAttempts)
    {
        if (HasFaultPhaseEnded)
        {
            return;
        }

        var previousTarget = LatestFaultTargetId;
        LatestFaultTargetId = null;
        if (kind.Inject(new FaultContext(world, _random, kind)) is { } heal)
        {
            ScheduleHeal(kind, heal);
        }
        else
        {
            LatestFaultTargetId = previousTarget;
            world.EventQueue.ScheduleAfter(
                InjectionRetryDelay,
                remainingAttempts > 0 ? () => InjectWithRetries(kind, remainingAttempts - 1) : InjectRandomFault
            );
        }
    }

    private void ScheduleHeal(FaultKind kind, Action heal)
    {
        var target = LatestFaultTargetId;
        var isHealed = false;
        void HealOnce()
        {
            if (!isHealed)
            {
                isHealed = true;
                _healActions.Remove(HealOnce);
                world.Trace.WriteLine($"END {kind.Name}");
                heal();
                EndLeaderFaultInterval(target);
            }
        }

        _healActions.Add(HealOnce);
        world.EventQueue.ScheduleAfter(
            _random.NextInRange(
                TimeSpan.FromMilliseconds(20),
                TimeSpan.FromMilliseconds(_random.NextBool(0.5) ? 700 : 5000)
            ),
            HealOnce
        );
    }

    private void EndLeaderFaultInterval(MemberId? member)
    {
        if (
            member is { } id
            && _leaderFaultIntervals.TryGetValue(id, out var interval)
            && interval.To == Instant.DistantFuture
        )
        {
            _leaderFaultIntervals[id] = (interval.From, world.EventQueue.Now);
        }
    }
}
