using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// One simulation run. The members run production code on a simulated network, with simulated disks and clocks. The run
/// also includes clients, faults and checkers. Everything happens on one thread, and the same seed always produces the
/// same run.
/// </summary>
internal sealed partial class SimulationWorld
{
    /// <summary>The number of operations that every run completes before its clients stop.</summary>
    public const int MinClientOperations = 2000;

    private const int InitializationTrialCount = 5;

    private static readonly Instant FaultsStartAt = new(1_500_000);
    private static readonly Instant FaultsEndAt = new(50_000_000);
    private static readonly Instant DiskHangStartsAt = new(52_000_000);
    private static readonly Instant DiskHangEndsAt = new(58_000_000);
    private static readonly Instant EarliestEndTime = new(60_000_000);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromSeconds(40);

    private readonly ulong _seed;
    private readonly TextWriter? _traceSink;
    private readonly SeededRandom _random;
    private readonly List<SimulatedClient> _clients = [];
    private readonly List<Action> _finalChecks = [];
    private long _lastAttemptId;
    private bool _hasLowRetentionLimitEnded;

    public SimulationWorld(ulong seed, string? theme = null, TextWriter? trace = null)
        : this(seed, SimulationProfile.CreateRandom(CreateNamedRandom(seed, "profile"), theme), trace) { }

    /// <param name="externalLogBackend">The service that stores the log, or null if the members run Raft.</param>
    /// <param name="restored">
    /// The initial configuration and state of a restored cluster, or null for a new cluster.
    /// </param>
    public SimulationWorld(
        ulong seed,
        SimulationProfile profile,
        TextWriter? trace = null,
        ISimulatedLogBackend? externalLogBackend = null,
        RestoredClusterInitialState? restored = null
    )
    {
        ExternalLogBackend = externalLogBackend;
        _seed = seed;
        _traceSink = trace;
        _random = CreateNamedRandom("world");
        Trace = new SimulationTrace(trace, EventQueue);
        Profile = profile;
        MemberIds = [.. Enumerable.Range(1, Profile.MemberCount).Select(number => new MemberId(number))];
        var limits = CounterModule.Modules.Limits with { MinSegmentBytes = profile.MinMessageSegmentBytes };
        Modules = CounterModule.Modules.WithLimits(limits);
        Checkers = new InvariantCheckers(
            MemberIds,
            Modules,
            InitialFeatureLevel,
            Counters,
            usesLocalLog: externalLogBackend is null,
            restored
        )
        {
            LockCheckers = profile.HasLockClients ? new LockCheckers(Counters) : null,
        };
        Initialization = new SimulatedInitialization(this);
        Observer = new ClusterObserver(this);
        Network = new SimulatedNetwork(this, MemberIds);
        Hosts = [.. MemberIds.Select(member => new SimulatedHost(this, member))];
        FaultScheduler = new FaultScheduler(this);
        MembershipFaults = new MembershipFaults(this);
        var firstIndex = _random.Next(Hosts.Count);
        HostsWithUnreliableClocks =
        [
            .. Enumerable.Range(firstIndex, (Hosts.Count - 1) / 2).Select(index => Hosts[index % Hosts.Count]),
        ];
        foreach (var host in HostsWithUnreliableClocks.Where(_ => _random.NextBool(0.5)))
        {
            host.Clock.WallClockOffsetMs = ClockFaults.PickWallClockOffset(_random, isSingleMember: false);
        }
    }

    public EventQueue EventQueue { get; } = new();

    public SimulationTrace Trace { get; }

    public SimulationCounters Counters { get; } = new();

    public SimulationProfile Profile { get; }

    public ModuleSet Modules { get; }

    public IReadOnlyList<MemberId> MemberIds { get; }

    public IReadOnlyList<SimulatedHost> Hosts { get; }

    /// <summary>
    /// The hosts whose wall clocks the simulator may set wrong. They are always a minority of the cluster.
    /// </summary>
    public IReadOnlyList<SimulatedHost> HostsWithUnreliableClocks { get; }

    public SimulatedNetwork Network { get; }

    /// <summary>The service that stores the log, or null if the members run Raft.</summary>
    public ISimulatedLogBackend? ExternalLogBackend { get; }

    public ILogBackendFactory LogBackendFactory => ExternalLogBackend?.Factory ?? RaftLogBackendFactory.Instance;

    public SimulatedInitialization Initialization { get; }

    /// <summary>Whether this run is an <see cref="InitializationTrial"/>.</summary>
    public bool IsInitializationTrial { get; private init; }

    /// <summary>The feature level at which the cluster is created.</summary>
    public int InitialFeatureLevel => Profile.HasRollingUpgrade ? FeatureLevel.Initial : OrdoModules.MaxFeatureLevel;

    public FaultScheduler FaultScheduler { get; }

