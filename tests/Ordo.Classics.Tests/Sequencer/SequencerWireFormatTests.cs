using System.Text;
using Ordo.Classics.Sequencer;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>The messages between the sequencer and its servers.</summary>
public sealed class SequencerWireFormatTests
{
    [Theory]
    [InlineData("17", 17L)]
    [InlineData("17\n", 17L)]
    [InlineData("9223372036854775807", long.MaxValue)]
    [InlineData("9223372036854775808", null)]
    [InlineData("0", null)]
    [InlineData("-1", null)]
    [InlineData("1 2", null)]
    [InlineData("get", null)]
    [InlineData("", null)]
    public void Only_a_positive_number_parses_as_an_ID(string message, long? id) =>
        Assert.Equal(id, SequencerWireFormat.ParseId(Encoding.ASCII.GetBytes(message)));

    [Theory]
    [InlineData("9", 9L)]
    [InlineData("91011", 11L)]
    [InlineData("91", null)]
    [InlineData("911", null)]
    [InlineData("10", null)]
    [InlineData("HTTP/1.1 400", null)]
    [InlineData("", null)]
    public void Acknowledgment_must_be_consecutive_IDs_starting_with_the_sent_ID(string response, long? lastId) =>
        Assert.Equal(lastId, SequencerWireFormat.ParseAcknowledgment(Encoding.ASCII.GetBytes(response), sentId: 9));

    [Fact]
    public void Displayed_message_is_escaped_and_truncated()
    {
        Assert.Equal(@"b'OK\x0a\x1b\x27\x5c\xff'", SequencerWireFormat.FormatForDisplay([.. "OK\n\e'\\"u8, 0xff]));
        Assert.Equal(
            $"b'{new string('x', 40)}'...",
            SequencerWireFormat.FormatForDisplay(Encoding.ASCII.GetBytes(new string('x', 41)))
        );
    }
}
