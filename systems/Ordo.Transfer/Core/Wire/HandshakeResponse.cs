using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>The receiver gives a session. Before the body stand, never sealed, both nonces.</summary>
/// <param name="AcceptedDatagramSize">The size of the datagram that asked: this size passes.</param>
/// <param name="ReceiveWindow">How many bytes of the stream may be on the way or wait at the receiver.</param>
internal readonly record struct HandshakeResponse(int AcceptedDatagramSize, long ReceiveWindow)
{
    /// <summary>Where the body begins.</summary>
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