    public MembershipFaults MembershipFaults { get; }

    public InvariantCheckers Checkers { get; }

    public ClusterObserver Observer { get; }

    /// <summary>The time at which any client last received the result of a command.</summary>
    public Instant LastCommandResultAt { get; set; }

    /// <summary>The time at which any member last received a chunk of a snapshot.</summary>
    public Instant LastSnapshotChunkAt { get; set; }

    /// <summary>The time after which clients start no new requests.</summary>
    public Instant ClientsStopAt { get; private set; } = Instant.DistantFuture;

    /// <summary>The current value of <see cref="MemberOptions.MaxRetainedLogBytes"/> for all members.</summary>
    public long MaxRetainedLogBytes => _hasLowRetentionLimitEnded ? long.MaxValue : Profile.MaxRetainedLogBytes;

    public SimulatedHost GetHost(MemberId member) => Hosts[member.Value - 1];

    /// <summary>
    /// Creates a random number generator for one component, so that its use does not affect other components. The
    /// generator's seed depends on the run's seed and the given name.
    /// </summary>
    public SeededRandom CreateNamedRandom(string streamName) => CreateNamedRandom(_seed, streamName);

    /// <summary>Picks the one-way delay between a client and a member.</summary>
    public TimeSpan PickClientNetworkDelay() =>
        _random.NextInRange(TimeSpan.FromMicroseconds(20), TimeSpan.FromMicroseconds(300));

    public long NextAttemptId() => ++_lastAttemptId;

