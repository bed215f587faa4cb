namespace Ordo.Transfer.Core.Wire;

/// <summary>A sender asks for a session.</summary>
/// <remarks>
/// It has a nonce, one byte of flags, and a body (sealed when there is a key) that is the version of the protocol and
/// zeros. It is padded to the size of datagram that it tries: the answer shows that this size passes, and is always
/// shorter than what was asked.
/// </remarks>
/// <param name="Nonce">The sender's part of the session's nonces; the same in all its tries.</param>
internal readonly record struct HandshakeRequest(Nonce Nonce, bool IsEncrypted)
{
    /// <summary>The version of the protocol.</summary>
    public const byte ProtocolVersion = 3;

    /// <summary>Shorter ones get no answer, so that nobody gets more bytes than were sent in his name.</summary>
    public const int MinDatagramSize = 512;

    /// <summary>Where the body begins.</summary>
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
