using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests the encoding of handshakes and the check of the protocol version.</summary>
public sealed class HandshakeCodecTests
{
    private static readonly Handshake SampleHandshake = new(
        new MemberId(1),
        new MemberId(2),
        Guid.NewGuid(),
        SenderConfiguration: null,
        new IncarnationRecord(7, 9)
    );

    [Fact]
    public void Handshake_round_trips_with_the_maximum_feature_level() =>
        Assert.Equal((SampleHandshake, null), RoundTrip(SampleHandshake));

    [Fact]
    public void Handshake_carries_the_corrupt_directory_flag()
    {
        var corrupt = SampleHandshake with { IsSenderDirectoryCorrupt = true };
        Assert.Equal((corrupt, null), RoundTrip(corrupt));
    }

    [Theory]
    [InlineData(HandshakeCodec.PeerProtocolVersion - 1)]
    [InlineData(HandshakeCodec.PeerProtocolVersion + 1)]
    public void A_handshake_of_another_version_is_rejected_with_both_versions(byte version)
    {
        var payload = EncodePayload(writer => HandshakeCodec.Write(writer, SampleHandshake));
        payload["ORDO".Length] = version;

        var (handshake, error) = HandshakeCodec.Read(payload);

        Assert.Null(handshake);
        Assert.Matches($"version {version}, .* version {HandshakeCodec.PeerProtocolVersion}", error);
    }

    private static (Handshake? Handshake, string? Error) RoundTrip(Handshake handshake) =>
        HandshakeCodec.Read(EncodePayload(writer => HandshakeCodec.Write(writer, handshake)));

    private static byte[] EncodePayload(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        var received = new System.Buffers.ReadOnlySequence<byte>(writer.ToArray());
        Assert.Equal(FrameReadStatus.Complete, PeerFrameCodec.TryRead(ref received, out var payload));
        return payload;
    }
}
