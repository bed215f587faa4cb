namespace Ordo.Workers.ZeroMq;

/// <summary>The limits and timeouts of all ZeroMQ sockets.</summary>
internal static class ZmqLimits
{
    /// <summary>
    /// The maximum size of one frame of a message. It limits a full queue for one slow subscriber to about 64 MB.
    /// </summary>
    public const int MaxFrameBytes = 64 * 1024;

    /// <summary>
    /// The maximum number of frames that are kept of a received message. Further frames are discarded. Valid messages
    /// have far fewer frames.
    /// </summary>
    public const int MaxFramesPerMessage = 32;

    /// <summary>The queue capacity per peer and direction, in messages. A publisher drops messages beyond it.</summary>
    public const int HighWaterMark = 1000;

    /// <summary>
    /// Caps the reconnect backoff, which starts at 100 ms, so that peers find a restarted broker quickly.
    /// </summary>
    public const int MaxReconnectIntervalMs = 500;

    /// <summary>
    /// The idle time before the first keep-alive probe. A dead peer is detected after 30 seconds in total.
    /// </summary>
    public const int KeepAliveIdleSeconds = 15;

    /// <summary>The interval between unanswered probes.</summary>
    public const int KeepAliveIntervalSeconds = 5;

    /// <summary>The number of unanswered probes after which the connection is closed.</summary>
    public const int KeepAliveProbeCount = 3;

    /// <summary>How long a stopping worker waits for its last response to be sent.</summary>
    public const int LingerMs = 300;
}
