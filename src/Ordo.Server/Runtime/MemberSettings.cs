namespace Ordo.Server.Runtime;

/// <summary>How a member runs, whatever program hosts it.</summary>
/// <remarks>docs/OPERATIONS.md says more of each value.</remarks>
public record MemberSettings
{
    /// <summary>The shortest time without a leader until an election (<c>election:timeoutMinMs</c>).</summary>
    /// <remarks>20 ms to 60 s. Default 300 ms.</remarks>
    public TimeSpan ElectionTimeoutMin { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The longest time without a leader until an election (<c>election:timeoutMaxMs</c>).</summary>
    /// <remarks>20 ms to 120 s. Default 600 ms.</remarks>
    public TimeSpan ElectionTimeoutMax { get; set; } = TimeSpan.FromMilliseconds(600);

    /// <summary>How often a leader shows that it lives (<c>election:heartbeatMs</c>).</summary>
    /// <remarks>1 ms to half of the shortest time-out. Default 50 ms.</remarks>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long a member with an empty data directory listens for an existing cluster before it takes part in
    /// bootstrapping a new one (<c>cluster:discoveryMs</c>).
    /// </summary>
    /// <remarks>
    /// 0 to 10 minutes. The default is 2 seconds; a running cluster dials a missing member twice a second. A member
    /// without a peer port does not wait, because no cluster can reach it.
    /// </remarks>
    public TimeSpan DiscoveryPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How many bytes are delivered between two snapshots (<c>storage:snapshotEveryBytes</c>).</summary>
    /// <remarks>64 KiB to 1 GiB. Default 16 MiB.</remarks>
    public long SnapshotEveryBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>The size of one file of the log in bytes (<c>storage:segmentBytes</c>).</summary>
    /// <remarks>9 to 256 MiB, a multiple of 8. Default 16 MiB.</remarks>
    public int SegmentBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>The upper limit for the messages and checkpoints of all topics (<c>topics:maxBytes</c>).</summary>
    /// <remarks>
    /// 1 MiB to 1 GiB. Default 256 MiB. The quota is lower if a member has too little memory or a lower setting.
    /// </remarks>
    public long MaxTopicBytes { get; set; } = 256L * 1024 * 1024;

    /// <summary>The heap size in bytes that this member plans for (<c>quotas:memoryBytes</c>).</summary>
    /// <remarks>
    /// The cluster's quotas follow from the smallest value among its members. The default, 0, means the heap limit of
    /// the process. Set it if the member shares its process or its machine.
    /// </remarks>
    public long MemoryBytes { get; set; }

    /// <summary>The value of <see cref="MemoryBytes"/>, with the default applied.</summary>
    public long EffectiveMemoryBytes => MemoryBytes > 0 ? MemoryBytes : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The bytes of requests that may be in progress at once. Each is copied several times.</summary>
    public long MaxRequestBytes => Math.Max(EffectiveMemoryBytes / 32, 4 * 1024 * 1024);

    /// <summary>
    /// The most commands, and the most reads, that wait for their outcome at once (<c>requests:maxPending</c>).
    /// </summary>
    /// <remarks>1 to 65 536. Default 16 384.</remarks>
    public int MaxPendingRequests { get; set; } = 16_384;
}
