using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>The options of a fast-mode sender.</summary>
/// <param name="ReceiverDisplayName">The receiver's address for use in messages.</param>
internal sealed record FastSendOptions(string ReceiverDisplayName)
{
    /// <summary>The buffer size for unacknowledged data. It is enough for 160 MB/s at an RTT of 100 ms.</summary>
    public const int StreamBufferSize = 16 << 20;

    /// <summary>
    /// How long the sender waits for an unresponsive receiver by default. A transfer survives any shorter network
    /// outage.
    /// </summary>
    public static readonly TimeSpan DefaultReceiverSilenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The pre-shared key, or null to disable encryption.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>How long to wait for a response before the transfer fails.</summary>
    public TimeSpan ReceiverSilenceTimeout { get; init; } = DefaultReceiverSilenceTimeout;

    /// <summary>
    /// The datagram sizes to probe, in descending order. They fit jumbo frames, Ethernet and the minimum IPv6 MTU (RFC
    /// 8200, §5).
    /// </summary>
    /// <remarks>
    /// The list has no larger size, because datagrams of 64 KB are no faster on loopback, and the kernel may reject
    /// them when memory is low.
    /// </remarks>
    public IReadOnlyList<int> CandidateDatagramSizes { get; init; } = [8_952, 1_452, 1_232];
}
