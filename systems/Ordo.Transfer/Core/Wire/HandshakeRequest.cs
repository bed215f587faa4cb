namespace Ordo.Transfer.Core.Wire;

/// <summary>A sender's request for a session.</summary>
/// <remarks>
/// The request contains a nonce, an encryption flag and a body. The body is the protocol version, followed by zeros
/// that pad the datagram to a size that the sender wants to test. A response proves that the network path supports that
/// size.
/// </remarks>
/// <param name="Nonce">The sender's nonce, which stays the same across retries.</param>
internal readonly record struct HandshakeRequest(Nonce Nonce, bool IsEncrypted)
{
    public const byte ProtocolVersion = 3;

    /// <summary>
    /// The minimum size of a handshake request in bytes. Shorter requests are ignored, so that an attacker with a
    /// forged source address cannot make the receiver send more bytes than it received.
    /// </summary>
    public const int MinDatagramSize = 512;

    public const int BodyOffset = DatagramHeader.EncodedSize + Nonce.Size + 1;

    public static bool TryRead(ReadOnlySpan<byte> datagram, out HandshakeRequest handshake)
    {
        handshake = default;
        if (datagram.Length < MinDatagramSize || datagram[BodyOffset - 1] > 1)
        {
            return false;
        }

        handshake = new HandshakeRequest(
            Nonce.Read(datagram[DatagramHeader.EncodedSize..]),
            datagram[BodyOffset - 1] == 1
        );
        return true;
    }

    public void Write(Span<byte> datagram)
    {
        Nonce.Write(datagram[DatagramHeader.EncodedSize..]);
        datagram[BodyOffset - 1] = IsEncrypted ? (byte)1 : (byte)0;
    }
}
