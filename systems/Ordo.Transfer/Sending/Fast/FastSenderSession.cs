using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>What a receiver has agreed to.</summary>
internal sealed record FastSenderSession(
    ulong Id,
    HandshakeResponse HandshakeResponse,
    DatagramCipher SenderCipher,
    DatagramCipher ReceiverCipher
) : IDisposable
{
    public int DatagramSize => HandshakeResponse.AcceptedDatagramSize;

    /// <summary>How many bytes of the stream a datagram takes.</summary>
    public int MaxPayloadSize =>
        DatagramSize - DatagramHeader.Size - DataFrame.MaxHeaderSize - SenderCipher.OverheadBytes;

    public void Dispose()
    {
        SenderCipher.Dispose();
        ReceiverCipher.Dispose();
    }
}
