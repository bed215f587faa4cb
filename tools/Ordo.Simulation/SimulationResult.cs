using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>How the run of one seed ended, and what happened in it.</summary>
internal sealed class SimulationResult
{
    /// <summary>
    /// The checker name to report when a run tested too little. Such a run violated no invariant, but was too short or
    /// had too few operations or faults.
    /// </summary>
    public const string CoverageCheckerName = "MinimumCoverage";

    private SimulationResult(SimulationWorld world, ulong seed, InvariantViolationException? violation)
    {
        Seed = seed;
        Violation = violation;
        Counters = world.Counters;
        FaultCounts = world.FaultScheduler.CountsByKind;
        SimulatedTime = world.EventQueue.Now - default(Instant);
        EventCount = world.EventQueue.ExecutedEventCount;
        ProfileSummary = $"{world.Profile.MemberCount} members, {world.Profile.FaultTheme.Name}";
    }

    public ulong Seed { get; }

    /// <summary>The violated invariant, or null if the run passed.</summary>
    public InvariantViolationException? Violation { get; }

    public SimulationCounters Counters { get; }

    public IReadOnlyDictionary<string, long> FaultCounts { get; }

    public TimeSpan SimulatedTime { get; }

    /// <summary>The number of events that ran. A replay must have the same number.</summary>
    public long EventCount { get; }

    /// <summary>
    /// A description of the run's cluster size and fault theme (the set of fault kinds that the run favors).
    /// </summary>
    public string ProfileSummary { get; }

    /// <summary>A one-line description of where and why the run failed.</summary>
    public string FailureMessage =>
        $"seed {Seed} ({ProfileSummary}) at {SimulatedTime.TotalSeconds:F6} s, event {EventCount}: "
        + $"{Violation!.Message}";

    /// <summary>
    /// Runs one simulation. <paramref name="theme"/> names a set of fault kinds to inject more often than others. If it
    /// is null, the random seed selects the set. The same arguments always produce the same run.
    /// </summary>
    public static SimulationResult RunSeed(ulong seed, string? theme = null, TextWriter? trace = null)
    {
        var world = new SimulationWorld(seed, theme, trace);
        var violation = InvariantViolationException.RunAndCaptureViolation(world.Run) ?? CheckMinimumCoverage(world);
        if (violation is not null)
        {
            trace?.WriteLine(violation);
        }

        return new SimulationResult(world, seed, violation);
    }

    /// <summary>Checks that the run had enough time, operations and faults to be meaningful.</summary>
    private static InvariantViolationException? CheckMinimumCoverage(SimulationWorld world)
    {
        var faults = world.FaultScheduler.CountsByKind;
        var isSufficient =
            world.EventQueue.Now >= new Instant(60_000_000)
            && world.Counters.ClientOperations >= SimulationWorld.MinClientOperations
            && faults.Values.Sum() >= 8
            && faults.Count >= 4
            && faults.Keys.Any(name => name is "leader killed" or "leader power loss" or "new leaders crash")
            && world.Counters.ProcessStarts > world.MemberIds.Count;
        return isSufficient
            ? null
            : new InvariantViolationException(
                CoverageCheckerName,
                $"{world.Counters.ClientOperations} operations, {faults.Values.Sum()} faults of {faults.Count} kinds"
            );
    }
}
