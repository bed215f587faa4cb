namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>The socket options that this project uses. The values match the constants of libzmq.</summary>
internal enum ZmqSocketOption
{
    /// <summary>Subscribes to messages that start with the given bytes.</summary>
    Subscribe = 6,

    /// <summary>Whether the current message has more frames.</summary>
    ReceiveMore = 13,

    /// <summary>
    /// How long libzmq keeps trying to send queued messages after the socket is closed, in milliseconds.
    /// </summary>
    Linger = 17,

    /// <summary>The longest pause between two attempts to connect, in milliseconds.</summary>
    MaxReconnectInterval = 21,

    /// <summary>
    /// The maximum frame size in bytes, as a 64-bit value. ZeroMQ disconnects a peer that sends a larger frame.
    /// </summary>
    MaxMessageSize = 22,

    /// <summary>The capacity of the send queue for each peer, in messages.</summary>
    SendHighWaterMark = 23,

    /// <summary>The capacity of the receive queue for each peer, in messages.</summary>
    ReceiveHighWaterMark = 24,

    /// <summary>The endpoint that the socket was last bound to, as a string.</summary>
    LastEndpoint = 32,

    /// <summary>Enables TCP keep-alive. Without it, a socket that only receives cannot detect a dead peer.</summary>
    KeepAlive = 34,

    /// <summary>How many TCP keep-alive probes may go unanswered before the connection is closed.</summary>
    KeepAliveCount = 35,

    /// <summary>The idle time before the first TCP keep-alive probe, in seconds.</summary>
    KeepAliveIdle = 36,

    /// <summary>The interval between unanswered TCP keep-alive probes, in seconds.</summary>
    KeepAliveInterval = 37,

    /// <summary>Queues messages only for established connections, and discards them on a disconnect.</summary>
    Immediate = 39,

    /// <summary>ZMQ_XPUB_VERBOSE. Reports a subscription even if another peer has the same one.</summary>
    ReportAllSubscriptions = 40,

    /// <summary>
    /// Enables IPv6. Set this option only for IPv6 addresses, because it makes libzmq prefer IPv6 when resolving a host
    /// name. A broker listens on IPv4 by default, so the connection would fail.
    /// </summary>
    IPv6 = 42,
}
