namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>The limits and timeouts of all ZeroMQ sockets.</summary>
internal static class ZmqLimits
{
    /// <summary>
    /// The maximum size of one message frame in bytes. With this limit, the queue for a slow subscriber holds at most
    /// about 64 MB.
    /// </summary>
    public const int MaxFrameBytes = 64 * 1024;

    /// <summary>
    /// The maximum number of frames in a received message. Further frames are discarded. Valid messages have far fewer
    /// frames.
    /// </summary>
    public const int MaxFramesPerMessage = 32;

    /// <summary>
    /// How many messages each peer's send queue and receive queue can hold. A publisher drops further messages while
    /// the send queue is full.
    /// </summary>
    public const int HighWaterMark = 1000;

    /// <summary>
    /// The longest delay between reconnect attempts. The delay starts at 100 ms and grows up to this limit. The limit
    /// is low, so that clients and workers find a restarted broker quickly.
    /// </summary>
    public const int MaxReconnectIntervalMs = 500;

    /// <summary>
    /// The idle time before the first keep-alive probe. A dead peer is detected after 30 seconds in total.
    /// </summary>
    public const int KeepAliveIdleSeconds = 15;

    /// <summary>The interval between TCP keep-alive probes while the peer does not answer.</summary>
    public const int KeepAliveIntervalSeconds = 5;

    /// <summary>How many TCP keep-alive probes may go unanswered before the connection is closed.</summary>
    public const int KeepAliveProbeCount = 3;

    /// <summary>How long a stopping worker waits for its last response to be sent.</summary>
    public const int LingerMs = 300;
}
