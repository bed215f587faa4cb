using Ordo.Primitives;
using Ordo.Replication.Wire.Protobuf;

namespace Ordo.Replication.Wire;

/// <summary>Encodes the first frame in each direction of a peer connection: a handshake, or a rejection.</summary>
/// <remarks>
/// The magic bytes and the version precede the protobuf message and will never change, so that members with different
/// versions can report the mismatch clearly.
/// </remarks>
public static class HandshakeCodec
{
    /// <summary>The version of the peer protocol. Members with different versions do not connect.</summary>
    public const byte PeerProtocolVersion = 31;

    public const int MaxHandshakeBytes = 16 * 1024;

    private static ReadOnlySpan<byte> Magic => "ORDO"u8;

    public static void Write(ByteWriter writer, Handshake handshake) =>
        WriteFrame(writer, new FirstFrame { Handshake = ProtobufMapper.ToMessage(handshake) });

    public static void WriteRejection(ByteWriter writer, string reason) =>
        WriteFrame(writer, new FirstFrame { Rejection = reason });

    /// <summary>Reads the payload of a first frame. Exactly one of the two results is not null.</summary>
    public static (Handshake? Handshake, string? Rejection) Read(ReadOnlySpan<byte> payload)
    {
        var reader = new ByteReader(payload);
        if (!reader.ReadBytes(Magic.Length).SequenceEqual(Magic))
        {
            return (
                null,
                "The other side did not send the handshake of an Ordo member. Check that the port is a peer port."
            );
        }

        var version = reader.ReadByte();
        if (version != PeerProtocolVersion)
        {
            return (
                null,
                $"The peer uses protocol version {version}, but this member uses version {PeerProtocolVersion}. "
                    + "Run the same version of Ordo on both members."
            );
        }

        var frame = ProtobufMapper.TryParse(FirstFrame.Parser, payload[reader.Position..]);
        if (frame is { HasRejection: true })
        {
            return (null, frame.Rejection);
        }

        return ProtobufMapper.ToHandshake(frame?.Handshake) is { } handshake
            ? (handshake, null)
            : (null, "The peer's handshake is malformed.");
    }

    private static void WriteFrame(ByteWriter writer, FirstFrame frame)
    {
        var start = PeerFrameCodec.BeginFrame(writer);
        writer.WriteBytes(Magic);
        writer.WriteByte(PeerProtocolVersion);
        ProtobufMapper.Write(writer, frame);
        PeerFrameCodec.EndFrame(writer, start);
    }
}
