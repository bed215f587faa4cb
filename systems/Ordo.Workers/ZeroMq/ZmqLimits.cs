namespace Ordo.Workers.ZeroMq;

/// <summary>The limits of every socket here.</summary>
internal static class ZmqLimits
{
    /// <summary>
    /// Holds a number of some ten thousand digits; <see cref="HighWaterMark"/> of them for a slow subscriber cost 64 MB.
    /// </summary>
    public const int MaxFrameBytes = 64 * 1024;

    /// <summary>
    /// How many frames of a message are looked at: the longest one of ours has ten, and more make no sense.
    /// </summary>
    public const int MaxFramesPerMessage = 32;

    /// <summary>
    /// How many messages wait for one peer, each way (libzmq's own default); a publisher drops the rest.
    /// </summary>
    public const int HighWaterMark = 1000;

    /// <summary>
    /// libzmq begins with 100 ms and doubles it; this is short, so that a broker that is back is noticed at once.
    /// </summary>
    public const int MaxReconnectIntervalMs = 500;

    /// <summary>
    /// When a silent connection is first asked: four packets a minute, and a dead one is noticed within half a minute.
    /// </summary>
    public const int KeepAliveIdleSeconds = 15;

    /// <summary>Without an answer, which takes a round trip, it is asked again.</summary>
    public const int KeepAliveIntervalSeconds = 5;

    /// <summary>So many in vain, and the connection is broken: two packets may be lost.</summary>
    public const int KeepAliveProbeCount = 3;

    /// <summary>
    /// How long a worker that ends waits for its last message to go out: one round trip through a slow network.
    /// </summary>
    public const int LingerMs = 300;
}
