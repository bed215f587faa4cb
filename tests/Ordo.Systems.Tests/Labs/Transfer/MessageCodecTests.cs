using System.Text;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

public sealed class MessageCodecTests
{
    [Fact]
    public void Messages_have_the_documented_format()
    {
        AssertFormat("s | 7 | a | b | 100", new StartMessage(7, "a | b", 100));
        AssertFormat("s | 0 | ж | 0", new StartMessage(0, "ж", 0));
        AssertFormat("s | 0 | f | 00", new StartMessage(0, "f", 0, OffersWindow: true));
        AssertFormat("a | 1 | 1024", new StartAck(1, 1024));
        AssertFormat("a | 1 | 1024 | 8", new StartAck(1, 1024, 8));
        AssertFormat("a | 2", new DataAck(2));
        AssertFormat("a | 2 | got 4", new DataAck(2, 4));
        Assert.Equal("d | 3 | x"u8.ToArray(), MessageCodec.Encode(new DataMessage(3, "x"u8.ToArray())));
    }

    [Theory]
    [InlineData("")]
    [InlineData("x | 1")]
    [InlineData("d | 1")]
    [InlineData("d | -1 | x")]
    [InlineData("s | 0 | 5")]
    [InlineData("s | 0 | f | -5")]
    [InlineData("s | 0 | \u00ff | 5")]
    [InlineData("s | 9223372036854775807 | f | 5")]
    [InlineData("a | 1 | got")]
    public void Malformed_datagrams_are_not_messages(string text) =>
        Assert.Null(MessageCodec.Decode(Encoding.Latin1.GetBytes(text)));

    private static void AssertFormat(string text, Message message)
    {
        Assert.Equal(text, Encoding.UTF8.GetString(MessageCodec.Encode(message)));
        Assert.Equal(message, MessageCodec.Decode(Encoding.UTF8.GetBytes(text)));
    }
}
