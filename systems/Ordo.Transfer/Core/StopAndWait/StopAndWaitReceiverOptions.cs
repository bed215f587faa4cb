namespace Ordo.Transfer.Core.StopAndWait;

internal sealed record StopAndWaitReceiverOptions
{
    /// <summary>
    /// The default datagram size limit in bytes. It matches the buffer size of the university lab server whose protocol
    /// this receiver implements.
    /// </summary>
    public const int DefaultMaxDatagramSize = 1024;

    /// <summary>
    /// The default limit on concurrent sessions. Each session uses a few hundred bytes of memory and one open file.
    /// </summary>
    public const int DefaultMaxSessions = 256;

    /// <summary>The size of the largest accepted datagram, including its header.</summary>
    public int MaxDatagramSize { get; init; } = DefaultMaxDatagramSize;

    /// <summary>The maximum number of sessions, including fast-mode sessions.</summary>
    public int MaxSessions { get; init; } = DefaultMaxSessions;

    /// <summary>Whether to accept a client's request to switch to fast mode.</summary>
    public bool SupportsFastMode { get; init; }

    /// <summary>
    /// Whether to reject all stop-and-wait transfers because they are unencrypted. Clients can still switch to fast
    /// mode.
    /// </summary>
    public bool RequiresEncryptionKey { get; init; }
}
