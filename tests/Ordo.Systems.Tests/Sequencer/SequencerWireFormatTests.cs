using Ordo.Systems.Sequencer;
using Ordo.Systems.Sequencer.Core;

namespace Ordo.Systems.Tests.Sequencer;

/// <summary>The messages between the sequencer and its servers.</summary>
public sealed class SequencerWireFormatTests
{
    [Fact]
    public void Messages_survive_a_round_trip()
    {
        SequencerMessage[] messages =
        [
            SequencerMessage.Query,
            SequencerMessage.Broadcast(1, ServerProgress.MaxInFlightIds),
            SequencerMessage.Acknowledgment(1L << 40),
        ];
        Assert.All(messages, message => Assert.Equal(message, RoundTrip(message)));
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(2, 1)]
    [InlineData(1, ServerProgress.MaxInFlightIds + 1)]
    [InlineData(long.MaxValue, long.MaxValue)]
    public void Invalid_range_is_rejected(long firstId, long lastId) =>
        Assert.Null(RoundTrip(SequencerMessage.Broadcast(firstId, lastId)));

    [Fact]
    public void Client_message_is_rejected() => Assert.Null(RoundTrip(SequencerMessage.Request));

    private static SequencerMessage? RoundTrip(SequencerMessage message) =>
        SequencerWireFormat.Decode(SequencerWireFormat.Encode(message));
}
