namespace Ordo.Chord.Core.Registry;

/// <summary>When a node is asked whether it lives, and when it is taken for dead.</summary>
internal sealed record FailureDetectorOptions
{
    /// <summary>
    /// How often a node is asked. Default 0.5 s, so that a killed one is out of the table within a second.
    /// </summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// After how long a node that seems gone is asked again. Default 0.1 s: longer than a listener takes to restart.
    /// </summary>
    public TimeSpan ProbeRetryDelay { get; init; } = TimeSpan.FromSeconds(0.1);

    /// <summary>
    /// How long an answer may take, or a node give a wrong id. Default 2 s: longer than a garbage collection.
    /// </summary>
    public TimeSpan ResponseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long after registering a node may first answer. Default 10 s: foreign nodes register before they listen.
    /// </summary>
    public TimeSpan StartupGracePeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How many times in a row a node may refuse or not answer until it is dead. Default 2: busy machines need time.
    /// </summary>
    public int MaxConsecutiveFailures { get; init; } = 2;

    /// <summary>How many nodes are asked at the same time. Default 256: a connection and a few KB each.</summary>
    public int MaxConcurrentProbes { get; init; } = 256;

    /// <summary>
    /// After how long without a look at the clock this process stood still, and silence says nothing. Default 1 s.
    /// </summary>
    public TimeSpan LocalPauseThreshold { get; init; } = TimeSpan.FromSeconds(1);
}
