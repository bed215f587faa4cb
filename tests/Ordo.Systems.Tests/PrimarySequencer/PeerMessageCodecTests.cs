using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.PrimarySequencer.Core;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>Tests the encoding of the messages between servers.</summary>
public sealed class PeerMessageCodecTests
{
    [Fact]
    public void Every_message_round_trips()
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
            var copy = PeerMessageCodec.Decode(PeerMessageCodec.Encode(message), serverCount: 3);
            Assert.IsType(message.GetType(), copy);
            Assert.Equivalent(message, copy, strict: true);
        });
    }

    [Theory]
    [InlineData("")] // The message is empty.
    [InlineData("63")] // The kind is unknown.
    [InlineData("03")] // A field is missing.
    [InlineData("0380")] // A field is truncated.
    [InlineData("0300")] // There is no view 0.
    [InlineData("03FFFFFFFFFFFFFFFFFF01")] // The view is too high.
    [InlineData("0101010400")] // There is no server 4.
    public void Invalid_message_is_rejected(string hex) =>
        Assert.Throws<FormatException>(() => PeerMessageCodec.Decode(Convert.FromHexString(hex), serverCount: 3));
}
