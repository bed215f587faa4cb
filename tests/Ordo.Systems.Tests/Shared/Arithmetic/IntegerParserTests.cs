using System.Numerics;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Tests.Shared.Arithmetic;

public sealed class IntegerParserTests
{
    [Theory]
    [InlineData("0", 0L)]
    [InlineData("-7", -7L)]
    [InlineData("+7", 7L)]
    [InlineData("-0", 0L)]
    [InlineData("0000000000000000000000000000007", 7L)]
    [InlineData("9223372036854775807", long.MaxValue)]
    [InlineData("-9223372036854775808", long.MinValue)]
    public void Parses_valid_integers(string text, long number)
    {
        Assert.True(IntegerParser.TryParse(text, out long actual));
        Assert.Equal(number, actual);
        Assert.True(IntegerParser.TryParse(text, out BigInteger large));
        Assert.Equal(number, large);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-")]
    [InlineData("+-7")]
    [InlineData("--7")]
    [InlineData("7-")]
    [InlineData(" 7")]
    [InlineData("7 ")]
    [InlineData("7\0")]
    [InlineData("1,000")]
    [InlineData("1e3")]
    [InlineData("0x7")]
    [InlineData("7.0")]
    [InlineData("٧")]
    [InlineData("seven")]
    public void Rejects_malformed_text(string text)
    {
        Assert.False(IntegerParser.TryParse(text, out long _));
        Assert.False(IntegerParser.TryParse(text, out BigInteger _));
    }

    [Theory]
    [InlineData("9223372036854775808")]
    [InlineData("-9223372036854775809")]
    [InlineData("18446744073709551616")]
    public void Number_beyond_64_bits_parses_only_as_BigInteger(string text)
    {
        Assert.False(IntegerParser.TryParse(text, out long _));
        Assert.True(IntegerParser.TryParse(text, out BigInteger number));
        Assert.Equal(BigInteger.Parse(text), number);
    }

    [Fact]
    public void Rejects_text_longer_than_the_max_length()
    {
        var text = new string('0', IntegerParser.MaxTextLength);
        Assert.True(IntegerParser.TryParse(text, out BigInteger _));
        Assert.True(IntegerParser.TryParse(text, out long _));
        Assert.False(IntegerParser.TryParse(text + "0", out BigInteger _));
        Assert.False(IntegerParser.TryParse(text + "0", out long _));
    }
}
