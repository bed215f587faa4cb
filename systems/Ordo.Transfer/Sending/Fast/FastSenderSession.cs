using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>The parameters and ciphers that result from a successful handshake.</summary>
internal sealed record FastSenderSession(
    ulong Id,
    HandshakeResponse HandshakeResponse,
    DatagramCipher OutboundCipher,
    DatagramCipher InboundCipher
) : IDisposable
{
    public int DatagramSize => HandshakeResponse.AcceptedDatagramSize;

    /// <summary>The maximum number of stream bytes per datagram.</summary>
    public int MaxPayloadSize =>
        DatagramSize - DatagramHeader.EncodedSize - DataFrame.MaxHeaderSize - OutboundCipher.OverheadBytes;

    public void Dispose()
    {
        OutboundCipher.Dispose();
        InboundCipher.Dispose();
    }
}
