namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The first message of a file.</summary>
/// <param name="SequenceNumber">The initial sequence number. Data messages continue with the next number.</param>
/// <param name="FileName">The requested name, which has not been validated.</param>
/// <param name="SupportsFastMode">
/// Whether the client supports fast mode. The client signals this by writing the file size with one leading zero.
/// </param>
internal sealed record StopAndWaitStartMessage(
    long SequenceNumber,
    string FileName,
    long FileSize,
    bool SupportsFastMode
);

/// <summary>Acknowledges a start or data message.</summary>
/// <param name="NextSequenceNumber">The sequence number that the server expects next.</param>
/// <param name="ReceiverMaxDatagramSize">The server's datagram size limit, or null in a data acknowledgment.</param>
/// <param name="SupportsFastMode">
/// Whether the server accepts fast mode. The server signals this by writing its datagram size limit with one leading
/// zero.
/// </param>
internal readonly record struct StopAndWaitAck(
    long NextSequenceNumber,
    long? ReceiverMaxDatagramSize,
    bool SupportsFastMode
);
