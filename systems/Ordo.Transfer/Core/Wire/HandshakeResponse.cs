using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// The body of an Accept datagram. The receiver's nonce and the sender's nonce precede the body and are never
/// encrypted.
/// </summary>
/// <param name="AcceptedDatagramSize">The size of the handshake request that arrived.</param>
/// <param name="ReceiveWindow">The maximum number of stream bytes in flight or buffered at the receiver.</param>
internal readonly record struct HandshakeResponse(int AcceptedDatagramSize, long ReceiveWindow)
{
    public const int BodyOffset = DatagramHeader.EncodedSize + (2 * Nonce.Size);

    public static bool TryRead(ReadOnlySpan<byte> body, out HandshakeResponse response)
    {
        var reader = new ByteReader(body);
        response = new HandshakeResponse(reader.ReadBoundedVarInt32(ushort.MaxValue), (long)reader.ReadVarUInt64());
        return reader.IsFullyConsumed
            && response is { AcceptedDatagramSize: >= HandshakeRequest.MinDatagramSize, ReceiveWindow: > 0 };
    }

    public void Write(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)AcceptedDatagramSize);
        writer.WriteVarUInt64((ulong)ReceiveWindow);
    }
}
