using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>A fault or repair that the user injects at a given time.</summary>
/// <param name="Spec">The fault in the syntax of <see cref="ManualFaults"/>, such as <c>kill-2</c>.</param>
internal readonly record struct ManualFault(Instant Time, string Spec);

/// <summary>
/// A simulation in which the user injects the faults. The seed, the number of members and the list of faults determine
/// the whole run, so any moment can be reproduced.
/// </summary>
internal sealed class LabExperiment
{
    /// <summary>The size of the smallest cluster that tolerates a failure.</summary>
    public const int MinMembers = 3;

    /// <summary>The size of the largest cluster that fits on the lab's web page.</summary>
    public const int MaxMembers = 7;

    private Queue<(Instant Time, Action InjectFault)> _scheduledFaults = [];

    /// <param name="seed">Determines all random choices, such as delays, timeouts and client requests.</param>
    /// <param name="memberCount"><see cref="MinMembers"/> to <see cref="MaxMembers"/>.</param>
    /// <param name="faults">See <see cref="ReplaceScheduledFaults"/>.</param>
    /// <exception cref="FormatException">The number of members or a fault is invalid.</exception>
    public LabExperiment(ulong seed, int memberCount, params IReadOnlyList<ManualFault> faults)
    {
        if (memberCount is < MinMembers or > MaxMembers)
        {
            throw new FormatException($"Invalid member count {memberCount}. Use {MinMembers} to {MaxMembers} members.");
        }

        World = new SimulationWorld(seed, CreateProfile(memberCount));
        foreach (var host in World.Hosts)
        {
            host.Clock.WallClockOffsetMs = 0; // Only the user skews clocks in the lab.
        }

        ReplaceScheduledFaults(faults);
        World.StartCluster();

        // Without the real client and its gRPC libraries, the page is much smaller.
        World.StartClients(createRetryingClient: number => new IdempotencyKeyClient(World, number));
    }

    public SimulationWorld World { get; }

    /// <summary>The violation that stopped the simulation, or null.</summary>
    public InvariantViolationException? Violation { get; private set; }

    /// <summary>Injects a fault now.</summary>
    /// <exception cref="FormatException">The fault is invalid for this cluster.</exception>
    public void InjectFault(string spec) => RunCapturingViolation(ManualFaults.ParseFaultSpec(World, spec));

    /// <summary>
    /// Replaces the pending faults. Faults with the same time are injected in list order, and faults in the past are
    /// ignored.
    /// </summary>
    /// <exception cref="FormatException">A fault is invalid for this cluster.</exception>
    public void ReplaceScheduledFaults(IEnumerable<ManualFault> faults) =>
        _scheduledFaults = new(
            faults
                .Where(fault => fault.Time >= World.EventQueue.Now)
                .OrderBy(fault => fault.Time.Microseconds)
                .Select(fault => (fault.Time, ManualFaults.ParseFaultSpec(World, fault.Spec)))
        );

    /// <summary>Runs all events and faults that are due before the given time.</summary>
    public void RunUntil(Instant instant) =>
        RunCapturingViolation(() =>
        {
            while (_scheduledFaults.TryPeek(out var fault) && fault.Time < instant)
            {
                World.RunUntil(fault.Time);
                _scheduledFaults.Dequeue().InjectFault();
            }

            World.RunUntil(instant);
        });

    private void RunCapturingViolation(Action action) =>
        Violation ??= InvariantViolationException.RunAndCaptureViolation(action);

    /// <summary>
    /// Creates a profile with about 50 requests per second, frequent snapshots, and enough latency to make messages
    /// visible in flight.
    /// </summary>
    public static SimulationProfile CreateProfile(int memberCount) =>
        new()
        {
            MemberCount = memberCount,
            HasPreparedDirectories = true,
            WaitsForPeersAtStart = false, // A member appears as soon as it has read its disk.
            SegmentBytes = 64 * 1024,
            SnapshotIntervalBytes = 12_000,
            MaxRetainedLogBytes = 5_000,
            MaxAppendBytes = 20_000,
            MinElectionTimeout = TimeSpan.FromMilliseconds(300),
            UsePreVote = true,
            UseCheckQuorum = true,
            UseConflictHints = true,
            FastElectionOnDisconnect = true,
            NetworkProfile = new NetworkProfile(
                TimeSpan.FromMilliseconds(8),
                TimeSpan.FromMilliseconds(14),
                LatencySpikeChance: 0,
                LossChance: 0,
                DuplicateChance: 0,
                PreservesOrder: true
            ),
            FlushLatencyRange = (TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(5)),
            ClientCount = 12,
            MaxThinkTime = TimeSpan.FromMilliseconds(780),
            MaxPendingCommands = 16_384,
            MaxAppliedEntriesPerStep = 4096,
            MaxWorkPerStep = MemberOptions.DefaultMaxWorkPerStep,
            HasTopicClients = true,
            HasConsumers = false,
            HasRollingUpgrade = false,
            StressesDocumentKeys = false,
            FaultTheme = FaultTheme.FromName("all"),
        };
}