    /// <summary>Creates a version 4 UUID from the seeded random stream (RFC 9562, section 5.4).</summary>
    public Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        BitConverter.TryWriteBytes(bytes, _random.NextUInt64());
        BitConverter.TryWriteBytes(bytes[8..], _random.NextUInt64());
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | 0x40), (byte)((bytes[8] & 0x3F) | 0x80));
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>Adds a check that runs at the end of the simulation.</summary>
    public void AddFinalCheck(Action check) => _finalChecks.Add(check);

    /// <summary>Runs to the end.</summary>
    /// <exception cref="InvariantViolationException">An invariant was violated.</exception>
    public void Run()
    {
        Trace.WriteLine($"seed {_seed} {Profile}");
        RunInitializationTrials();
        StartCluster();
        StartClients();
        StartLockClients(FaultsEndAt);
        var readinessProber = new ReadinessProber(this);
        readinessProber.Start();
        var uniquenessChecker = new NumberUniquenessChecker();
        var generator = new CommandGenerator(CreateNamedRandom("generated commands"), uniquenessChecker)
        {
            MaxBudgetBytes = Profile.BudgetBytes,
            MaxDiskBudgetBytes = Profile.DiskBudgetBytes,
        };
        if (Profile.HasRandomCommandClients)
        {
            StartRandomCommandClients(generator, uniquenessChecker);
        }

        FaultScheduler.ScheduleFaults(FaultsStartAt, FaultsEndAt);
        ScheduleRecoveries();
        if (CreateNamedRandom("members").NextBool(0.4))
        {
            MembershipFaults.ScheduleFaults(FaultsStartAt, FaultsEndAt);
        }

        RunUntil(FaultsEndAt);
        Trace.WriteLine($"QUIET: all faults end");
        FaultScheduler.HealAll();
        EndLowRetentionLimit();
        Checkers.ClusterTimeChecker.SetFaultsEndTime(EventQueue.Now + TimeSpan.FromSeconds(2));
        RunUntil(DiskHangStartsAt);
        WaitUntilReplacedMembersAreVoters();
        CheckProgressWithHungDisk();
        RunUntilMinOperations();
        StopClients();
        WaitForConvergence();
        WaitUntilAbandonedLeasesExpire();
        readinessProber.CheckAllMembersAreReady();
        CheckRecoveryOfQuietCluster();
        RunUntil(EarliestEndTime);
        _finalChecks.ForEach(check => check());
        CheckFinalHistory();
        CheckFinalTopics();
        Checkers.ExactlyOnceChecker.CheckFinalState();
        Checkers.ClusterTimeChecker.CheckFinalState();
        if (Profile.HasRandomCommandClients)
        {
            RunBackupRestoreCycles(generator, uniquenessChecker);
        }
    }

    /// <summary>Runs each trial on hosts of its own, with the network profile and log backend of this run.</summary>
    public void RunInitializationTrials()
    {
        var random = CreateNamedRandom("initialization trials");
        for (var number = 1; number <= InitializationTrialCount; number++)
        {
            var profile = Profile with { MemberCount = 1 + random.Next(5), HasRollingUpgrade = false };
            Trace.WriteLine($"INITIALIZATION TRIAL {number} with {profile.MemberCount} members");
            var trial = new SimulationWorld(random.NextUInt64(), profile, _traceSink, ExternalLogBackend)
            {
                IsInitializationTrial = true,
            };
            new InitializationTrial(trial).Run();

            // Crashes in a trial must not satisfy the coverage checks of the main run.
            trial.Counters.ProcessStarts = 0;
            trial.Counters.StopsOnDiskError = 0;
            Counters.Add(trial.Counters);
        }

        Trace.WriteLine($"MAIN RUN");
    }

    /// <summary>Schedules the start of each member, and the creation of their cluster.</summary>
    public void StartCluster()
    {
        if (Profile.HasPreparedDirectories)
        {
            foreach (var identity in DirectoryIdentity.CreateForNewCluster(NewGuid(), MemberIds, NewGuid))
            {
                var configuration = identity.Configuration! with { InitialFeatureLevel = InitialFeatureLevel };
                MemberDirectory.SaveIdentity(
                    GetHost(identity.Member).Disk,
                    identity with
                    {
                        Configuration = configuration,
                    }
                );
            }
        }
        else
        {
            Initialization.StartOperators();
        }

        foreach (var host in Profile.HasRollingUpgrade ? Hosts : [])
        {
            host.InstallVersionWithFeatureLevel(FeatureLevel.Initial);
            EventQueue.ScheduleAfter(_random.NextInRange(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)), () =>
                host.InstallVersionWithFeatureLevel(CounterModule.RequiredFeatureLevel)
            );
        }

        foreach (var host in Hosts)
        {
            host.StartProcessAfter(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)));
        }
    }

    public void StartClients() => StartClients(number => new SessionClient(this, number));

    public void StartClients(Func<int, SimulatedClient> createRetryingClient)
    {
        for (var number = 1; number <= Profile.ClientCount; number++)
        {
            SimulatedClient client = (number % 4) switch
            {
                0 => new AtMostOnceClient(this, number),
                1 => new IdempotencyKeyClient(this, number),
                2 => createRetryingClient(number),
                _ => new SequenceReaderClient(this, number),
            };
            _clients.Add(client);
        }

        if (Profile.HasTopicClients)
        {
            var next = Profile.ClientCount + 1;
            _clients.AddRange([
                new ResumingReaderClient(this, next, SimulatedClient.RetentionTopicName),
                new ResumingReaderClient(this, next + 1, SimulatedClient.ShortLivedTopicName),
            ]);
        }

        if (Profile is { HasTopicClients: true, HasConsumers: true })
        {
            _clients.Add(new ConsumerClient(this, 501, SimulatedClient.RetentionTopicName));
            _clients.Add(new ConsumerClient(this, 502, SimulatedClient.RetentionTopicName));
            _clients.Add(new ConsumerClient(this, 503, SimulatedClient.ShortLivedTopicName));
        }

        if (CreateNamedRandom("documents").NextBool(0.4))
        {
            _clients.AddRange(Enumerable.Range(101, 3).Select(number => new DocumentNumberingClient(this, number)));
        }

        if (Profile.HasRollingUpgrade)
        {
            _clients.Add(new CounterClient(this, number: 111));
        }

        _clients.ForEach(client => client.Start());
    }

    /// <summary>Lets the clients finish their pending requests, but start no new ones.</summary>
    public void StopClients() => ClientsStopAt = EventQueue.Now;

    /// <summary>Runs all events that are due before the given time.</summary>
    public void RunUntil(Instant instant)
    {
        while (EventQueue.RunNext(instant)) { }
    }

    /// <summary>
    /// Lets the members retain as much log as real ones do. The profile's limit can be less than the log between two
    /// snapshots. A transfer that outlasts one interval then starts again for as long as the clients write. Such a
    /// limit is a fault, so it must end before progress is required.
    /// </summary>
    private void EndLowRetentionLimit()
    {
        _hasLowRetentionLimitEnded = true;
        foreach (var host in Hosts)
        {
            host.Process?.MemberOptions?.MaxRetainedLogBytes = MaxRetainedLogBytes;
        }
    }

    /// <summary>
    /// Waits until every replaced member has caught up and become a voter. Clients keep sending requests meanwhile.
    /// </summary>
    private void WaitUntilReplacedMembersAreVoters()
    {
        var deadline = EventQueue.Now + ConvergenceTimeout;
        while (MembershipFaults.ActiveFaultCount > 0 && EventQueue.Now < deadline)
        {
            RunUntil(EventQueue.Now + TimeSpan.FromMilliseconds(100));
        }

        if (MembershipFaults.ActiveFaultCount > 0)
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                "a replaced member did not become a voter after the faults ended"
            );
        }
    }

    /// <summary>
    /// Hangs one disk, usually that of the current or next leader, and checks that the remaining quorum keeps serving
    /// clients.
    /// </summary>
    private void CheckProgressWithHungDisk()
    {
        var until = EventQueue.Now + (DiskHangEndsAt - DiskHangStartsAt);
        if (MemberIds.Count < 3)
        {
            RunUntil(until);
            return;
        }

        var kind = FaultKind.FromName(_random.NextBool(0.5) ? "hanging disk" : "hanging disk of a new leader");
        var context = new FaultContext(this, _random, kind);
        var heal = kind.Inject(context);
        if (!Hosts.Any(host => host.IsDiskHung))
        {
            context.LeaderHost?.ProcessWithStartedMember!.TransferLeadership();
        }

        RunUntil(until);
        WaitWhileCatchUpBlocksQuorum();
        LivenessChecker.CheckProgressDuringFault(
            kind.Name,
            EventQueue.Now - LastCommandResultAt,
            Profile.MinElectionTimeout
        );
        heal?.Invoke();
    }

    /// <summary>Extends the simulation while clients get no results and a member is receiving a snapshot.</summary>
    /// <remarks>
    /// A member cannot acknowledge entries until it has the whole snapshot. The transfer can take many seconds if
    /// chunks are small. The disk that the caller has stalled is not repaired during this wait. If the transfer stalls
    /// or times out, clients still get no results, and the caller's liveness check fails.
    /// </remarks>
    public void WaitWhileCatchUpBlocksQuorum()
    {
        var maxStall = LivenessChecker.GetMaxStall(Profile.MinElectionTimeout);
        var deadline = EventQueue.Now + ConvergenceTimeout;
        while (
            EventQueue.Now - LastCommandResultAt > maxStall
            && EventQueue.Now - LastSnapshotChunkAt <= maxStall
            && EventQueue.Now < deadline
        )
        {
            RunUntil(EventQueue.Now + TimeSpan.FromMilliseconds(100));
        }
    }

    private void RunUntilMinOperations()
    {
        var deadline = EventQueue.Now + (10 * ConvergenceTimeout);
        while (Counters.ClientOperations < MinClientOperations)
        {
            if (EventQueue.Now >= deadline)
            {
                throw new InvariantViolationException(
                    nameof(LivenessChecker),
                    $"only {Counters.ClientOperations} requests completed before the deadline"
                );
            }

            RunUntil(EventQueue.Now + TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Waits until the clients have stopped and all members are voters with the same state.</summary>
    public void WaitForConvergence()
    {
        var deadline = EventQueue.Now + ConvergenceTimeout;
        while (
            EventQueue.Now < deadline
            && !Checkers.LivenessChecker.HasConverged(CountActiveClientsAndMemberFaults(), GetAppliedIndexes())
        )
        {
            RunUntil(EventQueue.Now + TimeSpan.FromMilliseconds(100));
        }

        Checkers.LivenessChecker.CheckConverged(CountActiveClientsAndMemberFaults(), GetAppliedIndexes());
    }

    /// <summary>Checks that each member has every retained message that a client has published.</summary>
    private void CheckFinalTopics()
    {
        foreach (var topics in Hosts.Select(host => host.ProcessWithStartedMember!.Member!.State.Topics))
        {
            foreach (
                var topic in topics
                    .List(after: "", limit: 100)
                    .Where(topic => topic.Name != ConsumerChecker.DeadLetterTopic)
                    .Where(topic =>
                        !topic.Name.StartsWith(CommandGenerator.GeneratedNamePrefix, StringComparison.Ordinal)
                    )
            )
            {
                var cursor = new TopicCursor(topic.Id, topic.FirstRetainedOffset);
                while (topics.ReadPage(topic.Name, cursor) is { } page)
                {
                    Checkers.TopicReadChecker.CheckPage(cursor, page);
                    cursor = page.NextCursor;
                }

                Checkers.TopicReadChecker.CheckEndOfTopic(cursor);
            }
        }
    }

    /// <summary>Checks that no member has lost a register entry, a void, the key of an entry or a message.</summary>
    public void CheckFinalHistory()
    {
        foreach (var host in Hosts)
        {
            var state = host.ProcessWithStartedMember!.Member!.State;
            try
            {
                state.VerifyHistory();
            }
            catch (HistoryReadException failure)
            {
                throw new InvariantViolationException("VerifyHistory", $"M{host.MemberId}: {failure.Message}", failure);
            }

            Checkers.RegisterNumberChecker.CheckFinalState(DocumentNumberingClient.ListNumbers(state));
        }
    }

    private static SeededRandom CreateNamedRandom(ulong seed, string streamName) =>
        new(Hash64.Compute(Encoding.UTF8.GetBytes(streamName), seed));

    private int CountActiveClientsAndMemberFaults() =>
        _clients.Count(client => !client.HasStopped) + MembershipFaults.ActiveFaultCount;

    private List<Raft.LogIndex?> GetAppliedIndexes() =>
        [.. Hosts.Select(host => host.ProcessWithStartedMember?.Member?.AppliedIndex)];
}
