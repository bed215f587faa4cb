namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The first message of a file.</summary>
/// <param name="SequenceNumber">Its number; the k-th data message has this number and k.</param>
/// <param name="FileName">What the client calls the file, unchecked.</param>
/// <param name="SupportsFastMode">
/// Whether the size has a leading zero: it reads the same, and shows that the sender can do more.
/// </param>
internal sealed record StopAndWaitStartMessage(
    long SequenceNumber,
    string FileName,
    long FileSize,
    bool SupportsFastMode
);

/// <summary>An acknowledgement.</summary>
/// <param name="NextSequenceNumber">The number of the message that the server waits for.</param>
/// <param name="ReceiverMaxDatagramSize">
/// The largest datagram that the server takes; only the acknowledgement of a start has it.
/// </param>
/// <param name="SupportsFastMode">
/// Whether that size is written with one leading zero, as <see cref="StopAndWaitStartMessage.SupportsFastMode"/>.
/// </param>
internal readonly record struct StopAndWaitAck(
    long NextSequenceNumber,
    long? ReceiverMaxDatagramSize,
    bool SupportsFastMode
);
