namespace Ordo.Chord.Benchmarks;

/// <summary>What is measured.</summary>
/// <param name="NodeCount">How many processes.</param>
/// <param name="BasePort">Node i listens on base + 10·i.</param>
/// <param name="CallerCounts">Numbers of callers, one run for each.</param>
/// <param name="MeasurementDuration">How long each run takes.</param>
/// <param name="WarmUpDuration">How long it is warmed up before.</param>
/// <param name="KeyCount">How many keys are saved and found.</param>
/// <param name="NodeKillCount">How many nodes are killed at the end, one after the other.</param>
internal sealed record RingBenchOptions(
    int NodeCount,
    int BasePort,
    IReadOnlyList<int> CallerCounts,
    TimeSpan MeasurementDuration,
    TimeSpan WarmUpDuration,
    int KeyCount,
    int NodeKillCount
)
{
    /// <summary>On how many nodes each key is: the default of a node.</summary>
    public int ReplicationFactor { get; } = 3;
}
