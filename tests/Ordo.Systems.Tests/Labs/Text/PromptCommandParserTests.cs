using Ordo.Systems.Labs.Text.Core;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>Tests how the gRPC client parses its input and quotes its output.</summary>
public sealed class PromptCommandParserTests
{
    [Theory]
    [InlineData("reverse hello wörld", "hello wörld")]
    [InlineData("reverse  two blanks ", " two blanks ")]
    [InlineData("  reverse a", "a")]
    [InlineData("reverse", "")]
    [InlineData("reverse ", "")]
    public void Text_argument_is_kept_verbatim(string line, string text)
    {
        Assert.Equal(new PromptCommand.Reverse(text), PromptCommandParser.Parse(line));
        Assert.Equal(
            new PromptCommand.Split(text),
            PromptCommandParser.Parse(line.Replace("reverse", "split", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Numbers_are_separated_by_any_whitespace() =>
        Assert.Equal(
            [2, -7, 0, 2147483647, -2147483648],
            Assert
                .IsType<PromptCommand.IsPrime>(PromptCommandParser.Parse("isprime  2 -7\t0 +2147483647  -2147483648 "))
                .Numbers
        );

    [Theory]
    [InlineData("isprime")]
    [InlineData("isprime  ")]
    [InlineData("isprime x")]
    [InlineData("isprime 2 3.5")]
    [InlineData("isprime 2147483648")]
    [InlineData("isprime -2147483649")]
    [InlineData("isprime 1,000")]
    [InlineData("isprime 99999999999999999999")]
    [InlineData("isprime ٣")]
    [InlineData("isprime 7\0")]
    [InlineData("primes 2")]
    [InlineData("reversed text")]
    [InlineData("EXIT")]
    public void Invalid_line_yields_an_error_message(string line) =>
        Assert.NotEmpty(Assert.IsType<PromptCommand.Invalid>(PromptCommandParser.Parse(line)).ErrorMessage);

    [Fact]
    public void Parses_blank_lines_and_exit()
    {
        Assert.Equal(new PromptCommand.Empty(), PromptCommandParser.Parse("   "));
        Assert.Equal(new PromptCommand.Exit(), PromptCommandParser.Parse(" exit "));
    }

    [Theory]
    [InlineData("plain", "\"plain\"")]
    [InlineData("", "\"\"")]
    [InlineData("dlröw 𝄞", "\"dlröw 𝄞\"")]
    [InlineData("say \"it's\" \\", "\"say \\\"it\\'s\\\" \\\\\"")]
    [InlineData("a\nb\rc\td", "\"a\\nb\\rc\\td\"")]
    [InlineData("\u001b[2J\u0000\u007f", "\"\\033[2J\\000\\177\"")]
    [InlineData("\u202e\u2028", "\"\\342\\200\\256\\342\\200\\250\"")]
    public void Quote_escapes_text_in_protobuf_text_format(string text, string expected) =>
        Assert.Equal(expected, ProtobufText.Quote(text));
}
