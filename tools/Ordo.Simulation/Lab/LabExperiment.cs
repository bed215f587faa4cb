using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A fault that somebody injects, or ends, and when.</summary>
/// <param name="Spec">In the words of <see cref="ManualFaults"/>, such as <c>kill-2</c>.</param>
internal readonly record struct ManualFault(Instant Time, string Spec);

/// <summary>
/// A world that somebody watches, and whose faults are injected by hand. The seed, the number of members and the list
/// of these faults say everything that happens in it: any moment can be seen again.
/// </summary>
internal sealed class LabExperiment
{
    /// <summary>One alone has nobody to agree with, and more do not fit on a page.</summary>
    public const int MinMembers = 3;

    /// <summary>See <see cref="MinMembers"/>.</summary>
    public const int MaxMembers = 7;

    private Queue<(Instant Time, Action InjectFault)> _scheduledFaults = [];

    /// <param name="seed">Says what nobody else decides: delays, who votes first, what clients ask for.</param>
    /// <param name="memberCount"><see cref="MinMembers"/> to <see cref="MaxMembers"/>.</param>
    /// <param name="faults">See <see cref="ReplaceScheduledFaults"/>.</param>
    /// <exception cref="FormatException">One of the faults cannot be done in this world.</exception>
    public LabExperiment(ulong seed, int memberCount, params IReadOnlyList<ManualFault> faults)
    {
        if (memberCount is < MinMembers or > MaxMembers)
        {
            throw new FormatException(
                $"{memberCount} members are too few or too many: {MinMembers} to {MaxMembers} can be looked at."
            );
        }

        World = new SimulationWorld(seed, CreateProfile(memberCount));
        foreach (var host in World.Hosts)
        {
            host.Clock.WallClockOffsetMs = 0; // Clocks are wrong when somebody sets them wrong.
        }

        ReplaceScheduledFaults(faults);
        World.BootstrapCluster();
        World.StartClients();
    }

    public SimulationWorld World { get; }

    /// <summary>The promise that was broken. From then on nothing happens any more.</summary>
    public InvariantViolationException? Violation { get; private set; }

    /// <summary>Injects a fault now.</summary>
    /// <exception cref="FormatException">There is none of that name in this world.</exception>
    public void InjectFault(string spec) => RunCapturingViolation(ManualFaults.ParseFaultSpec(World, spec));

    /// <summary>
    /// Says which faults are still to come, in place of what was said before. They happen when their time comes, those
    /// of one instant in the order of the list; those of the past are left out.
    /// </summary>
    /// <exception cref="FormatException">One of them cannot be done in this world.</exception>
    public void ReplaceScheduledFaults(IEnumerable<ManualFault> faults) =>
        _scheduledFaults = new(
            faults
                .Where(fault => fault.Time >= World.EventQueue.Now)
                .OrderBy(fault => fault.Time.Microseconds)
                .Select(fault => (fault.Time, ManualFaults.ParseFaultSpec(World, fault.Spec)))
        );

    /// <summary>Lets everything happen that is due before an instant.</summary>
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
    /// Members in neighbouring cities, so that messages can be seen on their way, with 50 requests a second. Snapshots
    /// come often.
    /// </summary>
    private static SimulationProfile CreateProfile(int memberCount) =>
        new()
        {
            MemberCount = memberCount,
            BootstrapsByHandshake = false,
            BootstrapsByClusterName = false,
            WaitsForPeersAtStart = false, // A member appears as soon as it has read its disk.
            SegmentBytes = 64 * 1024,
            SnapshotIntervalBytes = 12_000,
            SnapshotCatchUpEntries = 50,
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
            HasTopicClients = true,
            HasRollingUpgrade = false,
            TopicQuotaBytes = Quotas.Default.MaxTotalTopicBytes,
            FaultTheme = FaultTheme.FromName("all"),
        };
}
