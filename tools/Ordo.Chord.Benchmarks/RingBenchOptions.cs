namespace Ordo.Chord.Benchmarks;

/// <summary>The settings of the ring benchmark.</summary>
/// <param name="NodeCount">The number of node processes.</param>
/// <param name="BasePort">Node i listens on base + 10·i.</param>
/// <param name="CallerCounts">Numbers of callers, one run for each.</param>
/// <param name="MeasurementDuration">How long each run takes.</param>
/// <param name="WarmUpDuration">The warm-up time before each run.</param>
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
    /// <summary>The number of nodes that store each key. It must match the nodes' default.</summary>
    public int ReplicationFactor { get; } = 3;
}
