using Google.Protobuf;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.Replication.Wire.Protobuf;

namespace Ordo.Replication.Tests.Wire;

/// <summary>
/// Tests the validation of peer messages, which can be well-formed protobuf and still contain invalid values.
/// </summary>
public sealed class ProtobufMapperTests
{
    private static readonly Handshake SampleHandshake = new(
        new MemberId(1, Generation: 4),
        new MemberId(2),
        Guid.NewGuid(),
        new ClusterConfiguration(Guid.NewGuid(), [new MemberEntry(new MemberId(1), Guid.NewGuid())])
        {
            LogBackendName = "other",
        },
        default(IncarnationRecord),
        IsSenderRolledBack: true,
        PeerAddress: "a:1",
        ApiAddress: "a:2",
        SenderSupportsTls: true,
        ServerVersion: "1.2.3"
    );

    [Fact]
    public void Handshake_with_a_value_out_of_range_is_rejected()
    {
        Assert.Equal(SampleHandshake, ProtobufMapper.ToHandshake(ProtobufMapper.ToMessage(SampleHandshake)));
        Action<HandshakeMessage>[] changes =
        [
            message => message.From = 256,
            message => message.To = 256,
            message => message.FromGeneration = IncarnationRecord.MaxGeneration + 1,
            message => message.MaxFeatureLevel = uint.MaxValue,
            message => message.DirectoryId = ByteString.Empty,
            message => message.OfferedProposal = ByteString.CopyFrom(1, 2),
            message => message.InitializationReport = new() { AcceptedProposal = ByteString.CopyFrom(1, 2) },
            message => message.Configuration = ByteString.Empty,
            message => message.Configuration = ByteString.CopyFrom([.. message.Configuration, 0]),
        ];
        Assert.All(changes, change =>
        {
            var message = ProtobufMapper.ToMessage(SampleHandshake);
            change(message);
            Assert.Null(ProtobufMapper.ToHandshake(message));
        });
    }

    [Fact]
    public void Status_with_a_value_out_of_range_is_rejected()
    {
        var status = new MemberStatus(ConsensusRole.Candidate, new LogIndex(5), default, default, default);
        Assert.Equal(status, ProtobufMapper.ToStatus(ProtobufMapper.ToMessage(status)));
        Action<StatusMessage>[] changes =
        [
            message => message.Role = (StatusMessage.Types.Role)3,
            message => message.AppliedIndex = -1,
            message => message.LastFlushedRecord = null,
            message => message.MaxBudgetBytes = -1,
            message => message.MaxBudgetBytes = long.MaxValue,
        ];
        Assert.All(changes, change =>
        {
            var message = ProtobufMapper.ToMessage(status);
            change(message);
            Assert.Null(ProtobufMapper.ToStatus(message));
        });
    }

    [Fact]
    public void Reading_a_handshake_with_any_flipped_bit_does_not_throw()
    {
        var writer = new ByteWriter();
        HandshakeCodec.Write(writer, SampleHandshake);
        for (var bit = 0; bit < 8 * (writer.Length - PeerFrameCodec.HeaderBytes); bit++)
        {
            var payload = writer.ToArray()[PeerFrameCodec.HeaderBytes..];
            payload[bit / 8] ^= (byte)(1 << (bit % 8));
            var (handshake, rejection) = HandshakeCodec.Read(payload);
            Assert.NotEqual(handshake is null, rejection is null);
        }
    }
}
