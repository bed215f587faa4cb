using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>How files are sent in the fast mode.</summary>
/// <param name="ReceiverDisplayName">The receiver as it was typed, for messages.</param>
internal sealed record FastSendOptions(string ReceiverDisplayName)
{
    /// <summary>
    /// The stream that is sent and not acknowledged is kept in memory: at a round trip of 100 ms this is 160 MB/s.
    /// </summary>
    public const int StreamBufferSize = 16 << 20;

    /// <summary>A network that comes back sooner does not end a transfer.</summary>
    public static readonly TimeSpan DefaultReceiverSilenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The key that both sides have; null when there is none.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>How long to wait for a receiver that says nothing.</summary>
    public TimeSpan ReceiverSilenceTimeout { get; init; } = DefaultReceiverSilenceTimeout;

    /// <summary>
    /// Datagram sizes to try, falling: large frames, Ethernet, and any IPv6 link (RFC 8200, §5), each less the headers.
    /// </summary>
    /// <remarks>64 KB would gain nothing on a loopback, and a system with little memory refuses such pieces.</remarks>
    public IReadOnlyList<int> CandidateDatagramSizes { get; init; } = [8_952, 1_452, 1_232];
}
