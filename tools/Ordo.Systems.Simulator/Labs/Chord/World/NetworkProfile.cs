namespace Ordo.Systems.Simulator.Labs.Chord.World;

/// <summary>The latency, loss and ordering of the simulated network.</summary>
internal sealed record NetworkProfile
{
    /// <summary>The minimum one-way latency.</summary>
    public TimeSpan MinLatency { get; init; } = TimeSpan.FromMicroseconds(500);

    /// <summary>The maximum one-way latency without a spike. Latencies are uniformly distributed.</summary>
    public TimeSpan MaxLatency { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The probability that a message is lost, from 0 to 1.</summary>
    public double LossChance { get; init; }

    /// <summary>The probability that a message has a latency spike, from 0 to 1.</summary>
    public double LatencySpikeChance { get; init; }

    public TimeSpan MaxSpikeLatency { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether messages from one host to another arrive in the order in which they were sent. Preserving the order uses
    /// memory for each pair of hosts that exchange messages.
    /// </summary>
    public bool PreservesOrder { get; init; } = true;
}
