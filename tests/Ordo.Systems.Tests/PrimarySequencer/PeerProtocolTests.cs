using System.Buffers;
using System.IO.Pipelines;
using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.PrimarySequencer.Core;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>Tests the handshake and the frames between servers.</summary>
public sealed class PeerProtocolTests
{
    [Fact]
    public void Every_message_round_trips_when_its_bytes_arrive_one_at_a_time()
    {
        var epoch = new MulticastEpoch(Number: 5, BaseId: 400);
        var requests = Enumerable.Repeat(long.MaxValue, RoundRobinRequestQueue.MaxBatchSize);
        Message[] messages =
        [
            new InsertIntoQueueMessage(1, 2),
            new UpdateIdMessage(1, 200, 3, requests.ToArray(), IsCommitted: true),
            new UpdateAck(1, 2, 3),
            new Prepare(1),
            new Promise(1, 2),
            new StatusRequest(1),
            new StatusResponse(1, HasStoredState: true, HasPrimary: false, 2, 3),
            new JoinEpochMessage(epoch, IsResponse: true),
            new MulticastRequest(epoch, 1, 2, 3),
            new MulticastRequestAck(epoch, 6, 7, 8, 3),
        ];
        Assert.All(messages, message =>
        {
            var frame = new ByteWriter();
            PeerMessageCodec.WriteFrame(frame, message);
            Assert.All(Enumerable.Range(0, frame.Length), length => Assert.Null(Read(frame.WrittenMemory[..length])));
            var copy = Read(frame.WrittenMemory);
            Assert.IsType(message.GetType(), copy);
            Assert.Equivalent(message, copy, strict: true);
        });
    }

    [Theory]
    [InlineData("0000")] // The body is empty.
    [InlineData("FF7F")] // The body is too long.
    [InlineData("010063")] // The kind is unknown.
    [InlineData("010003")] // A field is missing.
    [InlineData("02000380")] // A field is truncated.
    [InlineData("02000300")] // There is no view 0.
    [InlineData("05000101010400")] // There is no server 4.
    public void Invalid_frame_is_rejected(string hex) =>
        Assert.Throws<FormatException>(() => Read(Convert.FromHexString(hex)));

    [Theory]
    [InlineData(2, 3, nameof(OrderingProtocol.Primary), 2)]
    [InlineData(1, 3, nameof(OrderingProtocol.Primary), null)]
    [InlineData(2, 5, nameof(OrderingProtocol.Primary), null)]
    [InlineData(2, 3, nameof(OrderingProtocol.Multicast), null)]
    public async Task Handshake_accepts_only_a_peer_with_the_same_settings(
        int number,
        int serverCount,
        string protocol,
        int? expected
    )
    {
        var sent = CreateHandshake(number, serverCount, Enum.Parse<OrderingProtocol>(protocol)).Encode();
        var input = PipeReader.Create(new ReadOnlySequence<byte>(sent));
        var line = await PeerHandshake.ReadLineAsync(input, TestContext.Current.CancellationToken);
        Assert.Equal(expected, CreateHandshake(number: 1, serverCount: 3, OrderingProtocol.Primary).IdentifyPeer(line));
    }

    internal static PeerHandshake CreateHandshake(int number, int serverCount, OrderingProtocol protocol) =>
        new(
            protocol,
            new IdServerNodeSettings(number, serverCount, IdServerNodeSettings.DefaultFailureTimeout, Incarnation: 1)
        );

    private static Message? Read(ReadOnlyMemory<byte> bytes)
    {
        var buffer = new ReadOnlySequence<byte>(bytes);
        return PeerMessageCodec.ReadFrame(ref buffer, serverCount: 3);
    }
}
