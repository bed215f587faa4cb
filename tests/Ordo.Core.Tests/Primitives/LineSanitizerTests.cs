namespace Ordo.Primitives.Tests;

public sealed class LineSanitizerTests
{
    [Theory]
    [InlineData("plain ä", "plain ä")]
    [InlineData("two\r\nlines\ttab", "two lines tab")]
    [InlineData("\u001b[31mred\u0007", "\\u001b[31mred\\u0007")]
    [InlineData("\u202eturned\u2028split\u009b", "\\u202eturned split\\u009b")]
    public void Escapes_control_characters_and_replaces_line_breaks(string text, string expected) =>
        Assert.Equal(expected, LineSanitizer.Sanitize(text));
}
