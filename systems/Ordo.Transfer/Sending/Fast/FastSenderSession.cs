using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>What a receiver has agreed to.</summary>
internal sealed record FastSenderSession(
    ulong Id,
    HandshakeResponse HandshakeResponse,
    DatagramCipher OutboundCipher,
    DatagramCipher InboundCipher
) : IDisposable
{
    public int DatagramSize => HandshakeResponse.AcceptedDatagramSize;

    /// <summary>How many bytes of the stream a datagram takes.</summary>
    public int MaxPayloadSize =>
        DatagramSize - DatagramHeader.EncodedSize - DataFrame.MaxHeaderSize - OutboundCipher.OverheadBytes;

    public void Dispose()
    {
        OutboundCipher.Dispose();
        InboundCipher.Dispose();
    }
}
