namespace Ordo.Chord.Benchmarks;

/// <summary>The settings of the ring benchmark.</summary>
/// <param name="NodeCount">The number of node processes.</param>
/// <param name="BasePort">The start of the port range. Node i listens on port <c>BasePort + 10 * i</c>.</param>
/// <param name="CallerCounts">How many concurrent callers each run uses.</param>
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
    /// <summary>
    /// The number of nodes that store each key. It must equal the default replication factor of a Chord node.
    /// </summary>
    public int ReplicationFactor { get; } = 3;
}
