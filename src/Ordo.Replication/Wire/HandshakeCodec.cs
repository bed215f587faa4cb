using Ordo.Primitives;

namespace Ordo.Replication.Wire;

/// <summary>
/// The first frame in each direction of a peer connection: either side's hello, or the reason why it closes.
/// </summary>
/// <remarks>
/// Its first bytes are fixed for all versions to come: a member of another one gets a sentence and no riddle.
/// </remarks>
public static class HandshakeCodec
{
    /// <summary>The version of the peer protocol. Members with different versions do not connect.</summary>
    public const byte PeerProtocolVersion = 9;

    public const int MaxHandshakeBytes = 16 * 1024;
    private const byte HandshakeFrameKind = 1;
    private const byte RejectionFrameKind = 2;

    private static ReadOnlySpan<byte> Magic => "ORDO"u8;

    public static void Write(ByteWriter writer, Handshake handshake)
    {
        var start = BeginFrame(writer, HandshakeFrameKind);
        writer.WriteByte((byte)handshake.From.Value);
        writer.WriteByte((byte)handshake.To.Value);
        ClusterConfigurationCodec.WriteGuid(writer, handshake.DirectoryId);
        ClusterConfigurationCodec.Write(writer, handshake.SenderConfiguration);
        writer.WriteBool(handshake.LastSeenReceiverIncarnation.HasValue);
        handshake.LastSeenReceiverIncarnation?.Write(writer);
        writer.WriteBool(handshake.IsSenderRolledBack);
        writer.WriteByte((byte)handshake.MaxFeatureLevel);
        writer.WriteVarUInt64((ulong)handshake.From.Generation);
        writer.WriteString(handshake.PeerAddress);
        writer.WriteString(handshake.ApiAddress);
        writer.WriteBool(handshake.SenderSupportsTls);
        writer.WriteBool(handshake.IsSenderDirectoryCorrupt);
        writer.WriteString(handshake.ServerVersion);
        ClusterConfigurationCodec.WriteClusterOrigin(writer, handshake.ClusterOrigin);
        ClusterConfigurationCodec.WriteGuid(writer, handshake.DiscoveredClusterId);
        writer.WriteBool(handshake.IsDiscoveringCluster);
        writer.WriteBool(handshake.HasLeader);
        writer.WriteBool(handshake.IsLogEmpty);
        ClusterConfigurationCodec.WriteGuid(writer, handshake.ClusterNameHash);
        writer.WriteBool(handshake.MayBootstrap);
        PeerFrameCodec.EndFrame(writer, start);
    }

    public static void WriteRejection(ByteWriter writer, string reason)
    {
        var start = BeginFrame(writer, RejectionFrameKind);
        writer.WriteString(reason);
        PeerFrameCodec.EndFrame(writer, start);
    }

    /// <summary>Reads the first frame. Exactly one of the two results is given.</summary>
    public static (Handshake? Handshake, string? Rejection) Read(ReadOnlySpan<byte> payload)
    {
        var reader = new ByteReader(payload);
        if (!reader.ReadBytes(Magic.Length).SequenceEqual(Magic))
        {
            return (null, "What came is no greeting of an Ordo member. See that the port is a peer port.");
        }

        var version = reader.ReadByte();
        if (version != PeerProtocolVersion)
        {
            return (
                null,
                $"The peer speaks version {version} of the peer protocol, this member version {PeerProtocolVersion}. Run the same version of Ordo on both."
            );
        }

        var kind = reader.ReadByte();
        if (kind == RejectionFrameKind)
        {
            var reason = reader.ReadString();
            return (null, reader.IsFullyConsumed ? reason : "The peer's refusal is malformed.");
        }

        var handshake = new Handshake(
            new MemberId(reader.ReadByte()),
            new MemberId(reader.ReadByte()),
            ClusterConfigurationCodec.ReadGuid(ref reader),
            ClusterConfigurationCodec.Read(ref reader),
            reader.ReadBool() ? IncarnationRecord.Read(ref reader) : null,
            reader.ReadBool(),
            reader.ReadByte()
        );
        handshake = handshake with
        {
            From = new MemberId(handshake.From.Value, reader.ReadBoundedVarInt32(IncarnationRecord.MaxGeneration)),
            PeerAddress = reader.ReadString(),
            ApiAddress = reader.ReadString(),
            SenderSupportsTls = reader.ReadBool(),
            IsSenderDirectoryCorrupt = reader.ReadBool(),
            ServerVersion = reader.ReadString(),
            ClusterOrigin = ClusterConfigurationCodec.ReadClusterOrigin(ref reader),
            DiscoveredClusterId = ClusterConfigurationCodec.ReadGuid(ref reader),
            IsDiscoveringCluster = reader.ReadBool(),
            HasLeader = reader.ReadBool(),
            IsLogEmpty = reader.ReadBool(),
            ClusterNameHash = ClusterConfigurationCodec.ReadGuid(ref reader),
            MayBootstrap = reader.ReadBool(),
        };

        return kind == HandshakeFrameKind && reader.IsFullyConsumed
            ? (handshake, null)
            : (null, "The peer's greeting is malformed.");
    }

    private static int BeginFrame(ByteWriter writer, byte kind)
    {
        var start = PeerFrameCodec.BeginFrame(writer);
        writer.WriteBytes(Magic);
        writer.WriteByte(PeerProtocolVersion);
        writer.WriteByte(kind);
        return start;
    }
}
