using System.Text;
using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Systems.Tests.Labs.Broker;

public sealed class MessageTextTests
{
    [Theory]
    [InlineData("isprime 7", "b'isprime 7'")]
    [InlineData("", "b''")]
    [InlineData("it's", "b\"it's\"")]
    [InlineData("say \"a\"", "b'say \"a\"'")]
    [InlineData("it's \"a\"", "b'it\\'s \"a\"'")]
    [InlineData("a\tb\nc\rd\\e", "b'a\\tb\\nc\\rd\\\\e'")]
    [InlineData("ü\u007f\u0000", "b'\\xc3\\xbc\\x7f\\x00'")]
    public void Formats_bytes_as_a_Python_literal(string line, string expectedOutput) =>
        Assert.Equal(expectedOutput, MessageText.FormatAsPythonBytes(Encoding.UTF8.GetBytes(line)));

    [Fact]
    public void Truncates_a_long_line() =>
        Assert.EndsWith(
            "aaa' and 5904 bytes more",
            MessageText.FormatAsPythonBytes(Encoding.UTF8.GetBytes(new string('a', 10_000))),
            StringComparison.Ordinal
        );
}
