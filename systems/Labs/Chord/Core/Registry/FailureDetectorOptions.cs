namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>The intervals and thresholds of the registry's failure detector.</summary>
internal sealed record FailureDetectorOptions
{
    /// <summary>
    /// How often the registry probes each node. With the default, the registry removes a killed node within a second.
    /// </summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(0.5);

    /// <summary>The delay before a failed probe is retried. The default gives a node time to reopen its port.</summary>
    public TimeSpan ProbeRetryDelay { get; init; } = TimeSpan.FromSeconds(0.1);

    /// <summary>
    /// How long the registry waits for a response to a probe. The registry also tolerates responses with the wrong node
    /// ID for this long. The default is longer than a garbage collection pause.
    /// </summary>
    public TimeSpan ResponseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a newly registered node has to respond for the first time. A node responds only after it has joined
    /// the ring.
    /// </summary>
    public TimeSpan StartupGracePeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How many consecutive probes must fail before a node is dead. A single failure may only mean that its machine is
    /// busy.
    /// </summary>
    public int MaxConsecutiveFailures { get; init; } = 2;

    /// <summary>How many probes may run at once. Each probe uses a connection and a few kilobytes of memory.</summary>
    public int MaxConcurrentProbes { get; init; } = 256;

    /// <summary>
    /// The longest normal interval between two calls to the failure detector. A longer interval means that the registry
    /// process itself was paused. A probe that times out across such a pause does not count against the node.
    /// </summary>
    public TimeSpan LocalPauseThreshold { get; init; } = TimeSpan.FromSeconds(1);
}
